//  test_core_faults: a journal with contradictory records is refused
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/journal/record_items.h"
#include "tests/support/core_fixture.h"

#include <criterion/criterion.h>
#include <string.h>

static journal_t *s_journal;
static core_t *s_core;
static state_limits_t s_limits;

static void
s_begin (void)
{
    s_limits = rig_limits ();
    s_journal = journal_new (0);
    journal_start (s_journal, 1);
    s_core = core_new (&s_limits, 1);
}

static void
s_end (void)
{
    journal_destroy (&s_journal);
    core_destroy (&s_core);
}

TestSuite (core_faults, .init = s_begin, .fini = s_end);

#define WRITE(...) record_write (&RECORD (__VA_ARGS__).head, s_journal)

//  Writes a push of `count` tasks, of which the first has the dependencies `after`.

static void
s_push_tasks (record_pushed_t record, uint32_t count, stint_bytes_t after)
{
    stint_writer_t out = {NULL, 0, 0};
    stint_wire_begin (&out, STP_PUSH);
    stint_wire_number (&out, 'r', 1);
    stint_wire_text (&out, 'g', "bread");
    stint_wire_number (&out, 'p', 1);
    stint_wire_number (&out, 's', 1);
    size_t where = stint_wire_list (&out);
    for (uint32_t index = 0; index < count; index++)
        stint_wire_put (&out, STP_PUSH, &(stint_item_t){.body = stint_bytes_of ("flour")});
    stint_write_array_close (&out, where, count);
    stint_bytes_t frame = stint_writer_bytes (&out);
    stint_message_t message;
    cr_assert_eq (stint_wire_decode (&message, &frame, 1), STINT_WIRE_OK);
    record_task_t tasks [8];
    cr_assert (record_parse_tasks (&record, &message, tasks));
    tasks [0].own = after.size > 0;
    tasks [0].terms = record.terms;
    tasks [0].after = after;
    record_write (&record.head, s_journal);
    stint_writer_clear (&out);
}

static void
s_push (record_pushed_t record)
{
    s_push_tasks (record, 1, (stint_bytes_t){NULL, 0});
}

static record_pushed_t
s_pushed (uint64_t id)
{
    return RECORD (PUSHED, .id = id, .group = 1, .producer = 4, .sequence = id);
}

//  The record of a task of group 1 in its first attempt.
#define TASK(NAME, task, its_fence)                                                        \
    RECORD (NAME, .id = task, .fence = its_fence, .group = 1, .attempts = 1)

static void
s_group (uint64_t number)
{
    WRITE (GROUP, .group = number, .name = stint_bytes_of ("bread"));
}

static void
s_batch (uint64_t number, uint64_t group, const char *name)
{
    WRITE (BATCH, .batch = number, .group = group, .name = stint_bytes_of (name));
}

//  Replays the journal records that the test has written. Returns the error, or null if
//  the replay succeeds.

static const char *
s_replay (void)
{
    uint64_t number;
    stint_bytes_t block;
    journal_mark (s_journal, 5, 1, 1);
    journal_seal (s_journal);
    cr_assert (journal_take (s_journal, &number, &block));
    const char *fault = core_replay (s_core, number, block);
    journal_durable (s_journal, number);
    return fault;
}

static void
s_refused (const char *part)
{
    const char *fault = s_replay ();
    cr_assert (fault, "no fault");
    cr_assert (strstr (fault, part), "%s", fault);
}

Test (core_faults, a_group_beyond_the_limits)
{
    s_group (0);
    s_refused ("limits/groups");
    s_group (s_limits.groups + 1);
    s_refused ("limits/groups");
    record_pushed_t record = s_pushed (1);
    record.group = 0;
    s_push (record);
    s_refused ("limits/groups");
    WRITE (KEPT_TASK, .id = 1, .state = STINT_READY, .group = s_limits.groups + 1);
    s_refused ("limits/groups");
}

Test (core_faults, a_group_that_goes_while_it_holds_tasks)
{
    s_group (1);
    s_push (s_pushed (1));
    WRITE (GROUP_GONE, .group = 1);
    s_refused ("removes a group");
}

Test (core_faults, a_batch_that_goes_while_it_holds_tasks)
{
    record_pushed_t record = s_pushed (1);
    record.batch = 3;
    s_push (record);
    WRITE (BATCH_GONE, .batch = 3);
    s_refused ("forgets a batch");
}

