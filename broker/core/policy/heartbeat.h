//  heartbeat: sends heartbeats, and closes the sessions of silent peers
//  SPDX-License-Identifier: MPL-2.0

#ifndef BROKER_HEARTBEAT_H
#define BROKER_HEARTBEAT_H

#include "broker/core/policy/effects.h"
#include "broker/core/state/state_limits.h"

//  Closes sessions that were silent for too long. Returns true when there may be more
//  silent sessions.
bool heartbeat_miss (core_t *core, int64_t now, effects_t *out);

//  Sends the heartbeats that are due. Returns true when more heartbeats may be due.
bool heartbeat_send (core_t *core, int64_t now, effects_t *out);

//  Notifies programs that start workers immediately when a group has tasks and no worker.
void heartbeat_call (core_t *core, int64_t now, effects_t *out);

//  Tells all peers about a new heartbeat interval, some at a time. Returns true when peers
//  remain to be told.
bool heartbeat_pace (core_t *core, int64_t now, effects_t *out);

#endif
