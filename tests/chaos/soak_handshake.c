//  soak_handshake: measures handshakes at a broker with keys, and delays of others
//  SPDX-License-Identifier: MPL-2.0
//
//  usage: soak_handshake half KEYFILE COUNT ENDPOINT...
//         soak_handshake whole KEYFILE COUNT
//
//  half   COUNT tcp connections start a handshake and then stay silent. A connection that
//         the broker closes is replaced as long as pings are measured. Each connection
//         replays the recorded beginning of a real handshake, so that the broker must do
//         its cryptographic part. Prints the
//         times of pings over each endpoint, before and during this load, for clients that
//         were connected before.
//  whole  COUNT connections complete the handshake. Prints the number of handshakes per
//         second, with client and broker together on this machine.
//
//  KEYFILE is a key file with the endpoint of the broker.

#include "client/library/stint_client.h"
#include "client/library/stint_client_key.h"
#include "common/net/stint_key.h"
#include "tests/chaos/soak.h"

#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <sys/epoll.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <zmq.h>

#define GREETING 64      //  Bytes of the ZMTP greeting
#define HELLO 202        //  Bytes of the first CURVE command, with its frame header
#define PINGS 2000       //  Number of pings in each measurement
#define PATIENCE 20000   //  Longest wait in milliseconds
#define ENDPOINTS_MAX 4  //  Most endpoints for pings

typedef struct {
    stint_key_t key;                   //  Key of the clients
    uint8_t heard [GREETING + HELLO];  //  Recorded beginning of a handshake
    struct sockaddr_in broker;         //  Address of the broker
    size_t count;                      //  Number of connections
    int *files;                        //  Sockets of the connections
    int events;                        //  Epoll descriptor of the sockets
    _Atomic bool stop;                 //  The measurement has ended
    _Atomic uint64_t made;             //  Number of connections so far
} s_crowd_t;

static void
s_read_key (s_crowd_t *self, const char *file)
{
    char error [512];
    const char *here = "tcp://127.0.0.1:";
    if (stint_key_load (&self->key, file, error, sizeof error) != STINT_OK)
        soak_fail ("%s", error);
    if (strncmp (self->key.broker, here, strlen (here)) != 0)
        soak_fail ("%s: the broker is not on 127.0.0.1", file);
    self->broker.sin_family = AF_INET;
    self->broker.sin_addr.s_addr = htonl (INADDR_LOOPBACK);
    self->broker.sin_port =
        htons ((uint16_t) soak_number (self->key.broker + strlen (here)));
}

//  ---------------------------------------------------------------------------------
//  Incomplete handshakes

static void
s_take (int file, uint8_t *bytes, size_t size)
{
    for (size_t got = 0; got < size;) {
        ssize_t count = recv (file, bytes + got, size - got, 0);
        if (count <= 0)
            soak_fail ("the handshake cannot be overheard");
        got += (size_t) count;
    }
}

//  Lets libzmq connect to this program as if it were the broker, and records its messages.

