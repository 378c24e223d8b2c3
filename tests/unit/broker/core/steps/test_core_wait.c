//  test_core_wait: steps wait for times and messages without a worker, and miss none
//  SPDX-License-Identifier: MPL-2.0

#include "tests/support/step_scene.h"

#include <criterion/criterion.h>
#include <string.h>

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

TestSuite (core_wait, .init = s_begin, .fini = s_end);

Test (core_wait, a_task_that_sleeps_holds_no_worker_and_wakes_in_time)
{
    step_scene_wait (&s_it, "nap", 11, NULL, 10000);
    step_scene_told (&s_it, STINT_DELAYED, NULL);
    step_scene_leave (&s_it);
    step_scene_pass (&s_it, 9000);
    rig_given_nothing (s_it.rig, s_it.worker);
    step_scene_crash (&s_it);
    step_scene_pass (&s_it, 500);
    rig_given_nothing (s_it.rig, s_it.worker);
    step_scene_pass (&s_it, 1000);
    s_it.fence = rig_given (s_it.rig, s_it.worker, 1);
    step_scene_wait (&s_it, "nap", 12, NULL, 10000);
    step_scene_told (&s_it, STINT_DONE, "late");
}

//  Returns the answer to a query about task 1, as text.

static const char *
s_query (const char *what)
{
    rig_begin (s_it.rig, STP_QUERY);
    rig_number (s_it.rig, 'r', 5);
    rig_text (s_it.rig, 'o', what);
    rig_number (s_it.rig, 'i', 1);
    rig_send (s_it.rig, s_it.client);
    rig_turn (s_it.rig);
    const rig_said_t *said = rig_hear (s_it.rig, s_it.client, STP_STATE);
    cr_assert (said);
    for (size_t at = 0; at < said->size; at++)
        said->body [at] = said->body [at] ? said->body [at] : ' ';
    return said->body;
}

Test (core_wait, people_see_the_steps_and_for_what_a_task_waits)
{
    step_scene_record (&s_it, "charge", 11, "paid");
    step_scene_wait (&s_it, "nap", 12, NULL, 3600000);
    step_scene_told (&s_it, STINT_DELAYED, NULL);
    step_scene_wait (&s_it, "ask", 13, "approval", 0);
    step_scene_told (&s_it, STINT_DELAYED, NULL);
    step_scene_leave (&s_it);
    const char *text = s_query ("explain");
    cr_assert (strstr (text, "step \"nap\" waits until its time, for 1 h more"));
    cr_assert (strstr (text, "step \"ask\" waits for the message \"approval\""));
    cr_assert_null (strstr (text, "backs off"));
    text = s_query ("steps");
    cr_assert (strstr (text, "charge") && strstr (text, "paid"));
    cr_assert (strstr (text, "ask") && strstr (text, "approval"));
}

Test (core_wait, a_message_ends_the_wait)
{
    step_scene_wait (&s_it, "ask", 11, "approval", 0);
    step_scene_told (&s_it, STINT_DELAYED, NULL);
    step_scene_leave (&s_it);
    step_scene_pass (&s_it, 100000);
    rig_given_nothing (s_it.rig, s_it.worker);
    step_scene_message (&s_it, "other", "no", NULL);
    step_scene_accepted (&s_it);
    rig_given_nothing (s_it.rig, s_it.worker);
    step_scene_crash (&s_it);
    step_scene_message (&s_it, "approval", "yes", NULL);
    step_scene_accepted (&s_it);
    step_scene_pass (&s_it, 500);
    s_it.fence = rig_given (s_it.rig, s_it.worker, 1);
    step_scene_wait (&s_it, "ask", 12, "approval", 0);
    step_scene_told (&s_it, STINT_DONE, "yes");
    step_scene_wait (&s_it, "again", 13, "approval", 0);  //  The message is taken
    step_scene_told (&s_it, STINT_DELAYED, NULL);
}

Test (core_wait, a_message_between_the_question_and_the_end_of_the_program_is_not_lost)
{
    step_scene_wait (&s_it, "ask", 11, "approval", 0);
    step_scene_told (&s_it, STINT_DELAYED, NULL);
    step_scene_message (&s_it, "approval", "yes", NULL);
    step_scene_accepted (&s_it);
    rig_result (s_it.rig, s_it.worker, 1, s_it.fence, 1, "signal 9", 0);
    step_scene_pass (&s_it, 500);
    s_it.fence = rig_given (s_it.rig, s_it.worker, 1);
    step_scene_wait (&s_it, "ask", 12, "approval", 0);
    step_scene_told (&s_it, STINT_DONE, "yes");
}

Test (core_wait, an_early_message_waits_and_a_repeated_one_is_recognized)
{
    step_scene_message (&s_it, "approval", "yes", "m-1");
    step_scene_accepted (&s_it);
    step_scene_message (&s_it, "approval", "yes", "m-1");
    const rig_said_t *said = rig_hear (s_it.rig, s_it.client, STP_ACCEPTED);
    cr_assert (said && said->reply.state == EFFECTS_FOUND);
    step_scene_wait (&s_it, "ask", 11, "approval", 5000);
    step_scene_told (&s_it, STINT_DONE, "yes");
    step_scene_crash (&s_it);
    step_scene_message (&s_it, "approval", "yes", "m-1");
    said = rig_hear (s_it.rig, s_it.client, STP_ACCEPTED);
    cr_assert (said && said->reply.state == EFFECTS_FOUND);
    step_scene_wait (&s_it, "second", 12, "approval", 5000);
    step_scene_told (&s_it, STINT_DELAYED, NULL);
}

