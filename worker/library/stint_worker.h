//  stint_worker: receives tasks from a broker, runs them, and returns their results
//  SPDX-License-Identifier: MPL-2.0
//
//  Use a worker only in the thread that created it. An internal thread sends heartbeats
//  while the caller works, so a task may take any time. When the connection is lost, the
//  internal thread reconnects, reports the tasks that the worker holds, and keeps each
//  result until the broker has recorded it (Paranoid Pirate, ZeroMQ RFC 6).

#ifndef STINT_WORKER_H
#define STINT_WORKER_H

#include "stint.h"

typedef struct stint_worker stint_worker_t;
typedef struct stint_attempt stint_attempt_t;

//  The effect of an unsuccessful attempt on its task.

typedef enum {
    STINT_RETRY = 1,  //  Retry after the back-off; the attempt counts
    STINT_LATER = 2,  //  Retry after the back-off or delay_ms; the attempt does not count
    STINT_REFUSE = 3  //  The task is dead, because another attempt would fail too
} stint_verdict_t;

//  A handler that runs one task. The handler must end the attempt with stint_attempt_done
//  or stint_attempt_fail; otherwise the attempt fails with STINT_RETRY.
typedef void (stint_worker_fn) (stint_attempt_t *attempt, void *argument);

//  Creates a worker for the broker at "ipc://..." or "tcp://...", or for a list of brokers
//  (see stint_worker_broker). Copies the text. Connects later. Aborts if out of memory.
//  A null endpoint selects the broker and the key that the command line would use:
//  $STINT_BROKER, the broker in $STINT_KEY_FILE, or the local socket.
//  In a process that a pool has launched, the first worker takes its name, idle time,
//  capacity and offers from $STINT_POOL_*, in place of those that the caller sets. It
//  removes these variables, so create it before other threads. With an invalid value, the
//  worker drains at once, and stint_worker_error says why.
STINT_EXPORT stint_worker_t *stint_worker_new (const char *endpoint);

//  Returns unstarted tasks to the broker, waits up to five seconds until all results are
//  recorded, disconnects within another second, and sets the caller's pointer to null.
STINT_EXPORT void stint_worker_destroy (stint_worker_t **self_p);

//  Adds a group whose tasks the worker runs, at most 16. Call stint_worker_serve before the
//  first stint_worker_start. STINT_ERR_INVALID: the name is invalid, or there are too many
//  groups.
STINT_EXPORT stint_status_t stint_worker_serve (stint_worker_t *self, const char *group);

//  Sets the name of the worker in lists and messages, at most 64 bytes; default: host/pid.
STINT_EXPORT void stint_worker_set_name (stint_worker_t *self, const char *name);

//  Sets the resources that the worker offers to tasks, such as "gpu=2 mem=16 zone=eu ssd",
//  at most 128 bytes. The worker gets a task only while the resources that the task needs
//  are free. Without offers the worker gets only tasks without needs. Call this function
//  before stint_worker_start. STINT_ERR_INVALID: the text is too long or not a list of
//  offers.
STINT_EXPORT stint_status_t stint_worker_set_offers (stint_worker_t *self,
                                                     const char *offers);

//  Lets the broker drain the worker (tell it to exit) when the worker has had no task, and
//  was not needed for other tasks, for idle_ms. A worker that holds nothing also drains
//  when it has had no broker for that long, and for at least 8 seconds. The default 0 means
//  never. Call this function before stint_worker_start.
STINT_EXPORT void stint_worker_set_idle (stint_worker_t *self, int64_t idle_ms);

//  Sets how many tasks, running or waiting, the worker holds: 1 to 65536, default 1. For
//  short tasks use hundreds; for long tasks use the number of parallel handlers. The
//  capacity can be changed at any time. With capacity 0 the worker gets no new tasks.
STINT_EXPORT void stint_worker_set_capacity (stint_worker_t *self, uint32_t tasks);

//  Connects. Optional, because the first stint_worker_next connects too.
STINT_EXPORT void stint_worker_start (stint_worker_t *self);

//  Sends finished results, then waits for the next attempt and returns it. The caller owns
//  the attempt and must end it. Returns null if no attempt has arrived within timeout_ms
//  (-1 waits forever), or if the worker was told to stop or to drain.
STINT_EXPORT stint_attempt_t *stint_worker_next (stint_worker_t *self, int timeout_ms);

