//  listen: creates the broker's socket with safe libzmq options, and binds it
//  SPDX-License-Identifier: MPL-2.0

#include "broker/net/listen.h"

#include "broker/auth/zap.h"
#include "broker/net/libc.h"
#include "broker/net/socket_file.h"
#include "common/containers/stint_index.h"
#include "common/net/stint_endpoint.h"
#include "common/net/stint_socket.h"
#include "common/os/stint_exit.h"
#include "common/os/stint_log.h"
#include "common/os/stint_require.h"
#include "common/proto/stint_wire.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <poll.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>
#include <zmq.h>

#define ENFORCE_DOMAIN 93  //  ZMQ_ZAP_ENFORCE_DOMAIN, which zmq.h hides as a draft
#define LOCK_TRIES 100     //  Attempts to lock the folder of a socket
#define LOCK_AGAIN_MS 10   //  Time between two of them

//  Options of the ROUTER socket. Each comment says what libzmq 4.3.4 does with another
//  value.
//
//  ZMTP heartbeats are off, and received messages are not limited. With ZMTP heartbeats or
//  a limit for received messages, libzmq may abort: when it has stopped reading from a peer
//  that then disconnects, and a heartbeat is due or among the unread bytes (its issues
//  3596, 4364). The protocol of stint has heartbeats of its own, and TCP keep-alives close
//  connections that were cut.

static const struct {
    int option;
    int value;
} s_settings [] = {
    {ZMQ_ROUTER_MANDATORY, 1},  //  0: messages to a slow or dead peer are dropped silently
    {ZMQ_ROUTER_HANDOVER, 0},   //  1: a peer could take over the routing id of another one
    {ZMQ_SNDHWM, 10000},        //  Limits replies to a peer that does not read; credit
                                //  limits tasks
    {ZMQ_RCVHWM, 0},            //  No limit, because libzmq may abort: see above
    {ZMQ_HEARTBEAT_IVL, 0},     //  Off, because libzmq may abort: see above
    {ZMQ_LINGER, 1000},  //  -1: a peer that does not read would keep the broker from ending
    {ZMQ_HANDSHAKE_IVL, 5000},     //  30 s: half-open connections would accumulate
    {ZMQ_TCP_KEEPALIVE, 1},        //  0: a connection that was cut would never be closed
    {ZMQ_TCP_KEEPALIVE_IDLE, 10},  //  Seconds; the kernel's default is two hours
    {ZMQ_TCP_KEEPALIVE_INTVL, 5},
    {ZMQ_TCP_KEEPALIVE_CNT, 3},
    {ZMQ_BACKLOG, HANDSHAKES_BACKLOG},  //  100: too few when ten thousand workers reconnect
                                        //  at once
};

//  Creates a libzmq context with two I/O threads: one for endpoints without keys, one for
//  tcp with keys.

void *
listen_context (void)
{
    void *context = stint_socket_has_room () ? zmq_ctx_new () : NULL;
    if (context)
        zmq_ctx_set (context, ZMQ_IO_THREADS, 2);
    return context;
}

//  Creates the ROUTER. libzmq numbers its peers from a value of rand (), which without a
//  seed is the same in each process, and aborts when a peer has chosen the next number as
//  its own routing id. A peer may have got such a routing id from another ROUTER. Starting
//  at a random one of four billion numbers avoids equal routing ids.

void *
listen_socket (void *context, uint64_t seed)
{
    srand ((unsigned) stint_index_mix (seed));
    void *router = zmq_socket (context, ZMQ_ROUTER);
    if (!router)
        return NULL;
    for (size_t index = 0; index < sizeof s_settings / sizeof s_settings [0]; index++) {
        int rc = zmq_setsockopt (router, s_settings [index].option,
                                 &s_settings [index].value, sizeof (int));
        assert (rc == 0);
        (void) rc;
    }
    //  -1: a frame could announce 8 EiB, and libzmq would accept that before it knows the
    //  peer
    int64_t largest = (int64_t) STINT_PAYLOAD_MAX;
    const uint64_t first = 1;
    int rc = zmq_setsockopt (router, ZMQ_MAXMSGSIZE, &largest, sizeof largest)
             | zmq_setsockopt (router, ZMQ_AFFINITY, &first, sizeof first);
    assert (rc == 0);
    (void) rc;
    return router;
}

//  Returns true for a valid endpoint. "*" as the port of an endpoint stands for any free
//  port.