Test (core_faults, a_task_that_starts_or_ends_after_its_end)
{
    s_push (s_pushed (1));
    WRITE (STARTED, .id = 1, .fence = 5);
    record_write (&TASK (DONE, 1, 5).head, s_journal);
    cr_assert_null (s_replay ());
    WRITE (STARTED, .id = 1, .fence = 6);
    s_refused ("starts a task");
    record_write (&TASK (DONE, 1, 5).head, s_journal);
    s_refused ("ends a task");
    record_write (&TASK (CANCELLED, 1, 5).head, s_journal);
    s_refused ("ends a task");
    WRITE (RETURNED, .id = 1, .fence = 5);
    s_refused ("returns a task");
    record_failed_t record = TASK (FAILED, 1, 5);
    record.state = STINT_DELAYED;
    record_write (&record.head, s_journal);
    s_refused ("fails a task");
    record.state = STINT_DEAD;
    record_write (&record.head, s_journal);
    s_refused ("fails a task");
}

Test (core_faults, more_tasks_that_start_at_once_than_a_record_may_say)
{
    for (uint64_t id = 1; id <= 3; id++)
        s_push (s_pushed (id));
    record_started_t record = RECORD (STARTED, .id = 1, .fence = 5);
    record.further = 2;
    record_write (&record.head, s_journal);
    cr_assert_null (s_replay ());
    cr_assert_eq (core_totals (s_core).running, 3);
    record.further = RECORD_STARTS;
    record_write (&record.head, s_journal);
    s_refused ("more tasks at once");
    record.further = RECORD_STARTS - 2;
    record.other_count = 2;
    record_write (&record.head, s_journal);
    s_refused ("more tasks at once");
}

Test (core_faults, a_task_that_fails_into_no_state)
{
    s_push (s_pushed (1));
    WRITE (STARTED, .id = 1, .fence = 5);
    record_failed_t record = TASK (FAILED, 1, 5);
    record.state = 77;
    record_write (&record.head, s_journal);
    s_refused ("fails a task");
}

Test (core_faults, a_task_that_is_forgotten_before_its_end)
{
    s_push (s_pushed (1));
    WRITE (DROPPED, .id = 1);
    s_refused ("forgets a task");
}

Test (core_faults, a_task_in_no_state)
{
    record_write (&TASK (KEPT_TASK, 1, 0).head, s_journal);
    s_refused ("in an invalid state");
    record_kept_task_t record = TASK (KEPT_TASK, 1, 0);
    record.state = TASK_STATES;
    record_write (&record.head, s_journal);
    s_refused ("in an invalid state");
}

Test (core_faults, more_batches_producers_or_workers_than_there_is_room_for)
{
    core_destroy (&s_core);
    s_limits.batches = s_limits.tasks = s_limits.producers = s_limits.sessions = 1;
    s_core = core_new (&s_limits, 1);
    record_kept_task_t task = TASK (KEPT_TASK, 1, 0);
    task.state = STINT_READY;
    task.batch = 1;
    record_write (&task.head, s_journal);
    WRITE (KEPT_PRODUCER, .producer = 1);
    WRITE (WORKER, .id = 1);
    cr_assert_null (s_replay ());
    s_batch (2, 1, "monday");
    s_refused ("limits/batches");
    //  One surplus producer is allowed until one is deleted
    WRITE (KEPT_PRODUCER, .producer = 2);
    cr_assert_null (s_replay ());
    WRITE (KEPT_PRODUCER, .producer = 3);
    s_refused ("limits/producers");
    WRITE (WORKER, .id = 2);
    s_refused ("limits/sessions");
    WRITE (CANCELLED, .id = 1, .group = 1, .batch = 1, .attempts = 1);
    WRITE (DROPPED, .id = 1);
    cr_assert_null (s_replay ());
    WRITE (DONE, .id = 5, .fence = 1, .group = 1, .batch = 2, .attempts = 1);
    s_refused ("limits/batches");
    record_pushed_t push = s_pushed (6);
    push.producer = 1;
    push.batch = 2;
    s_push (push);
    s_refused ("limits/batches");
}

Test (core_faults, things_that_are_not_there_are_passed_over)
{
    WRITE (GROUP_GONE, .group = 9);
    WRITE (STARTED, .id = 9, .fence = 9);
    WRITE (FAILED, .id = 9, .fence = 9, .group = 9, .batch = 9, .attempts = 1);
    WRITE (RETURNED, .id = 9, .fence = 9);
    WRITE (COLLECTED, .batch = 9);
    WRITE (DROPPED, .id = 9);
    WRITE (BATCH_GONE, .batch = 9);
    WRITE (PRODUCER_GONE, .producer = 9);
    WRITE (WORKER_GONE, .id = 9);
    cr_assert_null (s_replay ());
    cr_assert_null (core_recovered (s_core, 5, 2));
    core_audit (s_core);
}

Test (core_faults, an_attempt_that_is_not_the_running_one_changes_nothing)
{
    s_group (1);
    s_push (s_pushed (1));
    WRITE (STARTED, .id = 1, .fence = 5);
    WRITE (RETURNED, .id = 1, .fence = 4);
    record_failed_t record = TASK (FAILED, 1, 4);
    record.state = STINT_DEAD;
    record_write (&record.head, s_journal);
    cr_assert_null (s_replay ());
    cr_assert_eq (core_totals (s_core).running, 1);
}

