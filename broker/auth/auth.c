//  auth: decides which tcp peers may connect: the API keys of a folder, and their rights
//  SPDX-License-Identifier: MPL-2.0

#include "broker/auth/auth.h"

#include "broker/auth/zap.h"
#include "common/os/stint_log.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/inotify.h>
#include <unistd.h>

#define ANSWERS_MAX 16  //  Most requests in one turn: each takes libzmq a millisecond

struct auth {
    void *socket;       //  Socket for the requests of libzmq
    int folder_fd;      //  Readable when the folder has changed
    char *folder;       //  Folder of the keys
    stint_key_t key;    //  The broker's own key
    stint_key_t next;   //  The key that is to replace it; without a secret key: none
    auth_keys_t *keys;  //  API keys of clients and workers
    uint64_t heeded;    //  Last change of the cluster's keys that was noticed
    right_t unknown;    //  Rights of local peers that have named an unknown key
    bool watched;       //  The folder existed, and folder_fd reports its changes
};

//  ---------------------------------------------------------------------------------
//  Creation

static bool
s_read_key (auth_t *self, char *error, size_t error_size)
{
    char file [4096];
    snprintf (file, sizeof file, "%s/" AUTH_KEYS_OWN, self->folder);
    stint_status_t status = stint_key_load (&self->key, file, error, error_size);
    if (status == STINT_ERR_NOT_FOUND)
        snprintf (
            error, error_size,
            "there is no key for tcp in %s, and without keys anyone on the network could "
            "run programs here; create one: stint key init; or, on 127.0.0.1: --insecure",
            self->folder);
    else if (status == STINT_OK && !self->key.secret_key [0]) {
        snprintf (error, error_size, "%s has no secret-key", file);
        status = STINT_ERR_INVALID;
    }
    return status == STINT_OK;
}

//  Reads the key that is to replace the broker's own one, if there is one.

static bool
s_read_next (auth_t *self, char *error, size_t error_size)
{
    char file [4096];
    snprintf (file, sizeof file, "%s/" AUTH_KEYS_NEXT, self->folder);
    stint_status_t status = stint_key_load (&self->next, file, error, error_size);
    return status == STINT_OK || status == STINT_ERR_NOT_FOUND;
}

//  Begins to watch the folder. Returns false if that is done already, or not possible yet.

static bool
s_watch (auth_t *self)
{
    if (self->watched || self->folder_fd < 0)
        return false;
    self->watched = inotify_add_watch (self->folder_fd, self->folder,
                                       IN_CLOSE_WRITE | IN_MOVE | IN_DELETE | IN_ONLYDIR)
                    >= 0;
    return self->watched;
}

static auth_t *
s_new (const char *folder)
{
    auth_t *self = calloc (1, sizeof *self);
    if (!self || !(self->folder = strdup (folder)))
        abort ();
    self->folder_fd = inotify_init1 (IN_CLOEXEC | IN_NONBLOCK);
    s_watch (self);
    self->keys = auth_keys_new (folder);
    self->unknown = (right_t){.name = "unknown"};
    self->unknown.refused = "the broker does not know this key; on the broker's machine "
                            "your user needs none: leave out -k and $STINT_KEY_FILE";
    return self;
}

auth_t *
auth_new_local (const char *folder)
{
    char error [512];
    auth_t *self = s_new (folder);
    auth_keys_read (self->keys, error, sizeof error);
    return self;
}

auth_t *
auth_new (void *context, const char *folder, char *error, size_t error_size)
{
    auth_t *self = s_new (folder);
    bool well = s_read_key (self, error, error_size)
                && s_read_next (self, error, error_size)
                && auth_keys_read (self->keys, error, error_size);
    self->socket = well ? zap_new (context) : NULL;
    if (well && !self->socket) {
        snprintf (error, error_size, "cannot check keys: %s", zmq_strerror (errno));
        well = false;
    }
    if (!well)
        auth_destroy (&self);
    return self;
}

void
auth_destroy (auth_t **self_p)
{
    auth_t *self = *self_p;
    if (!self)
        return;
    if (self->socket)
        zmq_close (self->socket);
    if (self->folder_fd >= 0)
        close (self->folder_fd);
    auth_keys_destroy (&self->keys);
    free (self->folder);
    free (self);
    *self_p = NULL;
}

const stint_key_t *
auth_key (const auth_t *self)
{
    return &self->key;
}

const stint_key_t *
auth_next_key (const auth_t *self)
{
    return self->next.secret_key [0] && self->next.listen [0] ? &self->next : NULL;
}

void *
auth_socket (const auth_t *self)
{
    return self->socket;
}

int
auth_fd (const auth_t *self)
{
    return self->folder_fd;
}

//  ---------------------------------------------------------------------------------
//  Requests

//  Answers one request. The answer to libzmq contains the number of the key as the user id,
//  by which the key's rights are found later. Returns true when the peer may connect with a
//  key.

static bool
s_answer (auth_t *self, const zap_request_t *request)
{
    const uint8_t *key = zap_key (request);
    uint32_t number = key ? auth_keys_find (self->keys, key) : 0;
    char user [16];
    snprintf (user, sizeof user, "%u", number);
    if (number || zap_needs_no_key (request))
        zap_accept (self->socket, request, number ? user : "");
    else
        zap_refuse (self->socket, request);
    return number > 0;
}

uint32_t
auth_answer (auth_t *self)
{
    zap_request_t request;
    uint32_t entered = 0;
    for (int count = 0; count < ANSWERS_MAX && zap_receive (self->socket, &request);
         count++)
        entered += s_answer (self, &request);
    return entered;
}

void
auth_reload (auth_t *self)
{
    char events [4096], error [512] = "";
    if (!self)
        return;
    while (self->folder_fd >= 0 && read (self->folder_fd, events, sizeof events) > 0) {
        //  The events are not needed: auth_keys_read compares all files
    }
    if (!auth_keys_read (self->keys, error, sizeof error))
        stint_log (STINT_LOG_ERROR, "keys.kept", stint_field_text ("why", error));
}

void
auth_watch (auth_t *self, auth_keys_fn *watch, void *argument)
{
    if (self)
        auth_keys_watch (self->keys, watch, argument);
}

bool
auth_heed (auth_t *self, const access_t *access)
{
    if (self->heeded == access->revision)
        return false;
    self->heeded = access->revision;
    auth_keys_heed (self->keys, access);
    return true;
}

right_t *
auth_right (const auth_t *self, zmq_msg_t *frame)
{
    const char *user = zmq_msg_gets (frame, "User-Id");
    return user && *user ? auth_keys_right (self->keys, (uint32_t) strtoul (user, NULL, 10))
                         : NULL;
}

right_t *
auth_named (auth_t *self, zmq_msg_t *frame)
{
    uint8_t half [AUTH_KEYS_SIZE];
    const char *named = zmq_msg_gets (frame, STINT_KEY_PROPERTY);
    if (!named)
        return NULL;
    if (s_watch (self))  //  The first key was created after the start of the broker
        auth_reload (self);
    bool valid = strlen (named) == STINT_KEY_SIZE - 1 && zmq_z85_decode (half, named);
    uint32_t number = valid ? auth_keys_find (self->keys, half) : 0;
    return number ? auth_keys_right (self->keys, number) : &self->unknown;
}

const right_t *
auth_owner (void *argument, stint_bytes_t owner)
{
    const auth_t *self = argument;
    return self ? auth_keys_owner (self->keys, owner) : NULL;
}
