//  Tests of post_health: outages of a web application, and tasks that fail by themselves
//  SPDX-License-Identifier: MPL-2.0

#include "worker/post/post_health.h"

#include <criterion/criterion.h>

#define HOUR_MS 3600000
#define SILENCE POST_HEALTH_TIMEOUT  //  Status of a request that times out

static post_health_t s_health = {.slots = 2};
static int64_t s_now = 1000;

static post_decision_t
s_end (post_ticket_t ticket, uint64_t task, int status, int64_t delay_ms)
{
    post_sign_t sign = status == 200       ? POST_ALIVE
                       : status == 429     ? POST_OVERLOADED
                       : status == SILENCE ? POST_SILENT
                                           : POST_DOWN;
    post_event_t event = {ticket, task, sign, status == SILENCE ? 0 : status, delay_ms};
    return post_health_judge (&s_health, &event, s_now);
}

//  Sends a task, which gets an answer at once.

static post_decision_t
s_post (uint64_t task, int status)
{
    return s_end (post_health_send (&s_health), task, status, 0);
}

static post_action_t
s_release (uint64_t task, bool insists)
{
    return post_health_release (&s_health, task, insists, s_now).action;
}

Test (post_health, no_failure_counts_while_all_tasks_fail)
{
    static const int statuses [] = {404, 502, 0, 504, 503};
    for (uint64_t count = 0; count < 3 * HOUR_MS / 1000; count++, s_now += 1000) {
        post_decision_t decision = s_post (1 + count % 2, statuses [count % 5]);
        cr_assert_eq (decision.action, POST_DEFER, "request %lu", count);
        cr_assert_eq (decision.pause_ms, count < 10 ? 0 : 1000, "request %lu", count);
    }
    cr_assert_eq (s_post (1, 200).pause_ms, 0);
    cr_assert_eq (s_post (3, 502).action, POST_HOLD);
}

Test (post_health, the_next_request_decides_about_the_first_failure)
{
    cr_assert_eq (s_post (1, 502).action, POST_HOLD);
    cr_assert_eq (s_release (1, false), POST_HOLD);
    s_post (2, 200);
    cr_assert_eq (s_release (1, false), POST_COUNT);

    cr_assert_eq (s_post (3, 502).action, POST_HOLD);
    cr_assert_eq (s_post (4, 504).action, POST_DEFER);
    cr_assert_eq (s_release (3, true), POST_DEFER);
}

Test (post_health, each_failure_of_a_single_task_counts)
{
    for (int count = 0; count < 20; count++, s_now += 1000) {
        post_decision_t decision = s_post (1, 502);
        cr_assert (decision.action == POST_HOLD && decision.pause_ms == 0);
        cr_assert_eq (s_release (1, true), POST_COUNT);
    }
}

Test (post_health, an_answer_to_an_earlier_request_does_not_end_an_outage)
{
    post_ticket_t slow = post_health_send (&s_health);
    s_post (2, 502);
    s_end (slow, 1, 200, 0);
    cr_assert_eq (s_release (2, false), POST_HOLD);
    cr_assert_eq (s_post (3, 502).action, POST_DEFER);
}

Test (post_health, the_last_request_of_an_outage_may_end_after_the_first_answer)
{
    s_post (1, 404);
    s_post (2, 404);
    s_now += 60000;
    post_ticket_t last = post_health_send (&s_health);
    s_post (2, 200);
    cr_assert_eq (s_end (last, 1, 404, 0).action, POST_DEFER);
}

Test (post_health, a_404_of_a_single_task_is_final_after_five_seconds)
{
    cr_assert_eq (s_post (1, 404).action, POST_DEFER);
    s_now += 4999;
    cr_assert_eq (s_post (1, 404).action, POST_DEFER);
    s_now += 1;
    cr_assert_eq (s_post (1, 404).action, POST_COUNT);
}

Test (post_health, tasks_that_fail_together_count_after_another_has_succeeded)
{
    static const int statuses [] = {404, 502};
    for (uint64_t at = 0; at < 2; at++) {
        for (uint64_t task = 1; task <= 3; task++)
            cr_assert_neq (s_post (10 * at + task, statuses [at]).action, POST_COUNT);
        s_post (9, 200);
        for (uint64_t task = 1; task <= 3; task++)
            cr_assert_eq (s_post (10 * at + task, statuses [at]).action, POST_COUNT);
    }
    for (uint64_t task = 11; task <= 13; task++)
        cr_assert_eq (s_post (task, 502).action, POST_COUNT,
                      "also without further answers");
}

Test (post_health, a_task_that_crashes_the_application_uses_up_its_attempts)
{
    s_post (1, 502);
    s_post (2, 502);
    for (uint64_t task = 3; task < 10; task++) {
        s_post (task - 1, 200);
        post_ticket_t crash = post_health_send (&s_health);
        cr_assert_eq (s_post (task, 502).action, POST_HOLD);
        cr_assert_eq (s_end (crash, 1, 502, 0).action, POST_COUNT);
    }
}

Test (post_health, a_second_deployment_kills_no_task_of_the_first)
{
    s_post (1, 404);
    s_post (2, 404);
    s_post (2, 200);
    s_post (3, 404);
    cr_assert_eq (s_post (1, 404).action, POST_DEFER);
}

Test (post_health, a_failure_that_has_counted_is_evidence_for_a_minute)
{
    s_post (1, 502);
    cr_assert_eq (s_release (1, true), POST_COUNT);
    s_now += 60000;
    cr_assert_eq (s_post (2, 502).action, POST_DEFER);
    s_now += 1;
    cr_assert_eq (s_post (2, 502).action, POST_HOLD);
}

