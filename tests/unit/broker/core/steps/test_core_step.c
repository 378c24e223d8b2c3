//  test_core_step: steps are recorded once, and later attempts get them
//  SPDX-License-Identifier: MPL-2.0

#include "tests/support/step_scene.h"

#include <criterion/criterion.h>
#include <stdio.h>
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

TestSuite (core_step, .init = s_begin, .fini = s_end);

Test (core_step, a_later_attempt_gets_the_result_and_a_crash_changes_nothing)
{
    step_scene_record (&s_it, "charge", 11, "paid");
    step_scene_fail (&s_it);
    step_scene_enter (&s_it, "charge", 12);
    step_scene_told (&s_it, STINT_DONE, "paid");
    step_scene_crash (&s_it);
    step_scene_enter (&s_it, "charge", 12);
    step_scene_told (&s_it, STINT_DONE, "paid");
    step_scene_record (&s_it, "mail", 13, "");
    step_scene_fail (&s_it);
    step_scene_enter (&s_it, "mail", 14);
    step_scene_told (&s_it, STINT_DONE, "");
}

Test (core_step, the_answer_waits_until_the_result_is_durable)
{
    step_scene_enter (&s_it, "charge", 11);
    step_scene_told (&s_it, STINT_RUNNING, NULL);
    s_it.rig->keeps_up = false;
    step_scene_say (&s_it, (step_scene_ask_t){.what = "end",
                                              .name = "charge",
                                              .use = 11,
                                              .fence = s_it.fence,
                                              .value = "paid"});
    rig_seal (s_it.rig);
    cr_assert_null (rig_hear (s_it.rig, s_it.client, STP_ACCEPTED));
    step_scene_enter (&s_it, "charge", 11);
    cr_assert_null (rig_hear (s_it.rig, s_it.client, STP_OUTCOME));
    rig_commit (s_it.rig, s_it.rig->sealed);
    step_scene_accepted (&s_it);
    step_scene_told (&s_it, STINT_DONE, "paid");
}

Test (core_step, no_step_begins_before_the_push_of_its_task_is_durable)
{
    uint32_t worker = rig_worker (s_it.rig, 8, 1);
    s_it.rig->keeps_up = false;
    rig_push (s_it.rig, s_it.client, "bread", 2, 1, "rye");
    rig_given_nothing (s_it.rig, worker);
    uint64_t fence = rig_task (s_it.rig, 2)->fence;
    step_scene_say (
        &s_it,
        (step_scene_ask_t){
            .what = "begin", .name = "charge", .task = 2, .use = 11, .fence = fence});
    rig_seal (s_it.rig);
    cr_assert_null (rig_hear (s_it.rig, s_it.client, STP_OUTCOME));
    rig_commit (s_it.rig, s_it.rig->sealed);
    step_scene_accepted (&s_it);
    step_scene_told (&s_it, STINT_RUNNING, NULL);
}

Test (core_step, an_outdated_attempt_records_nothing)
{
    uint64_t before = s_it.fence;
    step_scene_enter (&s_it, "charge", 11);
    step_scene_told (&s_it, STINT_RUNNING, NULL);
    step_scene_fail (&s_it);
    step_scene_say (
        &s_it,
        (step_scene_ask_t){
            .what = "end", .name = "charge", .use = 11, .fence = before, .value = "paid"});
    step_scene_refused (&s_it, "stale");
    step_scene_enter (&s_it, "charge", 12);
    step_scene_told (&s_it, STINT_RUNNING, NULL);
}

Test (core_step, a_second_use_of_a_name_is_found_also_after_a_crash)
{
    step_scene_record (&s_it, "charge", 11, "paid");
    step_scene_enter (&s_it, "charge", 12);
    step_scene_refused (&s_it, "used");
    step_scene_crash (&s_it);
    step_scene_enter (&s_it, "charge", 12);
    step_scene_refused (&s_it, "used");
    step_scene_enter (&s_it, "page", 13);
    step_scene_enter (&s_it, "page", 14);
    step_scene_refused (&s_it, "used");
}

