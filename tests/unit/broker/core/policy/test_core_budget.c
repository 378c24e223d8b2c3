//  test_core_budget: retries of a group are limited to a share of its successes
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/policy/budget.h"
#include "tests/support/core_fixture.h"

#include <criterion/criterion.h>

static rig_t *s_rig;
static uint32_t s_client;

static void
s_begin (void)
{
    s_rig = rig_new (NULL);
    s_client = rig_open (s_rig);
    rig_set (s_rig, s_client, "bread", "backoff", 1);
    rig_set (s_rig, s_client, "bread", "retry_budget", 20);
}

static void
s_end (void)
{
    core_audit (s_rig->core);
    rig_destroy (&s_rig);
}

TestSuite (core_budget, .init = s_begin, .fini = s_end);

//  Ends all tasks of a worker with the given verdict. Returns their number.

static uint32_t
s_work (uint32_t worker, uint32_t verdict)
{
    uint32_t count = 0;
    const rig_said_t *said;
    while ((said = rig_hear (s_rig, worker, STP_TASK)) != NULL) {
        rig_result (s_rig, worker, said->reply.id, said->reply.fence, verdict, "", 0);
        count++;
    }
    return count;
}

//  Lets twenty tasks fail once. One of these tasks is retried and succeeds.

static uint32_t
s_spend (void)
{
    rig_push (s_rig, s_client, "bread", 1, 20, "flour");
    uint32_t worker = rig_worker (s_rig, 1, 20);
    cr_assert_eq (s_work (worker, 1), 20);
    rig_pass (s_rig, 2);
    cr_assert_eq (s_work (worker, 0), 1);
    return worker;
}

static uint32_t
s_waiting (void)
{
    return s_rig->core->groups.groups.pool [1].retries.count;
}

Test (core_budget, what_ends_well_pays_for_retries)
{
    uint32_t worker = s_spend ();
    cr_assert_eq (s_waiting (), 19);
    rig_push (s_rig, s_client, "bread", 21, 20, "flour");
    //  21 successes allow four retries, whose successes allow a fifth
    cr_assert_eq (s_work (worker, 0), 20 + 5);
    cr_assert_eq (s_waiting (), 14);
}

Test (core_budget, one_a_second_is_tried_again_in_any_case)
{
    uint32_t worker = s_spend ();
    for (uint32_t left = 19; left > 0; left--) {
        cr_assert_eq (s_waiting (), left);
        cr_assert (budget_is_spent (s_rig->core, s_rig->now, 1));
        rig_pass (s_rig, 1000);
        cr_assert_eq (s_work (worker, 3), 1);
        rig_beat (s_rig, worker);
    }
}

Test (core_budget, without_one_all_are_tried_again)
{
    uint32_t worker = s_spend ();
    rig_set (s_rig, s_client, "bread", "retry_budget", 0);
    rig_pass (s_rig, 1);
    cr_assert_eq (s_work (worker, 0), 19);
}

Test (core_budget, who_waits_for_it_can_be_cancelled_and_is_there_after_a_restart)
{
    s_spend ();
    uint32_t slot = s_rig->core->groups.groups.pool [1].retries.head;
    uint64_t id = s_rig->core->tasks.tasks.pool [slot].id;
    rig_ask (s_rig, s_client, STP_CANCEL, "i", id, 0, 0);
    cr_assert_eq (rig_task (s_rig, id)->state, STINT_CANCELLED);
    cr_assert_eq (s_waiting (), 18);
    rig_crash (s_rig, s_rig->sealed);
    rig_pass (s_rig, 4000);
    cr_assert_eq (s_waiting (), 17);
    cr_assert_eq (s_work (rig_worker (s_rig, 2, 20), 3), 1);
}