bool
listen_is_endpoint (const char *endpoint)
{
    size_t size = strlen (endpoint);
    char port_one [STINT_ENDPOINT_MAX + 1];
    if (size < sizeof port_one && strncmp (endpoint, "tcp://", 6) == 0
        && strcmp (endpoint + size - 2, ":*") == 0) {
        memcpy (port_one, endpoint, size + 1);
        port_one [size - 1] = '1';
        endpoint = port_one;
    }
    return stint_endpoint_is_valid (endpoint);
}

static int
s_refuse (char *error, size_t error_size, int code, const char *endpoint, const char *why)
{
    snprintf (error, error_size, "cannot listen on %s: %s", endpoint, why);
    return code;
}

//  Refuses a folder that belongs to another user, who could replace the socket, and names
//  the owner.

static int
s_refuse_folder (const char *endpoint, char *error, size_t error_size)
{
    char folder [STINT_ENDPOINT_MAX + 1], why [2 * STINT_ENDPOINT_MAX] = "";
    struct stat known = {.st_uid = geteuid ()};
    const char *path = endpoint + strlen ("ipc://");
    snprintf (folder, sizeof folder, "%.*s", (int) (strrchr (path, '/') - path), path);
    bool found = lstat (folder, &known) == 0;
    const struct passwd *owner = getpwuid (known.st_uid);
    if (found && known.st_uid != geteuid ())
        snprintf (why, sizeof why, "%s belongs to user %s (%lu)", folder,
                  owner ? owner->pw_name : "?", (unsigned long) known.st_uid);
    else if (found && !S_ISDIR (known.st_mode))
        snprintf (why, sizeof why, "%s is not a directory", folder);
    else
        snprintf (why, sizeof why, "others may write to %s", folder);
    snprintf (error, error_size,
              "cannot listen on %s: %s; set XDG_RUNTIME_DIR to a folder of your own, or "
              "give --listen",
              endpoint, why);
    return STINT_PROGRAM_CONFIG;
}

static int
s_prepare_ipc (const char *endpoint, char *error, size_t error_size)
{
    const char *path = endpoint + strlen ("ipc://");
    int rc = stint_endpoint_make_folder (endpoint);
    if (rc == EPERM)
        return s_refuse_folder (endpoint, error, error_size);
    if (rc != 0)
        return s_refuse (error, error_size, STINT_PROGRAM_CONFIG, endpoint, strerror (rc));
    if (stint_endpoint_has_file (endpoint))
        return s_refuse (error, error_size, STINT_PROGRAM_CONFIG, endpoint, LISTEN_FILE);
    if (socket_file_is_taken (path))
        return s_refuse (error, error_size, STINT_PROGRAM_LISTEN, endpoint,
                         "another program listens there; stop it, or give --listen");
    return 0;
}

bool
listen_is_tcp (const char *endpoint)
{
    return strncmp (endpoint, "tcp://", 6) == 0;
}

bool
listen_is_local (const char *endpoint)
{
    const char *host = endpoint + strlen ("tcp://");
    return !listen_is_tcp (endpoint) || strncmp (host, "127.", 4) == 0
           || strncmp (host, "[::1]", 5) == 0;
}

//  Requires a key for endpoints that are bound from now on. CURVE alone accepts any key,
//  and ZAP accepts all peers when its handler does not answer. Only when the ZAP domain is
//  enforced does libzmq refuse unknown keys. Tests cover a wrong key, a missing key, and a
//  ZAP handler that does not answer. The limit for the size of messages applies to
//  encrypted frames.

bool
listen_use_key (void *router, const stint_key_t *key)
{
    const int yes = 1;
    const uint64_t second = 2;
    const int64_t largest = (int64_t) (STINT_PAYLOAD_MAX + STINT_CURVE_SIZE);
    int rc = zmq_setsockopt (router, ZMQ_AFFINITY, &second, sizeof second)
             | zmq_setsockopt (router, ZMQ_MAXMSGSIZE, &largest, sizeof largest)
             | zmq_setsockopt (router, ZMQ_CURVE_SECRETKEY, key->secret_key, STINT_KEY_SIZE)
             | zmq_setsockopt (router, ZMQ_CURVE_SERVER, &yes, sizeof yes)
             | zmq_setsockopt (router, ZMQ_ZAP_DOMAIN, ZAP_DOMAIN, strlen (ZAP_DOMAIN))
             | zmq_setsockopt (router, ENFORCE_DOMAIN, &yes, sizeof yes);
    return rc == 0;
}

//  Stores the inode of the socket's file, so that only this file is removed later.

