//  peers_local: shared memory and direct connections for peers of this machine
//  SPDX-License-Identifier: MPL-2.0
//
//  The rest of the broker does not notice: a received message has all of its payloads as
//  frames, and the journal gets a copy of them, which the peer cannot change any more.

#ifndef BROKER_PEERS_LOCAL_H
#define BROKER_PEERS_LOCAL_H

#include "broker/net/listen_all.h"
#include "broker/net/peers.h"

typedef struct {
    peers_t *peers;             //  Sessions and their memories
    const listen_all_t *door;   //  ROUTER socket, and connections that wait for a memory
    stint_shm_budget_t budget;  //  Limit for all memories
    bool no_direct;             //  Refuse direct connections
    bool no_memory;             //  Refuse shared memory
} peers_local_t;

//  Handles a received message if it is a DIRECT, or a MEMORY: opens the memory that the
//  peer offers, creates the one that it requests, or adds the payloads that the message
//  names. Returns true when there is a message for the core.
bool peers_local_receive (peers_local_t *self, peers_message_t *message);

#endif
