//  steps/policy_wait_tally: finds the steps that hold a task up, and counts the task for
//  one of them SPDX-License-Identifier: MPL-2.0

#ifndef STEPS_POLICY_WAIT_TALLY_H
#define STEPS_POLICY_WAIT_TALLY_H

#include "broker/core/state/state.h"

//  Returns what a step waits for.
tally_kind_t wait_kind (const step_t *step);

//  Returns true when a step that waits has what it waits for, or its time is up.
bool wait_is_over (const core_t *core, int64_t now, const step_t *step);

//  Returns the next step of a task's last attempt that lacks what it waits for: the first
//  one if `before` is null. Returns null if there is none.
const step_t *wait_next (const core_t *core, int64_t now, uint32_t task,
                         const step_t *before);

//  Returns the step for which a task is counted: the one that may wait for longest. Returns
//  null if none waits.
const step_t *wait_main (const core_t *core, int64_t now, uint32_t task);

//  Puts a task on the right tally, or on none, after a change of its waits.
void wait_tally (core_t *core, int64_t now, uint32_t task);

#endif
