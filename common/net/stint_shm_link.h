//  stint_shm_link: how a client or a worker agrees with its broker on shared memory
//  SPDX-License-Identifier: MPL-2.0
//
//  The first large payload of a connection goes through the socket, and is the reason to
//  offer a memory. Programs with small payloads therefore never have one. If the broker may
//  not open that memory, it is asked to create one.

#ifndef STINT_SHM_LINK_H
#define STINT_SHM_LINK_H

#include "common/net/stint_shm.h"

//  How far both sides have agreed.
typedef enum {
    STINT_SHM_NEW,      //  Nothing was sent yet
    STINT_SHM_OFFERED,  //  The broker is to open a memory of this process
    STINT_SHM_REFUSED,  //  The broker could not open it, but has a second socket
    STINT_SHM_ASKED,    //  The broker is to create a memory
    STINT_SHM_JOINED,   //  This process has received the memory, but not confirmed it yet
    STINT_SHM_AGREED,   //  Both sides use the memory
    STINT_SHM_NONE      //  This connection has no memory
} stint_shm_state_t;

typedef struct {
    stint_shm_t *memory;      //  Memory of this connection; null: none
    stint_shm_offer_t offer;  //  Values with which the broker finds it
    uint64_t from;   //  Least bytes of a payload in the memory; 0: the broker has none
    size_t largest;  //  Size of the largest payload so far, of all connections
    uint64_t count;  //  Number of memories so far, of all connections
    int connection;  //  To the second socket of the broker, if REFUSED or ASKED
    stint_shm_state_t state;  //  How far both sides have agreed
} stint_shm_link_t;

//  Forgets the memory, because a connection begins or ends, or the broker does not know
//  this peer. Frames in the memory remain valid.
void stint_shm_link_reset (stint_shm_link_t *self);

//  Takes what the broker says: the field `l` of its greeting, or a MEMORY.
void stint_shm_link_hear (stint_shm_link_t *self, const char *endpoint,
                          const stint_message_t *message);

//  Notes the size of a payload that was sent or received.
void stint_shm_link_measure (stint_shm_link_t *self, size_t payload);

//  Returns true if stint_shm_link_offer has something to send: a payload was large enough
//  for a memory and none was offered before, or the broker has answered.
bool stint_shm_link_wants (const stint_shm_link_t *self);

//  Writes the next message of the agreement, first an offer of a new memory. The salt is a
//  random number that no other process knows, and may be the same each time. Returns false
//  if there is nothing to send.
bool stint_shm_link_offer (stint_shm_link_t *self, uint64_t salt, stint_writer_t *out);

//  Creates a frame for a payload in the memory. Returns false, without a frame, if the
//  payload is small, or there is no memory or no room in it.
bool stint_shm_link_fill (stint_shm_link_t *self, zmq_msg_t *frame, stint_bytes_t payload);

//  Returns true if a payload is in the memory, so that only its place is sent.
bool stint_shm_link_has (const stint_shm_link_t *self, zmq_msg_t *frame);

#endif
