//  test_core_resume: a worker that was given up keeps an attempt that nobody else has begun
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/policy/session_end.h"
#include "tests/support/step_scene.h"

#include <criterion/criterion.h>

static rig_t *s_rig;
static uint32_t s_client;
static uint64_t s_fence;  //  Lost attempt of task 1
static int64_t s_began;   //  When it began

static void
s_begin (void)
{
    s_rig = rig_new (NULL);
    s_client = rig_open (s_rig);
    rig_push (s_rig, s_client, "bread", 1, 1, "flour");
    uint32_t worker = rig_worker (s_rig, 1, 1);
    s_fence = rig_given (s_rig, worker, 1);
    s_began = s_rig->now;
    rig_pass (s_rig, 500);
    session_end (s_rig->core, worker);
    rig_turn (s_rig);
    rig_deaf (s_rig);
    cr_assert_eq (rig_task (s_rig, 1)->state, STINT_READY);
}

static void
s_end (void)
{
    core_audit (s_rig->core);
    rig_destroy (&s_rig);
}

TestSuite (core_resume, .init = s_begin, .fini = s_end);

//  Lets the worker return. Returns its session, or 0 if the attempt is refused.

static uint32_t
s_return (void)
{
    uint32_t worker = rig_open (s_rig);
    rig_claim (s_rig, worker, 1, "bread", 0, 1, s_fence);
    return rig_hear (s_rig, worker, STP_STALE) ? 0 : worker;
}

Test (core_resume, the_attempt_goes_on_as_if_it_had_never_been_lost)
{
    cr_assert (s_return ());
    rig_crash (s_rig, s_rig->durable);
    const task_t *task = rig_task (s_rig, 1);
    cr_assert_eq (task->state, STINT_RUNNING);
    cr_assert_eq (task->until, s_began);
    cr_assert_eq (task->attempts, 1);
    cr_assert_eq (task->lost + task->blame + task->result.size, 0);
    cr_assert_null (task_past_find (&s_rig->core->past, 1));
    rig_result (s_rig, s_return (), 1, s_fence, 0, "bread", 0);
    cr_assert_eq (rig_task (s_rig, 1)->state, STINT_DONE);
}

Test (core_resume, a_pause_does_not_end_it)
{
    rig_set (s_rig, s_client, "bread", "paused", 1);
    cr_assert (s_return ());
}

Test (core_resume, another_attempt_ends_it)
{
    rig_given (s_rig, rig_worker (s_rig, 2, 1), 1);
    cr_assert_not (s_return ());
}

Test (core_resume, a_cancel_ends_it_in_spite_of_a_retry)
{
    rig_ask (s_rig, s_client, STP_CANCEL, "i", 1, 0, 0);
    rig_ask (s_rig, s_client, STP_RETRY, "i", 1, 0, 0);
    cr_assert_eq (rig_task (s_rig, 1)->state, STINT_READY);
    cr_assert_not (s_return ());
}

Test (core_resume, a_result_that_a_person_gives_for_a_step_ends_it)
{
    step_scene_t scene = {.rig = s_rig, .client = s_client};
    step_scene_say (&scene,
                    (step_scene_ask_t){.what = "give", .name = "knead", .value = "dough"});
    step_scene_accepted (&scene);
    cr_assert_not (s_return ());
}

Test (core_resume, a_restart_ends_it_because_refusals_are_not_durable)
{
    rig_crash (s_rig, s_rig->durable);
    cr_assert_not (s_return ());
}

Test (core_resume, an_older_broker_of_the_cluster_ends_it_for_good)
{
    core_tell_records (s_rig->core, RECORD_RESUMED - 1, "other");
    cr_assert_not (s_return ());
    core_tell_records (s_rig->core, RECORD_NEWEST, NULL);
    cr_assert_not (s_return ());
}
