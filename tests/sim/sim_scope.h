//  sim_scope: checks that a key which may only push sees only its own tasks
//  SPDX-License-Identifier: MPL-2.0

#ifndef SIM_SCOPE_H
#define SIM_SCOPE_H

#include "tests/sim/sim_run.h"

//  Sometimes lets a client that may see only its own tasks send a request about tasks,
//  most of which belong to other keys. Returns true if it has sent a request.
bool sim_scope_act (sim_t *self, uint32_t peer, uint64_t request, uint64_t *chance);

//  Returns true if the task was pushed with another key, and its batch does not belong to
//  this key either, so that the key must not see it.
bool sim_scope_hides (sim_t *self, const right_t *right, const task_t *task);

//  Records the right of a message's sender. If the message names a task or batch that the
//  sender must not see, returns a copy of the message in `*other` that names a
//  nonexistent task or batch: the core must treat both alike. Otherwise returns the
//  message itself.
const sim_message_t *sim_scope_hide (sim_t *self, const right_t *right,
                                     const sim_message_t *message, sim_message_t *other);

//  Checks the replies to a message of a sender that may see only its own tasks: tasks of
//  other keys must be reported as missing, but existing tasks of the sender must not.
void sim_scope_look (sim_t *self, const right_t *right, const sim_message_t *message,
                     uint32_t session);

//  Checks that a reply does not mention tasks and batches that its receiver has no right
//  to see.
void sim_scope_said (sim_t *self, const reply_t *reply);

#endif
