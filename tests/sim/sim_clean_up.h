//  sim_clean_up: checks tasks that run after the failure of others
//  SPDX-License-Identifier: MPL-2.0
//
//  Such a task begins only when the cancelled programs of the failed task and of its
//  children have ended, or when the broker has waited for long enough. After that, a failed
//  task with steps does not simply go on.

#ifndef SIM_CLEAN_UP_H
#define SIM_CLEAN_UP_H

#include "tests/sim/sim_run.h"

//  Returns true if a worker promises to report the end of cancelled attempts.
static inline bool
sim_clean_up_confirms (uint64_t worker)
{
    return worker % 4 > 0;
}

//  Notes that the core has taken an attempt away from its worker. In some worlds, the
//  broker then crashes soon.
void sim_clean_up_revoked (sim_t *self, const reply_t *reply);

//  Returns true while the broker must assume that a cancelled program of a task runs.
bool sim_clean_up_runs (const sim_t *self, uint64_t task);

//  Checks a task that the core has sent to a worker.
void sim_clean_up_given (sim_t *self, const sim_truth_t *truth);

//  Checks a task that a message has selected and retried.
void sim_clean_up_retried (sim_t *self, const sim_message_t *message, uint64_t task);

//  Returns true if the core may refuse to retry a task, because another one cleans up after
//  it.
bool sim_clean_up_bars (sim_t *self, uint64_t task);

#endif
