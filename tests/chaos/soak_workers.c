//  soak_workers: thousands of workers in one process, and a client that measures delays
//  SPDX-License-Identifier: MPL-2.0
//
//  usage: soak_workers ENDPOINT GROUP COUNT PROGRESS [idle]
//
//  Each simulated worker has a connection of its own, sends heartbeats and completes
//  tasks immediately. It reconnects as a real worker does: after a random back-off
//  (stint_peer.h), with a READY message and its previous worker number. Unless "idle" is
//  given, a client pushes a task fifty times a second and waits for its end. The file
//  PROGRESS has one line, which is updated: accepted workers, completed tasks, and p50,
//  p99 and maximum of the round trips in milliseconds since the start or the last
//  SIGUSR1. Runs until it is killed; exits with 1 if a task is lost.

#include "common/net/stint_peer.h"
#include "tests/chaos/soak.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <sys/epoll.h>
#include <sys/resource.h>

#define EVENTS 512       //  Most events from the kernel at once
#define CONNECTS 500     //  Most new connections in a turn
#define STALL_US 300000  //  A turn that is later than this was delayed by the machine
#define TURN_MS 10       //  Time between two checks of heartbeats
#define PERIOD_US 20000  //  Time between two tasks of the client
#define TELL_US 100000   //  Time between two updates of the progress

typedef struct {
    zmtp_t wire;         //  Connection to the broker
    stint_peer_t peer;   //  Timers of the heartbeats
    uint64_t number;     //  Number of the worker, or of the client as a producer
    int64_t connect_at;  //  Time to connect, while disconnected
    uint32_t failed;     //  Failed connections since the last answer
    bool accepted;       //  The broker has accepted the READY
} s_peer_t;

typedef struct {
    const char *endpoint;   //  Endpoint of the broker
    const char *group;      //  Group of the tasks
    s_peer_t *peers;        //  All workers, followed by the client
    uint32_t count;         //  Number of workers
    uint32_t accepted;      //  Workers accepted by the broker
    int epoll;              //  Epoll descriptor of all connections
    int progress;           //  Descriptor of the progress file
    int64_t told_at;        //  Time of the last update of the progress file
    uint64_t sequence;      //  Sequence number of the client's next push
    uint64_t task;          //  Task that the client waits for; 0: not accepted yet
    int64_t pushed_at;      //  Time of the first push of the pending task; 0: none
    uint64_t done;          //  Number of completed tasks
    soak_times_t times;     //  Measured round trips
    uint64_t chance;        //  Random state
    int64_t now;            //  Current time in microseconds
    stint_writer_t writer;  //  Buffer for headers
} s_crowd_t;

static volatile sig_atomic_t s_forget;

static void
s_on_signal (int number)
{
    (void) number;
    s_forget = 1;
}

static s_peer_t *
s_client (s_crowd_t *self)
{
    return &self->peers [self->count];
}

//  ---------------------------------------------------------------------------------
//  Connections

//  Closes a connection, and schedules the next attempt to connect after a back-off.

static void
s_lose (s_crowd_t *self, s_peer_t *peer)
{
    self->accepted -= peer->accepted;
    peer->accepted = false;
    zmtp_close (&peer->wire);
    self->chance = soak_mix (self->chance);
    peer->connect_at = self->now / 1000 + stint_peer_backoff (peer->failed++, self->chance);
}

static void
s_say_ready (s_crowd_t *self, s_peer_t *peer)
{
    stint_writer_t *out = &self->writer;
    stint_wire_begin (out, STP_READY);
    stint_wire_number (out, 'r', 1);
    stint_wire_number (out, 'w', peer->number);
    stint_wire_field (out, 'h');
    stint_write_array (out, 1);
    stint_write_text (out, self->group);
    stint_wire_number (out, 'c', 1);
    soak_send (&peer->wire, out);
}

static void
s_say_push (s_crowd_t *self)
{
    stint_writer_t *out = &self->writer;
    stint_item_t item = {.body = stint_bytes_of ("a task of the crowd")};
    stint_wire_begin (out, STP_PUSH);
    stint_wire_number (out, 'r', 1);
    stint_wire_text (out, 'g', self->group);
    stint_wire_number (out, 'p', s_client (self)->number);
    stint_wire_number (out, 's', self->sequence);
    size_t where = stint_wire_list (out);
    stint_wire_put (out, STP_PUSH, &item);
    stint_write_array_close (out, where, 1);
    soak_send (&s_client (self)->wire, out);
}

static void
s_say_collect (s_crowd_t *self)
{
    stint_wire_begin (&self->writer, STP_COLLECT);
    stint_wire_number (&self->writer, 'r', 2);
    stint_wire_number (&self->writer, 'i', self->task);
    soak_send (&s_client (self)->wire, &self->writer);
}