Test (core_faults, a_batch_that_is_never_named)
{
    s_group (1);
    record_pushed_t record = s_pushed (1);
    record.batch = 3;
    s_push (record);
    cr_assert_null (s_replay ());
    const char *fault = core_recovered (s_core, 5, 2);
    cr_assert (fault);
    cr_assert (strstr (fault, "batch that it never names"));
}

Test (core_faults, a_record_that_is_malformed)
{
    stint_writer_t *out = journal_begin (s_journal, 100);
    stint_write_array (out, 2);
    stint_write_number (out, 99);
    journal_end (s_journal);
    s_refused ("malformed");
}

Test (core_faults, a_record_of_a_later_version_is_not_called_damage)
{
    stint_writer_t *out = journal_begin (s_journal, 100);
    stint_write_array (out, 1);
    stint_write_number (out, RECORD_NEWEST + 1);
    journal_end (s_journal);
    s_refused (CORE_TOO_NEW);
}

Test (core_faults, names_that_nobody_can_have_given)
{
    WRITE (GROUP, .group = 1);
    s_refused ("an invalid name");
    s_group (1);
    s_group (2);
    s_refused ("two groups of one name");
    s_batch (1, 1, "not a name");
    s_refused ("an invalid name");
    s_batch (1, 99, "monday");
    s_refused ("group id is out of range");
    s_batch (1, 1, "monday");
    s_batch (2, 1, "monday");
    s_refused ("two batches of one name");
    s_batch (1, 1, "tuesday");
    s_refused ("two names for a batch");
}

Test (core_faults, batches_with_more_ends_than_pushes)
{
    record_kept_batch_t batch = RECORD (KEPT_BATCH, .batch = 1, .group = 1, .at = 1);
    batch.name = stint_bytes_of ("monday");
    batch.pushed = 3;
    batch.done = 2;
    batch.dead = 2;
    s_group (1);
    record_write (&batch.head, s_journal);
    s_refused ("more ended tasks");
    s_group (1);
    batch.dead = 1;
    batch.collected = 4;
    record_write (&batch.head, s_journal);
    s_refused ("more ended tasks");
    s_group (1);
    batch.collected = 3;
    record_write (&batch.head, s_journal);
    cr_assert_null (s_replay ());
    record_done_t done = TASK (DONE, 9, 9);
    done.batch = done.group = 1;
    record_write (&done.head, s_journal);
    s_refused ("ends more tasks of a batch");
}

Test (core_faults, numbers_and_times_that_nobody_can_have_given)
{
    s_push (s_pushed (0));
    s_refused ("without a subject");
    WRITE (KEPT_PRODUCER);
    s_refused ("without a subject");
    s_batch (0, 1, "monday");
    s_refused ("without a subject");
    s_push (s_pushed (UINT64_MAX));
    s_refused ("never given out");
    s_push (s_pushed (5));
    s_push (s_pushed (5));
    s_refused ("given out before");
    record_kept_task_t record = TASK (KEPT_TASK, 1, 0);
    record.until = -1;
    record_write (&record.head, s_journal);
    s_refused ("an invalid time");
    WRITE (GROUP, .group = 1, .name = stint_bytes_of ("a"),
           .settings.backoff = RECORD_SPAN_MAX + 1);
    s_refused ("out of its range");
}

Test (core_faults, buckets_that_nobody_can_have_filled)
{
    WRITE (RATE, .level = 1);
    s_refused ("without a subject");
    WRITE (RATE, .group = UINT32_MAX, .level = 1);
    s_refused ("more groups than");
    WRITE (RATE, .group = 1, .key_level = 1);
    s_refused ("an invalid key");
    record_rate_t record = RECORD (RATE, .group = 1, .level = RATE_LEVEL_MAX + 1);
    record_write (&record.head, s_journal);
    s_refused ("above the maximum level");
    record.level = 0;
    record.key_level = RATE_LEVEL_MAX + 1;
    record.key = stint_bytes_of ("ann");
    record_write (&record.head, s_journal);
    s_refused ("above the maximum level");
    record.key_level = 1;
    record.key = stint_bytes_of ("a\tb");
    record_write (&record.head, s_journal);
    s_refused ("an invalid key");
    record_group_t group = RECORD (GROUP, .group = 1, .name = stint_bytes_of ("a"));
    group.level = RATE_LEVEL_MAX + 1;
    record_write (&group.head, s_journal);
    s_refused ("above the maximum level");

    //  The group appears only in a later record, and is full
    WRITE (RATE, .group = 1, .key = stint_bytes_of ("ann"));
    group.level = 7;
    record_write (&group.head, s_journal);
    record = RECORD (RATE, .group = 2, .key = stint_bytes_of ("ann"));
    record.level = record.key_level = 7;
    record_write (&record.head, s_journal);
    cr_assert_null (s_replay ());
}

