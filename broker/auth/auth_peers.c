//  auth_peers: finds out which peers may connect to the broker, and with which rights
//  SPDX-License-Identifier: MPL-2.0

#include "broker/auth/auth_peers.h"

#include <unistd.h>

void
auth_peers_start (auth_peers_t *self, auth_t *door, const char *folder, const char *group)
{
    self->door = door;
    self->local = door ? NULL : auth_new_local (folder ? folder : "");
    self->keys = door ? door : self->local;
    self->users = group ? auth_users_new () : NULL;
}

void
auth_peers_stop (auth_peers_t *self)
{
    auth_destroy (&self->local);
    auth_users_destroy (&self->users);
}

//  Returns the rights that the sender of a frame has proven: those of its key, or of the
//  local user if the socket is shared. Null: it has neither. Sets *keyed if it has a key.

static right_t *
s_proven (const auth_peers_t *self, zmq_msg_t *frame, bool *keyed)
{
    right_t *right = self->door ? auth_right (self->door, frame) : NULL;
    *keyed = right != NULL;
    return right || !self->users ? right : auth_users_right (self->users, frame);
}

bool
auth_peers_may_connect (const auth_peers_t *self, zmq_msg_t *frame)
{
    bool keyed;
    uid_t user;
    if (s_proven (self, frame, &keyed))
        return true;
    return auth_users_sender (frame, &user) ? user == 0 || user == geteuid () : !self->door;
}

right_t *
auth_peers_right (const auth_peers_t *self, zmq_msg_t *frame, bool *keyed)
{
    uid_t user;
    right_t *named = auth_named (self->keys, frame);
    *keyed = named && auth_users_sender (frame, &user);
    return *keyed ? named : s_proven (self, frame, keyed);
}
