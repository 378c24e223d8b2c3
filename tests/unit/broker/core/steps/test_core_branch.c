//  test_core_branch: recorded failures, tries, and waits that hold up only their branch
//  SPDX-License-Identifier: MPL-2.0

#include "tests/support/step_scene.h"

#include "broker/core/steps/policy.h"

#include <criterion/criterion.h>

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

TestSuite (core_branch, .init = s_begin, .fini = s_end);

//  Sends a request of the running attempt, with the members of step_scene_ask_t.
#define SAY(...)                                                                           \
    step_scene_say (                                                                       \
        &s_it, (step_scene_ask_t){.use = 1, .fence = s_it.fence, .what = __VA_ARGS__})

static reply_t
s_told (stint_state_t state, const char *value)
{
    step_scene_told (&s_it, state, value);
    return s_it.rig->last.reply;
}

static reply_t
s_ask (const char *what, const char *name, const char *value, stint_state_t state)
{
    SAY (what, name, value);
    return s_told (state, NULL);
}

static reply_t
s_sleep (const char *name, stint_state_t state)
{
    SAY ("watch", name, "late", "delay", .number = 1000);
    return s_told (state, NULL);
}

//  Watches for the message "go", and expects this value, or null while there is none.

static reply_t
s_receive (const char *name, const char *value)
{
    SAY ("watch", name, NULL, "message", "go");
    return s_told (value ? STINT_DONE : STINT_DELAYED, value);
}

static void
s_send (const char *name, const char *value)
{
    step_scene_message (&s_it, name, value, NULL);
    step_scene_accepted (&s_it);
}

static void
s_suspend (const char *name, const char *others)
{
    s_ask ("suspend", name, others, STINT_DELAYED);
    rig_result (s_it.rig, s_it.worker, 1, s_it.fence, 1, "signal 9", 0);
    cr_assert_eq (rig_task (s_it.rig, 1)->failures, 0);
}

static void
s_resume (void)
{
    s_it.fence = rig_given (s_it.rig, s_it.worker, 1);
}

static void
s_shows (const char *query, const char *text)
{
    rig_begin (s_it.rig, STP_QUERY);
    rig_number (s_it.rig, 'r', 5);
    rig_text (s_it.rig, 'o', query);
    rig_number (s_it.rig, 'i', 1);
    rig_send (s_it.rig, s_it.client);
    const rig_said_t *said = rig_hear (s_it.rig, s_it.client, STP_STATE);
    cr_assert (said && memmem (said->body, said->size, text, strlen (text)), "%s", text);
}

//  ---------------------------------------------------------------------------------
//  Failures

Test (core_branch, a_failure_and_its_number_survive_a_crash)
{
    cr_assert_eq (s_ask ("fail", "card", "declined", STINT_DEAD).step.order, 1);
    cr_assert_eq (s_ask ("close", "invoice", "sent", STINT_DONE).step.order, 2);
    s_ask ("close", "card", "too late", STINT_DEAD);
    step_scene_crash (&s_it);
    step_scene_fail (&s_it);
    SAY ("begin", "card");
    step_scene_refused (&s_it, "later");
    SAY ("open", "card");
    cr_assert_eq (s_told (STINT_DEAD, "declined").step.order, 1);
    s_shows ("steps", "failed");
}

Test (core_branch, a_backoff_takes_a_recorded_failure_back)
{
    s_ask ("fail", "card", "declined", STINT_DEAD);
    for (int repeat = 0; repeat < 2; repeat++) {
        SAY ("fail", "card", "declined", "delay", .number = 0);
        s_told (STINT_RUNNING, NULL);
    }
    step_scene_crash (&s_it);
    step_scene_fail (&s_it);
    cr_assert_eq (s_ask ("open", "card", NULL, STINT_RUNNING).attempts, 1);
    SAY ("fail", "card", "declined", "try", .number = 2);
    s_told (STINT_DEAD, "declined");
    cr_assert_eq (rig_task (s_it.rig, 1)->failures, 1, "the same failure is no progress");
    SAY ("fail", "card", "of the first try", "delay", .number = 0);
    s_told (STINT_DEAD, "declined");
}

