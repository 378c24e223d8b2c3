//  usage: measures the processor time and the memory of running programs
//  SPDX-License-Identifier: MPL-2.0
//
//  A program is measured together with its descendants, in /proc: first when its task has
//  run for USAGE_MS, and then at the same interval, so that short tasks cost nothing. The
//  memory is the sum of the resident sizes, in which shared pages count for each process.
//  Processes whose parent has ended are not found. A resident program is reported from its
//  second measurement in a task, because it has used the processor for other tasks before.
//  A worker with very many processes measures each program less often.

#ifndef WORKER_USAGE_H
#define WORKER_USAGE_H

#include "worker/exec/exec.h"
#include "worker/library/stint_worker.h"

#define USAGE_MS 3000

typedef struct usage usage_t;

//  Creates an object that measures the programs of an exec with this number of slots, and
//  reports to the broker of a worker. Borrows both.
usage_t *usage_new (stint_worker_t *worker, const exec_t *programs, uint32_t slots);
void usage_destroy (usage_t **self_p);

//  Measures and reports the programs that are due, if usage_deadline has come.
void usage_turn (usage_t *self, int64_t now);

//  Returns the latest time for the next call of usage_turn while programs run.
int64_t usage_deadline (const usage_t *self);

#endif