static void
s_reserve (const char *text, int64_t until)
{
    WRITE (UNIQUE, .id = 1, .group = 1, .until = until, .name = stint_bytes_of (text));
}

Test (core_faults, unique_keys_that_nobody_can_have_kept)
{
    s_group (1);
    s_reserve ("", 9);
    s_refused ("not valid text");
    s_reserve ("a\nb", 9);
    s_refused ("not valid text");
    s_reserve ("mail", 0);
    s_refused ("without a task");
    record_unique_t record =
        RECORD (UNIQUE, .id = 1, .until = 9, .name = stint_bytes_of ("mail"));
    record.group = s_limits.groups + 1;
    record_write (&record.head, s_journal);
    s_refused ("limits/groups");
    record.group = 1;
    record_write (&record.head, s_journal);
    WRITE (GROUP_GONE, .group = 1);
    s_refused ("keeps unique keys");
}

Test (core_faults, a_push_without_tasks_that_says_more_than_whose_it_is)
{
    record_pushed_t record = RECORD (PUSHED, .id = 1, .sequence = 1, .producer = 7);
    record_write (&record.head, s_journal);
    cr_assert_null (s_replay ());
    record.batch = 3;
    record_write (&record.head, s_journal);
    s_refused ("without tasks");
    record.batch = 0;
    record.producer = 0;
    record_write (&record.head, s_journal);
    s_refused ("without tasks");
}

static void
s_waits (const uint8_t *bytes, size_t size)
{
    record_kept_task_t record = TASK (KEPT_TASK, 1, 0);
    record.state = STINT_READY;
    record.after = (stint_bytes_t){bytes, size};
    record_write (&record.head, s_journal);
}

Test (core_faults, tasks_that_wait_for_what_nothing_can_wait_for)
{
    static const uint8_t no_array [] = {5};
    static const uint8_t nothing [] = {0x93, 0, 0, 0};
    static const uint8_t no_when [] = {0x94, 3, 0, 1, 8};
    static const uint8_t too_many [] = {0x94, 0, 0, 2, 8};
    static const uint8_t no_number [] = {0x94, 0, 0, 1, 1};
    static const uint8_t cut_off [] = {0x95, 0, 0, 1, 8};
    const stint_bytes_t broken [] = {{no_array, 1}, {nothing, 4},   {no_when, 5},
                                     {too_many, 5}, {no_number, 5}, {cut_off, 5}};
    s_group (1);
    cr_assert_null (s_replay ());
    for (size_t index = 0; index < 6; index++) {
        s_waits (broken [index].data, broken [index].size);
        s_refused ("with a");
        core_destroy (&s_core);
        s_core = core_new (&s_limits, 1);
    }
}

Test (core_faults, a_task_of_a_push_that_waits_for_what_has_no_number)
{
    static const uint8_t none [] = {0x94, 0, 0, 1, 0};
    record_pushed_t record = s_pushed (1);
    s_push_tasks (record, 2, (stint_bytes_t){none, sizeof none});
    s_refused ("with a");
}

Test (core_faults, more_that_tasks_wait_for_than_there_is_room_for)
{
    static const uint8_t two [] = {0x95, 0, 0, 2, 8, 10};
    core_destroy (&s_core);
    s_limits.tasks = 1;
    s_core = core_new (&s_limits, 1);
    s_waits (two, sizeof two);
    s_refused ("wait for more than limits/tasks");
}

Test (core_faults, the_end_of_a_batch_that_is_no_end)
{
    record_batch_ended_t record = RECORD (BATCH_ENDED, .batch = 3, .state = STINT_DONE);
    record_write (&record.head, s_journal);
    cr_assert_null (s_replay ());
    record.state = STINT_READY;
    record_write (&record.head, s_journal);
    s_refused ("invalid end");
    record = RECORD (BATCH_ENDED, .state = STINT_DONE);
    record_write (&record.head, s_journal);
    s_refused ("without a subject");
}

Test (core_faults, an_owner_that_is_no_key)
{
    static const char name [] =
        "a name with more letters than there are in the longest name "
        "that any key may have";
    record_done_t record = TASK (DONE, 1, 5);
    record.owner = stint_bytes_of (name);
    record_write (&record.head, s_journal);
    s_refused ("a key with an invalid name");
    s_group (1);
    record_batch_t batch = RECORD (BATCH, .batch = 1, .group = 1);
    batch.name = stint_bytes_of ("monday");
    batch.owner = stint_bytes_of (name);
    record_write (&batch.head, s_journal);
    s_refused ("a key with an invalid name");
    batch.owner = stint_bytes_of ("ann");
    record_write (&batch.head, s_journal);
    cr_assert_null (s_replay ());
}