static void
s_note_file (listen_bound_t *self, const char *path)
{
    struct stat known;
    if (lstat (path, &known) != 0 || !S_ISSOCK (known.st_mode))
        return;
    snprintf (self->path, sizeof self->path, "%s", path);
    self->device = known.st_dev;
    self->node = known.st_ino;
}

//  Binds an endpoint that requires keys, with a queue for connections that wait for their
//  handshake.

static int
s_bind_keyed (void *router, const char *endpoint, uint64_t salt, listen_bound_t *bound,
              char *error, size_t error_size)
{
    const char *why = NULL;
    bound->handshakes = handshakes_new (endpoint, salt, bound->endpoint, &why);
    if (!bound->handshakes)
        return s_refuse (error, error_size, STINT_PROGRAM_LISTEN, endpoint,
                         why ? why : strerror (errno));
    int file = handshakes_file (bound->handshakes);
    int rc = zmq_setsockopt (router, ZMQ_USE_FD, &file, sizeof file)
             | zmq_bind (router, bound->endpoint);
    stint_require (rc == 0, "zmq_bind");
    return 0;
}

static bool
s_is_keyed (void *router)
{
    int keyed = 0;
    size_t size = sizeof keyed;
    zmq_getsockopt (router, ZMQ_CURVE_SERVER, &keyed, &size);
    return keyed != 0;
}

//  Returns true when a host only has IPv6 addresses. libzmq prefers IPv4 unless told
//  otherwise; if IPv6 were always preferred, the broker would listen where clients do not
//  look for it on a host with both.

static bool
s_is_six (const char *endpoint)
{
    char host [STINT_ENDPOINT_MAX + 1];
    snprintf (host, sizeof host, "%s", endpoint + strlen ("tcp://"));
    *strrchr (host, ':') = 0;
    struct addrinfo hints = {.ai_family = AF_INET}, *found = NULL;
    if (host [0] == '[' || strcmp (host, "*") == 0)
        return host [0] == '[';
    int rc = getaddrinfo (host, NULL, &hints, &found);
    if (rc == 0)
        freeaddrinfo (found);
    return rc != 0;
}

//  Binds an endpoint through libzmq, and writes the bound address.

static int
s_bind (void *router, const char *endpoint, listen_bound_t *bound, char *error,
        size_t error_size)
{
    int six = listen_is_tcp (endpoint) && s_is_six (endpoint);
    zmq_setsockopt (router, ZMQ_IPV6, &six, sizeof six);

    //  Create the socket file with access for this user only
    mode_t mask = umask (0177);
    int rc = zmq_bind (router, endpoint);
    int why = errno;
    umask (mask);
    if (rc != 0)
        return s_refuse (error, error_size, STINT_PROGRAM_LISTEN, endpoint,
                         zmq_strerror (why));
    size_t size = sizeof bound->endpoint;
    zmq_getsockopt (router, ZMQ_LAST_ENDPOINT, bound->endpoint, &size);
    if (!listen_is_tcp (endpoint))
        s_note_file (bound, endpoint + strlen ("ipc://"));
    return 0;
}

//  Waits until no other broker binds a socket in the same folder, and returns a descriptor
//  that keeps others waiting until it is closed; -1 when there is no such folder, or when
//  another process keeps the lock for too long.

