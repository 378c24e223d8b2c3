//  apply_past: notes the failed attempts of tasks, and why a task is dead
//  SPDX-License-Identifier: MPL-2.0

#ifndef BROKER_APPLY_PAST_H
#define BROKER_APPLY_PAST_H

#include "broker/core/state/state.h"

//  Adds the running attempt of a task, which ends with this record, to its failed attempts.
void apply_note_attempt (core_t *core, task_t *task, const record_t *record);

//  Deletes the failed attempts of a task. Most tasks have none.
static inline void
apply_forget_attempts (core_t *core, task_t *task)
{
    if (task->tried)
        task_past_forget (&core->past, task->id);
    task->tried = false;
}

//  Adds a task that is dead to the tasks with the same reason, unless it is there already.
//  `failure` is the text of its last failure.
void apply_reason (core_t *core, uint32_t slot, stint_bytes_t failure);

#endif
