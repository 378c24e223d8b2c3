//  hold: which session holds a running task, and which clients wait for its end
//  SPDX-License-Identifier: MPL-2.0
//
//  Updates the sessions, which the journal does not contain, when a record of an attempt is
//  applied, or when an attempt moves to another session without a record.

#ifndef BROKER_HOLD_H
#define BROKER_HOLD_H

#include "broker/core/state/state.h"

//  Adds a running task to the tasks that a session holds. Session 0 makes the task an
//  orphan: its worker has not reconnected yet.
void hold_put (core_t *core, uint32_t task, uint32_t session);

//  Removes a running task from the session that holds it, or from the orphans, whose
//  workers have not reconnected. Deletes its timed lease, if it has one.
void hold_take (core_t *core, uint32_t task);

//  Notes that the last attempt of a task is timed. If it runs, gives it the lease in a
//  RECORD_LEASE.
void hold_time (core_t *core, uint32_t task, const record_lease_t *record);

//  Returns the name of the worker that runs a task, or of the client that took it. Returns
//  null for an orphan, and for a task that does not run.
const char *hold_name (const core_t *core, const task_t *task);

//  Sets what a worker offers, and subtracts what the tasks on that worker need. Returns
//  null, or an error message for an invalid text. Copies.
const char *hold_offer (core_t *core, uint32_t session, stint_bytes_t text);

//  Marks the clients that wait for the end of a task, so that they are notified.
void hold_tell (core_t *core, uint32_t task);

#endif
