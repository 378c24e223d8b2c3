//  handshakes: queues tcp connections until their handshakes may begin
//  SPDX-License-Identifier: MPL-2.0

#include "broker/net/handshakes.h"

#include "common/containers/stint_index.h"
#include "common/containers/stint_list.h"
#include "common/containers/stint_pool.h"
#include "common/os/stint_clock.h"
#include "common/os/stint_log.h"

#include <errno.h>
#include <netdb.h>
#include <netinet/in.h>
#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/timerfd.h>
#include <unistd.h>

#define LINES 256     //  Number of queues; addresses are hashed into them
#define TAKEN_MAX 64  //  Most connections accepted at a time
#define PACE_US (1000000 / HANDSHAKES_PACE)

//  A waiting connection.

typedef struct {
    int file;           //  Descriptor of the connection
    uint32_t line;      //  Index of the connection's queue
    stint_node_t node;  //  Link in that queue
} s_peer_t;

STINT_LIST_DEFINE (s_line, s_peer_t, node);
STINT_POOL_DEFINE (s_peers, s_peer_t);

struct handshakes {
    int file;                //  Readable when a socket or the timer is
    int sockets [2];         //  Listening sockets; "*" needs one for IPv4 and one for IPv6
    int timer;               //  Expires when the next connection may go on
    uint64_t salt;           //  Salt of the hash from addresses to queues
    s_peers_t peers;         //  Waiting connections, by slot
    s_line_t lines [LINES];  //  Queues, the last connection first
    uint32_t turn;           //  Queue that was served last
    int64_t free_at;         //  When the next connection may go on, in microseconds
    _Atomic uint32_t entered;  //  Completed handshakes since the last calculation
    bool crowded;              //  The log says that many connections wait
    handshakes_t *next;        //  Next `handshakes_t` of this process
};

//  Static, because a function that replaces accept () has no argument for its state.
static handshakes_t *s_first;
static pthread_mutex_t s_mutex = PTHREAD_MUTEX_INITIALIZER;

//  ---------------------------------------------------------------------------------
//  Creation

//  Finds the addresses of tcp://HOST:PORT; HOST and PORT may be "*". The caller frees them.

static struct addrinfo *
s_resolve (const char *endpoint, const char **why)
{
    char host [256];
    struct addrinfo hints = {.ai_flags = AI_PASSIVE, .ai_socktype = SOCK_STREAM};
    struct addrinfo *found = NULL;
    snprintf (host, sizeof host, "%s", endpoint + strlen ("tcp://"));
    char *port = strrchr (host, ':'), *name = host;
    *port++ = 0;
    if (*name == '[') {
        name++;
        name [strcspn (name, "]")] = 0;
    }
    bool any = strcmp (name, "*") == 0;
    if (any)
        hints.ai_family = AF_INET;  //  s_listen_six adds IPv6
    int rc = getaddrinfo (any ? NULL : name, strcmp (port, "*") == 0 ? "0" : port, &hints,
                          &found);
    *why = rc == 0 || rc == EAI_SYSTEM ? NULL : gai_strerror (rc);
    return rc == 0 ? found : NULL;
}

static bool
s_watch (const handshakes_t *self, int file)
{
    struct epoll_event event = {.events = EPOLLIN};
    return file >= 0 && epoll_ctl (self->file, EPOLL_CTL_ADD, file, &event) == 0;
}

static bool
s_listen (const handshakes_t *self, int file, const struct sockaddr *address,
          socklen_t size)
{
    const int yes = 1;
    return file >= 0 && setsockopt (file, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes) == 0
           && bind (file, address, size) == 0 && listen (file, HANDSHAKES_BACKLOG) == 0
           && s_watch (self, file);
}

