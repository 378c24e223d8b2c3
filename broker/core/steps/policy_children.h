//  steps/policy_children: the batches whose tasks are the children of steps
//  SPDX-License-Identifier: MPL-2.0
//
//  A step can own a batch, from the creation of this batch until the step has its result.
//  The task of the step is the parent. A parent can end only after its children, so no
//  limit may keep children out because of tasks that wait for them.

#ifndef STEPS_POLICY_CHILDREN_H
#define STEPS_POLICY_CHILDREN_H

#include "broker/core/state/state.h"

//  Returns the slot of the task whose step owns a batch, or 0. The batch may have slot 0.
uint32_t children_parent (const core_t *core, uint32_t batch);

//  Returns the slot of the batch that a step owns, or 0.
uint32_t children_batch (const core_t *core, const step_t *step);

//  Returns the level of the children of a task: 1 if the task has no parent.
uint32_t children_depth (const core_t *core, uint32_t task);

//  Returns true when another step may get a batch for children of this level. Steps leave
//  a part of limits/batches to each deeper level, and to clients.
bool children_may_begin (const core_t *core, uint32_t depth);

//  Returns true when the parent of a batch, or a task above the parent, is in a group.
bool children_of_group (const core_t *core, uint32_t batch, uint32_t group);

//  Returns true when a group accepts the tasks of a batch even above its max_tasks and
//  max_bytes: they are children, and no other task will make room for them.
bool children_pass (const core_t *core, uint32_t batch, uint32_t group);

//  Returns true when a push has children that would wait for ever, behind a task above them
//  with the same order.
bool children_wait_for_parent (const core_t *core, uint32_t batch, uint32_t group,
                               const record_t *push);

//  Records the state flags of a batch.
void children_set_flags (core_t *core, uint32_t batch, uint32_t flags);

//  Begin to cancel the unfinished children of one step, and of all steps of a task.
void children_cancel (core_t *core, const step_t *step);
void children_cancel_all (core_t *core, uint64_t task);

//  Notes again which batches belong to the steps of a task: during a recovery, the record
//  of a batch may follow that of its step.
void children_recall (core_t *core, const step_task_t *entry);

#endif
