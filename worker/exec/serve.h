//  serve: receives the tasks of a worker and runs them in the slots of a runner
//  SPDX-License-Identifier: MPL-2.0
//
//  A serve_t (server) receives attempts from the broker, runs a program for each of them,
//  and reports the outcome. The server holds as many tasks as there are slots. If programs
//  are quick, the server holds twice as many, and even more if programs answer in less than
//  a millisecond, so that no slot waits for the network. If no slot becomes free, the
//  server returns the waiting tasks to the broker.
//
//  If a program cannot be started, the cause is the machine or the worker's command line,
//  not the task. The worker then returns the task to the broker, and pauses: for 1 s at
//  first, and after each further failure twice as long, up to 60 s. After the pause, the
//  worker first runs a single task as a test.
//
//  For a runner that sends requests, "program" means a request here. Such a runner may also
//  choose pauses of its own.

#ifndef WORKER_SERVE_H
#define WORKER_SERVE_H

#include "worker/exec/runner.h"
#include "worker/library/stint_worker.h"

typedef struct serve serve_t;

//  Creates a server that connects the worker and the runner, which it borrows. The worker
//  must have its groups, and the runner must have `slots` slots. `member` is true if the
//  worker belongs to a pool: the pool then logs when the broker is unreachable, and when
//  the worker was told to drain.
serve_t *serve_new (stint_worker_t *worker, const runner_t *runner, uint32_t slots,
                    bool member);

//  Returns unfinished tasks to the broker, and sets the caller's pointer to null. All
//  programs must have ended, or the runner must be destroyed next.
void serve_destroy (serve_t **self_p);

//  Does everything that is possible without waiting. Call serve_turn when the descriptor
//  of the runner is readable, when stint_worker_fd is readable and serve_supplied was
//  false, and at serve_deadline.
void serve_turn (serve_t *self, int64_t now);

//  Returns true if the worker has enough tasks for now.
bool serve_supplied (const serve_t *self);

//  Returns the latest time for the next call of serve_turn, or EXEC_NEVER.
int64_t serve_deadline (const serve_t *self);

//  Drains because the worker was told to end. Programs that received the same signal have
//  not failed: see serve.c.
void serve_end (serve_t *self, int64_t now);

//  Drains, ends the running programs, and returns their tasks to the broker.
void serve_leave (serve_t *self, int64_t now);

//  Returns the number of running programs.
uint32_t serve_running (const serve_t *self);

//  Returns true if the server is draining and no program is left.
bool serve_finished (const serve_t *self);

//  Returns how many tasks a worker with this number of slots should hold, if programs run
//  for mean_ms on average, and the round trip to the broker takes trip_ms. mean_ms is
//  negative if the average is unknown. Pure.
uint32_t serve_capacity (uint32_t slots, double mean_ms, double trip_ms);

#endif
