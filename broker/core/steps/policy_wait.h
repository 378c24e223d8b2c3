//  steps/policy_wait: when a task whose steps wait is started again
//  SPDX-License-Identifier: MPL-2.0

#ifndef STEPS_POLICY_WAIT_H
#define STEPS_POLICY_WAIT_H

#include "broker/core/state/state.h"

//  Returns true when a task holds no worker because steps of its last attempt wait.
bool wait_holds (const core_t *core, uint32_t task);

//  Decides when a task is started again whose steps wait, or have waited until now. Ends
//  its attempt if it is running.
void wait_renew (core_t *core, int64_t now, uint32_t task);

//  Lets the task go on whose step waits for the end of a batch.
void wait_batch_ended (core_t *core, int64_t now, uint32_t batch);

//  Decides it for all such tasks when a new broker begins: the last one may have recorded a
//  message, but not when the task is started; or the end of a task, but not of its
//  children.
void wait_recovered (core_t *core, int64_t now);

#endif