Test (core_branch, a_backoff_is_a_wait_until_the_next_try_begins)
{
    for (int repeat = 0; repeat < 2; repeat++) {
        SAY ("fail", "mail", "busy", "delay", .number = 1000);
        cr_assert_eq (s_told (STINT_DELAYED, NULL).step.order, 1000);
    }
    s_suspend ("mail", NULL);
    step_scene_crash (&s_it);
    s_shows ("explain", "step \"mail\" has failed 1 time, and backs off");
    s_shows ("steps", "retries");
    step_scene_pass (&s_it, 1000);
    s_resume ();
    cr_assert_eq (s_ask ("open", "mail", NULL, STINT_RUNNING).attempts, 1);
    s_receive ("inner", NULL);
    s_suspend ("inner", NULL);
    rig_given_nothing (s_it.rig, s_it.worker);
}

Test (core_branch, the_failure_of_an_at_most_once_step_is_refused)
{
    SAY ("open", "pay", NULL, "once", .number = 1);
    s_told (STINT_RUNNING, NULL);
    SAY ("fail", "pay", "unknown");
    step_scene_refused (&s_it, "invalid");
}

static void
s_die_and_retry (uint32_t verdict, const char *text, const char *explained)
{
    rig_result (s_it.rig, s_it.worker, 1, s_it.fence, verdict, text, 0);
    cr_assert_eq (rig_task (s_it.rig, 1)->state, STINT_DEAD);
    step_scene_crash (&s_it);
    s_shows ("explain", explained);
    rig_ask (s_it.rig, s_it.client, STP_RETRY, "i", 1, 0, 0);
}

Test (core_branch, a_retry_runs_the_step_again_that_has_ended_the_program)
{
    s_ask ("fail", "card", "declined", STINT_DEAD);
    s_die_and_retry (1, "step card: declined", "a retry runs it again");
    s_resume ();
    cr_assert_eq (s_ask ("open", "card", NULL, STINT_RUNNING).attempts, 0);
}

Test (core_branch, a_retry_keeps_a_failure_that_was_caught)
{
    s_ask ("fail", "card", "declined", STINT_DEAD);
    s_die_and_retry (3, "step invoice: no paper", "dead");
    s_resume ();
    s_ask ("open", "card", NULL, STINT_DEAD);
}

static void
s_end_and_resume (uint32_t verdict, const char *text)
{
    rig_result (s_it.rig, s_it.worker, 1, s_it.fence, verdict, text, 1);
    step_scene_crash (&s_it);
    step_scene_pass (&s_it, 1000);
    s_resume ();
}

Test (core_branch, a_deferral_discards_only_the_failures_that_it_names)
{
    s_ask ("fail", "card", "busy", STINT_DEAD);
    s_ask ("fail", "cash", "busy", STINT_DEAD);
    s_ask ("fail", "coupon", "void", STINT_DEAD);
    s_ask ("close", "mail", "sent", STINT_DONE);
    s_end_and_resume (1, "repeat step card: a failure is no deferral");
    s_ask ("open", "card", NULL, STINT_DEAD);
    s_end_and_resume (2, "step card: this worker cannot read it");
    s_ask ("open", "card", NULL, STINT_DEAD);
    s_end_and_resume (2, "repeat step cash  mail unknown card: coupon");
    cr_assert_eq (s_ask ("open", "card", NULL, STINT_RUNNING).attempts, 0);
    s_ask ("open", "cash", NULL, STINT_RUNNING);
    s_ask ("open", "coupon", NULL, STINT_DEAD);
    s_ask ("open", "mail", NULL, STINT_DONE);
}

Test (core_branch, a_retry_needs_a_step_if_the_program_went_on_after_the_failure)
{
    s_ask ("fail", "flight", "full", STINT_DEAD);
    s_ask ("close", "cancel-hotel", "", STINT_DONE);
    s_die_and_retry (1, "step flight: full", "a retry needs --from");
    step_scene_refused (&s_it, "invalid");
}

Test (core_branch, a_checkpoint_is_progress_if_it_differs_from_its_start)
{
    static const struct {
        const char *first, *last;
        int failures;
    } attempts [] = {
        {"1", "2", 1}, {"3", "4", 1}, {"4", "4", 2}, {"1", "4", 3}, {"5", "5", 1}};
    s_it.rig->epoch = 1 << 23;  //  Fences of late epochs are larger than any time
    step_scene_crash (&s_it);
    for (size_t at = 0; at < sizeof attempts / sizeof *attempts; at++) {
        SAY ("write", "next", attempts [at].first);
        step_scene_crash (&s_it);
        SAY ("write", "next", attempts [at].last);
        step_scene_fail (&s_it);
        cr_assert_eq (rig_task (s_it.rig, 1)->failures, attempts [at].failures);
    }
}

