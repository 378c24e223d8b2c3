//  steps/policy_children: the batches whose tasks are the children of steps
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/steps/policy_children.h"

#include "broker/core/apply/apply.h"
#include "broker/core/journal/word.h"

uint32_t
children_parent (const core_t *core, uint32_t batch)
{
    const batch_t *row = row_batch (core, batch);
    const step_t *pool = core->steps.steps.pool;
    uint32_t slot = row->parent ? steps_of (&core->steps, row->parent)->open.head : 0;
    while (slot && (!pool [slot].of_batch || pool [slot].word != row->id))
        slot = pool [slot].node.next;
    return slot ? tasks_find (&core->tasks, row->parent) : 0;
}

uint32_t
children_batch (const core_t *core, const step_t *step)
{
    return step->of_batch ? batches_find (&core->batches, step->word) : 0;
}

//  Returns the slot of the parent of a task, or 0.

static uint32_t
s_above (const core_t *core, uint32_t task)
{
    return children_parent (core, row_task (core, task)->batch);
}

uint32_t
children_depth (const core_t *core, uint32_t task)
{
    uint32_t depth = 0;
    for (; task; task = s_above (core, task))
        depth++;
    return depth;
}

//  ---------------------------------------------------------------------------------
//  Room

//  The first level gets half of the batches, and each further one a sixteenth more.

bool
children_may_begin (const core_t *core, uint32_t depth)
{
    uint64_t sixteenths = STEPS_DEPTH - 1 + depth;
    return (uint64_t) core->steps.parents * 2 * STEPS_DEPTH
           < core->limits.batches * sixteenths;
}

bool
children_of_group (const core_t *core, uint32_t batch, uint32_t group)
{
    uint32_t task = children_parent (core, batch);
    while (task && row_task (core, task)->group != group)
        task = s_above (core, task);
    return task != 0;
}

//  A full group without ready tasks may hold only results that parents need, and parents.

bool
children_pass (const core_t *core, uint32_t batch, uint32_t group)
{
    return children_parent (core, batch)
           && (row_group (core, group)->counts [STINT_READY] == 0
               || children_of_group (core, batch, group));
}

static bool
s_has_order (const record_t *push, const char *order)
{
    for (uint32_t index = 0; index < push->item_count; index++) {
        bool own = push->tasks && push->tasks [index].own;
        if (word_is ((own ? &push->tasks [index].terms : &push->terms)->order, order))
            return true;
    }
    return false;
}

bool
children_wait_for_parent (const core_t *core, uint32_t batch, uint32_t group,
                          const record_t *push)
{
    for (uint32_t slot = children_parent (core, batch); slot; slot = s_above (core, slot)) {
        const task_t *task = row_task (core, slot);
        const order_t *order = groups_order (&core->groups, task);
        if (task->group == group && order && s_has_order (push, order->text))
            return true;
    }
    return false;
}

//  ---------------------------------------------------------------------------------
//  The end of a parent

void
children_set_flags (core_t *core, uint32_t batch, uint32_t flags)
{
    record_t record = {.kind = RECORD_KEPT_BATCH};
    batches_describe (&core->batches, batch, &record);
    record.state = flags;
    apply_now (core, &record);
}

//  Marks the batch as if too many of its tasks were dead: core_abort then cancels the
//  others, some at a time.

void
children_cancel (core_t *core, const step_t *step)
{
    uint32_t slot = children_batch (core, step);
    const batch_t *batch = row_batch (core, slot);
    if (slot && !batch_complete (batch) && !batch_aborted (batch))
        children_set_flags (core, slot, batch->flags | BATCH_SEALED | BATCH_ABORTING);
}

void
children_cancel_all (core_t *core, uint64_t task)
{
    const step_t *pool = core->steps.steps.pool;
    uint32_t slot = steps_of (&core->steps, task)->open.head;
    for (; slot; slot = pool [slot].node.next)
        children_cancel (core, &pool [slot]);
}

void
children_recall (core_t *core, const step_task_t *entry)
{
    const step_t *pool = core->steps.steps.pool;
    for (uint32_t slot = entry->open.head; slot; slot = pool [slot].node.next) {
        uint32_t batch = children_batch (core, &pool [slot]);
        if (batch)
            row_batch (core, batch)->parent = entry->id;
    }
}
