//  bench_aged: pushes single tasks of mixed sizes to 1,000 groups, and then runs them
//  SPDX-License-Identifier: MPL-2.0
//
//  usage: bench_aged ENDPOINT PID TASKS
//
//  Prints the tasks per second of the push and of the drain, and the longest answer to a
//  ping meanwhile: in milliseconds of wall time, and of the processor time of the broker's
//  loop, whose process is PID. Each result is a copy of its payload. The libraries would
//  wait for each single push, so this program speaks the protocol itself. Started by
//  bench_aged.sh.

#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>
#include <zmq.h>

#include "client/library/stint_client.h"
#include "common/containers/stint_index.h"
#include "common/proto/stint_wire.h"
#include "tests/bench/bench.h"

#define GROUPS 1000
#define WORKERS ((GROUPS + STINT_GROUPS_MAX - 1) / STINT_GROUPS_MAX)
#define WINDOW 256  //  Pushes without an answer
#define CREDIT 32   //  Tasks that a worker holds
#define BODY_MAX 16384

typedef struct {
    const char *endpoint;
    int loop;           //  The file schedstat of the broker's main thread
    atomic_bool stops;  //  The measurement is over
    double wall_ms;     //  Longest answer
    double loop_ms;     //  Most processor time of the loop during an answer
} s_probe_t;

typedef struct {
    zmq_msg_t parts [CREDIT + 1];
    stint_bytes_t frames [CREDIT + 1];
    size_t count;  //  Frames of the message
    stint_message_t message;
} s_inbox_t;

static stint_writer_t s_out;
static s_inbox_t s_in;
static const uint8_t s_body [BODY_MAX];

//  ---------------------------------------------------------------------------------
//  The probe

static double
s_loop_ms (const s_probe_t *self)
{
    char text [80] = "";
    if (pread (self->loop, text, sizeof text - 1, 0) <= 0)
        bench_fail ("the broker has ended");
    return strtod (text, NULL) / 1e6;
}

static void *
s_probe (void *argument)
{
    s_probe_t *self = argument;
    stint_client_t *client = stint_client_new (self->endpoint);
    stint_client_set_timeout (client, BENCH_PATIENCE_MS);
    for (int count = 0; !atomic_load (&self->stops); count++) {
        int64_t took_us = 0;
        double before = s_loop_ms (self);
        if (stint_client_ping (client, &took_us) != STINT_OK)
            bench_fail ("ping: %s", stint_client_error (client));
        double loop_ms = s_loop_ms (self) - before, wall_ms = (double) took_us / 1000;
        if (count < 2)  //  These pings also set up the connection
            continue;
        self->wall_ms = wall_ms > self->wall_ms ? wall_ms : self->wall_ms;
        self->loop_ms = loop_ms > self->loop_ms ? loop_ms : self->loop_ms;
        poll (NULL, 0, 2);
    }
    stint_client_destroy (&client);
    return NULL;
}

//  ---------------------------------------------------------------------------------
//  Messages

static void *
s_connect (void *context, const char *endpoint)
{
    int patience = BENCH_PATIENCE_MS;
    void *socket = zmq_socket (context, ZMQ_DEALER);
    if (!socket || zmq_setsockopt (socket, ZMQ_RCVTIMEO, &patience, sizeof patience) != 0
        || zmq_connect (socket, endpoint) != 0)
        bench_fail ("%s: %s", endpoint, zmq_strerror (zmq_errno ()));
    return socket;
}

static void
s_send (void *socket)
{
    if (zmq_send (socket, s_out.data, s_out.size, 0) < 0)
        bench_fail ("send: %s", zmq_strerror (zmq_errno ()));
}

static void
s_leave (void *socket)
{
    stint_wire_begin (&s_out, STP_BYE);
    s_send (socket);
    zmq_close (socket);
}

//  Returns the next message, which is valid until the next call; null if there is none.

static stint_message_t *
s_receive (void *socket, int flags)
{
    while (s_in.count > 0)
        zmq_msg_close (&s_in.parts [--s_in.count]);
    for (bool more = true; more && s_in.count <= CREDIT;) {
        zmq_msg_t *part = &s_in.parts [s_in.count];
        zmq_msg_init (part);
        if (zmq_msg_recv (part, socket, flags) < 0)
            return NULL;
        s_in.frames [s_in.count++] =
            (stint_bytes_t){zmq_msg_data (part), zmq_msg_size (part)};
        more = zmq_msg_more (part);
    }
    if (stint_wire_decode (&s_in.message, s_in.frames, s_in.count) != STINT_WIRE_OK
        || s_in.message.command == STP_BYE)
        bench_fail ("the broker has ended a session");
    return &s_in.message;
}

static const char *
s_group (uint64_t index)
{
    static char name [32];
    snprintf (name, sizeof name, "customer-%u", (unsigned) index);
    return name;
}

//  ---------------------------------------------------------------------------------
//  The two phases

//  Of a hundred tasks, one has 16 KiB, nine have 1 KiB, and the others 64 bytes.

static void
s_push_one (void *socket, uint64_t sequence)
{
    uint64_t chance = stint_index_mix (sequence), kind = chance / GROUPS % 100;
    size_t size = kind == 0 ? BODY_MAX : kind < 10 ? 1024 : 64;
    stint_wire_begin (&s_out, STP_PUSH);
    stint_wire_number (&s_out, 'r', sequence);
    stint_wire_text (&s_out, 'g', s_group (chance % GROUPS));
    stint_wire_number (&s_out, 'p', (uint64_t) getpid ());
    stint_wire_number (&s_out, 's', sequence);
    size_t list = stint_wire_list (&s_out);
    stint_wire_put (&s_out, STP_PUSH, &(stint_item_t){.body = {s_body, size}});
    stint_write_array_close (&s_out, list, 1);
    s_send (socket);
}