static void
s_overhear (s_crowd_t *self)
{
    struct sockaddr_in here = {.sin_family = AF_INET};
    socklen_t size = sizeof here;
    uint8_t greeting [GREETING] = {0xff, 0, 0, 0,   0,   0,   0,   0,  1,
                                   0x7f, 3, 0, 'C', 'U', 'R', 'V', 'E'};
    char endpoint [64];
    here.sin_addr.s_addr = htonl (INADDR_LOOPBACK);
    int listener = socket (AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (bind (listener, (struct sockaddr *) &here, sizeof here) != 0
        || listen (listener, 1) != 0
        || getsockname (listener, (struct sockaddr *) &here, &size) != 0)
        soak_fail ("cannot listen: %s", strerror (errno));
    void *context = zmq_ctx_new ();
    void *dealer = zmq_socket (context, ZMQ_DEALER);
    const int none = 0;
    zmq_setsockopt (dealer, ZMQ_LINGER, &none, sizeof none);
    snprintf (endpoint, sizeof endpoint, "tcp://127.0.0.1:%u", ntohs (here.sin_port));
    if (!stint_key_use (&self->key, dealer) || zmq_connect (dealer, endpoint) != 0)
        soak_fail ("cannot use the key");
    int peer = accept (listener, NULL, NULL);
    greeting [32] = 1;  //  The flag of a server
    if (send (peer, greeting, GREETING, 0) != GREETING)
        soak_fail ("the handshake cannot be overheard");
    s_take (peer, self->heard, sizeof self->heard);
    close (peer);
    close (listener);
    zmq_close (dealer);
    zmq_ctx_term (context);
}

static void
s_watch (const s_crowd_t *self, uint32_t index, uint32_t events)
{
    struct epoll_event event = {.events = events, .data.u32 = index};
    int what = events == EPOLLOUT ? EPOLL_CTL_ADD : EPOLL_CTL_MOD;
    if (epoll_ctl (self->events, what, self->files [index], &event) != 0)
        soak_fail ("cannot watch a socket: %s", strerror (errno));
}

static void
s_knock (s_crowd_t *self, uint32_t index)
{
    int *file = &self->files [index];
    if (*file >= 0)
        close (*file);
    *file = socket (AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (*file < 0)
        soak_fail ("no more sockets: %s", strerror (errno));
    if (connect (*file, (struct sockaddr *) &self->broker, sizeof self->broker) != 0
        && errno != EINPROGRESS)
        soak_fail ("cannot connect: %s", strerror (errno));
    s_watch (self, index, EPOLLOUT);
    atomic_fetch_add (&self->made, 1);
}

//  Sends the recorded handshake after connecting, then waits until the broker disconnects.

static void
s_look (s_crowd_t *self, uint32_t index, uint32_t events)
{
    uint8_t answer [512];
    int file = self->files [index];
    if (events & EPOLLOUT) {
        s_watch (self, index, EPOLLIN);
        if (send (file, self->heard, sizeof self->heard, MSG_NOSIGNAL) < 0)
            s_knock (self, index);
    }
    else if (recv (file, answer, sizeof answer, 0) <= 0 && errno != EAGAIN)
        s_knock (self, index);
}

static void *
s_crowd (void *argument)
{
    s_crowd_t *self = argument;
    struct epoll_event events [64];
    self->events = epoll_create1 (EPOLL_CLOEXEC);
    for (uint32_t index = 0; index < self->count; index++) {
        self->files [index] = -1;
        s_knock (self, index);
    }
    while (!self->stop) {
        int count = epoll_wait (self->events, events, 64, 100);
        for (int index = 0; index < count; index++)
            s_look (self, events [index].data.u32, events [index].events);
    }
    return NULL;
}

//  ---------------------------------------------------------------------------------
//  Other clients

static stint_client_t *
s_connect (const char *endpoint, const char *key)
{
    stint_client_t *client = stint_client_new (endpoint);
    stint_client_set_timeout (client, PATIENCE);
    if (strncmp (endpoint, "tcp", 3) == 0 && stint_client_set_key (client, key) != STINT_OK)
        soak_fail ("%s", stint_client_error (client));
    return client;
}

static void
s_measure (stint_client_t *client, const char *endpoint, const char *when)
{
    soak_times_t times = {NULL, 0, 0};
    for (int count = 0; count < PINGS; count++) {
        int64_t took;
        if (stint_client_ping (client, &took) != STINT_OK)
            soak_fail ("%s %s: %s", endpoint, when, stint_client_error (client));
        soak_note (&times, took);
        poll (NULL, 0, 2);
    }
    printf ("%s %.3s p50 %.3f p99 %.3f ms\n", when, endpoint, soak_quantile (&times, 0.5),
            soak_quantile (&times, 0.99));
    fflush (stdout);
    free (times.times);
}

static void
s_half (s_crowd_t *self, const char *key, int count, char **endpoints)
{
    pthread_t crowd;
    stint_client_t *clients [ENDPOINTS_MAX];
    s_overhear (self);
    for (int index = 0; index < count; index++) {
        clients [index] = s_connect (endpoints [index], key);
        s_measure (clients [index], endpoints [index], "before");
    }
    self->files = soak_memory (NULL, self->count, sizeof *self->files);
    if (pthread_create (&crowd, NULL, s_crowd, self) != 0)
        soak_fail ("no thread");
    while (self->made < self->count)
        poll (NULL, 0, 10);
    for (int index = 0; index < count; index++)
        s_measure (clients [index], endpoints [index], "meanwhile");
    self->stop = true;
    pthread_join (crowd, NULL);
    printf ("handshakes begun %lu\n", (unsigned long) self->made);
    for (int index = 0; index < count; index++)
        stint_client_destroy (&clients [index]);
}

//  ---------------------------------------------------------------------------------
//  Complete handshakes

static void
s_whole (s_crowd_t *self)
{
    void *context = zmq_ctx_new ();
    zmq_ctx_set (context, ZMQ_MAX_SOCKETS, (int) self->count + 8);
    void **dealers = soak_memory (NULL, self->count, sizeof *dealers);
    const uint8_t beat [] = {'S', 'T', 'P', STINT_WIRE_VERSION, STP_HEARTBEAT};
    int64_t began = soak_now ();
    for (size_t index = 0; index < self->count; index++) {
        const int none = 0;
        dealers [index] = zmq_socket (context, ZMQ_DEALER);
        if (!dealers [index])
            soak_fail ("no more sockets: %s", zmq_strerror (errno));
        zmq_setsockopt (dealers [index], ZMQ_LINGER, &none, sizeof none);
        if (!stint_key_use (&self->key, dealers [index])
            || zmq_connect (dealers [index], self->key.broker) != 0
            || zmq_send (dealers [index], beat, sizeof beat, 0) < 0)
            soak_fail ("cannot connect: %s", zmq_strerror (errno));
    }
    for (size_t index = 0; index < self->count; index++) {
        zmq_pollitem_t item = {dealers [index], 0, ZMQ_POLLIN, 0};
        if (zmq_poll (&item, 1, PATIENCE) != 1)
            soak_fail ("the broker does not answer connection %zu", index);
    }
    double seconds = (double) (soak_now () - began) / 1e6;
    printf ("%zu handshakes in %.3f s: %.0f a second\n", self->count, seconds,
            (double) self->count / seconds);
    fflush (stdout);
    getchar ();  //  Lets the user inspect the broker
    _exit (0);
}

int
main (int argc, char **argv)
{
    static s_crowd_t crowd;
    bool half = argc > 4 && argc <= 4 + ENDPOINTS_MAX && strcmp (argv [1], "half") == 0;
    if (!half && (argc != 4 || strcmp (argv [1], "whole") != 0)) {
        fputs ("usage: soak_handshake half KEYFILE COUNT ENDPOINT...\n"
               "       soak_handshake whole KEYFILE COUNT\n",
               stderr);
        return 64;
    }
    struct rlimit files;
    getrlimit (RLIMIT_NOFILE, &files);
    files.rlim_cur = files.rlim_max;
    setrlimit (RLIMIT_NOFILE, &files);
    s_read_key (&crowd, argv [2]);
    crowd.count = soak_number (argv [3]);
    if (half)
        s_half (&crowd, argv [2], argc - 4, argv + 4);
    else
        s_whole (&crowd);
    return 0;
}