static void
s_connect (s_crowd_t *self, s_peer_t *peer)
{
    if (zmtp_connect (&peer->wire, self->endpoint) != 0) {
        if (errno == EMFILE || errno == ENFILE)
            soak_fail ("out of descriptors");
        s_lose (self, peer);
        return;
    }
    struct epoll_event event = {.events = EPOLLIN | EPOLLOUT | EPOLLET,
                                .data.u32 = (uint32_t) (peer - self->peers)};
    if (epoll_ctl (self->epoll, EPOLL_CTL_ADD, peer->wire.file, &event) != 0)
        soak_fail ("epoll: %s", strerror (errno));
    stint_peer_start (&peer->peer, self->now / 1000, STINT_HEARTBEAT_MS, STINT_LIVENESS);
    zmtp_greet (&peer->wire);
    if (peer != s_client (self))
        s_say_ready (self, peer);
    else if (self->task)
        s_say_collect (self);
    else if (self->pushed_at)
        s_say_push (self);
}

//  ---------------------------------------------------------------------------------
//  Messages

static void
s_do_tasks (s_crowd_t *self, s_peer_t *peer, stint_message_t *message)
{
    stint_writer_t *out = &self->writer;
    stint_item_t item;
    uint32_t count = 0;
    stint_wire_begin (out, STP_RESULT);
    stint_wire_number (out, 'r', 2);
    size_t where = stint_wire_list (out);
    for (; stint_wire_next (message, &item); count++) {
        stint_item_t result = {.id = item.id, .fence = item.fence, .body = item.body};
        stint_wire_put (out, STP_RESULT, &result);
    }
    stint_write_array_close (out, where, count);
    soak_send (&peer->wire, out);
    stint_peer_sent (&peer->peer, self->now / 1000);
}

static void
s_hear_worker (s_crowd_t *self, s_peer_t *peer, stint_message_t *message)
{
    if (message->command == STP_TASK)
        s_do_tasks (self, peer, message);
    else if (message->command == STP_BYE)
        s_lose (self, peer);
    else if (message->command == STP_ACCEPTED && message->request == 1 && !peer->accepted) {
        peer->accepted = true;
        peer->failed = 0;
        self->accepted++;
    }
    else if (message->command == STP_ERROR)
        soak_fail ("a worker was told %.*s", (int) message->text.size,
                   (const char *) message->text.data);
}

static void
s_hear_client (s_crowd_t *self, stint_message_t *message)
{
    stint_item_t item;
    s_client (self)->failed = 0;
    if (message->command == STP_ACCEPTED && message->request == 1) {
        self->task = message->id;
        s_say_collect (self);
    }
    else if (message->command == STP_OUTCOME && stint_wire_next (message, &item)) {
        if (item.id != self->task || item.verdict != STINT_DONE)
            soak_fail ("task %" PRIu64 " came back in state %u", item.id, item.verdict);
        soak_note (&self->times, self->now - self->pushed_at);
        self->done++;
        self->sequence++;
        self->task = 0;
        self->pushed_at = 0;
    }
    else if (message->command == STP_BYE)
        s_lose (self, s_client (self));
    else if (message->command == STP_ERROR || message->command == STP_FULL)
        soak_fail ("the client was told %s: %.*s", stint_wire_name (message->command),
                   (int) message->text.size, (const char *) message->text.data);
}

static void
s_go_on (s_crowd_t *self, s_peer_t *peer)
{
    stint_message_t message;
    if (peer->wire.file < 0)
        return;
    bool over = zmtp_read (&peer->wire) != 0;
    while (peer->wire.file >= 0 && soak_hear (&peer->wire, &message)) {
        stint_peer_heard (&peer->peer, self->now / 1000);
        if (stint_wire_has (&message, 'u'))
            peer->peer.heartbeat_ms = (uint32_t) message.heartbeat;
        if (peer == s_client (self))
            s_hear_client (self, &message);
        else
            s_hear_worker (self, peer, &message);
    }
    if (peer->wire.file >= 0 && (over || zmtp_flush (&peer->wire) != 0))
        s_lose (self, peer);
}

//  ---------------------------------------------------------------------------------
//  Time

//  If this process itself was delayed, extends the time in which the broker must answer
//  on each connection.

static void
s_forgive (s_crowd_t *self, int64_t stall)
{
    for (uint32_t index = 0; index <= self->count; index++)
        stint_peer_forgive (&self->peers [index].peer, stall / 1000);
}

//  Opens connections, sends heartbeats, and closes connections on which the broker has
//  been silent for too long, if all received data was read.

