//  core_session: what the broker tells the core about its peers
//  SPDX-License-Identifier: MPL-2.0

#ifndef BROKER_CORE_SESSION_H
#define BROKER_CORE_SESSION_H

#include "broker/core/policy/effects.h"
#include "broker/core/state/right.h"
#include "broker/core/state/state_limits.h"
#include "broker/core/state/subscription.h"

//  Opens a session for a peer that has just connected. Returns the slot of the new session,
//  or 0 when there are too many sessions. `right` has the rights of the peer's key,
//  borrowed until the session ends; null: the peer may do everything.
uint32_t core_open (core_t *self, int64_t now, right_t *right);

//  core_right returns the rights of a session, or null when the session may do everything.
//  core_is_of returns true when a session has these rights. core_is_of first replaces the
//  rights of the session by `right` when `right` refuses the key.
const right_t *core_right (const core_t *self, uint32_t session);
bool core_is_of (core_t *self, uint32_t session, right_t *right);

//  core_late returns the next session after the slot `after` (0: the first session) that
//  was silent for too long, or 0. The next core_run closes such a session, unless
//  core_arrives reports that bytes came from it since: a peer stays connected while a long
//  message arrives.
uint32_t core_late (const core_t *self, int64_t now, uint32_t after);
void core_arrives (core_t *self, uint32_t session, int64_t at);

//  Notes that a peer is disconnected. A disconnected session gets no more tasks, but keeps
//  its running tasks until its lease ends, because the worker may reconnect. A disconnected
//  session without tasks is closed.
void core_cut_off (core_t *self, uint32_t session);

//  Returns true when a session was closed and the core only has to send it a BYE.
bool core_has_left (const core_t *self, uint32_t session);

//  Tells the core whether all messages that peers have sent were read. While some messages
//  are unread, no peer counts as silent, for at most the time of a lease: an unread message
//  may be its heartbeat. Until this function is first called, all messages count as read.
void core_listened (core_t *self, int64_t now, bool all);

//  Tells the core that the rights marked as `changed` have changed. The next core_run
//  applies changed rights to open sessions; without this call that takes up to a second.
void core_rights_changed (core_t *self);

//  Writes into `news` which worker was held back or released next (breaker.h). Returns
//  false when no worker was held back or released.
bool core_next_news (core_t *self, breaker_news_t *news);

#endif