static int
s_lock_folder (const char *endpoint)
{
    char folder [STINT_ENDPOINT_MAX + 1];
    snprintf (folder, sizeof folder, "%s", endpoint + strlen ("ipc://"));
    char *slash = strrchr (folder, '/');
    if (!slash)
        return -1;
    slash [slash == folder] = 0;
    int file = open (folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    for (int tries = 0; file >= 0 && flock (file, LOCK_EX | LOCK_NB) != 0; tries++) {
        if (tries == LOCK_TRIES) {
            close (file);
            return -1;
        }
        poll (NULL, 0, LOCK_AGAIN_MS);
    }
    return file;
}

//  Lets peers of other users get shared memory. Without that, all of their payloads go
//  through the socket.

static void
s_bind_memory (const char *endpoint, listen_bound_t *bound)
{
    const char *why = NULL;
    listen_memory_destroy (&bound->memory);
    bound->memory = listen_memory_new (endpoint + strlen ("ipc://"), &why);
    if (!bound->memory)
        stint_log (STINT_LOG_INFO, "port.no_memory",
                   stint_field_text ("endpoint", endpoint), stint_field_text ("why", why),
                   stint_field_text ("now", "slower large payloads for other users"));
}

//  Binds an ipc endpoint that no other program uses. libzmq replaces the file of a socket,
//  so of two brokers that start at the same moment, the second would take the endpoint away
//  from the first.

static int
s_bind_ipc (void *router, const char *endpoint, listen_bound_t *bound, char *error,
            size_t error_size)
{
    int lock = stint_endpoint_make_folder (endpoint) == 0 ? s_lock_folder (endpoint) : -1;
    int code = s_prepare_ipc (endpoint, error, error_size);
    if (!code)
        code = s_bind (router, endpoint, bound, error, error_size);
    if (!code && bound->group
        && !socket_file_share (endpoint + strlen ("ipc://"), bound->group, error,
                               error_size))
        code = STINT_PROGRAM_CONFIG;
    if (!code && bound->shares)
        s_bind_memory (endpoint, bound);
    if (lock >= 0)
        close (lock);
    return code;
}

//  Returns true when connections can wait in a queue for their handshake. If libzmq does
//  not use the queue for handshakes, logs that.

static bool
s_has_line (const char *endpoint)
{
    if (libc_has_accept ())
        return true;
    stint_log (STINT_LOG_WARNING, "port.plain", stint_field_text ("endpoint", endpoint),
               stint_field_text ("why",
                                 "libzmq does not call the broker's accept function: many "
                                 "simultaneous handshakes will delay all peers"));
    return false;
}

int
listen_bind (void *router, const char *endpoint, uint64_t salt, listen_bound_t *bound,
             char *error, size_t error_size)
{
    if (!listen_is_endpoint (endpoint))
        return s_refuse (error, error_size, STINT_PROGRAM_CONFIG, endpoint,
                         LISTEN_ENDPOINTS);
    if (!listen_is_tcp (endpoint))
        return s_bind_ipc (router, endpoint, bound, error, error_size);
    if (s_is_keyed (router) && s_has_line (endpoint))
        return s_bind_keyed (router, endpoint, salt, bound, error, error_size);
    return s_bind (router, endpoint, bound, error, error_size);
}

//  Removes the requirement of a key for endpoints that are bound from now on. libzmq also
//  asks auth.c about peers without a key, because the ZAP domain cannot be reset.

static void
s_forget_key (void *router)
{
    const int none = 0, no_file = -1;
    const uint64_t first = 1;
    int rc = zmq_setsockopt (router, ZMQ_CURVE_SERVER, &none, sizeof none)
             | zmq_setsockopt (router, ZMQ_USE_FD, &no_file, sizeof no_file)
             | zmq_setsockopt (router, ZMQ_AFFINITY, &first, sizeof first);
    assert (rc == 0);
    (void) rc;
}

static void
s_keep_file (void *router, listen_bound_t *self)
{
    struct stat known;
    if (!self->path [0] || lstat (self->path, &known) == 0 || errno != ENOENT)
        return;
    char endpoint [sizeof self->path + 8], error [512];
    snprintf (endpoint, sizeof endpoint, "ipc://%s", self->path);
    s_forget_key (router);
    bool made = s_bind_ipc (router, endpoint, self, error, sizeof error) == 0;
    if (made)
        stint_log (STINT_LOG_WARNING, "port.renewed",
                   stint_field_text ("endpoint", endpoint),
                   stint_field_text ("why", "the file of this socket was removed"));
    else if (!self->lost)
        stint_log (STINT_LOG_ERROR, "port.lost", stint_field_text ("why", error),
                   stint_field_text ("now", "retrying every two seconds"));
    self->lost = !made;
}

void
listen_keep_files (void *router, listen_bound_t *bounds, size_t count)
{
    for (size_t index = 0; index < count; index++) {
        s_keep_file (router, &bounds [index]);
        if (bounds [index].memory)
            listen_memory_look (bounds [index].memory);
    }
}

void
listen_remove_file (listen_bound_t *self)
{
    struct stat known;
    //  While the first socket has its file, no other broker replaces the second one
    listen_memory_destroy (&self->memory);
    if (self->path [0] && lstat (self->path, &known) == 0 && S_ISSOCK (known.st_mode)
        && known.st_dev == self->device && known.st_ino == self->node)
        unlink (self->path);
    self->path [0] = 0;
}

void
listen_note_entered (listen_bound_t *self, uint32_t count)
{
    if (self->handshakes)
        handshakes_note_entered (self->handshakes, count);
}

void
listen_end (listen_bound_t *self)
{
    handshakes_destroy (&self->handshakes);
}
