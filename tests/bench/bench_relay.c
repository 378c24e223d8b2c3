//  bench_relay: a minimal relay of tasks over libzmq, as a baseline
//  SPDX-License-Identifier: MPL-2.0
//
//  A loop moves the frames of up to 256 messages per turn between a ROUTER and a DEALER
//  socket; each message has one or more tasks. The sockets have no high-water marks,
//  because the window limits the tasks in flight, so no message is ever dropped.

#include "common/net/stint_key.h"
#include "tests/bench/bench.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <zmq.h>

#define RELAY_TURN 256  //  Messages moved before the other direction is checked

typedef struct {
    bench_tally_t *tally;  //  Checks the results
    uint8_t *payload;      //  Payload of a task, without its number
    size_t size;           //  Size of the payload
    void *socket;          //  Connection to the relay's front
} side_t;

//  Encrypts a socket with CURVE. Both sides use the key pair in a key file of stint.

static void
s_encrypt (void *socket, const char *file, bool server)
{
    stint_key_t key;
    char error [512];
    int yes = 1;
    if (stint_key_load (&key, file, error, sizeof error) != STINT_OK)
        bench_fail ("%s", error);
    memcpy (key.broker_key, key.public_key, sizeof key.broker_key);
    if (!stint_key_use (&key, socket)
        || (server && zmq_setsockopt (socket, ZMQ_CURVE_SERVER, &yes, sizeof yes) != 0))
        bench_fail ("the relay cannot encrypt: %s", zmq_strerror (errno));
}

//  Creates a socket without high-water marks, and binds or connects it to the endpoint
//  for clients or for workers.

static void *
s_socket (const bench_t *bench, int type, bool back, bool server)
{
    static void *context;
    char endpoint [BENCH_ENDPOINT + 8];
    int none = 0;
    if (context == NULL)
        context = zmq_ctx_new ();
    void *socket = zmq_socket (context, type);
    if (bench->port)
        snprintf (endpoint, sizeof endpoint, "tcp://127.0.0.1:%d", bench->port + back);
    else
        snprintf (endpoint, sizeof endpoint, "%s%s", bench->endpoint, back ? ".back" : "");
    zmq_setsockopt (socket, ZMQ_SNDHWM, &none, sizeof none);
    zmq_setsockopt (socket, ZMQ_RCVHWM, &none, sizeof none);
    zmq_setsockopt (socket, ZMQ_LINGER, &none, sizeof none);
    if (bench->key)
        s_encrypt (socket, bench->key, server);
    if ((server ? zmq_bind (socket, endpoint) : zmq_connect (socket, endpoint)) != 0)
        bench_fail ("%s: %s", endpoint, zmq_strerror (errno));
    return socket;
}

static void
s_send (void *socket, zmq_msg_t *frame, int flags)
{
    if (zmq_msg_send (frame, socket, flags) == -1)
        bench_fail ("the relay cannot send: %s", zmq_strerror (errno));
}

static void
s_push (void *argument, uint64_t first, uint32_t count)
{
    side_t *self = argument;
    zmq_msg_t frame;
    if (zmq_msg_init_size (&frame, self->size * count) != 0)
        bench_fail ("no memory");
    uint8_t *at = zmq_msg_data (&frame);
    for (uint64_t task = first; task < first + count; task++) {
        memcpy (at, self->payload, self->size);
        memcpy (at, &task, sizeof task);
        at += self->size;
    }
    s_send (self->socket, &frame, 0);
    self->tally->pushed += count;
}

static uint32_t
s_pull (void *argument)
{
    side_t *self = argument;
    zmq_msg_t frame;
    zmq_msg_init (&frame);
    if (zmq_msg_recv (&frame, self->socket, 0) == -1)
        bench_fail ("%llu results are missing",
                    (unsigned long long) (self->tally->pushed - self->tally->taken));
    const uint8_t *at = zmq_msg_data (&frame);
    size_t count = zmq_msg_size (&frame) / 16;
    for (size_t result = 0; result < count; result++)
        bench_take (self->tally, at + result * 16, 16);
    zmq_msg_close (&frame);
    return (uint32_t) count;
}

static void
s_open (const bench_t *bench, bench_tally_t *tally, bench_way_t *way)
{
    static side_t self;
    int patience = BENCH_PATIENCE_MS;
    self.tally = tally;
    self.size = bench->payload;
    self.payload = bench_payload (bench->payload);
    self.socket = s_socket (bench, ZMQ_DEALER, false, false);
    zmq_setsockopt (self.socket, ZMQ_RCVTIMEO, &patience, sizeof patience);
    *way = (bench_way_t){s_push, s_pull, &self, bench->pack, 0};
}

static void
s_work (const bench_t *bench, uint32_t index)
{
    void *socket = s_socket (bench, ZMQ_DEALER, true, false);
    for (;;) {
        zmq_msg_t peer, tasks, results;
        zmq_msg_init (&peer);
        zmq_msg_init (&tasks);
        if (zmq_msg_recv (&peer, socket, 0) == -1 || zmq_msg_recv (&tasks, socket, 0) == -1)
            bench_fail ("worker %u cannot receive: %s", index, zmq_strerror (errno));
        size_t count = zmq_msg_size (&tasks) / bench->payload;
        if (zmq_msg_init_size (&results, count * 16) != 0)
            bench_fail ("no memory");
        const uint8_t *payload = zmq_msg_data (&tasks);
        uint8_t *result = zmq_msg_data (&results);
        for (size_t task = 0; task < count; task++) {
            uint64_t answer [2];
            bench_do (payload + task * bench->payload, bench->payload, index, answer);
            memcpy (result + task * sizeof answer, answer, sizeof answer);
        }
        zmq_msg_close (&tasks);
        s_send (socket, &peer, ZMQ_SNDMORE);
        s_send (socket, &results, 0);
    }
}

//  Moves a limited number of messages from one socket to the other.
static void
s_move (void *from, void *to)
{
    for (int count = 0; count < RELAY_TURN; count++) {
        bool more = true;
        for (int flags = ZMQ_DONTWAIT; more; flags = 0) {
            zmq_msg_t frame;
            zmq_msg_init (&frame);
            if (zmq_msg_recv (&frame, from, flags) == -1) {
                zmq_msg_close (&frame);
                return;
            }
            more = zmq_msg_more (&frame);
            s_send (to, &frame, more ? ZMQ_SNDMORE : 0);
        }
    }
}

static void
s_serve (const bench_t *bench)
{
    void *back = s_socket (bench, ZMQ_DEALER, true, true);
    void *front = s_socket (bench, ZMQ_ROUTER, false, true);
    zmq_pollitem_t items [] = {{front, 0, ZMQ_POLLIN, 0}, {back, 0, ZMQ_POLLIN, 0}};
    for (;;) {
        if (zmq_poll (items, 2, -1) == -1)
            bench_fail ("the relay cannot wait: %s", zmq_strerror (errno));
        if (items [0].revents)
            s_move (front, back);
        if (items [1].revents)
            s_move (back, front);
    }
}

const bench_peer_t bench_relay = {
    .name = "relay", .serve = s_serve, .work = s_work, .open = s_open, .encrypts = true};
