//  stint_direct: messages between two processes of one machine without threads of libzmq
//  SPDX-License-Identifier: MPL-2.0
//
//  libzmq passes each message to a thread that writes it, and at the other end from a
//  thread that reads it. For a single task, client, broker and worker wake each other
//  twelve times. Over a stint_direct_t, the threads that handle the messages read and write
//  a Unix socket themselves, which needs three wake-ups.
//
//  Each frame is preceded by its size as a 32-bit number in the byte order of the machine.
//  The highest bit is set if another frame of the same message follows. PROTOCOL.md,
//  "Direct connections", describes how client or worker and broker agree on the socket.
//
//  No function waits. Bytes that the socket does not take are kept for stint_direct_flush.

#ifndef STINT_DIRECT_H
#define STINT_DIRECT_H

#include "common/stint.h"

#include <zmq.h>

typedef struct stint_direct stint_direct_t;

//  Uses a connected Unix socket of the type SOCK_STREAM, which it closes in the end.
stint_direct_t *stint_direct_new (int file);

//  Like stint_direct_new, for a socket that has completed the handshake of ZMTP. Its frames
//  begin with flags and a size as in that protocol.
stint_direct_t *stint_direct_new_zmtp (int file);

//  Closes the connection, and sets the caller's pointer to null. Unsent bytes are lost.
void stint_direct_destroy (stint_direct_t **self_p);

//  Returns the descriptor, which is readable when a message arrives or the peer has ended
//  the connection.
int stint_direct_file (const stint_direct_t *self);

//  Adds a frame to the current message, which ends with a frame without `more`. Copies the
//  bytes. Small frames are sent by the next stint_direct_flush.
void stint_direct_add (stint_direct_t *self, stint_bytes_t frame, bool more);

//  Like stint_direct_add, but keeps a reference to a large frame instead of a copy, as
//  zmq_msg_copy does. The caller still closes the frame.
void stint_direct_share (stint_direct_t *self, zmq_msg_t *frame, bool more);

//  Returns the number of messages that wait to be sent.
size_t stint_direct_unsent (const stint_direct_t *self);

//  Sends as much as the socket takes. Returns the number of bytes that are left.
size_t stint_direct_flush (stint_direct_t *self);

//  Receives the next message. Returns the number of its frames, or 0 if no complete message
//  has arrived. The caller closes the frames; their array is valid until the next call. Of
//  a message with more than STINT_FRAMES_MAX frames, there are STINT_FRAMES_MAX + 1. After
//  a 0, wait for the descriptor.
size_t stint_direct_receive (stint_direct_t *self, zmq_msg_t **frames);

//  Returns true if the connection has ended, or the peer has sent an invalid frame.
bool stint_direct_ended (const stint_direct_t *self);

#endif
