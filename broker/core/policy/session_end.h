//  session_end: closes sessions, and returns their tasks and locks
//  SPDX-License-Identifier: MPL-2.0

#ifndef BROKER_SESSION_END_H
#define BROKER_SESSION_END_H

#include "broker/core/policy/effects.h"
#include "broker/core/state/state_limits.h"

//  Closes the session of a peer that cannot be reached any more, without sending a message.
void session_end (core_t *self, uint32_t session);

//  Tells a worker to finish its running tasks and exit. Repeats this request on each new
//  connection of the worker, until the worker leaves.
void session_drain (core_t *core, uint32_t session, effects_t *out);

//  Closes a session after a goodbye of its peer, or because the peer is refused: returns
//  its tasks, and answers with BYE.
void session_bye (core_t *core, uint32_t session, effects_t *out);

//  Removes a session from the clients that wait for the ends of tasks, and from the clients
//  that collect results of batches. `lost` means that the client disappeared without a
//  goodbye, and may return for the results of its batches.
void session_unwatch (core_t *core, uint32_t session, bool lost);

//  Returns the tasks of closed sessions to their queues, some at a time. Returns true when
//  tasks of closed sessions remain.
bool session_take_back (core_t *core, int64_t now);

#endif
