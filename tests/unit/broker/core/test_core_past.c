//  test_core_past: the results of a task's earlier attempts are known, even after crashes
//  SPDX-License-Identifier: MPL-2.0

#include "client/shared/print/answer.h"
#include "tests/support/rig_query.h"

#include <criterion/criterion.h>
#include <string.h>

static rig_t *s_rig;
static uint32_t s_client;
static uint32_t s_worker;

static void
s_begin (void)
{
    s_rig = rig_new (NULL);
    s_client = rig_open (s_rig);
    s_worker = rig_open (s_rig);
    rig_begin_ready (s_rig, 1, "bread", 10);
    rig_text (s_rig, 'n', "baker");
    rig_send (s_rig, s_worker);
    rig_push (s_rig, s_client, "bread", 1, 1, "flour");
}

static void
s_end (void)
{
    core_audit (s_rig->core);
    rig_destroy (&s_rig);
}

TestSuite (core_past, .init = s_begin, .fini = s_end);

static const task_past_row_t *
s_row (void)
{
    return task_past_find (&s_rig->core->past, 1);
}

//  Ends the running attempt of a task after the given time, and starts its next attempt.

static void
s_try (int64_t ran_ms, uint32_t verdict)
{
    s_rig->now += ran_ms;
    rig_beat (s_rig, s_worker);
    rig_result (s_rig, s_worker, 1, rig_task (s_rig, 1)->fence, verdict, "burnt", 1);
    rig_pass (s_rig, 1);
}

static void
s_expect (uint32_t index, int64_t ran_ms, task_past_end_t end)
{
    const task_attempt_t *attempt = &s_row ()->list [index];
    cr_assert_eq (attempt->ended - attempt->began, ran_ms);
    cr_assert_eq (attempt->end, end);
    cr_assert_str_eq (attempt->worker, "baker");
}

Test (core_past, each_attempt_has_its_time_its_end_and_its_worker)
{
    int64_t began = s_rig->now;
    cr_assert_null (s_row ());
    s_try (700, 1);
    s_try (20, 2);
    cr_assert_eq (s_row ()->count, 2);
    cr_assert_eq (s_row ()->list [0].began, began);
    s_expect (0, 700, TASK_PAST_FAILED);
    s_expect (1, 20, TASK_PAST_LATER);
    rig_crash (s_rig, s_rig->durable);
    cr_assert_eq (s_row ()->count, 2);
    s_expect (0, 700, TASK_PAST_FAILED);
}

Test (core_past, one_that_is_lost_with_its_worker_is_told_so)
{
    int64_t began = s_rig->now;
    rig_pass (s_rig, 3000);
    rig_pass (s_rig, 1);
    cr_assert_eq (rig_task (s_rig, 1)->lost, 1);
    cr_assert_eq (s_row ()->list [0].began, began);
    cr_assert_eq (s_row ()->list [0].end, TASK_PAST_LOST);
    cr_assert_str_eq (s_row ()->list [0].worker, "baker");
}

Test (core_past, it_goes_with_the_task_and_when_that_ends_well)
{
    s_try (5, 1);
    cr_assert (s_row ());
    s_try (5, 0);
    cr_assert_eq (rig_task (s_rig, 1)->state, STINT_DONE);
    cr_assert_null (s_row ());
    rig_push (s_rig, s_client, "bread", 2, 1, "flour");
    rig_result (s_rig, s_worker, 2, rig_task (s_rig, 2)->fence, 3, "burnt", 0);
    cr_assert_eq (s_rig->core->past.rows.count, 1);
    rig_ask (s_rig, s_client, STP_DROP, "i", 2, 0, 0);
    cr_assert_eq (s_rig->core->past.rows.count, 0);
}

Test (core_past, it_is_copied_forward)
{
    s_try (700, 1);
    s_try (20, 3);
    rig_seal (s_rig);
    uint64_t block = s_rig->sealed;
    s_rig->slack = 0;
    journal_set_slack (core_journal (s_rig->core), 0);
    for (uint64_t count = 0; count < 100 && s_rig->trimmed < block; count++)
        rig_set (s_rig, s_client, "bread", "backoff", count + 1);
    cr_assert_geq (s_rig->trimmed, block);
    rig_crash (s_rig, s_rig->durable);
    cr_assert_eq (s_row ()->count, 2);
    s_expect (0, 700, TASK_PAST_FAILED);
    s_expect (1, 20, TASK_PAST_FAILED);
}

//  Expects what the broker tells about tasks of the group that are put off: the number of
//  tasks, since when the first one is put off, and by how much that exceeds put_off_max.

static void
s_expect_put_off (uint64_t count, uint64_t longest, uint64_t over)
{
    s_client = rig_open (s_rig);
    stint_bytes_t rows =
        answer_elements (rig_query (s_rig, s_client, "groups", "", NULL, NULL), "groups");
    stint_bytes_t group = answer_take (&rows);
    cr_assert_eq (answer_has_number (group, "put_off"), count > 0);
    cr_assert_eq (answer_number (group, "put_off"), count);
    cr_assert_eq (answer_number (group, "put_off_for"), longest);
    cr_assert_eq (answer_number (group, "put_off_over"), over);
    cr_assert_eq (answer_number (group, "put_off_task"), count > 0 ? 1 : 0);
}

//  The broker keeps eight attempts, and the first of them even if the program puts the task
//  off more often.

Test (core_past, the_broker_knows_since_when_a_program_puts_a_task_off)
{
    rig_set (s_rig, s_client, "bread", "put_off_max", 15000);
    s_try (999, 1);
    s_try (999, 2);
    s_expect_put_off (0, 0, 0);
    for (int times = 2; times <= 20; times++)
        s_try (999, 2);
    s_expect_put_off (1, 19999, 4999);
    rig_crash (s_rig, s_rig->durable);
    s_worker = rig_open (s_rig);
    s_expect_put_off (1, 19999, 4999);
}

Test (core_past, a_task_is_put_off_no_longer_when_it_fails_or_ends)
{
    s_try (999, 2);
    s_try (999, 2);
    s_expect_put_off (1, 1999, 0);
    s_try (999, 1);
    s_expect_put_off (0, 0, 0);
    s_try (999, 2);
    s_try (999, 2);
    s_expect_put_off (1, 1999, 0);
    rig_ask (s_rig, s_client, STP_CANCEL, "i", 1, 0, 0);
    s_expect_put_off (0, 0, 0);
    rig_ask (s_rig, s_client, STP_RETRY, "i", 1, 0, 0);
    rig_pass (s_rig, 1);
    s_try (999, 2);
    s_expect_put_off (0, 0, 0);
    s_try (999, 2);
    s_expect_put_off (1, 2000, 0);
    s_try (999, 0);
    s_expect_put_off (0, 0, 0);
}

Test (core_past, a_task_that_was_put_off_and_then_killed_its_workers_is_put_off_no_longer)
{
    rig_set (s_rig, s_client, "bread", "max_kills", 1);
    s_try (999, 2);
    s_try (999, 2);
    s_expect_put_off (1, 1999, 0);
    session_end (s_rig->core, s_worker);
    rig_turn (s_rig);
    for (int times = 0; rig_task (s_rig, 1)->state != STINT_DEAD; times++) {
        cr_assert_lt (times, 3);
        session_end (s_rig->core, rig_worker (s_rig, 1, 1));
        rig_turn (s_rig);
    }
    s_expect_put_off (0, 0, 0);
    rig_crash (s_rig, s_rig->durable);
    s_expect_put_off (0, 0, 0);
}
