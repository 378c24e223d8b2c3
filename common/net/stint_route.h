//  stint_route: the way of a client's or worker's messages to its broker, and back
//  SPDX-License-Identifier: MPL-2.0
//
//  Messages go over libzmq's socket. On the same machine, large payloads go through shared
//  memory (stint_shm_link.h), and a peer that has sent some messages gets a direct
//  connection for all others (stint_direct.h). Commands that run once do not need it.
//
//  The broker passes the direct connection like a memory (stint_shm_pass.h). Messages keep
//  their order: on libzmq's socket, the answer is the last message of the broker, and the
//  confirmation is the last one of this side. The socket stays open, and shows whether the
//  broker is running. When the direct connection ends, both sides use the socket again.
//
//  A plain connection (stint_zmtp.h) may take the place of libzmq's socket. The broker sees
//  no difference.
//
//  On libzmq's socket, each message wakes two threads at either end. So this side lets the
//  broker put an ACCEPTED that is not urgent in front of its next message, as a first
//  frame.

#ifndef STINT_ROUTE_H
#define STINT_ROUTE_H

#include "common/net/stint_direct.h"
#include "common/net/stint_shm_link.h"

//  The ZMTP property of a peer that accepts an ACCEPTED in front of another message.
#define STINT_ROUTE_RIDERS "X-Stint-Riders"

//  How far both sides have agreed on a direct connection.
typedef enum {
    STINT_ROUTE_SOCKET,   //  The broker has not offered it
    STINT_ROUTE_OFFERED,  //  The broker offers it
    STINT_ROUTE_ASKED,    //  The broker is to pass it
    STINT_ROUTE_DIRECT,   //  Both sides use it
    STINT_ROUTE_LOST,     //  It has ended, and messages may be lost
    STINT_ROUTE_NONE      //  There is none until the socket is replaced
} stint_route_state_t;

typedef struct {
    void *socket;               //  DEALER socket; borrowed; null if there is `plain`
    stint_direct_t *plain;      //  Plain connection; null: none
    const char *endpoint;       //  Endpoint of the broker; borrowed
    uint64_t salt;              //  Random number that no other process knows
    stint_shm_link_t shm;       //  Memory that is shared with the broker
    stint_route_state_t state;  //  State of the agreement
    stint_direct_t *direct;     //  Direct connection; null: none
    uint32_t sent;              //  Messages that were sent over the socket
    int passing;                //  If ASKED: connection over which the broker passes it
    uint64_t token;             //  If ASKED: number that was sent over `passing`
    zmq_msg_t *frames;          //  Frames of the last received message
    size_t behind;              //  Frames of a message that came behind the last one
    bool lazy;                  //  Sending never waits: stint_route_flush sends it all
    bool unread;                //  More messages may have arrived
} stint_route_t;

//  The result of stint_route_send.
typedef enum {
    STINT_SENT,    //  The message is on its way
    STINT_UNSENT,  //  Nothing was sent
    STINT_TORN     //  The connection ended after some of the frames
} stint_sent_t;

//  Begins to use a socket that connects to this endpoint, and borrows both. The salt is a
//  random number that no other process knows. stint_route_end closes everything but the
//  socket.
void stint_route_begin (stint_route_t *self, void *socket, const char *endpoint,
                        uint64_t salt);
void stint_route_end (stint_route_t *self);

//  Like stint_route_begin, with a plain connection, which the route takes.
void stint_route_begin_plain (stint_route_t *self, stint_direct_t *plain,
                              const char *endpoint, uint64_t salt);

//  Uses only the socket, because the connection has begun anew, the broker does not know
//  this peer, or stint_route_is_lost. Frames in the shared memory remain valid.
void stint_route_reset (stint_route_t *self);

//  Takes what the broker says about the route: its greeting, a MEMORY or a DIRECT.
void stint_route_hear (stint_route_t *self, const stint_message_t *message);

//  Sends the next message of the agreements with the broker, if there is one. Returns false
//  if there is no connection.
bool stint_route_agree (stint_route_t *self);

//  Sends copies of a header and its payloads. Of payloads in the shared memory, only the
//  places are sent. Waits up to a second for a broker that does not read.
stint_sent_t stint_route_send (stint_route_t *self, zmq_msg_t *header, zmq_msg_t *payloads,
                               size_t count);

//  Sends a message of one frame. Returns false, without sending anything, if there is no
//  connection.
bool stint_route_send_bytes (stint_route_t *self, stint_bytes_t bytes);

//  Sends messages that wait in this process because the broker did not read. Returns false
//  if some still wait.
bool stint_route_flush (stint_route_t *self);

//  Receives the next message without waiting, with its payloads in the shared memory.
//  Returns the number of frames, or 0. The caller closes the frames; their array is valid
//  until the next call. Of a message with more than STINT_FRAMES_MAX frames, there are
//  STINT_FRAMES_MAX + 1. If the message names places that are wrong, its first frame is
//  still the MEMORY with them.
size_t stint_route_receive (stint_route_t *self, zmq_msg_t **frames);

//  Returns true if stint_route_receive may have a message that no descriptor shows.
bool stint_route_has_more (const stint_route_t *self);

//  Returns true if the direct connection has ended. The caller then calls
//  stint_route_reset, and repeats all messages that were not answered.
bool stint_route_is_lost (stint_route_t *self);

//  Returns the descriptor of the direct or plain connection, which is readable when a
//  message arrives, or -1 while libzmq's socket is used. Wait for it only if `unread` is
//  false.
int stint_route_file (const stint_route_t *self);

#endif
