//  pause: keeps tasks of a paused batch from beginning, and keeps their places in line
//  SPDX-License-Identifier: MPL-2.0
//
//  The pause of a batch takes effect at once, however many tasks the batch has, because its
//  ready tasks stay in their queues. When a worker would get a task of a paused batch, the
//  task is moved to a list of the batch, so that the scheduler skips it only once. When the
//  batch resumes, the tasks in this list return to their queues in the order of their
//  numbers, some at a time. A pause does not stop time for tasks that are not ready: their
//  delays, back-offs and dependencies end, and deadlines pass. For the journal, a task that
//  was moved to the list of a paused batch is still ready.

#ifndef BROKER_PAUSE_H
#define BROKER_PAUSE_H

#include "broker/core/state/state.h"

//  Returns true when the batch of a task is paused.
static inline bool
pause_holds (const core_t *core, uint32_t task)
{
    uint32_t batch = core->batches.paused > 0 ? row_task (core, task)->batch : 0;
    return (row_batch (core, batch)->flags & BATCH_PAUSED) != 0;
}

//  Returns true when a ready task is in the list of its paused batch instead of its queue.
static inline bool
pause_has_aside (const core_t *core, uint32_t task)
{
    const task_t *pool = core->tasks.tasks.pool;
    return pool [task].state == STINT_READY && task_members_linked (pool, task);
}

//  Adds a task to the ready tasks of its batch, or removes it.
static inline void
pause_count_ready (core_t *core, const task_t *task, bool ready)
{
    if (!task->batch)
        return;
    batch_t *batch = row_batch (core, task->batch);
    batch->ready += ready ? 1u : UINT32_MAX;
    if (batch->flags & BATCH_PAUSED)
        row_group (core, batch->group)->paused_ready += ready ? 1u : UINT32_MAX;
}

//  Sets from the full record of a batch whether the batch is paused, and who paused it.
void pause_set (core_t *core, uint32_t batch, const record_kept_batch_t *record);

//  pause_set_aside moves a ready task of a paused batch from its queue to the list of the
//  batch, and pause_take_away removes it from that list.
void pause_set_aside (core_t *core, uint32_t task);
void pause_take_away (core_t *core, uint32_t task);

//  Moves paused tasks at the front of a lane (the queue of one key and priority) to the
//  lists of their batches, some at a time. Returns false when the first task of the lane is
//  not paused, so that it may begin.
bool pause_clear (core_t *core, uint32_t lane);

//  Returns tasks of resumed batches to their queues, some at a time. Returns true when more
//  tasks have to return.
bool pause_run (core_t *core);

#endif