//  Asks for a step, and returns true when the answer says that no other results are left.

static bool
s_is_last (const char *name, uint64_t use)
{
    step_scene_enter (&s_it, name, use);
    const rig_said_t *said = rig_hear (s_it.rig, s_it.client, STP_OUTCOME);
    cr_assert (said);
    return said->reply.number == 1;
}

Test (core_step, the_program_is_told_when_no_recorded_step_is_left)
{
    step_scene_record (&s_it, "one", 11, "1");
    cr_assert (s_is_last ("two", 12));
    step_scene_say (
        &s_it,
        (step_scene_ask_t){.what = "end", .name = "two", .use = 12, .fence = s_it.fence});
    step_scene_fail (&s_it);
    cr_assert_not (s_is_last ("one", 21));
    cr_assert (s_is_last ("two", 22));
    cr_assert (s_is_last ("third", 23));
    step_scene_crash (
        &s_it);  //  The new broker does not know what the attempt has asked for
    cr_assert_not (s_is_last ("two", 22));
    cr_assert (s_is_last ("one", 21));
}

Test (core_step, what_is_sent_again_is_recorded_once)
{
    step_scene_record (&s_it, "charge", 11, "paid");
    step_scene_say (&s_it, (step_scene_ask_t){.what = "end",
                                              .name = "charge",
                                              .use = 11,
                                              .fence = s_it.fence,
                                              .value = "twice"});
    step_scene_accepted (&s_it);
    step_scene_fail (&s_it);
    step_scene_enter (&s_it, "charge", 12);
    step_scene_told (&s_it, STINT_DONE, "paid");
}

Test (core_step, a_checkpoint_is_overwritten)
{
    step_scene_ask_t read = {.what = "read", .name = "line", .use = 1, .fence = s_it.fence};
    step_scene_say (&s_it, read);
    step_scene_told (&s_it, STINT_RUNNING, NULL);
    for (uint64_t use = 2; use < 5; use++) {
        char value [8] = {(char) ('0' + use)};
        step_scene_say (&s_it, (step_scene_ask_t){.what = "write",
                                                  .name = "line",
                                                  .use = use,
                                                  .fence = s_it.fence,
                                                  .value = value});
        step_scene_accepted (&s_it);
    }
    step_scene_fail (&s_it);
    read.fence = s_it.fence;
    step_scene_say (&s_it, read);
    step_scene_told (&s_it, STINT_DONE, "4");
    step_scene_enter (&s_it, "line", 9);
    step_scene_refused (&s_it, "invalid");
}

Test (core_step, a_step_that_may_run_only_once_is_not_begun_again)
{
    step_scene_ask_t begin = {
        .what = "begin", .name = "transfer", .use = 3, .fence = s_it.fence};
    begin.field = "once";
    begin.number = 1;
    step_scene_say (&s_it, begin);
    step_scene_told (&s_it, STINT_RUNNING, NULL);
    step_scene_say (&s_it, begin);  //  The same command asks again
    step_scene_told (&s_it, STINT_RUNNING, NULL);
    step_scene_fail (&s_it);
    begin.fence = s_it.fence;
    begin.use = 4;
    step_scene_say (&s_it, begin);
    step_scene_refused (&s_it, "begun");
    step_scene_crash (&s_it);
    step_scene_say (&s_it, begin);
    step_scene_refused (&s_it, "begun");
}

Test (core_step, a_step_that_has_done_nothing_can_begin_again)
{
    step_scene_ask_t begin = {
        .what = "begin", .name = "transfer", .use = 3, .fence = s_it.fence};
    begin.field = "once";
    begin.number = 1;
    step_scene_say (&s_it, begin);
    step_scene_told (&s_it, STINT_RUNNING, NULL);
    step_scene_say (&s_it,
                    (step_scene_ask_t){
                        .what = "undo", .name = "transfer", .use = 3, .fence = s_it.fence});
    step_scene_accepted (&s_it);
    step_scene_fail (&s_it);
    begin.fence = s_it.fence;
    begin.use = 4;
    step_scene_say (&s_it, begin);
    step_scene_told (&s_it, STINT_RUNNING, NULL);
}

