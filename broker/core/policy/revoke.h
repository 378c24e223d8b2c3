//  revoke: knows when the programs of cancelled or timed-out attempts have ended
//  SPDX-License-Identifier: MPL-2.0
//
//  A worker that has said `confirm` in READY sends RETURN or RESULT when such a program has
//  ended. For another worker, and after the loss of a worker, the broker waits REVOKE_MS.
//  The holder of a timed lease hears of the end only when it renews the lease, so the wait
//  begins then, and lasts at most until the lease would have ended.

#ifndef BROKER_REVOKE_H
#define BROKER_REVOKE_H

#include "broker/core/state/state.h"

#define REVOKE_MS 10000
#define REVOKE_LONG_MS 60000  //  A longer wait for a program is an alert

//  Reserve address space for up to `capacity` attempts, and free it. The broker does not
//  wait for further attempts.
void revoke_init (revoked_t *self, uint32_t capacity, uint64_t salt);
void revoke_clear (revoked_t *self);

//  Notes that the worker of a session is ending an attempt of a task.
void revoke_begin (core_t *core, int64_t now, uint32_t task, uint64_t fence,
                   uint32_t session);

//  Notes that a worker has reconnected, and names an attempt that is over.
void revoke_resume (core_t *core, int64_t now, uint32_t task, uint64_t fence,
                    uint32_t session);

//  Notes that the holder of a timed lease has been told that its attempt is over.
void revoke_told (core_t *core, int64_t now, uint64_t task, uint64_t fence);

//  Notes that a worker has reported the end of an attempt.
void revoke_end (core_t *core, uint32_t session, uint64_t fence);

//  Notes that a worker will not report the ends that it has announced in a session.
void revoke_detach (core_t *core, uint32_t session);

//  Gives up the attempts whose time is over.
void revoke_sweep (core_t *core, int64_t now);

//  Returns true while a program of a task or batch, or of their children, may still run.
static inline bool
revoke_runs (const core_t *core, uint64_t key)
{
    return core->revoked.keys.count > 0 && revoked_keys_find (&core->revoked.keys, key);
}

//  Returns true while the running attempt of a task must not use its steps, because an old
//  program may still run.
bool revoke_holds_steps (const core_t *core, const task_t *task);

//  Returns an attempt of the task with this number, or of its children, whose program may
//  still run; or null, also if the task does not wait for these programs.
const revoked_attempt_t *revoke_find (const core_t *core, uint64_t task);

//  Returns true if a worker has still to report the end of an attempt.
bool revoke_awaits (const core_t *core, uint32_t session, uint64_t fence);

//  Returns the oldest attempt whose end a worker has still to report, which must have one.
const revoked_attempt_t *revoke_oldest (const core_t *core, uint32_t session);

//  Returns the slot of a task of a group whose old program has been awaited for more than
//  REVOKE_LONG_MS, or 0.
uint32_t revoke_lingering (const core_t *core, int64_t now, uint32_t group);

//  Returns the number of the task of an attempt.
static inline uint64_t
revoke_task (const revoked_attempt_t *attempt)
{
    return attempt->keys [0] >> 1;
}

#endif