Test (core_wait, two_waits_need_two_messages)
{
    step_scene_wait (&s_it, "ann", 11, "approval", 0);
    step_scene_told (&s_it, STINT_DELAYED, NULL);
    step_scene_wait (&s_it, "bob", 12, "approval", 0);
    step_scene_told (&s_it, STINT_DELAYED, NULL);
    step_scene_leave (&s_it);
    step_scene_message (&s_it, "approval", "one", NULL);
    step_scene_accepted (&s_it);
    step_scene_pass (&s_it, 1000);
    rig_given_nothing (s_it.rig, s_it.worker);
    step_scene_message (&s_it, "approval", "two", NULL);
    step_scene_accepted (&s_it);
    step_scene_pass (&s_it, 500);
    s_it.fence = rig_given (s_it.rig, s_it.worker, 1);
    step_scene_wait (&s_it, "ann", 13, "approval", 0);
    step_scene_told (&s_it, STINT_DONE, "one");
    step_scene_wait (&s_it, "bob", 14, "approval", 0);
    step_scene_told (&s_it, STINT_DONE, "two");
}

Test (core_wait, a_step_that_new_code_runs_under_the_name_of_a_wait_can_fail)
{
    step_scene_wait (&s_it, "ask", 11, "approval", 0);
    step_scene_told (&s_it, STINT_DELAYED, NULL);
    step_scene_leave (&s_it);
    step_scene_message (&s_it, "approval", "yes", NULL);
    s_it.fence = rig_given (s_it.rig, s_it.worker, 1);
    step_scene_enter (&s_it, "ask", 12);
    step_scene_told (&s_it, STINT_RUNNING, NULL);
    rig_result (s_it.rig, s_it.worker, 1, s_it.fence, 3, "no answer", 0);
    cr_assert_eq (rig_task (s_it.rig, 1)->state, STINT_DEAD);
    step_scene_crash (&s_it);
}

Test (core_wait, a_person_ends_a_wait)
{
    step_scene_wait (&s_it, "ask", 11, "approval", 0);
    step_scene_told (&s_it, STINT_DELAYED, NULL);
    step_scene_leave (&s_it);
    step_scene_say (&s_it,
                    (step_scene_ask_t){.what = "give", .name = "ask", .value = "yes"});
    step_scene_accepted (&s_it);
    step_scene_pass (&s_it, 500);
    s_it.fence = rig_given (s_it.rig, s_it.worker, 1);
    step_scene_wait (&s_it, "ask", 12, "approval", 0);
    step_scene_told (&s_it, STINT_DONE, "yes");
}

//  Fills blocks of the journal until the first ones are copied forward, with all that is
//  recorded in them.

Test (core_wait, steps_and_messages_survive_the_trimming_of_their_blocks)
{
    step_scene_record (&s_it, "charge", 11, "paid");
    step_scene_message (&s_it, "approval", "yes", "m-1");
    step_scene_accepted (&s_it);
    uint64_t trimmed = s_it.rig->trimmed;
    for (uint64_t use = 100; s_it.rig->trimmed < trimmed + 3; use++) {
        char value [5000];
        cr_assert_lt (use, 5000, "no block is trimmed");
        memset (value, 'x', sizeof value);
        value [sizeof value - 1] = 0;
        step_scene_say (&s_it, (step_scene_ask_t){.what = "write",
                                                  .name = "line",
                                                  .use = use,
                                                  .fence = s_it.fence,
                                                  .value = value});
        step_scene_accepted (&s_it);
        rig_turn (s_it.rig);
    }
    step_scene_crash (&s_it);
    step_scene_fail (&s_it);
    step_scene_enter (&s_it, "charge", 12);
    step_scene_told (&s_it, STINT_DONE, "paid");
    step_scene_wait (&s_it, "ask", 13, "approval", 0);
    step_scene_told (&s_it, STINT_DONE, "yes");
    cr_assert_eq (s_it.rig->core->steps.tasks.count, 1);
}

Test (core_wait, invalid_requests_are_refused)
{
    step_scene_say (
        &s_it, (step_scene_ask_t){.what = "begin", .name = "charge", .fence = s_it.fence});
    step_scene_refused (&s_it, "invalid");
    step_scene_say (
        &s_it,
        (step_scene_ask_t){.what = "begin", .name = "-x", .use = 1, .fence = s_it.fence});
    step_scene_refused (&s_it, "invalid");
    step_scene_say (&s_it, (step_scene_ask_t){
                               .what = "bake", .name = "x", .use = 1, .fence = s_it.fence});
    step_scene_refused (&s_it, "invalid");
    step_scene_wait (&s_it, "ask", 11, NULL, 0);
    step_scene_refused (&s_it, "invalid");
    step_scene_say (&s_it, (step_scene_ask_t){.what = "wait",
                                              .name = "monday",
                                              .use = 1,
                                              .fence = s_it.fence,
                                              .field = "line",
                                              .text = "0 9 * *"});
    step_scene_refused (&s_it, "invalid");
}

Test (core_wait, a_step_waits_until_a_time_of_day)
{
    step_scene_ask_t wait = {
        .what = "wait", .name = "monday", .use = 1, .fence = s_it.fence};
    wait.field = "line";
    wait.text = "0 9 * * *";
    step_scene_say (&s_it, wait);
    step_scene_told (&s_it, STINT_DELAYED, NULL);
    step_scene_leave (&s_it);
    int64_t until = rig_task (s_it.rig, 1)->until;
    cr_assert_eq (until % (24 * 3600000), 9 * 3600000);
    cr_assert (until > s_it.rig->now && until <= s_it.rig->now + 24 * 3600000);
}
