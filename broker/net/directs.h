//  directs: direct connections to clients and workers on this machine, by session
//  SPDX-License-Identifier: MPL-2.0
//
//  stint_direct.h says what a direct connection is good for. The broker passes one to a
//  peer that asks for it on libzmq's socket, where the peer has shown who it is. From then
//  on, all messages to the peer go over the direct connection. Those of the peer are read
//  after it has confirmed that no more messages of it will come over libzmq's socket.
//
//  When a direct connection ends, the session uses libzmq's socket again. If the peer has
//  disconnected there, too, the next message to it ends the session.

#ifndef BROKER_DIRECTS_H
#define BROKER_DIRECTS_H

#include "common/stint.h"

#include <sys/types.h>
#include <zmq.h>

typedef struct directs directs_t;

//  Creates an empty table for up to `sessions` sessions.
directs_t *directs_new (uint32_t sessions);
void directs_destroy (directs_t **self_p);

//  Creates a direct connection for a session, and returns the descriptor that the peer
//  needs, which the caller closes. Returns -1 if there are too many connections. Call
//  directs_begin after the last message to the peer over libzmq's socket, or directs_drop.
int directs_make (directs_t *self, uint32_t session);
void directs_begin (directs_t *self, uint32_t session);

//  Begins to read the messages of the peer.
void directs_listen (directs_t *self, uint32_t session);

//  Returns true if messages to a session go over a direct connection.
bool directs_has (const directs_t *self, uint32_t session);

//  Returns when bytes last arrived from a session, also of an incomplete message; 0: never.
int64_t directs_heard_at (const directs_t *self, uint32_t session);

//  Sends what the socket takes at once, and closes the connection, if there is one.
void directs_drop (directs_t *self, uint32_t session);

//  Called for each message over libzmq's socket. Closes the direct connection if the peer
//  no longer uses it: the peer had confirmed it before this message, or has closed its end.
//  A process without a free descriptor cannot even receive that end.
void directs_leave (directs_t *self, uint32_t session);

//  Returns true if the peer reads its messages so slowly that it must get no more.
bool directs_is_full (const directs_t *self, uint32_t session);

//  Applies backpressure to a peer that has requested results or payloads: its further
//  messages are not read while it has a large backlog. Tasks and the outcomes of batches
//  are limited by credit and windows instead, since their receivers send before they read.
void directs_throttle (directs_t *self, uint32_t session);

//  Adds a frame to the current message to a session. The caller still closes the frame.
void directs_add (directs_t *self, uint32_t session, zmq_msg_t *frame, bool more);

//  Copies a message of one frame for the next directs_flush, unless directs_is_full.
void directs_tell (directs_t *self, uint32_t session, stint_bytes_t message);

//  Lets the next directs_flush send the messages to a session.
void directs_hurry (directs_t *self, uint32_t session);

//  Sends the messages of sessions for which directs_hurry was called, and others after a
//  millisecond. Returns true if some are still to be sent then.
bool directs_flush (directs_t *self, int64_t now);

//  Looks for connections over which messages have arrived.
void directs_look (directs_t *self, int64_t now);

//  Returns the session of the next message that had arrived at the last directs_look, or 0.
//  Sets its frames, as stint_direct_receive does.
uint32_t directs_receive (directs_t *self, zmq_msg_t **frames, size_t *count);

//  Returns true if directs_receive may have another message.
bool directs_has_more (const directs_t *self);

//  Returns the descriptor that is readable when directs_look is necessary.
int directs_watch_fd (const directs_t *self);

#endif