static void
s_look (s_crowd_t *self, bool all_read)
{
    int64_t now = self->now / 1000;
    int connects = 0;
    for (uint32_t index = 0; index <= self->count; index++) {
        s_peer_t *peer = &self->peers [index];
        if (peer->wire.file < 0) {
            if (now >= peer->connect_at && connects++ < CONNECTS)
                s_connect (self, peer);
            continue;
        }
        if (all_read && now >= stint_peer_gone_at (&peer->peer)) {
            s_lose (self, peer);
            continue;
        }
        if (now >= stint_peer_beat_at (&peer->peer) && peer->wire.ready) {
            soak_send_bare (&peer->wire, &self->writer, STP_HEARTBEAT);
            stint_peer_sent (&peer->peer, now);
            if (zmtp_flush (&peer->wire) != 0)
                s_lose (self, peer);
        }
    }
}

//  Lets the client push the next task if none is pending and its time has come.

static void
s_ask (s_crowd_t *self, int64_t *next)
{
    s_peer_t *client = s_client (self);
    if (self->pushed_at && self->now - self->pushed_at > patience_ms () * INT64_C (1000))
        soak_fail ("task %" PRIu64 " is lost", self->task);
    if (self->pushed_at || self->now < *next || !client->wire.ready)
        return;
    *next = self->now + PERIOD_US;
    self->pushed_at = self->now;
    s_say_push (self);
    stint_peer_sent (&client->peer, self->now / 1000);
    if (zmtp_flush (&client->wire) != 0)
        s_lose (self, client);
}

static void
s_tell (s_crowd_t *self)
{
    char line [128];
    if (s_forget) {
        s_forget = 0;
        self->times.count = 0;
    }
    if (self->now < self->told_at + TELL_US)
        return;
    self->told_at = self->now;
    int size =
        snprintf (line, sizeof line, "%8u %10" PRIu64 " %10.1f %10.1f %10.1f\n",
                  self->accepted, self->done, soak_quantile (&self->times, 0.5),
                  soak_quantile (&self->times, 0.99), soak_quantile (&self->times, 1));
    if (pwrite (self->progress, line, (size_t) size, 0) != size)
        soak_fail ("cannot write down the progress");
}

//  Raises the limit of file descriptors to one per worker.

static void
s_raise_limit (uint32_t count)
{
    struct rlimit limit;
    rlim_t wanted = count + 64;
    getrlimit (RLIMIT_NOFILE, &limit);
    if (limit.rlim_cur >= wanted)
        return;
    limit.rlim_cur = wanted;
    if (limit.rlim_max < wanted)
        limit.rlim_max = wanted;
    if (setrlimit (RLIMIT_NOFILE, &limit) != 0)
        soak_fail ("%u workers need %u descriptors, see ulimit -Hn", count,
                   (unsigned) wanted);
}

int
main (int argc, char **argv)
{
    bool idle = argc == 6 && strcmp (argv [5], "idle") == 0;
    if (argc != 5 && !idle)
        soak_fail ("usage: soak_workers ENDPOINT GROUP COUNT PROGRESS [idle]");
    s_crowd_t self = {.endpoint = argv [1], .group = argv [2], .sequence = 1};
    self.count = (uint32_t) soak_number (argv [3]);
    self.progress = open (argv [4], O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    self.epoll = epoll_create1 (EPOLL_CLOEXEC);
    if (self.progress < 0 || self.epoll < 0)
        soak_fail ("cannot open %s", argv [4]);
    s_raise_limit (self.count);
    signal (SIGUSR1, s_on_signal);
    self.chance = soak_mix ((uint64_t) soak_now ());
    self.peers = soak_memory (NULL, self.count + 1, sizeof *self.peers);
    for (uint32_t index = 0; index <= self.count; index++) {
        self.peers [index] = (s_peer_t){.number = soak_mix (self.chance + index) | 1};
        zmtp_init (&self.peers [index].wire);
    }
    int64_t next = 0, looked_at = 0;
    struct epoll_event events [EVENTS];
    for (;;) {
        int count = epoll_wait (self.epoll, events, EVENTS, TURN_MS);
        int64_t before = self.now;
        self.now = soak_now ();
        if (before && self.now - before > STALL_US)
            s_forgive (&self, self.now - before);
        for (int index = 0; index < count; index++)
            s_go_on (&self, &self.peers [events [index].data.u32]);
        if (self.now >= looked_at + TURN_MS * 1000) {
            looked_at = self.now;
            s_look (&self, count < EVENTS);
        }
        if (!idle)
            s_ask (&self, &next);
        s_tell (&self);
    }
}
