//  test_explain_steps: what the broker tells about steps that wait, or need a person
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/policy/lease.h"
#include "client/shared/print/answer.h"
#include "tests/support/rig_query.h"
#include "tests/support/step_scene.h"

#include <criterion/criterion.h>
#include <stdio.h>

static step_scene_t s_it;

static void
s_begin (void)
{
    step_scene_begin (&s_it);
}

static void
s_end (void)
{
    step_scene_end (&s_it);
}

TestSuite (explain_steps, .init = s_begin, .fini = s_end);

static stint_bytes_t
s_of_task (const char *what)
{
    return rig_query (s_it.rig, s_it.client, what, "i", (uint64_t []){1}, NULL);
}

//  Returns the sentence of a gate of the task, or "".

static const char *
s_gate (const char *name)
{
    static char text [256];
    return answer_text (answer_find (s_of_task ("explain"), "gates", "gate", name), "text",
                        text, sizeof text);
}

//  Returns a number in the description of the group.

static uint64_t
s_of_group (const char *name)
{
    stint_bytes_t map = rig_query (s_it.rig, s_it.client, "groups", "", NULL, NULL);
    return answer_number (answer_first (map, "groups"), name);
}

//  Lets the client ask with a key.

static void
s_use_key (right_t *right)
{
    s_it.client = core_open (s_it.rig->core, s_it.rig->now, right);
    s_it.rig->peers [s_it.client]++;
    rig_turn (s_it.rig);
}

//  Ends the attempt with a verdict, and waits for 10 ms before the next one.

static void
s_end_attempt (uint32_t verdict)
{
    rig_result (s_it.rig, s_it.worker, 1, s_it.fence, verdict, "burnt", 10);
}

static void
s_next_attempt (void)
{
    rig_pass (s_it.rig, 20);
    s_it.fence = rig_given (s_it.rig, s_it.worker, 1);
}

Test (explain_steps, a_wait_that_is_over_is_no_reason)
{
    step_scene_wait (&s_it, "nap", 11, NULL, 1000);
    step_scene_wait (&s_it, "boss", 12, "approval", 0);
    step_scene_wait (&s_it, "long", 13, NULL, 60000);
    step_scene_leave (&s_it);
    cr_expect (answer_is (s_of_task ("task"), "waits", "message"));
    cr_expect_eq (answer_count (s_of_task ("explain"), "gates"), 3);
    step_scene_pass (&s_it, 2000);
    cr_expect_str_eq (s_gate ("message"),
                      "step \"boss\" waits for the message \"approval\", "
                      "without a limit, for 2 s so far");
    step_scene_message (&s_it, "approval", "yes", NULL);
    cr_expect (answer_is (s_of_task ("task"), "waits", "time"));
    cr_expect_eq (answer_count (s_of_task ("explain"), "gates"), 1);
    cr_expect_str_eq (s_gate ("sleep"),
                      "step \"long\" waits until its time, for 58 s more");
    cr_expect_eq (answer_number (answer_first (s_of_task ("steps"), "steps"), "over"), 1);
}

static void
s_say (step_scene_ask_t ask)
{
    ask.use = 1;
    ask.fence = s_it.fence;
    step_scene_say (&s_it, ask);
    step_scene_told (&s_it, STINT_DELAYED, NULL);
}

Test (explain_steps, the_other_waits_of_a_task_that_is_due_are_no_reason)
{
    s_say ((step_scene_ask_t){.what = "watch", "ask", NULL, "message", "go"});
    s_say ((step_scene_ask_t){.what = "watch", "nap", "late", "delay", .number = 1000});
    s_say ((step_scene_ask_t){.what = "suspend", "nap", "ask"});
    step_scene_leave (&s_it);
    cr_expect_eq (answer_count (s_of_task ("explain"), "gates"), 2);
    s_it.rig->now += 1000;
    cr_expect_eq (answer_count (s_of_task ("explain"), "gates"), 0);
    cr_assert_eq (rig_task (s_it.rig, 1)->state, STINT_DELAYED, "the core has not run yet");
    rig_turn (s_it.rig);
    cr_expect_eq (rig_task (s_it.rig, 1)->state, STINT_RUNNING);
}

Test (explain_steps, many_waits_of_a_task_are_counted)
{
    for (uint64_t at = 1; at <= 7; at++) {
        char name [8];
        snprintf (name, sizeof name, "nap-%d", (int) at);
        step_scene_wait (&s_it, name, at, NULL, 1000 * at);
    }
    step_scene_leave (&s_it);
    cr_expect_str_eq (s_gate ("steps"), "3 other steps wait, too");
    cr_expect_eq (answer_number (s_of_task ("explain"), "start"), 7000);
    cr_expect_eq (s_of_group ("waits"), 1);
}

Test (explain_steps, only_a_wait_without_a_limit_is_overdue_also_after_a_restart)
{
    rig_set (s_it.rig, s_it.client, "bread", "put_off_max", 2000);
    step_scene_wait (&s_it, "soon", 11, "approval", 5000);
    step_scene_wait (&s_it, "nap", 12, NULL, 5000);
    step_scene_leave (&s_it);
    step_scene_pass (&s_it, 4500);
    cr_expect_eq (s_of_group ("waits"), 1);
    cr_expect_eq (s_of_group ("unanswered") + s_of_group ("unanswered_over"), 0);
    rig_pass (s_it.rig, 500);
    s_next_attempt ();
    cr_expect_eq (s_of_group ("waits"), 0);
    step_scene_wait (&s_it, "boss", 13, "approval", 0);
    step_scene_leave (&s_it);
    step_scene_pass (&s_it, 2000);
    cr_expect_eq (s_of_group ("unanswered_over"), 0);
    rig_set (s_it.rig, s_it.client, "bread", "put_off_max", 1500);
    step_scene_crash (&s_it);
    cr_expect_eq (s_of_group ("unanswered"), 1);
    cr_expect_geq (s_of_group ("unanswered_over"), 500);
    cr_expect_eq (s_of_group ("unanswered_task"), 1);
    rig_ask (s_it.rig, s_it.client, STP_CANCEL, "i", 1, 0, 0);
    cr_expect_eq (s_of_group ("unanswered"), 0);
}

