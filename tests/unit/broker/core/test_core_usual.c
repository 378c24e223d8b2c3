//  test_core_usual: how long tasks have run and locks are held, and how long they usually
//  do SPDX-License-Identifier: MPL-2.0

#include "client/shared/print/answer.h"
#include "tests/support/rig_query.h"

#include <criterion/criterion.h>

static rig_t *s_rig;
static uint32_t s_client;

static void
s_begin (void)
{
    state_limits_t limits = rig_limits ();
    limits.heartbeat_ms = 60000;
    s_rig = rig_new (&limits);
    s_client = rig_open (s_rig);
}

static void
s_end (void)
{
    core_audit (s_rig->core);
    rig_destroy (&s_rig);
}

TestSuite (core_usual, .init = s_begin, .fini = s_end);

//  Returns the first row of the list that a query answers with.

static stint_bytes_t
s_first (const char *what)
{
    return answer_first (rig_query (s_rig, s_client, what, "", NULL, NULL), what);
}

static stint_bytes_t
s_task (uint64_t id)
{
    return rig_query (s_rig, s_client, "task", "i", &id, NULL);
}

//  Pushes task `id`, which goes to a worker. Returns the fence.

static uint64_t
s_start (uint32_t worker, uint64_t id)
{
    rig_push (s_rig, s_client, "bread", id, 1, "flour");
    return rig_given (s_rig, worker, id);
}

static void
s_run (uint32_t worker, uint64_t id, int64_t span_ms, uint32_t verdict)
{
    uint64_t fence = s_start (worker, id);
    rig_pass (s_rig, span_ms);
    rig_result (s_rig, worker, id, fence, verdict, "", 0);
}

Test (core_usual, a_running_task_has_its_time_and_that_of_its_successful_like)
{
    uint32_t worker = rig_worker (s_rig, 1, 1);
    s_run (worker, 1, 1000, 0);
    s_run (worker, 2, 3000, 0);
    s_run (worker, 3, 10, 3);
    s_start (worker, 4);
    rig_pass (s_rig, 700);
    cr_expect_eq (answer_number (s_task (4), "ran"), 700);
    cr_expect_eq (answer_number (s_task (4), "usual"), 2000);
    cr_expect_not (answer_has_number (s_task (1), "ran"));
    cr_expect_eq (answer_number (s_first ("groups"), "usual_most"), 3000);
    cr_expect_eq (answer_number (s_first ("groups"), "usual_count"), 2);
}

Test (core_usual, a_group_names_the_task_that_has_run_longest_at_any_worker)
{
    uint32_t one = rig_worker (s_rig, 1, 1), other = rig_worker (s_rig, 2, 1);
    cr_expect_not (answer_has_number (s_first ("groups"), "longest_task"));
    uint64_t fence = s_start (one, 1);
    rig_pass (s_rig, 100);
    s_start (other, 2);
    rig_pass (s_rig, 100);
    cr_expect_eq (answer_number (s_first ("groups"), "longest_task"), 1);
    cr_expect_eq (answer_number (s_first ("groups"), "usual"), 0);

    //  The second attempt of task 1 is younger than task 2
    rig_result (s_rig, one, 1, fence, 2, "", 1);
    rig_pass (s_rig, 50);
    rig_given (s_rig, one, 1);
    cr_expect_eq (answer_number (s_first ("groups"), "longest_task"), 2);
    cr_expect_eq (answer_number (s_first ("groups"), "longest_ran"), 150);
}

//  Sends a PROGRESS with a list `usage` of one element, which ends in a text.

static void
s_report (uint32_t worker, const uint64_t *values, uint32_t count)
{
    rig_begin (s_rig, STP_PROGRESS);
    stint_wire_field (&s_rig->header, 'f');
    stint_write_map (&s_rig->header, 1);
    stint_write_text (&s_rig->header, "usage");
    stint_write_array (&s_rig->header, 1);
    stint_write_array (&s_rig->header, count + 1);
    for (uint32_t index = 0; index < count; index++)
        stint_write_number (&s_rig->header, values [index]);
    stint_write_text (&s_rig->header, "more");
    rig_list (s_rig);
    rig_send (s_rig, worker);
}

Test (core_usual, only_the_holder_reports_what_an_attempt_uses_and_only_until_its_end)
{
    uint32_t worker = rig_worker (s_rig, 1, 1), other = rig_worker (s_rig, 2, 0);
    uint64_t fence = s_start (worker, 1);
    s_report (other, (uint64_t []){1, fence, 250, 4096}, 4);
    s_report (worker, (uint64_t []){1, fence + 1, 250, 4096}, 4);
    s_report (worker, (uint64_t []){1, fence, 250}, 3);
    cr_expect_not (answer_has_number (s_task (1), "memory"));
    s_report (worker, (uint64_t []){1, fence, 250, 4096}, 4);
    cr_expect_eq (answer_number (s_task (1), "processor"), 250);
    cr_expect_eq (answer_number (s_task (1), "memory"), 4096);
    cr_expect_not (answer_has_number (s_task (1), "progress"));

    rig_result (s_rig, worker, 1, fence, 2, "", 1);
    rig_pass (s_rig, 50);
    rig_given (s_rig, worker, 1);
    cr_expect_not (answer_has_number (s_task (1), "memory"));
}

//  Sends LOCK, and returns the token in the answer.

static uint64_t
s_lock (const char *what, uint64_t token)
{
    rig_begin (s_rig, STP_LOCK);
    rig_number (s_rig, 'r', 7);
    rig_text (s_rig, 'o', what);
    rig_text (s_rig, 'n', "crane");
    rig_number (s_rig, 'w', 9);
    rig_number (s_rig, 'i', token);
    rig_send (s_rig, s_client);
    rig_turn (s_rig);
    return rig_hear (s_rig, s_client, STP_ACCEPTED)->reply.id;
}

Test (core_usual, a_lock_remembers_the_times_of_holders_that_released_it)
{
    static const char *const ends [] = {"release", "release", "break"};
    for (int index = 0; index < 3; index++) {
        uint64_t token = s_lock ("take", 0);
        rig_pass (s_rig, 1000 + 2000 * index);
        s_lock (ends [index], token);
    }
    s_lock ("take", 0);
    rig_pass (s_rig, 500);
    cr_expect_eq (answer_number (s_first ("locks"), "usual"), 2000);
    cr_expect_eq (answer_number (s_first ("locks"), "usual_most"), 3000);
    cr_expect_eq (answer_number (s_first ("locks"), "usual_count"), 2);
    cr_expect_eq (answer_number (s_first ("locks"), "longest"), 500);
}

Test (core_usual, a_long_time_is_forgotten_after_two_windows)
{
    usual_t usual = {.count = 0};
    usual_add (&usual, 9000);
    for (int count = 1; count < 2 * USUAL_WINDOW; count++)
        usual_add (&usual, 0);
    cr_expect_eq (usual_longest (&usual), 9000);
    usual_add (&usual, 0);
    cr_expect_eq (usual_longest (&usual), 1);
    cr_expect_eq (usual_mean (&usual), 1);
}