//  ---------------------------------------------------------------------------------
//  Waits

Test (core_branch, an_open_wait_does_not_hold_a_program_that_returns)
{
    s_receive ("ask", NULL);
    s_shows ("explain", "step \"ask\" waits for the message");
    rig_result (s_it.rig, s_it.worker, 1, s_it.fence, 0, "ok", 0);
    cr_assert_eq (rig_task (s_it.rig, 1)->state, STINT_DONE);
}

Test (core_branch, any_wait_wakes_the_task_and_the_clock_decides_the_order)
{
    s_sleep ("nap", STINT_DELAYED);
    s_receive ("ask", NULL);
    s_suspend ("nap", "ask");
    s_send ("go", "yes");
    s_resume ();
    step_scene_pass (&s_it, 2000);
    uint32_t later = s_sleep ("nap", STINT_DONE).step.order;
    cr_assert_lt (s_receive ("ask", "yes").step.order, later);
}

Test (core_branch, a_wait_that_has_ended_unseen_starts_the_task_at_once)
{
    s_receive ("ask", NULL);
    s_send ("go", "yes");
    cr_assert_gt (s_sleep ("nap", STINT_DELAYED).step.settled, 0);
    s_ask ("suspend", "nap", "ask", STINT_DELAYED);
    SAY ("open", "release");
    step_scene_refused (&s_it, "stale");
    s_suspend ("nap", "ask");
    s_resume ();
}

Test (core_branch, a_given_result_wakes_the_task)
{
    s_sleep ("nap", STINT_DELAYED);
    s_receive ("ask", NULL);
    s_suspend ("nap", "ask");
    step_scene_say (&s_it, (step_scene_ask_t){.what = "give", "ask", "by hand"});
    s_resume ();
    s_receive ("ask", "by hand");
}

Test (core_branch, a_message_goes_to_the_first_of_the_newest_waits)
{
    s_receive ("lost", NULL);
    s_ask ("close", "remind", "", STINT_DONE);
    s_receive ("cancelled", NULL);
    s_receive ("one", NULL);
    s_receive ("two", NULL);
    s_ask ("abandon", "cancelled", NULL, STINT_RUNNING);
    s_send ("go", "yes");
    step_scene_crash (&s_it);
    s_receive ("lost", NULL);
    s_receive ("two", NULL);
    s_receive ("one", "yes");
}

Test (core_branch, a_renamed_wait_gets_the_message)
{
    s_receive ("old", NULL);
    s_suspend ("old", NULL);
    s_send ("go", "yes");
    s_resume ();
    s_ask ("close", "added", "", STINT_DONE);
    s_receive ("new", "yes");
}

Test (core_branch, a_date_is_a_time_of_the_wall_clock)
{
    s_it.rig->core->timetable.ahead = 5000;
    SAY ("watch", "due", "", "until", .number = (uint64_t) s_it.rig->now + 7000);
    cr_assert_eq (s_told (STINT_DELAYED, NULL).step.order, 2000);
    SAY ("watch", "past", "", "until", .number = 0);
    s_told (STINT_DONE, NULL);
}

static void
s_first_after (const char *name, const char *cases, uint64_t after)
{
    rig_begin (s_it.rig, STP_STEP);
    rig_number (s_it.rig, 'r', 5);
    rig_text (s_it.rig, 'o', "watch");
    rig_number (s_it.rig, 'i', 1);
    rig_text (s_it.rig, 'n', name);
    rig_number (s_it.rig, 'w', 1);
    stint_wire_field (&s_it.rig->header, 'f');
    stint_write_raw (&s_it.rig->header, stint_bytes_of ("\203\245fence"));
    stint_write_number (&s_it.rig->header, s_it.fence);
    stint_write_text (&s_it.rig->header, "after");
    stint_write_number (&s_it.rig->header, after);
    stint_write_text (&s_it.rig->header, "first");
    stint_write_raw (&s_it.rig->header, stint_bytes_of (cases));
    rig_send (s_it.rig, s_it.client);
    rig_turn (s_it.rig);
}

static void
s_first (const char *cases)
{
    s_first_after ("boss", cases, 0);
}

static const char s_cases [] = "\223"
                               "\202\244name\243yes\247message\242go"
                               "\202\244name\242no\247message\244stop"
                               "\202\244name\244late\245delay\144";

