//  test_query_workflow: durations of steps, resumes and relatives in the answers to QUERY
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/query/query.h"
#include "client/shared/print/answer.h"
#include "tests/support/step_scene.h"

#include <criterion/criterion.h>
#include <stdio.h>

static step_scene_t s_it;

static void
s_begin (void)
{
    step_scene_begin (&s_it);
    rig_set (s_it.rig, s_it.client, "bread", "records", STINT_YES);
    rig_deaf (s_it.rig);
}

static void
s_end (void)
{
    step_scene_end (&s_it);
}

TestSuite (query_workflow, .init = s_begin, .fini = s_end);

static stint_bytes_t
s_ask (const right_t *asker, const char *what, uint64_t id)
{
    core_t *core = s_it.rig->core;
    stint_message_t message = {.operation = stint_bytes_of (what), .id = id};
    cr_assert_null (query_answer (core, asker, s_it.rig->now, &message));
    return stint_writer_bytes (&core->state);
}

static uint64_t
s_field (uint64_t id, const char *name)
{
    return answer_number (s_ask (NULL, "task", id), name);
}

static stint_bytes_t
s_first_step (const right_t *asker)
{
    return answer_first (s_ask (asker, "steps", 1), FIELD_STEPS);
}

static uint64_t
s_duration (void)
{
    stint_bytes_t step = s_first_step (NULL);
    return answer_number (step, FIELD_BEGAN) - answer_number (step, FIELD_RECORDED);
}

static void
s_say (const char *what, const char *name)
{
    step_scene_say (
        &s_it,
        (step_scene_ask_t){
            .what = what, .name = name, .use = 11, .fence = s_it.fence, .group = "cake"});
}

static void
s_succeed (void)
{
    rig_result (s_it.rig, s_it.worker, 1, s_it.fence, 0, "loaf", 0);
    rig_crash (s_it.rig, s_it.rig->sealed);
    cr_assert_eq (rig_task (s_it.rig, 1)->state, STINT_DONE);
}

//  Lets the task wait for a message for 300 ms, and resumes it.

static void
s_wait (const char *name)
{
    step_scene_wait (&s_it, name, 12, "go", 0);
    step_scene_told (&s_it, STINT_DELAYED, NULL);
    rig_result (s_it.rig, s_it.worker, 1, s_it.fence, 2, "", 0);
    rig_pass (s_it.rig, 300);
    step_scene_message (&s_it, "go", "yes", NULL);
    s_it.fence = rig_given (s_it.rig, s_it.worker, 1);
    rig_deaf (s_it.rig);
    step_scene_wait (&s_it, name, 13, "go", 0);
    step_scene_told (&s_it, STINT_DONE, "yes");
}

Test (query_workflow, a_step_keeps_its_duration_through_a_crash_and_the_success)
{
    s_say ("begin", "charge");
    rig_pass (s_it.rig, 250);
    s_say ("end", "charge");
    step_scene_crash (&s_it);
    cr_assert_eq (s_duration (), 250);
    s_succeed ();
    cr_assert_eq (s_duration (), 250);
}

Test (query_workflow, a_step_that_began_at_another_broker_has_no_duration)
{
    s_say ("begin", "charge");
    step_scene_crash (&s_it);
    s_say ("end", "charge");
    step_scene_accepted (&s_it);
    cr_assert_not (answer_has_number (s_first_step (NULL), FIELD_BEGAN));
}

Test (query_workflow, the_step_that_has_ended_an_attempt_has_a_duration)
{
    rig_pass (s_it.rig, 100);
    s_say ("begin", "mail");
    rig_pass (s_it.rig, 250);
    rig_result (s_it.rig, s_it.worker, 1, s_it.fence, 1, "step mail: exit 1", 0);
    cr_assert_eq (s_field (1, FIELD_STEP_RAN), 250);
    rig_crash (s_it.rig, s_it.rig->sealed);
    cr_assert_eq (s_field (1, FIELD_STEP_RAN), 350);  //  Since the start of the attempt
}

