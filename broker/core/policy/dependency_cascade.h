//  dependency_cascade: cancels, releases or retries tasks when their dependencies change
//  SPDX-License-Identifier: MPL-2.0

#ifndef BROKER_DEPENDENCY_CASCADE_H
#define BROKER_DEPENDENCY_CASCADE_H

#include "broker/core/policy/effects.h"
#include "broker/core/state/state.h"

//  Retries a dead or cancelled task, and the tasks that were cancelled because of it or of
//  its batch, and so on: as many at once as dependency_doom, which retries the others.
//  Returns how many of the other tasks were retried at once, and are of the group and batch
//  with these slots (batch 0: any); tasks that the sender may not see do not count.
uint64_t dependency_retry (core_t *core, const right_t *asker, int64_t now, uint32_t slot,
                           uint32_t group, uint32_t batch);

//  Continues retries that a crash has interrupted: dependency_doom retries the tasks that
//  are still cancelled because of a retried one. Called when all blocks are replayed.
void dependency_recovered (core_t *core);

//  Cancels tasks that can never run because of the outcome of their dependencies, and
//  retries those that were cancelled because of a task that has been retried since, some at
//  a time. Returns true when more such tasks remain.
bool dependency_doom (core_t *core, int64_t now, effects_t *out);

//  Makes tasks ready whose dependencies have ended, some at a time. Returns true when more
//  such tasks remain. dependency_may_release returns true when there is something to do.
bool dependency_release (core_t *core, int64_t now);
bool dependency_may_release (const core_t *core);

#endif
