//  sim_right: simulated keys; checks that none exceeds its rights
//  SPDX-License-Identifier: MPL-2.0

#ifndef SIM_RIGHT_H
#define SIM_RIGHT_H

#include "tests/sim/sim_run.h"

//  The rights and tasks of a sender's key before the broker handles a message.

typedef struct {
    const right_t *right;  //  Right of the sender at that time; null without keys
    uint64_t tasks;        //  Unfinished tasks of this key
    size_t replies;        //  Number of replies so far
} sim_right_before_t;

//  Called when a broker starts, which has no sessions yet.
void sim_right_start (sim_t *self);

//  Changes the groups whose tasks some keys may run. Returns true if the core must check
//  whether the connected workers still have the right to their groups.
bool sim_right_change (sim_t *self);

//  Called when the core has disconnected the sessions without sufficient rights; the
//  locks of these sessions are free.
void sim_right_lost (sim_t *self);

//  Returns the current right of the client or worker on a connection, or null if the
//  simulation has no keys, as in most cases.
right_t *sim_right_of (sim_t *self, uint32_t link);

//  sim_right_before records the state before a message. sim_right_look checks afterwards
//  that a sender with a revoked key has received no other reply than this error, and that
//  no push has exceeded `max_tasks` of its key.
sim_right_before_t sim_right_before (const sim_t *self, const right_t *right);
void sim_right_look (sim_t *self, const sim_right_before_t *before, uint32_t session);

//  Checks after a RETRY of the task `id` (0: of many) that the sender's key had room for
//  it, and that with the dependents it has at most twice its `max_tasks`.
void sim_right_retried (sim_t *self, const sim_right_before_t *before, uint64_t id);

//  Called when a worker registers with READY. While the key of the worker may serve only
//  some groups, its attempts from before a restart of the broker need not continue.
void sim_right_ready (sim_t *self, const right_t *right, const sim_message_t *message);

//  Returns true if the sender of the message was disconnected, for example because its
//  key has too many connections. The message of a disconnected sender must have changed
//  nothing.
bool sim_right_put_out (const sim_t *self, const sim_right_before_t *before,
                        uint32_t session);

#endif
