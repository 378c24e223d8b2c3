//  test_core_large: pushes and tasks that exceed the size of a journal record
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/apply/apply.h"
#include "broker/core/apply/apply_body.h"
#include "tests/support/core_fixture.h"

#include <criterion/criterion.h>
#include <string.h>

#define BLOCK 128  //  Size at which a block is sealed; a record holds 16 times as much

static rig_t *s_rig;
static uint32_t s_client;
static char s_body [801];

static void
s_begin (void)
{
    state_limits_t limits = rig_limits ();
    limits.block = BLOCK;
    s_rig = rig_new (&limits);
    s_client = rig_open (s_rig);
    memset (s_body, 'f', sizeof s_body - 1);
}

static void
s_end (void)
{
    core_audit (s_rig->core);
    rig_destroy (&s_rig);
}

TestSuite (core_large, .init = s_begin, .fini = s_end);

//  Returns the size of the largest journal block, starting at the block with the given
//  number.

static size_t
s_largest (uint64_t from)
{
    size_t largest = 0;
    for (uint64_t number = from; number <= s_rig->sealed; number++) {
        if (s_rig->blocks [number].size > largest)
            largest = s_rig->blocks [number].size;
    }
    return largest;
}

//  Lets a worker take all tasks, starting with number `first`, and checks their payloads.

static void
s_take_all (uint64_t first, uint32_t count)
{
    uint32_t worker = rig_open (s_rig);
    rig_ready (s_rig, worker, 7, "bread", count);
    for (uint64_t id = first; id < first + count; id++) {
        const rig_said_t *said = rig_hear (s_rig, worker, STP_TASK);
        cr_assert (said);
        cr_assert_eq (said->reply.id, id);
        cr_assert_eq (said->size, strlen (s_body));
        cr_assert (memcmp (said->body, s_body, said->size) == 0);
    }
}

//  Pushes tasks into a batch whose results stay in the broker after they were collected.

static void
s_push_kept (uint32_t count)
{
    rig_begin (s_rig, STP_BATCH);
    rig_number (s_rig, 'r', 1);
    rig_text (s_rig, 'g', "bread");
    rig_text (s_rig, 'n', "loaves");
    stint_wire_field (&s_rig->header, 'f');
    stint_write_map (&s_rig->header, 1);
    stint_write_text (&s_rig->header, "keep");
    stint_write_number (&s_rig->header, 1);
    rig_send (s_rig, s_client);
    rig_turn (s_rig);
    uint64_t batch = rig_hear (s_rig, s_client, STP_ACCEPTED)->reply.batch;
    rig_begin (s_rig, STP_PUSH);
    rig_number (s_rig, 'r', 2);
    rig_text (s_rig, 'g', "bread");
    rig_number (s_rig, 'p', 7);
    rig_number (s_rig, 's', 1);
    rig_number (s_rig, 'b', batch);
    rig_list (s_rig);
    for (uint32_t index = 0; index < count; index++)
        rig_item (s_rig, STP_PUSH, &(stint_item_t){.body = stint_bytes_of (s_body)});
    rig_send (s_rig, s_client);
    rig_turn (s_rig);
    cr_assert_eq (rig_hear (s_rig, s_client, STP_ACCEPTED)->reply.count, count);
}

Test (core_large, a_push_that_is_too_large_for_a_block_is_taken_whole)
{
    rig_push (s_rig, s_client, "bread", 1, 20, s_body);
    const rig_said_t *said = rig_hear (s_rig, s_client, STP_ACCEPTED);
    cr_assert (said);
    cr_assert_eq (said->reply.count, 20);
    cr_assert_lt (s_largest (1), 3000);
    s_take_all (1, 20);
}

Test (core_large, such_a_push_is_there_after_a_crash)
{
    rig_push (s_rig, s_client, "bread", 1, 20, s_body);
    rig_crash (s_rig, s_rig->sealed);
    s_take_all (1, 20);
}

//  After a crash, only a part of a push is on the disk. The broker must then have none of
//  its tasks, and accept the push when it is repeated.

Test (core_large, a_crash_in_the_middle_of_it_leaves_none_of_it)
{
    rig_push (s_rig, s_client, "bread", 1, 1, "first");
    s_rig->keeps_up = false;
    uint64_t before = s_rig->sealed;
    rig_push (s_rig, s_client, "bread", 2, 20, s_body);
    rig_seal (s_rig);
    cr_assert_gt (s_rig->sealed, before + 5);
    rig_crash (s_rig, before + 5);
    cr_assert_eq (s_rig->core->tasks.tasks.count, 1);
    s_rig->keeps_up = true;
    s_client = rig_open (s_rig);
    rig_push (s_rig, s_client, "bread", 2, 20, s_body);
    const rig_said_t *said = rig_hear (s_rig, s_client, STP_ACCEPTED);
    cr_assert_eq (said->reply.count, 20);
    rig_crash (s_rig, s_rig->sealed);
    cr_assert_eq (s_rig->core->tasks.tasks.count, 21);
}

//  The journal may delete the payloads of ended tasks earlier than the record of their
//  push.

