//  clean_up: tasks that run after the failure of others, to undo what these have done
//  SPDX-License-Identifier: MPL-2.0
//
//  A clean-up (--else) begins when the programs of the failed tasks have ended. A task with
//  steps must not simply go on after it, because their effects may be undone. It therefore
//  gets the mark "else-N", a STEP_CLEANED with the number of the clean-up.

#ifndef BROKER_CLEAN_UP_H
#define BROKER_CLEAN_UP_H

#include "broker/core/state/state.h"

//  Returns true while a task must wait for programs of the tasks that it depends on.
bool clean_up_waits (const core_t *core, const waiter_t *waiter);

//  Returns true while it is not known yet which cancelled programs run.
bool clean_up_unsure (const core_t *core);

//  Marks a task that is about to end without success, if it has steps and a clean-up.
void clean_up_mark (core_t *core, int64_t now, const task_t *task);

//  Marks the tasks with steps that a task cleans up after, and that have failed before.
void clean_up_mark_failed (core_t *core, int64_t now, uint64_t task);

//  Returns the slot of the highest task above a child that has a mark, or 0. Only a retry
//  of that task lets the child run again.
uint32_t clean_up_above (const core_t *core, const task_t *task);

#endif
