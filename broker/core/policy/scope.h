//  scope: limits a session to the tasks, batches and schedules that its key may see
//  SPDX-License-Identifier: MPL-2.0
//
//  A key may be limited to its own tasks (scope "own"): it then sees only the tasks that it
//  has pushed and the tasks in its batches. In groups that it may serve or manage, a key
//  with the scope "own" sees all tasks, as other keys do. For such a key, all other tasks
//  and batches do not exist: before a command is processed, the number of a hidden task or
//  batch in its message is replaced by a number that was never given out. So each command
//  answers as if the hidden task did not exist, and reveals nothing. Names of batches and
//  schedules are shared by all keys: a name that another key has taken is refused.

#ifndef BROKER_SCOPE_H
#define BROKER_SCOPE_H

#include "broker/core/state/state.h"

//  Return true when a key with this right may see the task, batch or schedule in a slot.
//  When `right` is null, everything may be seen.
bool scope_task (const core_t *core, const right_t *right, uint32_t task);
bool scope_batch (const core_t *core, const right_t *right, uint32_t batch);
bool scope_schedule (const core_t *core, const right_t *right, uint32_t schedule);

//  Returns true when a key may see all tasks of a group.
bool scope_group (const core_t *core, const right_t *right, uint32_t group);

//  Hides the task and the batch that a message names, if the sender may not see them, by
//  replacing their numbers.
void scope_hide (const core_t *core, const right_t *right, stint_message_t *message);

//  Returns null, or an error message when another key has taken the name of the batch or
//  schedule in a message.
const char *scope_fault (const core_t *core, const right_t *right,
                         const stint_message_t *message);

//  Returns true for a message from the program of a running task. Its key must be allowed
//  to serve the group, and may belong to another user than the task.
bool scope_is_program (const stint_message_t *message);

#endif