//  Reports the end of a step that has not asked whether to run.

static void
s_close (const char *name, uint64_t ran_ms)
{
    rig_begin (s_it.rig, STP_STEP);
    rig_number (s_it.rig, 'r', 5);
    rig_text (s_it.rig, 'o', "close");
    rig_number (s_it.rig, 'i', 1);
    rig_text (s_it.rig, 'n', name);
    rig_number (s_it.rig, 'w', 11);
    rig_number (s_it.rig, 'd', ran_ms);
    stint_wire_field (&s_it.rig->header, 'f');
    stint_write_map (&s_it.rig->header, 1);
    stint_write_text (&s_it.rig->header, "fence");
    stint_write_number (&s_it.rig->header, s_it.fence);
    rig_send (s_it.rig, s_it.client);
    rig_turn (s_it.rig);
}

Test (query_workflow, a_program_reports_the_duration_of_a_step_that_it_did_not_ask_for)
{
    rig_pass (s_it.rig, 400);
    s_close ("charge", 150);
    cr_assert_eq (s_duration (), 150);
}

Test (query_workflow, a_reported_duration_does_not_reach_before_the_attempt)
{
    rig_pass (s_it.rig, 400);
    s_close ("charge", UINT64_MAX);
    cr_assert_eq (s_duration (), 400);
}

Test (query_workflow, waits_are_resumes_and_failures_are_not)
{
    s_wait ("boss");
    cr_assert (answer_is (s_first_step (NULL), FIELD_WAITED, "message"));
    cr_assert_eq (s_duration (), 300);
    step_scene_fail (&s_it);
    cr_assert_eq (s_field (1, FIELD_RESUMES), 1);
    s_wait ("chief");
    s_succeed ();
    cr_assert_eq (s_field (1, FIELD_ATTEMPTS), 4);
    cr_assert_eq (s_field (1, FIELD_RESUMES), 2);
}

Test (query_workflow, a_task_that_waits_has_not_resumed_yet)
{
    step_scene_record (&s_it, "charge", 11, "paid");
    step_scene_fail (&s_it);
    step_scene_wait (&s_it, "boss", 12, "go", 0);
    rig_result (s_it.rig, s_it.worker, 1, s_it.fence, 2, "", 0);
    cr_assert_eq (s_field (1, FIELD_ATTEMPTS), 2);
    cr_assert_eq (s_field (1, FIELD_RESUMES), 0);
}

Test (query_workflow, parent_and_children_stay_linked_for_those_who_may_see_them)
{
    const right_t baker = {.groups [RIGHT_SEE] = "bread"},
                  cook = {.groups [RIGHT_SEE] = "cake"};
    s_say ("children", "pages");
    uint64_t batch = answer_number (s_first_step (NULL), FIELD_BATCH);
    rig_begin (s_it.rig, STP_PUSH);
    rig_number (s_it.rig, 'r', 9);
    rig_text (s_it.rig, 'g', "cake");
    rig_number (s_it.rig, 'p', 78);
    rig_number (s_it.rig, 's', 1);
    rig_number (s_it.rig, 'b', batch);
    rig_list (s_it.rig);
    rig_item (s_it.rig, STP_PUSH, &(stint_item_t){.body = stint_bytes_of ("page")});
    rig_send (s_it.rig, s_it.client);
    rig_turn (s_it.rig);
    s_say ("end", "pages");
    cr_assert_not (answer_has_number (s_first_step (&baker), FIELD_CHILDREN));
    s_succeed ();
    rig_compact (s_it.rig);
    step_scene_crash (&s_it);
    cr_assert_eq (answer_number (s_first_step (NULL), FIELD_CHILDREN), batch);
    cr_assert_eq (s_field (2, FIELD_PARENT), 1);
    cr_assert_not (answer_has_number (s_first_step (&baker), FIELD_CHILDREN));
    cr_assert_not (answer_has_number (s_ask (&cook, "task", 2), FIELD_PARENT));
}
