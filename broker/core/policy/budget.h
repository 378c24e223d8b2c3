//  budget: limits the retries of a group to a share of its successful tasks
//  SPDX-License-Identifier: MPL-2.0
//
//  When a service that the tasks of a group depend on is down, each task fails and is
//  retried, and these retries keep the service down. So retries can be limited to a share
//  of the successful tasks: with retry_budget = 20, each success pays for a fifth of a
//  retry. A group saves unused budget for up to 100 retries. A group without budget still
//  retries one task per second, so that it notices when the service works again. Retries
//  that exceed the budget wait in order, and none is dropped. (Retry budgets: Finagle's
//  RetryBudget; Google's SRE book, chapter 21, "Handling Overload".)
//
//  A retry in this sense is a task that has failed and whose back-off is over. A task that
//  was lost with its worker, returned by its worker, or retried by a user needs no budget.
//  The retry budget is not durable. In the journal, a task that waits for the retry budget
//  is still in its back-off.

#ifndef BROKER_BUDGET_H
#define BROKER_BUDGET_H

#include "broker/core/state/state.h"

#define BUDGET_RETRY 100    //  Parts that a retry costs; a success adds retry_budget
#define BUDGET_SAVED 10000  //  Most parts saved for a group

//  Adds to the retry budget of a group when a task has succeeded.
static inline void
budget_earn (core_t *core, uint32_t group)
{
    group_t *pool = core->groups.groups.pool;
    pool [group].budget += (uint32_t) GROUPS_SETTING (&core->groups, group, retry_budget);
    if (pool [group].budget > BUDGET_SAVED)
        pool [group].budget = BUDGET_SAVED;
}

//  Makes a delayed task ready when its delay is over, or lets it wait for the retry budget
//  of its group. The caller has removed the task from the heap of delayed tasks.
void budget_wake (core_t *core, int64_t now, uint32_t task);

//  Makes waiting retries ready as far as the retry budgets of their groups allow. Returns
//  true when the budgets allow further retries.
bool budget_run (core_t *core, int64_t now);

//  Returns true when the retry budget of a group does not suffice for one retry.
bool budget_is_spent (const core_t *core, int64_t now, uint32_t group);

#endif
