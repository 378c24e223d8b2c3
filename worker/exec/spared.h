//  spared: delays failures that the end of the worker may have caused
//  SPDX-License-Identifier: MPL-2.0
//
//  systemd, container managers and batch systems send SIGTERM to all processes at once: to
//  the worker and to the programs that it runs. A program may receive this signal before
//  the worker. If a program was ended by a signal, its failure is therefore reported with a
//  delay. If the worker is told to end within SPARED_MS, the task is returned to the
//  broker, and the attempt does not count. If the worker is not told to end within this
//  time, the attempt has failed.

#ifndef WORKER_SPARED_H
#define WORKER_SPARED_H

#include "worker/exec/exec.h"
#include "worker/library/stint_worker.h"

#define SPARED_MS 1000  //  Longest time between the end of a program and that of its worker

typedef struct spared spared_t;

//  Creates a list with room for `most` failed attempts. spared_destroy returns the
//  remaining tasks to the broker, and sets the caller's pointer to null.
spared_t *spared_new (uint32_t most);
void spared_destroy (spared_t **self_p);

//  Takes over a failed attempt if the end of the worker may have caused the failure.
//  Copies the text of the outcome. Returns false if the attempt has really failed.
bool spared_take (spared_t *self, stint_attempt_t *attempt, const exec_outcome_t *outcome,
                  int64_t now);

//  Records that the worker was told to end, and returns the delayed tasks to the broker.
void spared_end (spared_t *self, int64_t now);

//  Reports delayed failures whose time has passed. Returns the number of failures that are
//  still delayed.
uint32_t spared_turn (spared_t *self, int64_t now);

//  Returns the latest time for the next call of spared_turn, or EXEC_NEVER.
int64_t spared_deadline (const spared_t *self);

#endif
