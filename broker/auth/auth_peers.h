//  auth_peers: finds out which peers may connect to the broker, and with which rights
//  SPDX-License-Identifier: MPL-2.0
//
//  A tcp peer has the rights of its key. A local peer has all rights, as the kernel reports
//  its user. A local peer may name a key in the metadata of its connection, without a
//  proof, and then has only the rights of this key.

#ifndef BROKER_AUTH_PEERS_H
#define BROKER_AUTH_PEERS_H

#include "broker/auth/auth.h"
#include "broker/auth/auth_users.h"

typedef struct {
    auth_t *door;         //  Keys of tcp peers; null: they need none, or there are none
    auth_t *local;        //  Keys that local peers name, if `door` is null
    auth_t *keys;         //  One of these two
    auth_users_t *users;  //  Local users; null: only this one and root may connect
} auth_peers_t;

//  Initializes the object with the keys of tcp peers, which may be null, and the folder of
//  all keys. With a group, its members may connect over ipc.
void auth_peers_start (auth_peers_t *self, auth_t *door, const char *folder,
                       const char *group);
void auth_peers_stop (auth_peers_t *self);

//  Returns true if the sender of a frame may open a session. Without a key or a shared
//  socket, ipc admits the broker's own user and root, and tcp only if it needs no keys.
bool auth_peers_may_connect (const auth_peers_t *self, zmq_msg_t *frame);

//  Returns the rights of the sender of a frame; null: all rights. Sets *keyed if they are
//  those of a key.
right_t *auth_peers_right (const auth_peers_t *self, zmq_msg_t *frame, bool *keyed);

#endif
