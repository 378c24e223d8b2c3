//  puppet: a broker that a test of the worker controls message by message
//  SPDX-License-Identifier: MPL-2.0
//
//  A puppet is a broker that the test controls step by step. It has a ROUTER socket and
//  answers the worker whose message has arrived last. If an expected message does not
//  arrive in time, the test fails. Tests with a puppet run on the idle clock.

#ifndef PUPPET_H
#define PUPPET_H

#include "common/proto/stint_wire.h"

#define PUPPET_FRAMES 64  //  Most frames of a message

typedef struct puppet puppet_t;

//  Creates a puppet broker, and binds it to an ipc endpoint that no other test uses.
puppet_t *puppet_new (void);
void puppet_destroy (puppet_t **self_p);

//  Returns the ipc endpoint of the puppet broker.
const char *puppet_endpoint (const puppet_t *self);

//  puppet_close closes the socket of the broker, and puppet_open binds a new socket to
//  the same endpoint.
void puppet_close (puppet_t *self);
void puppet_open (puppet_t *self);

//  Wait for a message with the given command. puppet_expect skips only heartbeats, and
//  puppet_await all other messages. The returned message is valid until the next call.
stint_message_t *puppet_expect (puppet_t *self, stp_command_t command);
stint_message_t *puppet_await (puppet_t *self, stp_command_t command);

//  Returns true if a message with the given command arrives in time.
bool puppet_heard (puppet_t *self, stp_command_t command, int64_t timeout_ms);

//  Returns a number that identifies the connection whose message has arrived last.
uint64_t puppet_peer (puppet_t *self);

//  Sends frames unchanged.
void puppet_send (puppet_t *self, const stint_bytes_t *frames, size_t count);

//  Sends ACCEPTED, with the heartbeat settings if `liveness` is not 0.
void puppet_accept (puppet_t *self, uint64_t request, uint32_t heartbeat_ms,
                    uint32_t liveness);

//  Waits for a READY, and accepts it.
void puppet_welcome (puppet_t *self, uint32_t heartbeat_ms, uint32_t liveness);

//  Sends TASK with the tasks `from` to `to` of the group "work". Each task has the fence
//  100 + its number, attempt 1, and its number as payload.
void puppet_tasks (puppet_t *self, uint64_t from, uint64_t to);

//  Sends REVOKE or STALE for the attempts that puppet_tasks has sent.
void puppet_refs (puppet_t *self, stp_command_t command, uint64_t from, uint64_t to);

//  Sends a command without fields.
void puppet_bare (puppet_t *self, stp_command_t command);

#endif
