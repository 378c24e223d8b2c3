//  pool: starts as many worker processes as the backlog needs, within limits
//  SPDX-License-Identifier: MPL-2.0
//
//  The broker's numbers determine how many workers are needed: see grow.h. The pool starts
//  workers, and replaces workers that have failed. Workers that are not needed exit when
//  the broker tells them to drain. The pool sends SIGTERM to its workers only when it stops
//  itself; if the pool is killed, its workers notice the end of a pipe. When a worker is
//  killed, the pool ends the remaining programs of that worker, because their tasks run
//  elsewhere.
//
//  Workers can also be launched: a shell command starts each of them on another machine,
//  possibly after hours in the queue of a cluster. The shell command may end before or
//  after its worker. Only the broker knows which launched workers exist, by their names.
//  launch.h asks the broker, and calls pool_see. The pool does not end launched workers.

#ifndef WORKER_POOL_H
#define WORKER_POOL_H

#include "common/stint.h"
#include "worker/pool/grow.h"
#include <stdio.h>

#define POOL_NEVER INT64_MAX
#define POOL_MAX 1024  //  Largest number of workers

typedef struct pool pool_t;

//  Settings of a pool, which must exist as long as the pool.

typedef struct {
    grow_limits_t limits;   //  Limits for the number of workers
    const char *path;       //  Path of stint-worker
    char *const *argv;      //  Arguments of a worker, with a null at the end
    char *const *standing;  //  Arguments of the first `least` workers, which stay
    size_t name;            //  Index of the argument that gets "/1", "/2" ...; 0: none
    const char *launch;     //  Shell command that launches a worker; null: none
    int64_t launch_ms;      //  Longest time for a launched worker to connect
    FILE *report;           //  Destination of messages; null: none
} pool_settings_t;

//  Creates a pool without workers. Aborts when memory runs out.
pool_t *pool_new (const pool_settings_t *settings);

//  Kills the remaining workers, waits for their end, and sets the caller's pointer to
//  null. Launched workers continue. To let workers finish their tasks, call pool_stop and
//  wait for pool_finished before.
void pool_destroy (pool_t **self_p);

//  Handles ended workers, and starts new workers if tasks need more slots (`wanted`) than
//  all workers have (`slots`). Call pool_turn when pool_fd is readable, when `wanted` or
//  `slots` has changed, and at pool_deadline.
void pool_turn (pool_t *self, uint64_t wanted, uint64_t slots, int64_t now);

//  Sets which launched workers the broker knows: there [0] is true if it knows the worker
//  NAME/1, and so on, up to the largest number. If `there` is null, the broker was
//  unreachable; workers then get time to reconnect before they count as lost. pool_see
//  starts no workers. Before its first call, the pool launches no workers.
void pool_see (pool_t *self, const bool *there, int64_t now);

//  Returns a descriptor that is readable when a worker has ended.
int pool_fd (const pool_t *self);

//  Returns the latest time for the next call of pool_turn, or POOL_NEVER.
int64_t pool_deadline (const pool_t *self);

//  Makes the pool start no more workers. Each call sends SIGTERM to all workers of the pool
//  on this machine. Launched workers must be told to drain instead.
void pool_stop (pool_t *self);

//  Returns why no worker can be launched at present, in the words of the launch command;
//  "": one can. Valid until the next turn.
const char *pool_trouble (const pool_t *self);

//  Returns the number of workers, including those that are leaving or starting.
uint32_t pool_members (const pool_t *self);

//  Returns true if the pool was stopped and no worker is left.
bool pool_finished (const pool_t *self);

#endif
