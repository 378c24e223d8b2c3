//  steps/policy_wait: when a task whose steps wait is started again
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/steps/policy_wait.h"

#include "broker/core/apply/apply.h"
#include "broker/core/steps/policy_children.h"
#include "broker/core/steps/policy_wait_tally.h"

bool
wait_holds (const core_t *core, uint32_t slot)
{
    const task_t *task = row_task (core, slot);
    return task->state == STINT_DELAYED && task->steps
           && steps_wait (&core->steps, task->id, task->fence);
}

//  Returns true while a step of a task waits for children that have not all ended.

static bool
s_has_children (const core_t *core, const task_t *task)
{
    const step_t *pool = core->steps.steps.pool;
    uint32_t slot = steps_of (&core->steps, task->id)->open.head;
    for (; slot; slot = pool [slot].node.next) {
        uint32_t batch = children_batch (core, &pool [slot]);
        if (batch && pool [slot].kind == STEP_WAITS && pool [slot].fence == task->fence
            && !batch_complete (row_batch (core, batch)))
            return true;
    }
    return false;
}

void
wait_renew (core_t *core, int64_t now, uint32_t slot)
{
    const task_t *task = row_task (core, slot);
    int64_t wake = s_has_children (core, task)
                       ? STEPS_NEVER
                       : steps_wake (&core->steps, task->id, task->fence);
    bool due = wake <= now;
    if (task->state != STINT_DELAYED || (due ? task->until > now : task->until != wake))
        apply_now (core, &(record_t){.kind = RECORD_WAITING,
                                     .id = task->id,
                                     .fence = task->fence,
                                     .at = now,
                                     .until = due ? now : wake});
    wait_tally (core, now, slot);
}

void
wait_batch_ended (core_t *core, int64_t now, uint32_t batch)
{
    uint32_t slot = children_parent (core, batch);
    if (slot && batch_complete (row_batch (core, batch)) && wait_holds (core, slot))
        wait_renew (core, now, slot);
}

void
wait_recovered (core_t *core, int64_t now)
{
    const step_task_pool_t *tasks = &core->steps.tasks;
    for (uint32_t entry = 1; entry <= tasks->used; entry++) {
        uint32_t slot = tasks_find (&core->tasks, tasks->pool [entry].id);
        const task_t *task = row_task (core, slot);
        if (!slot)
            continue;
        children_recall (core, &tasks->pool [entry]);
        if (wait_holds (core, slot)
            || (task->state == STINT_DELAYED && task->until == STEPS_NEVER))
            wait_renew (core, now, slot);
        else if (task_ended (task->state))
            children_cancel_all (core, task->id);
    }
}
