//  steps/policy_rewind: what a person decides about steps when a task is retried
//  SPDX-License-Identifier: MPL-2.0
//
//  A backup lacks the steps that were recorded after it. So each task of a restored store
//  may have run a step that must not run twice, until a person retries the task from a
//  step.

#ifndef STEPS_POLICY_REWIND_H
#define STEPS_POLICY_REWIND_H

#include "broker/core/state/state.h"

//  Returns true when a task has recorded a step. A step that a program has only asked for
//  has no place among the others.
bool rewind_has_step (const core_t *core, const task_t *task, stint_bytes_t name);

//  Deletes a step of a task, all that were recorded after it, and the mark of its clean-up.
//  If the name is that of this mark, deletes only the mark. `use` is the random number of
//  the request, or 0.
void rewind_to (core_t *core, int64_t now, const task_t *task, stint_bytes_t name,
                uint64_t use);

//  Returns true when the request with this number has deleted steps of a task already. It
//  must not delete those that the task has recorded since.
bool rewind_is_repeated (const core_t *core, const task_t *task, uint64_t use);

//  Returns true when a task may have run steps that have no record.
bool rewind_doubts (const core_t *core, const task_t *task);

//  Writes why a task with the mark of a clean-up cannot simply be retried.
void rewind_say (const core_t *core, const task_t *task, stint_words_t *out);

#endif
