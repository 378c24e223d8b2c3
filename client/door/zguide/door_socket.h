//  door_socket: the sockets that programs of the ZeroMQ guide connect to
//  SPDX-License-Identifier: MPL-2.0

#ifndef CLIENT_DOOR_SOCKET_H
#define CLIENT_DOOR_SOCKET_H

#include "common/stint.h"

#include <zmq.h>

#define DOOR_FRAMES_MAX                                                                    \
    272  //  Most frames of a message: the body, and those in front of it

//  A received message.

typedef struct {
    zmq_msg_t frames [DOOR_FRAMES_MAX];     //  The routing id, then the message
    stint_bytes_t id;                       //  The routing id
    stint_bytes_t bytes [DOOR_FRAMES_MAX];  //  Frames after the routing id
    size_t count;                           //  Number of frames after the routing id
    size_t all;                             //  Number of frames to free
    bool oversized;                         //  There were more frames, which were dropped
} door_message_t;

//  Creates the context of the sockets. The seed must be random.
void *door_socket_context (uint64_t seed);

//  Opens a ROUTER socket at an endpoint, which may be "ipc://PATH" or "tcp://ADDRESS:PORT".
//  Returns null with one line in `error` on failure.
void *door_socket_open (void *context, const char *endpoint, char *error,
                        size_t error_size);

//  Creates the socket that reports ended connections of a ROUTER, to door_socket_ended.
void *door_socket_watch (void *context, void *router, int number);

//  Returns the descriptor of the next connection that has ended, or -1.
int door_socket_ended (void *watch);

//  Receives a message without waiting. Returns false if there is none. The caller passes
//  each received message to door_socket_done.
bool door_socket_receive (void *router, door_message_t *message);
void door_socket_done (door_message_t *message);

//  Returns the descriptor of the connection over which a message came, or -1.
int door_socket_fd (door_message_t *message);

//  Sends a message without waiting; the first frame is the routing id. Returns 0,
//  EHOSTUNREACH if the peer is gone, or EAGAIN if it does not read. With `more`, the rest
//  of the message follows with door_socket_send_part.
int door_socket_send (void *router, const stint_bytes_t *frames, size_t count, bool more);

//  Sends one more frame of a message. libzmq reads the bytes later, and then calls `gone`
//  with the argument, from any thread.
void door_socket_send_part (void *router, stint_bytes_t bytes, bool last, zmq_free_fn *gone,
                            void *argument);

#endif
