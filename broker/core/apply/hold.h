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
//  workers have not reconnected.
void hold_take (core_t *core, uint32_t task);

//  Sets what a worker offers, and subtracts what the tasks on that worker need. Returns
//  null, or an error message for an invalid text. Copies.
const char *hold_offer (core_t *core, uint32_t session, stint_bytes_t text);

//  Marks the clients that wait for the end of a task, so that they are notified.
void hold_tell (core_t *core, uint32_t task);

#endif