Test (core_large, tasks_of_it_that_have_ended_may_go_before_the_others)
{
    rig_push (s_rig, s_client, "bread", 1, 20, s_body);
    uint32_t worker = rig_open (s_rig);
    rig_ready (s_rig, worker, 7, "bread", 20);
    for (uint64_t id = 1; id <= 20; id++) {
        uint64_t fence = rig_hear (s_rig, worker, STP_TASK)->reply.fence;
        if (id % 3 > 0)
            rig_result (s_rig, worker, id, fence, 0, "loaf", 0);
    }
    journal_set_slack (s_rig->core->journal, 0);
    for (int turn = 0; turn < 50; turn++)
        rig_pass (s_rig, 10);
    cr_assert_gt (s_rig->trimmed, 5);
    rig_crash (s_rig, s_rig->sealed);
    cr_assert_eq (rig_task (s_rig, 1)->state, STINT_DONE);
    cr_assert_eq (rig_task (s_rig, 3)->payload.size, strlen (s_body));
}

//  A batch that keeps its results recognizes a repeated task by the checksum of its
//  payload. This checksum must be available even if the journal has already deleted the
//  payload, but not yet the record of the push.

Test (core_large, the_sum_of_a_payload_outlives_it)
{
    s_push_kept (20);
    uint32_t sum = rig_task (s_rig, 1)->sum;
    cr_assert_neq (sum, 0);
    uint32_t worker = rig_open (s_rig);
    rig_ready (s_rig, worker, 7, "bread", 1);
    rig_result (s_rig, worker, 1, rig_hear (s_rig, worker, STP_TASK)->reply.fence, 0,
                "loaf", 0);
    uint64_t gone = 1;
    while (!s_rig->blocks [gone].data  //  Skip deleted blocks
           || !memmem (s_rig->blocks [gone].data, s_rig->blocks [gone].size, s_body, 800))
        gone++;
    core_t *copy = core_new (&s_rig->limits, 1);
    for (uint64_t number = gone + 1; number <= s_rig->sealed; number++) {
        rig_block_t *block = &s_rig->blocks [number];
        cr_assert_null (
            core_replay (copy, number, (stint_bytes_t){block->data, block->size}));
    }
    uint32_t slot = tasks_find (&copy->tasks, 1);
    cr_assert_eq (copy->tasks.tasks.pool [slot].state, STINT_DONE);
    cr_assert_eq (copy->tasks.tasks.pool [slot].sum, sum);
    core_destroy (&copy);
}

Test (core_large, a_journal_that_has_lost_a_payload_is_refused)
{
    rig_push (s_rig, s_client, "bread", 1, 20, s_body);
    rig_set (s_rig, s_client, "bread", "max_attempts", 7);  //  Writes the group's name
    uint64_t gone = 1;
    while (!s_rig->blocks [gone].data  //  Skip deleted blocks
           || !memmem (s_rig->blocks [gone].data, s_rig->blocks [gone].size, s_body, 800))
        gone++;
    for (uint64_t from = gone; from <= gone + 1; from++) {
        core_t *copy = core_new (&s_rig->limits, 1);
        for (uint64_t number = from; number <= s_rig->sealed; number++) {
            rig_block_t *block = &s_rig->blocks [number];
            stint_bytes_t bytes = {block->data, block->size};
            cr_assert_null (core_replay (copy, number, bytes));
        }
        const char *fault = core_recovered (copy, s_rig->now, s_rig->epoch + 1);
        cr_assert_eq (!fault, from == gone, "%s", fault);
        core_destroy (&copy);
    }
}

Test (core_large, a_push_that_is_refused_writes_nothing)
{
    rig_push (s_rig, s_client, "bread", 1, 1, "first");
    uint64_t before = s_rig->sealed;
    rig_begin (s_rig, STP_PUSH);
    rig_number (s_rig, 'r', 1);
    rig_text (s_rig, 'g', "bread");
    rig_number (s_rig, 'p', 7);
    rig_number (s_rig, 's', 1);
    rig_list (s_rig);
    stint_item_t item = {.body = stint_bytes_of (s_body)};
    for (int count = 0; count < 10; count++)
        rig_item (s_rig, STP_PUSH, &item);
    item.delay = RECORD_SPAN_MAX + 1;
    rig_item (s_rig, STP_PUSH, &item);
    rig_send (s_rig, s_client);
    rig_turn (s_rig);
    cr_assert (rig_hear (s_rig, s_client, STP_ERROR));
    cr_assert_eq (s_rig->sealed, before);
    cr_assert_eq (s_rig->core->tasks.tasks.count, 1);
}

//  Old blocks may have nothing but ended tasks with large results, which are copied to make
//  room. Their payloads are empty, and nobody asks for them.

Test (core_large, any_number_of_large_results_is_copied_in_a_row)
{
    state_limits_t limits = rig_limits ();
    limits.tasks = STINT_LIST_MAX + 100;
    rig_t *rig = rig_new (&limits);
    rig_push (rig, rig_open (rig), "bread", 1, 1, "flour");
    for (uint64_t id = 2; id < limits.tasks; id++) {
        record_kept_task_t record = RECORD (KEPT_TASK, .id = id, .group = 1);
        record.state = STINT_DONE;
        record.at = record.until = rig->now;
        record.result = stint_bytes_of ("loaf");
        apply_task_body (rig->core, id, &record.payload, (stint_bytes_t){NULL, 0});
        apply_now (rig->core, &record.head);
    }
    rig_turn (rig);
    rig_crash (rig, rig->sealed);
    cr_assert_eq (rig->core->tasks.tasks.count, limits.tasks - 1);
    rig_destroy (&rig);
}
