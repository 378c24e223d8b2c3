//  sim_keep: checks batches that keep their results
//  SPDX-License-Identifier: MPL-2.0

#ifndef SIM_KEEP_H
#define SIM_KEEP_H

#include "tests/sim/sim_run.h"

//  Returns true if clients leave the failed tasks of a batch in the broker when they
//  collect its results.

static inline bool
sim_keeps_failed (uint64_t batch)
{
    return batch % 2 > 0;
}

//  Returns the number of tasks that a batch must have for a push to be accepted, plus 1.
//  Most pushes accept any number, for which it returns 0.
uint64_t sim_keep_draw (const sim_t *self, uint64_t *chance, uint64_t batch);

//  Records an accepted push; `first` is the number of its first task.
void sim_keep_taken (sim_t *self, const sim_message_t *message, uint64_t first);

//  Checks a task that must be kept against the simulator's record of it; `task` is null
//  if the broker does not have the task.
void sim_keep_look (sim_t *self, sim_truth_t *truth, const task_t *task);

#endif
