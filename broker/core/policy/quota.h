//  quota: applies max_tasks and max_bytes of an access key to requests other than a push
//  SPDX-License-Identifier: MPL-2.0
//
//  A task counts for the key that pushed it, its owner, with its payload, metadata, steps
//  and messages, until it ends. permission.h checks pushes. Below, `asker` has the rights
//  of the sender of a request; null: it has no limits.

#ifndef BROKER_QUOTA_H
#define BROKER_QUOTA_H

#include "broker/core/policy/effects.h"
#include "broker/core/state/state.h"

//  Refuses a request that would add `bytes` to the steps and messages of a task, in place
//  of `replaced` bytes. One task never holds more than the sender's max_bytes. If
//  `may_wait`, the answer is FULL while the task's owner has no room.
//  Requests that let a task go on must not wait, because only the end of tasks makes room.
//  Returns false when the request may proceed.
bool quota_refuse_step (const core_t *core, const task_t *task, uint64_t bytes,
                        uint64_t replaced, bool may_wait, effects_t *out);

//  Returns null if the sender may retry a task, or the quota of its owner that has no room.
//  A sender without quotas may always do so.
const char *quota_full_retry (const core_t *core, const right_t *asker, const task_t *task);

//  Returns true if a cancelled task may follow the retry of its dependency. Its owner may
//  reach twice its quotas for that, so that a workflow that once fitted comes back whole.
bool quota_lets_follow (const core_t *core, const task_t *task);

//  Returns true if an owner has room for one more task with `bytes` bytes.
bool quota_has_room (const core_t *core, stint_bytes_t owner, uint64_t bytes);

//  Returns true if a parsed push needs no room, because it moves the sender's own task
//  with the number `original`, and does not enlarge the payload.
bool quota_is_move (const core_t *core, const right_t *asker, uint64_t original,
                    const record_pushed_t *push);

#endif
