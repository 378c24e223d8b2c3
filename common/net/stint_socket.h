//  stint_socket: calls of libzmq that are repeated after a signal
//  SPDX-License-Identifier: MPL-2.0
//
//  Almost every call of libzmq 4.3.4 checks the socket's mailbox and fails with EINTR if a
//  signal is handled at that moment, even between two frames of one message. Programs that
//  use the library may handle signals as they like, so the client and worker libraries call
//  libzmq through these functions, which retry. Return values, zmq_errno and the ownership
//  of messages are the same as in libzmq.
//
//  The broker does not need these functions, because it blocks signals and reads them from
//  a descriptor.

#ifndef STINT_SOCKET_H
#define STINT_SOCKET_H

#include <stdbool.h>
#include <zmq.h>

//  Returns true if enough file descriptors are free for a new socket, including those that
//  a libzmq context opens with its first socket. libzmq aborts the process if no file
//  descriptor is free.
bool stint_socket_has_room (void);

//  Starts to connect. Returns 0, or -1 if the endpoint is invalid (see zmq_connect). A host
//  name is resolved to IPv4 addresses, or with `six` to IPv6 addresses: a host may have
//  both, and most brokers listen on IPv4.
int stint_socket_connect (void *socket, const char *endpoint, bool six);

//  Sets a ZMTP property, "NAME:VALUE", for later connections. Returns false if libzmq is
//  older than 4.3.
bool stint_socket_set_property (void *socket, const char *property);

//  Starts to publish the events of a socket at an inproc endpoint. Returns 0 or -1.
int stint_socket_tell (void *socket, const char *endpoint);

//  Sends one frame with a copy of the bytes. Returns the size of the frame, or -1.
int stint_socket_send_bytes (void *socket, const void *bytes, size_t size, int flags);

//  Sends one frame. libzmq takes ownership of the message only if the call succeeds.
//  Returns the size of the frame, or -1.
int stint_socket_send (void *socket, zmq_msg_t *frame, int flags);

//  Receives one frame, which then belongs to the caller. Returns the size of the frame, or
//  -1.
int stint_socket_receive (void *socket, zmq_msg_t *frame, int flags);

//  Returns what a socket is ready for: ZMQ_POLLIN, ZMQ_POLLOUT, both or 0.
int stint_socket_events (void *socket);

//  Returns the descriptor ZMQ_FD of a socket. It becomes readable when stint_socket_events
//  may have changed, but not if another call has already noticed the change.
int stint_socket_file (void *socket);

//  Frees a context, after its last socket was closed and has sent its remaining messages.
void stint_socket_end_context (void *context);

#endif
