//  steps/policy_wait_tally: finds the steps that hold a task up, and counts the task for
//  one of them SPDX-License-Identifier: MPL-2.0

#include "broker/core/steps/policy_wait_tally.h"

#include "broker/core/steps/policy_children.h"

tally_kind_t
wait_kind (const step_t *step)
{
    if (step->of_batch)
        return TALLY_CHILDREN;
    if (!step->word)
        return TALLY_TIME;
    return step->until < STEPS_NEVER ? TALLY_MESSAGE : TALLY_ENDLESS;
}

bool
wait_is_over (const core_t *core, int64_t now, const step_t *step)
{
    uint32_t slot = (uint32_t) (step - core->steps.steps.pool);
    if (!step->of_batch)
        return step->until <= now || (step->word && steps_has_message (&core->steps, slot));
    uint32_t batch = children_batch (core, step);
    return !batch || batch_complete (row_batch (core, batch));
}

const step_t *
wait_next (const core_t *core, int64_t now, uint32_t task, const step_t *before)
{
    const task_t *row = row_task (core, task);
    const step_t *pool = core->steps.steps.pool;
    uint32_t slot =
        before ? before->node.next : steps_of (&core->steps, row->id)->open.head;
    while (slot
           && (pool [slot].kind != STEP_WAITS || pool [slot].fence != row->fence
               || wait_is_over (core, now, &pool [slot])))
        slot = pool [slot].node.next;
    return slot ? &pool [slot] : NULL;
}

//  Returns true when a step says more about its task than another one: it may end later,
//  has a higher kind, or was recorded earlier.

static bool
s_outranks (const step_t *step, const step_t *other)
{
    if (step->until != other->until)
        return step->until > other->until;
    return wait_kind (step) != wait_kind (other) ? wait_kind (step) > wait_kind (other)
                                                 : step->number < other->number;
}

const step_t *
wait_main (const core_t *core, int64_t now, uint32_t task)
{
    const step_t *best = wait_next (core, now, task, NULL);
    for (const step_t *step = best; step; step = wait_next (core, now, task, step))
        best = s_outranks (step, best) ? step : best;
    return best;
}

void
wait_tally (core_t *core, int64_t now, uint32_t task)
{
    const task_t *row = row_task (core, task);
    tallies_take (&core->tallies, row->group, task);
    if (row->state != STINT_DELAYED || row->until <= now)
        return;
    const step_t *step = wait_main (core, now, task);
    if (step)
        tallies_put (&core->tallies, row->group, task, wait_kind (step), step->title,
                     step->at);
    //  The time of a wait does not count as one in which the program puts the task off
    if (row->tried)
        task_past_arrange (&core->past, row->id, 0, now);
}
