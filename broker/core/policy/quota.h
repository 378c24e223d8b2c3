//  quota: applies max_tasks and max_bytes of an access key to requests other than a push
//  SPDX-License-Identifier: MPL-2.0
//
//  permission.h checks pushes. Below, `asker` has the rights of the sender of a request;
//  null: it has no limits.

#ifndef BROKER_QUOTA_H
#define BROKER_QUOTA_H

#include "broker/core/policy/effects.h"
#include "broker/core/state/state.h"

//  Refuses a request that would add `bytes` to the steps and messages of a task, in place
//  of `replaced` bytes. One task never holds more than the sender's max_bytes. If
//  `may_wait`, the answer is FULL while the task is the sender's, and its key has no room.
//  Requests that let a task go on must not wait, because only the end of tasks makes room.
//  Returns false when the request may proceed.
bool quota_refuse_step (const core_t *core, const task_t *task, uint64_t bytes,
                        uint64_t replaced, bool may_wait, effects_t *out);

#endif