Test (core_step, only_an_attempt_that_uses_the_last_step_makes_progress)
{
    step_scene_record (&s_it, "one", 11, "1");
    step_scene_fail (&s_it);
    cr_assert_eq (rig_task (s_it.rig, 1)->failures, 1);
    step_scene_record (&s_it, "other", 12, "2");  //  Without the result of "one"
    cr_assert_eq (rig_task (s_it.rig, 1)->failures, 1);
    step_scene_fail (&s_it);
    step_scene_enter (&s_it, "other", 13);
    step_scene_told (&s_it, STINT_DONE, "2");
    step_scene_record (&s_it, "third", 14, "3");
    cr_assert_eq (rig_task (s_it.rig, 1)->failures, 0);
    step_scene_crash (&s_it);
    cr_assert_eq (rig_task (s_it.rig, 1)->failures, 0);
}

Test (core_step, success_deletes_the_steps_and_their_bytes)
{
    step_scene_record (&s_it, "charge", 11, "paid");
    cr_assert_eq (s_it.rig->core->steps.steps.count, 1);
    rig_result (s_it.rig, s_it.worker, 1, s_it.fence, 0, "done", 0);
    cr_assert_eq (s_it.rig->core->steps.steps.count, 0);
    cr_assert_eq (s_it.rig->core->steps.tasks.count, 0);
    step_scene_say (&s_it,
                    (step_scene_ask_t){.what = "give", .name = "charge", .value = "x"});
    step_scene_refused (&s_it, "ended");
}

//  Retries task 1, and returns the answer.

static void
s_retry (const char *from)
{
    rig_begin (s_it.rig, STP_RETRY);
    rig_number (s_it.rig, 'r', 5);
    rig_number (s_it.rig, 'i', 1);
    rig_text (s_it.rig, 'n', from);
    rig_send (s_it.rig, s_it.client);
    rig_turn (s_it.rig);
}

Test (core_step, a_retry_from_a_step_repeats_it_and_all_later_ones)
{
    step_scene_record (&s_it, "one", 11, "1");
    step_scene_record (&s_it, "two", 12, "2");
    step_scene_record (&s_it, "three", 13, "3");
    s_retry ("two");
    step_scene_refused (&s_it, "invalid");
    rig_result (s_it.rig, s_it.worker, 1, s_it.fence, 3, "burnt", 0);
    s_retry ("none");
    step_scene_refused (&s_it, "unknown");
    s_retry ("two");
    step_scene_accepted (&s_it);
    s_it.fence = rig_given (s_it.rig, s_it.worker, 1);
    step_scene_enter (&s_it, "one", 21);
    step_scene_told (&s_it, STINT_DONE, "1");
    step_scene_enter (&s_it, "two", 22);
    step_scene_told (&s_it, STINT_RUNNING, NULL);
    step_scene_enter (&s_it, "three", 23);
    step_scene_told (&s_it, STINT_RUNNING, NULL);
}

Test (core_step, a_checkpoint_that_a_person_sets_remains_a_checkpoint)
{
    step_scene_ask_t ask = {.what = "write", .name = "line", .value = "5", .use = 11};
    ask.fence = s_it.fence;
    step_scene_say (&s_it, ask);
    rig_result (s_it.rig, s_it.worker, 1, s_it.fence, 3, "bad line", 0);
    step_scene_say (&s_it,
                    (step_scene_ask_t){.what = "give", .name = "line", .value = "6"});
    rig_ask (s_it.rig, s_it.client, STP_RETRY, "i", 1, 0, 0);
    ask = (step_scene_ask_t){.what = "read", .name = "line", .use = 12};
    ask.fence = rig_given (s_it.rig, s_it.worker, 1);
    step_scene_say (&s_it, ask);
    step_scene_told (&s_it, STINT_DONE, "6");
}

