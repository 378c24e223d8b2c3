//  auth_users: the local users of a broker whose socket is shared with a group
//  SPDX-License-Identifier: MPL-2.0
//
//  The kernel reports the user of each process that connects over ipc. When a broker serves
//  several users, each one gets a right_t with the name of this user. All have the same
//  rights as the broker's own user, but the log and the tasks say who did what.

#ifndef BROKER_AUTH_USERS_H
#define BROKER_AUTH_USERS_H

#include "broker/core/state/right.h"

#include <sys/types.h>
#include <zmq.h>

typedef struct auth_users auth_users_t;

//  Sets the user of the process that has sent a frame over ipc, as the kernel reports it.
//  Returns false for a tcp peer.
bool auth_users_sender (zmq_msg_t *frame, uid_t *user);

//  Creates an empty table.
auth_users_t *auth_users_new (void);
void auth_users_destroy (auth_users_t **self_p);

//  Returns the rights of the user who has sent a frame, or null for a tcp peer. The rights
//  stay valid while a session uses them.
right_t *auth_users_right (auth_users_t *self, zmq_msg_t *frame);

#endif