static int
s_socket (int family)
{
    return socket (family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
}

//  Also listens on all IPv6 addresses, at the port of the first socket. Listens on IPv4
//  only when the host has no IPv6 or another program has the port.

static void
s_listen_six (handshakes_t *self)
{
    struct sockaddr_in four = {0};
    socklen_t size = sizeof four;
    getsockname (self->sockets [0], (struct sockaddr *) &four, &size);
    struct sockaddr_in6 six = {
        .sin6_family = AF_INET6, .sin6_port = four.sin_port, .sin6_addr = in6addr_any};
    const int yes = 1;
    int file = s_socket (AF_INET6);
    if (file >= 0 && setsockopt (file, IPPROTO_IPV6, IPV6_V6ONLY, &yes, sizeof yes) == 0
        && s_listen (self, file, (struct sockaddr *) &six, sizeof six))
        self->sockets [1] = file;
    else if (file >= 0)
        close (file);
}

//  Writes the endpoint with its actual port, in the format of libzmq.

static bool
s_describe (const handshakes_t *self, char *bound)
{
    struct sockaddr_storage address = {0};
    socklen_t size = sizeof address;
    char host [128], port [16];
    if (getsockname (self->sockets [0], (struct sockaddr *) &address, &size) != 0
        || getnameinfo ((struct sockaddr *) &address, size, host, sizeof host, port,
                        sizeof port, NI_NUMERICHOST | NI_NUMERICSERV)
               != 0)
        return false;
    bool six = address.ss_family == AF_INET6;
    snprintf (bound, 256, six ? "tcp://[%s]:%s" : "tcp://%s:%s", host, port);
    return true;
}

static uint32_t
s_room (void)
{
    struct rlimit files = {0};
    getrlimit (RLIMIT_NOFILE, &files);
    return files.rlim_cur / 2 < HANDSHAKES_MAX ? (uint32_t) files.rlim_cur / 2
                                               : HANDSHAKES_MAX;
}

handshakes_t *
handshakes_new (const char *endpoint, uint64_t salt, char *bound, const char **why)
{
    struct addrinfo *address = s_resolve (endpoint, why);
    if (!address)
        return NULL;
    handshakes_t *self = calloc (1, sizeof *self);
    if (!self)
        abort ();
    self->salt = salt;
    s_peers_init (&self->peers, s_room ());
    self->sockets [0] = s_socket (address->ai_family);
    self->sockets [1] = -1;
    self->file = epoll_create1 (EPOLL_CLOEXEC);
    self->timer = timerfd_create (CLOCK_MONOTONIC, TFD_CLOEXEC | TFD_NONBLOCK);
    bool well = s_listen (self, self->sockets [0], address->ai_addr, address->ai_addrlen)
                && s_watch (self, self->timer) && s_describe (self, bound);
    int error = errno;
    if (well && strncmp (endpoint, "tcp://*:", 8) == 0)
        s_listen_six (self);
    freeaddrinfo (address);
    pthread_mutex_lock (&s_mutex);
    self->next = s_first;
    s_first = self;
    pthread_mutex_unlock (&s_mutex);
    if (!well) {
        close (self->file);
        handshakes_destroy (&self);
        errno = error;
    }
    return self;
}

static void
s_forget (handshakes_t *self, uint32_t slot)
{
    s_line_remove (&self->lines [self->peers.pool [slot].line], self->peers.pool, slot);
    s_peers_remove (&self->peers, slot);
}

void
handshakes_destroy (handshakes_t **self_p)
{
    handshakes_t *self = *self_p, **at = &s_first;
    if (!self)
        return;
    pthread_mutex_lock (&s_mutex);
    while (*at != self)
        at = &(*at)->next;
    *at = self->next;
    pthread_mutex_unlock (&s_mutex);
    for (uint32_t line = 0; line < LINES; line++) {
        for (uint32_t slot; (slot = self->lines [line].head) != 0; s_forget (self, slot))
            close (self->peers.pool [slot].file);
    }
    for (int index = 0; index < 2; index++) {
        if (self->sockets [index] >= 0)
            close (self->sockets [index]);
    }
    if (self->timer >= 0)
        close (self->timer);
    s_peers_clear (&self->peers);
    free (self);
    *self_p = NULL;
}

int
handshakes_file (const handshakes_t *self)
{
    return self->file;
}

handshakes_t *
handshakes_at (int file)
{
    pthread_mutex_lock (&s_mutex);
    handshakes_t *self = s_first;
    while (self && self->file != file)
        self = self->next;
    pthread_mutex_unlock (&s_mutex);
    return self;
}

//  ---------------------------------------------------------------------------------
//  Queues

//  Returns the queue for connections from an address. For IPv6 only the first 64 bits
//  count, because one host has 2^64 addresses.

static uint32_t
s_line_of (const handshakes_t *self, const struct sockaddr_storage *address)
{
    struct sockaddr_in four;
    struct sockaddr_in6 six;
    memcpy (&four, address, sizeof four);
    memcpy (&six, address, sizeof six);
    const uint8_t *bytes = six.sin6_addr.s6_addr;
    size_t size = 8;
    if (address->ss_family == AF_INET)
        bytes = (const uint8_t *) &four.sin_addr, size = 4;
    else if (IN6_IS_ADDR_V4MAPPED (&six.sin6_addr))
        bytes += 12, size = 4;
    return stint_index_text (bytes, size, self->salt) % LINES;
}

static const s_line_t *
s_longest (const handshakes_t *self)
{
    const s_line_t *longest = self->lines;
    for (uint32_t line = 1; line < LINES; line++) {
        if (self->lines [line].count > longest->count)
            longest = &self->lines [line];
    }
    return longest;
}

//  Logs when many connections wait, with the address that most of them come from, and logs
//  again when no connection waits any more.

static void
s_tell (handshakes_t *self)
{
    if (self->crowded ? self->peers.count > 0 : self->peers.count < HANDSHAKES_CROWD)
        return;
    self->crowded = !self->crowded;
    if (!self->crowded) {
        stint_log (
            STINT_LOG_INFO, "port.roomy",
            stint_field_text ("why", "no connection waits for a handshake any more"));
        return;
    }
    struct sockaddr_storage address = {0};
    socklen_t size = sizeof address;
    char host [128] = "";
    getpeername (self->peers.pool [s_longest (self)->head].file,
                 (struct sockaddr *) &address, &size);
    getnameinfo ((struct sockaddr *) &address, size, host, sizeof host, NULL, 0,
                 NI_NUMERICHOST);
    stint_log (STINT_LOG_WARNING, "port.crowded",
               stint_field_text ("why", "more connections begin a handshake than complete "
                                        "one, and they wait in queues"),
               stint_field_number ("waiting", self->peers.count),
               stint_field_text ("address", host));
}

//  Closes the connection that has waited longest in the longest queue, to make room.

static void
s_turn_away (handshakes_t *self)
{
    uint32_t slot = s_longest (self)->tail;
    close (self->peers.pool [slot].file);
    s_forget (self, slot);
}

//  Accepts all connections that wait at one listening socket.

static void
s_take (handshakes_t *self, int listener)
{
    struct sockaddr_storage address = {0};
    for (int count = 0; count < TAKEN_MAX; count++) {
        socklen_t size = sizeof address;
        int file = accept4 (listener, (struct sockaddr *) &address, &size, SOCK_CLOEXEC);
        if (file < 0)
            return;
        if (self->peers.count == self->peers.capacity)
            s_turn_away (self);
        uint32_t slot = s_peers_add (&self->peers);
        s_peer_t *peer = &self->peers.pool [slot];
        peer->file = file;
        peer->line = s_line_of (self, &address);
        s_line_t *line = &self->lines [peer->line];
        s_line_insert (line, self->peers.pool, slot, line->head);
    }
}

//  Returns the next waiting connection that its peer has not closed, or -1.

static int
s_next (handshakes_t *self)
{
    while (self->peers.count > 0) {
        do
            self->turn = (self->turn + 1) % LINES;
        while (!self->lines [self->turn].head);
        uint32_t slot = self->lines [self->turn].head;
        struct pollfd item = {self->peers.pool [slot].file, POLLRDHUP, 0};
        s_forget (self, slot);
        if (poll (&item, 1, 0) == 0)
            return item.fd;
        close (item.fd);
    }
    return -1;
}

//  Makes the timer's descriptor readable after a time in microseconds; 0: never.

static void
s_wake_in (const handshakes_t *self, int64_t span)
{
    struct itimerspec when = {.it_value = {span / 1000000, span % 1000000 * 1000}};
    timerfd_settime (self->timer, 0, &when, NULL);
}

void
handshakes_note_entered (handshakes_t *self, uint32_t count)
{
    atomic_fetch_add (&self->entered, count);
    s_wake_in (self, 1);
}

int
handshakes_next (handshakes_t *self)
{
    int64_t now = stint_clock_us ();
    int64_t least = now - (int64_t) PACE_US * (HANDSHAKES_BURST - 1);
    for (int index = 0; index < 2 && self->sockets [index] >= 0; index++)
        s_take (self, self->sockets [index]);
    self->free_at -= (int64_t) PACE_US * atomic_exchange (&self->entered, 0);
    if (self->free_at < least)
        self->free_at = least;
    int file = self->free_at <= now ? s_next (self) : -1;
    if (file >= 0)
        self->free_at += PACE_US;
    s_wake_in (self, self->peers.count == 0 ? 0
                     : self->free_at > now  ? self->free_at - now
                                            : 1);
    s_tell (self);
    if (file < 0)
        errno = EAGAIN;
    return file;
}