Test (core_step, a_person_gives_a_result)
{
    step_scene_ask_t give = {.what = "give", .name = "charge", .value = "by hand"};
    step_scene_say (&s_it, give);
    step_scene_refused (&s_it, "invalid");
    rig_result (s_it.rig, s_it.worker, 1, s_it.fence, 3, "burnt", 0);
    step_scene_say (&s_it, give);
    step_scene_accepted (&s_it);
    s_retry ("");
    step_scene_accepted (&s_it);
    s_it.fence = rig_given (s_it.rig, s_it.worker, 1);
    step_scene_enter (&s_it, "charge", 21);
    step_scene_told (&s_it, STINT_DONE, "by hand");
}

Test (core_step, a_task_without_steps_is_put_off_while_others_need_the_last_rows)
{
    const step_pool_t *steps = &s_it.rig->core->steps.steps;
    for (uint64_t use = 1; steps->capacity - steps->count > steps->capacity / 16; use++) {
        char name [24];
        snprintf (name, sizeof name, "n-%u", (unsigned) use);
        step_scene_enter (&s_it, name, use);
        rig_deaf (s_it.rig);
    }
    rig_push (s_it.rig, s_it.client, "bread", 2, 1, "flour");
    step_scene_ask_t ask = {.what = "begin", .name = "charge", .use = 1, .task = 2};
    ask.fence = rig_given (s_it.rig, rig_worker (s_it.rig, 8, 1), 2);
    step_scene_say (&s_it, ask);
    step_scene_refused (&s_it, "later");
    step_scene_enter (&s_it, "charge", 1);
    step_scene_told (&s_it, STINT_RUNNING, NULL);
}

Test (core_step, a_retry_from_a_step_that_arrives_twice_forgets_it_once)
{
    for (uint64_t round = 0; round < 2; round++) {
        step_scene_record (&s_it, "transfer", 11 + round, "paid");
        rig_result (s_it.rig, s_it.worker, 1, s_it.fence, 3, "burnt", 0);
        step_scene_crash (&s_it);
        rig_begin (s_it.rig, STP_RETRY);
        rig_number (s_it.rig, 'r', 9);
        rig_number (s_it.rig, 'i', 1);
        rig_text (s_it.rig, 'n', "transfer");
        rig_number (s_it.rig, 'w', 4711);
        rig_send (s_it.rig, s_it.client);
        rig_turn (s_it.rig);
        step_scene_accepted (&s_it);
        s_it.fence = rig_given (s_it.rig, s_it.worker, 1);
    }
    step_scene_enter (&s_it, "transfer", 13);
    step_scene_told (&s_it, STINT_DONE, "paid");
}

Test (core_step, a_task_that_is_put_off_after_a_step_has_begun)
{
    step_scene_record (&s_it, "submit", 11, "31");
    for (int round = 0; round < 2; round++) {
        rig_result (s_it.rig, s_it.worker, 1, s_it.fence, 2, "not yet", 10);
        cr_assert_eq (rig_task (s_it.rig, 1)->attempts, 1);
        rig_pass (s_it.rig, 20);
        s_it.fence = rig_given (s_it.rig, s_it.worker, 1);
    }
}

Test (core_step, a_first_attempt_that_defers_after_a_step_is_not_listed_as_lost)
{
    step_scene_record (&s_it, "charge", 11, "paid");
    rig_result (s_it.rig, s_it.worker, 1, s_it.fence, 2, "", 1);
    const task_past_row_t *row = task_past_find (&s_it.rig->core->past, 1);
    cr_assert_eq (row->count, 1);
    cr_assert_eq (row->list [0].end, TASK_PAST_LATER);
}
