//  door_speech: reads messages of the protocols in the ZeroMQ guide
//  SPDX-License-Identifier: MPL-2.0
//
//  The door understands three kinds of peers. E is an empty frame; the routing id that a
//  ROUTER puts in front of each message is not shown.
//
//    Majordomo, MDP/0.1 (ZeroMQ RFC 7)
//      client    REQUEST  E "MDPC01" service body...     the reply has the same form
//      worker    E "MDPW01" command, then READY 1: service; REQUEST 2 and REPLY 3: token E
//                body...; HEARTBEAT 4 and DISCONNECT 5: nothing
//    Paranoid Pirate (RFC 6)
//      worker    READY 1, HEARTBEAT 2: one frame of one byte; REQUEST and REPLY: token E
//                body...
//    any REQ socket
//      client    E body...                               the reply has the same form
//
//  Programs of the guide differ in details, and each worker is answered in its own dialect:
//  those in C++, PHP and Lua write the words READY and HEARTBEAT instead of bytes, and the
//  simple pirate workers use a REQ socket, which adds an E to each message.
//
//  Frames in front of the first E are the routing ids of devices between client and door.
//  The reply must repeat them.

#ifndef CLIENT_DOOR_SPEECH_H
#define CLIENT_DOOR_SPEECH_H

#include "common/stint.h"

#define DOOR_HOPS_MAX 8  //  Most devices between a client and the door

//  The commands of MDP workers, as they are sent.

#define DOOR_MDP_CLIENT "MDPC01"
#define DOOR_MDP_WORKER "MDPW01"

typedef enum {
    DOOR_NOTHING,     //  Not a message of these protocols; `fault` says why
    DOOR_REQUEST,     //  From a client
    DOOR_READY,       //  From a worker: 1
    DOOR_REPLY,       //  From a worker: 3
    DOOR_HEARTBEAT,   //  From a worker: 4
    DOOR_DISCONNECT,  //  From a worker: 5
} door_kind_t;

//  The dialect of a worker: a set of these.

enum {
    DOOR_PIRATE = 1,  //  Paranoid Pirate, not MDP
    DOOR_WORDS = 2,   //  Pirate commands are words
    DOOR_LOCKED = 4   //  The worker has a REQ socket, and can receive only requests
};

//  A message. All bytes point into the frames that were read.

typedef struct {
    door_kind_t kind;
    unsigned dialect;       //  From a worker: its dialect
    size_t envelope;        //  REQUEST: number of frames up to and including the first E
    bool named;             //  REQUEST and READY: the message names a service
    stint_bytes_t service;  //  REQUEST and READY: name of the service, if it is named
    stint_bytes_t token;    //  REPLY: the token of the request
    const stint_bytes_t *body;  //  REQUEST and REPLY: the first frame of the body
    size_t body_count;          //  Number of frames in the body
    const char *fault;          //  NOTHING: what the message seems to be, for the log
} door_speech_t;

//  Reads a message. `pirate`: the sender is a pirate worker, or uses the address for them.
void door_speech_read (door_speech_t *self, const stint_bytes_t *frames, size_t count,
                       bool pirate);

#endif