//  Returns a descriptor for poll loops. The descriptor is readable when stint_worker_next
//  or stint_attempt_cancelled may have news. The descriptor is edge-triggered like
//  ZMQ_FD: before you wait again, call stint_worker_next (self, 0) until it returns null.
//  Returns -1 with errno if the process is out of descriptors or threads; try again later.
STINT_EXPORT int stint_worker_fd (stint_worker_t *self);

//  Calls the handler for each task, one at a time, until stint_worker_stop is called or
//  the broker drains the worker. Then returns STINT_OK. STINT_ERR_INVALID: a variable of
//  its pool is invalid.
STINT_EXPORT stint_status_t stint_worker_run (stint_worker_t *self,
                                              stint_worker_fn *handler, void *argument);

//  Makes stint_worker_run and stint_worker_next return, also in all later calls. Can be
//  called from any thread and from a signal handler. The worker may be destroyed as soon as
//  stint_worker_run or stint_worker_next has returned: stint_worker_destroy waits until the
//  call that stopped the worker has ended.
STINT_EXPORT void stint_worker_stop (stint_worker_t *self);

//  Returns true after stint_worker_next has received the broker's command to drain, or
//  when the worker has reached --renew-tasks or --renew-memory of its pool. A
//  draining worker has returned its unstarted tasks to the broker, and gets no more tasks.
//  End its remaining attempts and destroy the worker.
STINT_EXPORT bool stint_worker_draining (const stint_worker_t *self);

//  Returns true while the broker answers.
STINT_EXPORT bool stint_worker_connected (stint_worker_t *self);

//  Returns the reason why the worker is not connected, or "". Valid until the next call.
STINT_EXPORT const char *stint_worker_error (stint_worker_t *self);

//  Returns how many results were refused because their attempts belonged to other workers.
STINT_EXPORT uint64_t stint_worker_stale (stint_worker_t *self);

//  Returns how many slots the tasks in the groups of this worker need, as last reported by
//  the broker; a slot is room for one task at a worker. Unless `slots` is null, sets *slots
//  to the number of slots of all workers that serve the groups of this worker. Programs
//  that start workers can use a worker that has capacity 0 from its start: the broker
//  notifies such a worker immediately when tasks have no worker, and others within a
//  second.
STINT_EXPORT uint64_t stint_worker_wanted (stint_worker_t *self, uint64_t *slots);

//  Returns the number of the task.
STINT_EXPORT uint64_t stint_attempt_id (const stint_attempt_t *self);

//  Returns the fence, a number that increases with each attempt of the task, also across
//  restarts of the broker.
STINT_EXPORT uint64_t stint_attempt_fence (const stint_attempt_t *self);

//  Returns the number of the attempt, from 1.
STINT_EXPORT uint32_t stint_attempt_number (const stint_attempt_t *self);

//  Returns the time limit of the attempt in milliseconds; 0: none. The handler must
//  observe the limit, because the library cannot interrupt a handler.
STINT_EXPORT int64_t stint_attempt_time_limit (const stint_attempt_t *self);

//  Returns the group of the task. Valid until the attempt ends.
STINT_EXPORT const char *stint_attempt_group (const stint_attempt_t *self);

//  Returns the payload of the task. Valid until the attempt ends.
STINT_EXPORT stint_bytes_t stint_attempt_payload (const stint_attempt_t *self);

//  Returns true if the task was cancelled or given to another worker. The handler can then
//  stop, because the broker will refuse the result.
STINT_EXPORT bool stint_attempt_cancelled (stint_attempt_t *self);

//  Reports the progress of the attempt. `done` is from 0 to 1. `text` may be null; its
//  first 128 bytes are kept. Frequent calls cost little: only changes are sent, at most
//  once a second, even while the caller works. The broker shows the last report while the
//  attempt runs.
STINT_EXPORT void stint_attempt_progress (stint_attempt_t *self, double done,
                                          const char *text);

//  Ends the attempt successfully with a result of at most 64 MiB. Copies the result. Sets
//  the pointer to null.
STINT_EXPORT void stint_attempt_done (stint_attempt_t **self_p, stint_bytes_t result);

//  Ends the attempt without success. `text` is the reason, for people; its first 16 KiB
//  are kept. A delay_ms other than 0 replaces the back-off. Sets the pointer to null.
STINT_EXPORT void stint_attempt_fail (stint_attempt_t **self_p, stint_verdict_t verdict,
                                      int64_t delay_ms, stint_bytes_t text);

//  Returns the task to the broker; the attempt does not count. Sets the pointer to null.
STINT_EXPORT void stint_attempt_return (stint_attempt_t **self_p);

#endif
