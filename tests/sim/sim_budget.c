//  sim_budget: checks that the retries of a group stay within its retry budget
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/policy/budget.h"
#include "tests/sim/sim_terms.h"
#include "tests/sim/sim_truth.h"

#include <string.h>

static uint64_t s_retries [SIM_GROUPS + 2];  //  Retries of each group since the last start
                                             //  of the broker
static uint32_t s_paid [SIM_TRUTHS];         //  Failures of a task when its last attempt
                                             //  began

void
sim_budget_forget (void)
{
    memset (s_retries, 0, sizeof s_retries);
}

//  Called after a recovery. Retries that were already queued or running are not charged
//  to the retry budget again (retries.md, "How long retries last").

void
sim_budget_recovered (const sim_t *self)
{
    sim_budget_forget ();
    for (uint32_t index = 0; index < self->truth_count; index++) {
        const task_t *task = sim_task (self, self->truths [index].id);
        if (task && (task->state == STINT_READY || task->state == STINT_RUNNING))
            s_paid [index] = task->failures;
    }
}

//  Checks that a task which the core sends to a worker is within the retry budget of its
//  group. Each failure of a task is charged once: if the worker is lost afterwards, the
//  next attempt is free (retries.md, "How long retries last").

void
sim_budget_given (sim_t *self, const sim_truth_t *truth, const reply_t *reply)
{
    const core_t *core = self->broker.core;
    const group_t *group = &core->groups.groups.pool [reply->group];
    uint64_t percent = groups_settings (&core->groups, reply->group).retry_budget;
    uint32_t failures = sim_task (self, reply->id)->failures;
    uint32_t *paid = &s_paid [truth - self->truths];
    bool again = failures > *paid;
    *paid = failures;
    if (percent == 0 || !again)
        return;
    uint64_t seconds = (uint64_t) (self->broker.now - core->started_at) / 1000 + 1;
    uint64_t earned = group->finished * percent + seconds * BUDGET_RETRY;
    s_retries [reply->group]++;
    sim_predict (self, s_retries [reply->group] * BUDGET_RETRY <= earned, "S24",
                 "%lu tasks of %s were tried again, and %lu ended well",
                 s_retries [reply->group], group->name, group->finished);
}