Test (core_branch, the_first_case_wins_and_takes_only_its_own_message)
{
    s_first (s_cases);
    cr_assert_eq (s_told (STINT_DELAYED, NULL).step.order, 100);
    s_suspend ("boss", NULL);
    s_send ("other", "");
    s_shows ("explain", "the message \"go\" or \"stop\"");
    s_shows ("steps", "go stop");
    s_send ("stop", "too dear");
    s_send ("go", "after all");
    s_resume ();
    s_first (s_cases);
    s_told (STINT_DONE, "no\ntoo dear");
    s_receive ("again", "after all");
}

//  A handler that computes a date from its clock names a later time in each attempt.

Test (core_branch, the_earliest_case_keeps_its_recorded_time)
{
    s_first ("\222\202\244name\244soon\245delay\062\202\244name\244late\245delay\106");
    s_told (STINT_DELAYED, NULL);
    s_suspend ("boss", NULL);
    rig_pass (s_it.rig, 50);
    s_resume ();
    s_first ("\222\202\244name\244soon\245delay\144\202\244name\244late\245delay\106");
    s_told (STINT_DONE, "soon\n");
}

Test (core_branch, the_time_beside_messages_is_kept_too)
{
    s_first (s_cases);
    s_told (STINT_DELAYED, NULL);
    step_scene_fail (&s_it);
    const steps_t *steps = &s_it.rig->core->steps;
    const step_t *step = steps_row (steps, steps_find (steps, 1, stint_bytes_of ("boss")));
    int64_t until = step->until;
    s_first ("\222\202\244name\243yes\247message\242go\202\244name\244late\245delay\316\001"
             "\001\001\001");
    cr_assert_eq (step->until, until);
}

Test (core_branch, a_wait_that_had_lost_before_it_was_opened_yields_to_the_next)
{
    s_ask ("close", "winner", "", STINT_DONE);
    s_first_after ("loser", s_cases, 0);
    s_first_after ("next", s_cases, 1);
    s_send ("go", "on");
    rig_deaf (s_it.rig);
    s_first_after ("next", s_cases, 1);
    s_told (STINT_DONE, "yes\non");
}

Test (core_branch, bad_cases_are_refused)
{
    static const char *const bad [] = {
        "\220",
        "\001",
        "\221\001",
        "\221\201\244name\241a",
        "\221\201\245delay\001",
        "\221\203\244name\241a\245delay\001\247message\241b"};
    for (size_t at = 0; at < sizeof bad / sizeof *bad; at++) {
        s_first (bad [at]);
        step_scene_refused (&s_it, "invalid");
    }
}

//  ---------------------------------------------------------------------------------
//  Other versions

//  Stores contain these numbers and bytes, so they must never change.

Test (core_branch, the_new_records_have_their_golden_bytes)
{
    static const char golden [] = "boss\304\001*\304\024go stop\nyes no\nlate\n";
    cr_assert (STEP_FAILED == 10 && STEP_WATCHED == 11 && STEP_RETRIES == 12
               && STEP_LEFT == 13);
    s_first (s_cases);
    const core_t *core = s_it.rig->core;
    stint_bytes_t bytes =
        task_fetch (core, steps_row (&core->steps, steps_last (&core->steps, 1))->place);
    cr_assert_eq (bytes.size, sizeof golden - 1);
    cr_assert_arr_eq (bytes.data, golden, bytes.size);
}

Test (core_branch, a_wait_moves_between_old_and_new_programs)
{
    s_sleep ("nap", STINT_DELAYED);
    step_scene_fail (&s_it);
    step_scene_wait (&s_it, "nap", 1, NULL, 1000);
    s_told (STINT_DELAYED, NULL);
    rig_result (s_it.rig, s_it.worker, 1, s_it.fence, 0, "", 0);
    step_scene_pass (&s_it, 980);
    s_resume ();
    s_sleep ("nap", STINT_DONE);
}

Test (core_branch, a_late_message_does_not_end_the_wait_of_an_old_program)
{
    step_scene_wait (&s_it, "ask", 1, "go", 1000);
    s_told (STINT_DELAYED, NULL);
    step_scene_leave (&s_it);
    step_scene_pass (&s_it, 1500);
    s_send ("go", "yes");
    s_resume ();
    step_scene_wait (&s_it, "ask", 1, "go", 1000);
    s_told (STINT_DONE, "late");
}

Test (core_branch, a_cluster_with_an_older_broker_has_only_the_old_operations)
{
    s_it.rig->core->records = RECORD_PERIOD;
    SAY ("open", "card");
    step_scene_refused (&s_it, "invalid");
    step_scene_record (&s_it, "card", 1, "paid");
}