//  The broker sends deferred tasks before new ones.

Test (post_health, a_run_of_failing_tasks_does_not_hide_the_tasks_behind_it)
{
    int64_t due [300] = {0};
    size_t begun = 0;
    s_post (1000, 404);
    for (; begun < 300 && s_now < HOUR_MS; s_now += 1000) {
        size_t at = 0;
        while (at < begun && due [at] > s_now)
            at++;
        begun += at == begun;
        post_decision_t decision = s_post (at + 1, 404);
        due [at] = decision.action == POST_DEFER ? s_now + decision.delay_ms : INT64_MAX;
    }
    cr_assert_eq (begun, 300);
    cr_assert_lt (due [1], INT64_MAX);
}

Test (post_health, more_failing_tasks_than_are_remembered_all_end)
{
    static bool dead [3 * POST_HEALTH_TASKS];
    size_t left = sizeof dead;
    for (int round = 0; round < 10; round++, s_now += 1000) {
        for (size_t at = 0; at < sizeof dead; at++) {
            if (!dead [at] && (dead [at] = s_post (at + 1, 404).action == POST_COUNT))
                left--;
            s_post (UINT64_MAX, 200);
        }
    }
    cr_assert_eq (left, 0);
}

//  Runs the probe that is due. Returns false if tasks must not be sent.

static bool
s_probe (int status)
{
    cr_assert (post_health_begin_probe (&s_health, post_health_doubts (&s_health)));
    return post_health_end_probe (&s_health, status);
}

Test (post_health, a_healthy_application_gets_one_probe)
{
    s_post (1, 200);
    s_probe (405);
    s_post (2, 200);
    cr_assert_not (post_health_begin_probe (&s_health, false));
}

Test (post_health, a_single_task_survives_while_the_probe_differs_from_its_baseline)
{
    s_post (1, 200);
    s_probe (404);
    cr_assert_eq (s_post (2, 502).action, POST_HOLD);
    s_probe (503);
    cr_assert_eq (s_release (2, false), POST_DEFER);
    for (int count = 0; count < 3600; count++, s_now += 1000) {
        cr_assert (s_probe (502));
        post_decision_t decision = s_post (2, 502);
        cr_assert (decision.action == POST_DEFER && decision.pause_ms == 1000);
    }
    s_probe (404);
    cr_assert_not (post_health_doubts (&s_health));
}

Test (post_health, a_probe_that_fails_as_in_health_shows_no_outage)
{
    s_post (1, 200);
    s_probe (404);
    s_post (2, 404);
    s_probe (404);
    s_now += 5000;
    cr_assert_eq (s_post (2, 404).action, POST_COUNT);
}

Test (post_health, without_a_baseline_a_probe_must_fail_like_the_task)
{
    s_post (1, 502);
    s_probe (404);
    cr_assert_eq (s_release (1, true), POST_COUNT);
    s_post (1, 404);
    s_probe (404);
    s_now += 5000;
    cr_assert (s_probe (502));
    cr_assert_eq (s_post (1, 502).action, POST_DEFER);
    s_probe (404);
    s_post (2, 200);
    cr_assert_not (post_health_doubts (&s_health), "a task ends the outage, too");
}

Test (post_health, a_single_task_that_crashes_the_application_uses_up_its_attempts)
{
    s_post (1, 502);
    s_probe (502);
    cr_assert_eq (s_release (1, false), POST_DEFER);
    for (int count = 0; count < 3; count++) {
        s_probe (204);
        cr_assert_eq (s_post (1, 502).action, POST_COUNT);
        s_probe (502);
    }
}

Test (post_health, a_frozen_application_gets_few_tasks_and_their_attempts_do_not_count)
{
    cr_assert_eq (s_post (1, SILENCE).action, POST_COUNT);
    for (int count = 1; count <= 80; count++) {
        cr_assert_eq (s_probe (SILENCE), count % 8 == 0);
        if (count % 8 == 0)
            cr_assert_eq (s_post (2, SILENCE).action, POST_DEFER);
    }
    cr_assert (s_probe (204));
    cr_assert_eq (s_post (2, SILENCE).action, POST_COUNT);
    cr_assert (s_probe (404));
    cr_assert_eq (s_post (3, SILENCE).action, POST_COUNT, "the tasks are too slow");
}

Test (post_health, the_pause_of_an_overload_doubles_until_a_task_is_accepted)
{
    post_ticket_t concurrent = post_health_send (&s_health);
    cr_assert_eq (s_post (1, 429).pause_ms, 125);
    cr_assert_eq (s_end (concurrent, 2, 429, 0).pause_ms, 125);
    cr_assert_eq (s_post (3, 429).pause_ms, 250);
    for (uint64_t task = 4; task < 100; task++)
        s_post (task, 429);
    cr_assert_eq (s_post (1, 429).pause_ms, 60000);
    s_post (2, 200);
    cr_assert_eq (s_post (3, 429).pause_ms, 125);
}

Test (post_health, retry_after_pauses_the_worker_from_the_second_task_on)
{
    cr_assert_eq (s_end (post_health_send (&s_health), 1, 429, 20000).pause_ms, 125);
    cr_assert_eq (s_end (post_health_send (&s_health), 1, 429, 20000).pause_ms, 125);
    cr_assert_eq (s_end (post_health_send (&s_health), 2, 429, 20000).pause_ms, 20000);
    cr_assert_eq (s_end (post_health_send (&s_health), 3, 429, HOUR_MS).pause_ms, 60000);
}
