//  test_core_runs: reports of when and where the tasks of a batch ran
//  SPDX-License-Identifier: MPL-2.0

#include "tests/support/core_fixture.h"

#include <criterion/criterion.h>
#include <string.h>

static rig_t *s_rig;
static uint32_t s_client;
static uint32_t s_worker;
static uint64_t s_batch;

//  Asks the core when and where the tasks of a batch, or a single task, have run.

static void
s_ask (char letter, uint64_t number)
{
    rig_begin (s_rig, STP_QUERY);
    rig_number (s_rig, 'r', 9);
    rig_text (s_rig, 'o', "runs");
    rig_number (s_rig, letter, number);
    rig_send (s_rig, s_client);
    rig_turn (s_rig);
}

static void
s_push (uint64_t sequence)
{
    stint_item_t item = {.body = stint_bytes_of ("flour")};
    rig_begin (s_rig, STP_PUSH);
    rig_number (s_rig, 'r', sequence);
    rig_text (s_rig, 'g', "bread");
    rig_number (s_rig, 'p', 1);
    rig_number (s_rig, 's', sequence);
    rig_number (s_rig, 'b', s_batch);
    rig_list (s_rig);
    rig_item (s_rig, STP_PUSH, &item);
    rig_send (s_rig, s_client);
    rig_turn (s_rig);
}

static void
s_begin (void)
{
    s_rig = rig_new (NULL);
    s_client = rig_open (s_rig);
    s_worker = rig_open (s_rig);
    rig_begin_ready (s_rig, 1, "bread", 10);
    rig_text (s_rig, 'n', "baker");
    rig_send (s_rig, s_worker);
    rig_begin (s_rig, STP_BATCH);
    rig_number (s_rig, 'r', 1);
    rig_text (s_rig, 'g', "bread");
    rig_text (s_rig, 'n', "monday");
    rig_send (s_rig, s_client);
    rig_turn (s_rig);
    s_batch = rig_hear (s_rig, s_client, STP_ACCEPTED)->reply.batch;
}

static void
s_end (void)
{
    core_audit (s_rig->core);
    rig_destroy (&s_rig);
}

TestSuite (core_runs, .init = s_begin, .fini = s_end);

//  Ends the running attempt of a task after a time.

static void
s_end_attempt (uint64_t id, int64_t ran_ms, uint32_t verdict)
{
    s_rig->now += ran_ms;
    rig_result (s_rig, s_worker, id, rig_task (s_rig, id)->fence, verdict, "bread", 0);
}

Test (core_runs, of_a_logged_batch_each_attempt_is_known_once)
{
    s_ask ('b', s_batch);
    s_push (1);
    s_end_attempt (1, 700, 0);
    const task_past_row_t *row = task_past_find (&s_rig->core->runs, 1);
    cr_assert (row && row->count == 1);
    cr_assert_eq (row->list [0].ended - row->list [0].began, 700);
    cr_assert_eq (row->list [0].end, TASK_PAST_DONE);
    cr_assert_str_eq (row->list [0].worker, "baker");
    rig_deaf (s_rig);
    s_ask ('i', 1);
    const rig_said_t *said = rig_hear (s_rig, s_client, STP_STATE);
    cr_assert (said && memmem (said->body, said->size, "baker", 5));
    s_ask ('i', 1);
    said = rig_hear (s_rig, s_client, STP_STATE);
    cr_assert (said && !memmem (said->body, said->size, "baker", 5));
}

Test (core_runs, of_others_nothing_is_kept)
{
    s_push (1);
    s_end_attempt (1, 700, 0);
    cr_assert_eq (s_rig->core->runs.rows.count, 0);
    s_ask ('b', 99);
    const rig_said_t *said = rig_hear (s_rig, s_client, STP_ERROR);
    cr_assert (said && strcmp (said->body, "unknown") == 0);
}

Test (core_runs, a_failure_and_a_cancel_are_runs_too)
{
    s_ask ('b', s_batch);
    s_push (1);
    s_push (2);
    s_end_attempt (1, 20, 3);
    rig_ask (s_rig, s_client, STP_CANCEL, "i", 2, 0, 0);
    const task_past_row_t *row = task_past_find (&s_rig->core->runs, 1);
    cr_assert (row && row->list [0].end == TASK_PAST_FAILED);
    row = task_past_find (&s_rig->core->runs, 2);
    cr_assert (row && row->list [0].end == TASK_PAST_CANCELLED);
}
