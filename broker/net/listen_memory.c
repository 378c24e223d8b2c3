//  listen_memory: a second socket, at which peers of other users get shared memory
//  SPDX-License-Identifier: MPL-2.0

#include "broker/net/listen_memory.h"

#include "broker/net/handshakes.h"
#include "broker/net/socket_file.h"
#include "common/net/stint_shm_pass.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define LOOK_MAX 1024  //  Most connections that are accepted at a time

//  A connection that waits until its process names the number.

typedef struct {
    int file;              //  Descriptor of the connection
    uint64_t token;        //  The number; 0: not received yet
    struct ucred process;  //  The process at the other end, as the kernel reports it
    uint32_t looks;        //  Calls of listen_memory_look since it was accepted
} s_guest_t;

struct listen_memory {
    int file;                                  //  The listening socket
    struct sockaddr_un address;                //  Its address
    ino_t node;                                //  Inode of its file; 0: none
    s_guest_t guests [LISTEN_MEMORY_WAITING];  //  Connections, the oldest first
    size_t count;                              //  Number of connections
};

//  Gives the file of the socket the group and the permissions of another file. Changes only
//  what differs, because a service may be forbidden to change owners. Returns 0 or an
//  errno.

static int
s_share (listen_memory_t *self, const char *path)
{
    struct stat first, second;
    const char *own = self->address.sun_path;
    if (stat (path, &first) != 0 || lstat (own, &second) != 0)
        return errno;
    self->node = second.st_ino;
    if (first.st_gid != second.st_gid && lchown (own, (uid_t) -1, first.st_gid) != 0)
        return errno;
    return chmod (own, first.st_mode & 0777) == 0 ? 0 : errno;
}

static int
s_bind (listen_memory_t *self, const char *path)
{
    struct stat known;
    const char *own = self->address.sun_path;
    socklen_t size = stint_shm_pass_address (path, &self->address);
    if (size == 0)
        return ENAMETOOLONG;
    //  A broker's second socket is of another type than those of other programs
    if (own [0] && lstat (own, &known) == 0 && S_ISSOCK (known.st_mode)
        && !socket_file_is_taken (own))
        unlink (own);
    self->file = socket (AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (self->file < 0)
        return errno;
    //  Refuse descriptors. An older kernel closes them here, which waits for some files.
    const int none = 0;
    setsockopt (self->file, SOL_SOCKET, LISTEN_MEMORY_RIGHTS, &none, sizeof none);
    mode_t mask = umask (0177);
    int rc = bind (self->file, (struct sockaddr *) &self->address, size);
    int why = rc == 0 ? 0 : errno;
    umask (mask);
    if (!why && own [0])
        why = s_share (self, path);
    return why || listen (self->file, HANDSHAKES_BACKLOG) == 0 ? why : errno;
}

listen_memory_t *
listen_memory_new (const char *path, const char **why)
{
    listen_memory_t *self = calloc (1, sizeof *self);
    if (!self)
        abort ();
    self->file = -1;
    int reason = s_bind (self, path);
    if (reason != 0) {
        *why = strerror (reason);
        listen_memory_destroy (&self);
    }
    return self;
}

//  Removes a connection from the table.

static void
s_remove (listen_memory_t *self, size_t index)
{
    self->count--;
    memmove (&self->guests [index], &self->guests [index + 1],
             (self->count - index) * sizeof *self->guests);
}

static void
s_close (listen_memory_t *self, size_t index)
{
    close (self->guests [index].file);
    s_remove (self, index);
}

void
listen_memory_destroy (listen_memory_t **self_p)
{
    listen_memory_t *self = *self_p;
    struct stat known;
    if (!self)
        return;
    if (self->node && lstat (self->address.sun_path, &known) == 0
        && known.st_ino == self->node)
        unlink (self->address.sun_path);
    while (self->count > 0)
        s_close (self, self->count - 1);
    if (self->file >= 0)
        close (self->file);
    free (self);
    *self_p = NULL;
}

//  Accepts the next connection. If the table is full, the oldest one is closed. Returns
//  false if there is none.

static bool
s_accept (listen_memory_t *self)
{
    s_guest_t guest = {.file = accept4 (self->file, NULL, NULL, SOCK_CLOEXEC)};
    socklen_t size = sizeof guest.process;
    if (guest.file < 0)
        return false;
    if (getsockopt (guest.file, SOL_SOCKET, SO_PEERCRED, &guest.process, &size) != 0) {
        close (guest.file);
        return false;
    }
    if (self->count == LISTEN_MEMORY_WAITING)
        s_close (self, 0);
    self->guests [self->count++] = guest;
    return true;
}

//  Receives the number of a connection, if it has arrived. Returns false if the connection
//  has ended or has sent anything else.

static bool
s_read (s_guest_t *guest)
{
    uint8_t bytes [sizeof guest->token + 1];
    if (guest->token != 0)
        return true;
    ssize_t size = recv (guest->file, bytes, sizeof bytes, MSG_DONTWAIT);
    if (size < 0)
        return errno == EAGAIN;
    if (size != (ssize_t) sizeof guest->token)
        return false;
    memcpy (&guest->token, bytes, sizeof guest->token);
    return guest->token != 0;
}

//  Takes the connection with this place in the table, if its process has sent the number.
//  Closes an invalid connection. Returns a descriptor, or -1.

static int
s_take (listen_memory_t *self, size_t index, const s_guest_t *wanted)
{
    s_guest_t *guest = &self->guests [index];
    int file = -1;
    if (!s_read (guest))
        s_close (self, index);
    else if (guest->token == wanted->token && guest->process.uid == wanted->process.uid
             && guest->process.pid == wanted->process.pid) {
        file = guest->file;
        s_remove (self, index);
    }
    return file;
}

int
listen_memory_find (listen_memory_t *self, uid_t user, pid_t process, uint64_t token)
{
    s_guest_t wanted = {.token = token, .process = {.uid = user, .pid = process}};
    int file = -1;
    if (token == 0)
        return -1;
    for (size_t index = self->count; index-- > 0 && file < 0;)
        file = s_take (self, index, &wanted);
    //  A process connects before it names the number, so its connection is in the queue
    for (int tries = 0; file < 0 && tries < LISTEN_MEMORY_WAITING && s_accept (self);
         tries++)
        file = s_take (self, self->count - 1, &wanted);
    return file;
}

void
listen_memory_look (listen_memory_t *self)
{
    for (size_t index = self->count; index-- > 0;) {
        s_guest_t *guest = &self->guests [index];
        if (++guest->looks >= LISTEN_MEMORY_LOOKS || !s_read (guest))
            s_close (self, index);
    }
    //  Processes that have ended in the meantime must not fill the queue
    for (int tries = 0;
         tries < LOOK_MAX && self->count < LISTEN_MEMORY_WAITING && s_accept (self);
         tries++) {
        if (!s_read (&self->guests [self->count - 1]))
            s_close (self, self->count - 1);
    }
}