//  A refusal makes the broker refuse all later pushes too, so these are repeated.

static void
s_push (void *socket, uint64_t tasks)
{
    uint64_t sent = 0, answered = 0, accepted = 0;
    double accepted_at = bench_seconds (CLOCK_MONOTONIC);
    for (int pause_ms = -1; accepted < tasks;) {
        while (pause_ms < 0 && sent < tasks && sent < answered + WINDOW)
            s_push_one (socket, ++sent);
        const stint_message_t *answer = s_receive (socket, 0);
        double now = bench_seconds (CLOCK_MONOTONIC);
        stp_command_t command = answer ? answer->command : STP_HEARTBEAT;
        int delay_ms = answer ? (int) answer->delay : 0;
        if (now - accepted_at > BENCH_PATIENCE_MS / 1000.0)
            bench_fail ("push %llu is not accepted", (unsigned long long) accepted + 1);
        answered += command != STP_HEARTBEAT;
        accepted += command == STP_ACCEPTED;
        accepted_at = command == STP_ACCEPTED ? now : accepted_at;
        if (command == STP_FULL)
            pause_ms = delay_ms;
        if (pause_ms >= 0 && answered == sent) {
            poll (NULL, 0, pause_ms);
            sent = answered = accepted;
            pause_ms = -1;
        }
    }
    s_leave (socket);
}

static void
s_join (void *socket, uint32_t index)
{
    stint_wire_begin (&s_out, STP_READY);
    stint_wire_number (&s_out, 'r', 0);
    stint_wire_number (&s_out, 'w', (uint64_t) getpid () * WORKERS + index);
    stint_wire_number (&s_out, 'c', CREDIT);
    stint_wire_field (&s_out, 'h');
    stint_write_array (&s_out, (GROUPS - index + WORKERS - 1) / WORKERS);
    for (uint32_t group = index; group < GROUPS; group += WORKERS)
        stint_write_text (&s_out, s_group (group));
    s_send (socket);
}

//  Answers all tasks that have arrived in one RESULT, whose `r` is their number. Returns
//  how many results the broker has acknowledged.

static uint64_t
s_work (void *socket)
{
    uint64_t acknowledged = 0;
    uint32_t count = 0;
    stint_wire_begin (&s_out, STP_RESULT);
    size_t list = stint_wire_list (&s_out);
    for (stint_message_t *message; (message = s_receive (socket, ZMQ_DONTWAIT));) {
        acknowledged += message->command == STP_ACCEPTED ? message->request : 0;
        for (stint_item_t task;
             message->command == STP_TASK && stint_wire_next (message, &task); count++)
            stint_wire_put (&s_out, STP_RESULT,
                            &(stint_item_t){task.id, task.fence, .body = task.body});
    }
    stint_write_array_close (&s_out, list, count);
    stint_wire_number (&s_out, 'r', count);
    if (count == 0)
        stint_wire_begin (&s_out, STP_HEARTBEAT);
    if (count > 0 || acknowledged == 0)
        s_send (socket);
    return acknowledged;
}

static void
s_drain (void *context, const char *endpoint, uint64_t tasks)
{
    zmq_pollitem_t items [WORKERS];
    for (uint32_t index = 0; index < WORKERS; index++) {
        items [index] = (zmq_pollitem_t){s_connect (context, endpoint), 0, ZMQ_POLLIN, 0};
        s_join (items [index].socket, index);
    }
    for (uint64_t done = 0; done < tasks;) {
        if (zmq_poll (items, WORKERS, BENCH_PATIENCE_MS) <= 0)
            bench_fail ("%llu tasks do not end", (unsigned long long) (tasks - done));
        for (uint32_t index = 0; index < WORKERS; index++)
            done += items [index].revents ? s_work (items [index].socket) : 0;
    }
    for (uint32_t index = 0; index < WORKERS; index++)
        s_leave (items [index].socket);
}

int
main (int argc, char *argv [])
{
    char path [64];
    pthread_t thread;
    if (argc != 4)
        bench_fail ("usage: bench_aged ENDPOINT PID TASKS");
    snprintf (path, sizeof path, "/proc/%s/schedstat", argv [2]);
    s_probe_t probe = {.endpoint = argv [1], .loop = open (path, O_RDONLY | O_CLOEXEC)};
    uint64_t tasks = strtoull (argv [3], NULL, 10);
    void *context = zmq_ctx_new ();
    if (probe.loop < 0 || pthread_create (&thread, NULL, s_probe, &probe) != 0)
        bench_fail ("%s cannot be read", path);
    double began = bench_seconds (CLOCK_MONOTONIC);
    s_push (s_connect (context, argv [1]), tasks);
    double pushed = bench_seconds (CLOCK_MONOTONIC);
    s_drain (context, argv [1], tasks);
    double drained = bench_seconds (CLOCK_MONOTONIC);
    atomic_store (&probe.stops, true);
    pthread_join (thread, NULL);
    zmq_ctx_term (context);
    printf ("%.0f %.0f %.1f %.1f\n", (double) tasks / (pushed - began),
            (double) tasks / (drained - pushed), probe.wall_ms, probe.loop_ms);
    return 0;
}
