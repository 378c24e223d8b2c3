//  sim_lock: simulated locks; checks that each has no more holders than allowed
//  SPDX-License-Identifier: MPL-2.0

#ifndef SIM_LOCK_H
#define SIM_LOCK_H

#include "tests/sim/sim_run.h"

//  sim_lock_act lets a client request, extend or release a lock, with the given request
//  number; after the last simulated fault the client releases all locks. sim_lock_join is
//  called when the client has a new connection.
void sim_lock_act (sim_t *self, uint32_t peer, uint64_t request, uint64_t *chance);
void sim_lock_join (sim_t *self, uint32_t peer, uint64_t request);

//  Handles a reply about a lock at the client that has received it.
void sim_lock_hear (sim_t *self, uint32_t peer, const reply_t *reply);

//  Returns true if a message releases a lock.
bool sim_lock_releases (const sim_message_t *message);

//  Encodes a simulated LOCK message for the broker.
void sim_lock_write (const sim_message_t *message, stint_writer_t *out);

//  Records which clients wait for each lock before a run of the core.
void sim_lock_before (const sim_t *self);

//  Checks the new holders of locks, and the holders that have lost their locks, after the
//  core has handled a message of a session, or after a run of the core (`message` is
//  null).
void sim_lock_look (sim_t *self, const sim_message_t *message, uint32_t session);

//  sim_lock_leaves records that a client was sent the token of its lock, and
//  sim_lock_recovered checks after a restart of the broker that this client still holds
//  the lock.
void sim_lock_leaves (sim_t *self, const sim_said_t *said);
void sim_lock_recovered (sim_t *self);

#endif