Test (explain_steps, a_task_that_waits_is_not_put_off)
{
    for (int count = 0; count < 2; count++) {
        s_end_attempt (LEASE_LATER);
        s_next_attempt ();
    }
    cr_assert_eq (s_of_group ("put_off"), 1);
    step_scene_wait (&s_it, "nap", 11, NULL, 10000);
    step_scene_leave (&s_it);
    cr_expect_eq (s_of_group ("put_off"), 0);
    cr_expect_str_eq (s_gate ("put_off"), "");
    step_scene_pass (&s_it, 10000);
    for (int count = 0; count < 2; count++) {
        s_next_attempt ();
        s_end_attempt (LEASE_LATER);
    }
    cr_expect_eq (s_of_group ("put_off"), 1);
    cr_expect_lt (s_of_group ("put_off_for"), 1000);
}

Test (explain_steps, a_step_may_have_been_renamed)
{
    step_scene_record (&s_it, "charge", 11, "paid");
    s_end_attempt (LEASE_RETRY);
    cr_expect_str_eq (s_gate ("renamed"), "");
    s_next_attempt ();
    step_scene_record (&s_it, "pay", 12, "paid");
    s_end_attempt (LEASE_RETRY);
    cr_expect_str_eq (s_gate ("renamed"),
                      "its last attempt has recorded a new step without using step "
                      "\"charge\": a step may have been renamed, and has then run again");
    cr_expect_eq (s_of_group ("renamed_task"), 1);
    s_next_attempt ();
    step_scene_enter (&s_it, "pay", 13);
    rig_deaf (s_it.rig);
    step_scene_record (&s_it, "mail", 14, "sent");
    s_end_attempt (LEASE_RETRY);
    cr_expect_eq (s_of_group ("renamed_task"), 0);
    cr_expect_str_eq (s_gate ("renamed"), "");
}

Test (explain_steps, a_step_that_is_used_later_or_before_a_restart_is_not_renamed)
{
    step_scene_record (&s_it, "users", 11, "5");
    step_scene_fail (&s_it);
    step_scene_record (&s_it, "orders", 12, "7");
    step_scene_enter (&s_it, "users", 13);
    s_end_attempt (LEASE_RETRY);
    cr_expect_str_eq (s_gate ("renamed"), "");
    s_next_attempt ();
    step_scene_enter (&s_it, "orders", 14);
    step_scene_crash (&s_it);
    step_scene_record (&s_it, "report", 15, "12");
    s_end_attempt (LEASE_RETRY);
    cr_expect_str_eq (s_gate ("renamed"), "");
}

Test (explain_steps, a_program_without_the_right_is_known_until_it_has_it)
{
    static right_t pusher = {.name = "bob", .groups = {"bread", "", ""}};
    uint32_t allowed = s_it.client;
    s_use_key (&pusher);
    step_scene_enter (&s_it, "charge", 11);
    step_scene_refused (&s_it, "denied");
    cr_expect_eq (s_of_group ("denied_task"), 0,
                  "the denied request alone raises an alert");
    s_end_attempt (LEASE_LATER);
    cr_expect_eq (s_of_group ("denied_task"), 1);
    s_it.client = allowed;
    s_next_attempt ();
    step_scene_enter (&s_it, "charge", 11);
    cr_expect_eq (s_of_group ("denied_task"), 0);
}

Test (explain_steps, a_key_of_another_group_raises_no_alert)
{
    static right_t other = {.name = "eve", .groups = {"cake", "cake", "cake"}};
    uint32_t allowed = s_it.client;
    s_use_key (&other);
    step_scene_enter (&s_it, "charge", 11);
    step_scene_refused (&s_it, "denied");
    s_it.client = allowed;
    s_end_attempt (LEASE_LATER);
    cr_expect_eq (s_of_group ("denied_task"), 0);
}

Test (explain_steps, a_key_that_sees_only_its_own_tasks_learns_no_names)
{
    static right_t eve = {.name = "eve", .groups = {"*", "", ""}, .own = true};
    step_scene_wait (&s_it, "boss", 11, "approval", 0);
    step_scene_leave (&s_it);
    s_use_key (&eve);
    cr_expect_eq (s_of_group ("unanswered"), 1);
    cr_expect_eq (s_of_group ("unanswered_task"), 0);
    rig_begin (s_it.rig, STP_QUERY);
    rig_number (s_it.rig, 'r', 3);
    rig_text (s_it.rig, 'o', "explain");
    rig_text (s_it.rig, 'g', "bread");
    rig_send (s_it.rig, s_it.client);
    const rig_said_t *said = rig_hear (s_it.rig, s_it.client, STP_STATE);
    stint_bytes_t map = {(const uint8_t *) said->body, said->size};
    stint_bytes_t gate = answer_first (map, "gates");
    cr_expect (answer_is (gate, "text", "1 task waits in a step"));
    cr_expect_eq (answer_value (gate, "step").size + answer_value (gate, "task").size, 0);
}
