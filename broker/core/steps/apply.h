//  steps/apply: the records of steps, and what follows for them from the records of tasks
//  SPDX-License-Identifier: MPL-2.0

#ifndef STEPS_APPLY_H
#define STEPS_APPLY_H

#include "broker/core/apply/apply_table.h"

//  Returns an error message for the record of a step that the broker never writes.
const char *apply_step_check (const record_step_t *record);

//  Apply the record of a step or message, of the removal of steps, and of a task that waits
//  until a time without a worker.
const char *apply_step (core_t *core, const record_step_t *record);
const char *apply_steps_gone (core_t *core, const record_steps_gone_t *record);
const char *apply_waiting (core_t *core, const record_waiting_t *record);

//  Connects a task with its steps, which may have come before it in a recovery. Their bytes
//  count for the task's group, and for its account while it is unfinished. So call this
//  again when the task has failed, was retried, or has got its terms.
void apply_steps_join (core_t *core, uint32_t task);

//  Deletes all steps of a task that has succeeded or is deleted.
void apply_no_steps (core_t *core, uint64_t task);

//  Deletes the steps of tasks that do not exist, at the end of a recovery.
void apply_lost_steps (core_t *core);

#endif
