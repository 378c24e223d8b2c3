//  auth_users: the local users of a broker whose socket is shared with a group
//  SPDX-License-Identifier: MPL-2.0

#include "broker/auth/auth_users.h"

#include "common/proto/stint_wire.h"

#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define USERS_MAX 256  //  Most users who are connected at the same time

typedef struct {
    right_t right;  //  Name of the user, and all rights
    uid_t user;     //  Number of the user
} s_row_t;

struct auth_users {
    s_row_t *rows [USERS_MAX];  //  Users who have connected; each row keeps its address
    size_t count;               //  Number of rows
    right_t surplus;            //  Rights of users who find no free row
};

auth_users_t *
auth_users_new (void)
{
    auth_users_t *self = calloc (1, sizeof *self);
    if (!self)
        abort ();
    self->surplus.refused = "too many different users are connected";
    return self;
}

void
auth_users_destroy (auth_users_t **self_p)
{
    auth_users_t *self = *self_p;
    if (!self)
        return;
    for (size_t index = 0; index < self->count; index++)
        free (self->rows [index]);
    free (self);
    *self_p = NULL;
}

//  Returns true when a name can be the name of a key, so that logs and lists show it
//  unchanged.

static bool
s_is_plain (const char *name)
{
    return *name && strlen (name) <= RIGHT_NAME_MAX
           && stint_wire_name_valid (stint_bytes_of (name));
}

static void
s_name (right_t *right, uid_t user)
{
    const struct passwd *known = getpwuid (user);
    if (known && s_is_plain (known->pw_name))
        snprintf (right->name, sizeof right->name, "%s", known->pw_name);
    else
        snprintf (right->name, sizeof right->name, "uid-%lu", (unsigned long) user);
}

//  Returns a row for another user: a new one, or that of a user without connections.

static s_row_t *
s_free_row (auth_users_t *self)
{
    for (size_t index = 0; index < self->count; index++) {
        if (self->rows [index]->right.sessions == 0)
            return self->rows [index];
    }
    if (self->count == USERS_MAX)
        return NULL;
    s_row_t *row = calloc (1, sizeof *row);
    if (!row)
        abort ();
    self->rows [self->count++] = row;
    return row;
}

//  libzmq reports the credentials of an ipc peer as "localhost:UID:GID:PID", and the
//  address of a tcp peer as an IP address, only with the frames after the routing id.

bool
auth_users_sender (zmq_msg_t *frame, uid_t *user)
{
    const char *address = zmq_msg_gets (frame, "Peer-Address");
    if (!address || strncmp (address, "localhost:", 10) != 0)
        return false;
    char *end;
    unsigned long number = strtoul (address + 10, &end, 10);
    *user = *end == ':' ? (uid_t) number : (uid_t) -1;
    return true;
}

right_t *
auth_users_right (auth_users_t *self, zmq_msg_t *frame)
{
    uid_t user;
    if (!auth_users_sender (frame, &user) || user == (uid_t) -1)
        return NULL;
    for (size_t index = 0; index < self->count; index++) {
        if (self->rows [index]->user == user)
            return &self->rows [index]->right;
    }
    s_row_t *row = s_free_row (self);
    if (!row)
        return &self->surplus;
    row->user = user;
    row->right = (right_t){.groups = {"*", "*", "*"}};
    s_name (&row->right, user);
    return &row->right;
}
