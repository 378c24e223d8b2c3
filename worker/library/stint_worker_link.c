//  stint_worker_link: the connection of a worker to its broker
//  SPDX-License-Identifier: MPL-2.0
//
//  Each connection has its own DEALER socket. The first message on a connection is READY,
//  which libzmq queues while it connects; all other messages follow. When the connection
//  fails, ends or is silent, the socket is closed, and a new socket is created after a
//  wait. On the new connection, all unacknowledged results are sent again after READY.

#include "common/containers/stint_memory.h"
#include "common/net/stint_socket.h"
#include "common/os/stint_clock.h"
#include "worker/library/stint_worker_inside.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>

#define TURN_MAX 256  //  Limit of messages processed in a turn
#define FLUSH_MS 10  //  Time between attempts to send messages that the broker did not read

static int64_t
s_sooner (int64_t one, int64_t other)
{
    return one < other ? one : other;
}

//  Returns a random number from a linear congruential generator (Knuth, MMIX), which is
//  good enough for jitter.

static uint64_t
s_chance (stint_line_t *self)
{
    self->chance = self->chance * 6364136223846793005u + 1442695040888963407u;
    return self->chance >> 33;
}

//  ---------------------------------------------------------------------------------
//  Connections

static void
s_set (void *socket, int option, int value)
{
    int rc = zmq_setsockopt (socket, option, &value, sizeof value);
    assert (rc == 0);
}

//  Sets the options of a socket. libzmq's send queue has no limit, because the number of
//  tasks is limited by the credit, and results are kept until they are acknowledged anyway.
//  ZMTP's own heartbeats stay off: they would close a connection while a large frame is
//  transferred.

static void
s_configure (void *dealer)
{
    static const int options [][2] = {
        {ZMQ_LINGER, 0},         {ZMQ_SNDHWM, 0},
        {ZMQ_RCVHWM, 0},  //  No limit: credit bounds the messages, and libzmq may abort
        {ZMQ_RECONNECT_IVL, -1}, {ZMQ_HANDSHAKE_IVL, STINT_LINK_CONNECT_MS},
        {ZMQ_TCP_KEEPALIVE, 1},
    };
    for (size_t index = 0; index < sizeof options / sizeof options [0]; index++)
        s_set (dealer, options [index][0], options [index][1]);
    int64_t most = (int64_t) (STINT_PAYLOAD_MAX + STINT_HEADER_MAX);
    int rc = zmq_setsockopt (dealer, ZMQ_MAXMSGSIZE, &most, sizeof most);
    assert (rc == 0);
}

//  Adds a descriptor to epoll, or removes it.

static void
s_watch_file (stint_line_t *self, int descriptor, int operation)
{
    struct epoll_event event = {.events = EPOLLIN};
    int rc = epoll_ctl (self->settings->watch_fd, operation, descriptor, &event);
    if (rc != 0 && operation == EPOLL_CTL_ADD)
        stint_link_give_up (
            self, "cannot poll the connection to %s: %s; check fs.epoll.max_user_watches",
            self->endpoint, strerror (errno));
}

//  Adds the descriptor of a socket to epoll, or removes it. Returns the descriptor.

static int
s_watch (stint_line_t *self, void *socket, int operation)
{
    int descriptor = -1;
    size_t size = sizeof descriptor;
    int rc = zmq_getsockopt (socket, ZMQ_FD, &descriptor, &size);
    assert (rc == 0);
    (void) rc;
    s_watch_file (self, descriptor, operation);
    return descriptor;
}

void
stint_link_watch_route (stint_line_t *self)
{
    int file = stint_route_file (&self->route);
    if (file < 0 || self->direct_fd >= 0)
        return;
    self->direct_fd = file;
    s_watch_file (self, file, EPOLL_CTL_ADD);
}

void
stint_link_reset_route (stint_line_t *self)
{
    if (self->direct_fd >= 0)
        s_watch_file (self, self->direct_fd, EPOLL_CTL_DEL);
    self->direct_fd = -1;
    stint_route_reset (&self->route);
}

static void
s_close (stint_line_t *self, int linger_ms)
{
    if (!self->dealer)
        return;
    s_watch (self, stint_monitor_socket (self->monitor), EPOLL_CTL_DEL);
    s_watch (self, self->dealer, EPOLL_CTL_DEL);
    stint_monitor_destroy (&self->monitor);
    stint_link_reset_route (self);
    stint_route_end (&self->route);
    s_set (self->dealer, ZMQ_LINGER, linger_ms);
    zmq_close (self->dealer);
    self->dealer = NULL;
    self->dealer_fd = self->monitor_fd = -1;
    self->ready = false;
    self->unsent = self->first;
}

//  Sets the worker's key for the socket. Reads the key file again. Returns false on
//  failure.

static bool
s_use_key (stint_line_t *self, stint_key_t *key)
{
    char error [STINT_CAUSE_MAX];
    const stint_link_settings_t *settings = self->settings;
    if (stint_key_apply (key, settings->key_file, self->endpoint, self->dealer, error,
                         sizeof error)
        != STINT_OK) {
        stint_link_give_up (self, "%s", error);
        return false;
    }
    snprintf (self->key, sizeof self->key, "%s", key->name);
    return true;
}

//  Creates a socket and its monitor. Returns false, and leaves no socket, on failure.

static bool
s_open (stint_line_t *self)
{
    const char *endpoint = self->endpoint;
    stint_key_t key;
    bool room = stint_socket_has_room ();
    if (!self->context && room)
        self->context = zmq_ctx_new ();
    self->dealer = self->context && room ? zmq_socket (self->context, ZMQ_DEALER) : NULL;
    if (self->dealer && s_use_key (self, &key)) {
        s_configure (self->dealer);
        self->monitor = stint_monitor_new (self->context, self->dealer, endpoint, &key);
    }
    if (!self->monitor) {
        stint_link_give_up (
            self,
            "cannot connect to the broker at %s: this process has no free file descriptor",
            endpoint);
        if (self->dealer)
            zmq_close (self->dealer);
        self->dealer = NULL;
        return false;
    }
    stint_route_begin (&self->route, self->dealer, endpoint, self->settings->secret);
    self->dealer_fd = s_watch (self, self->dealer, EPOLL_CTL_ADD);
    self->monitor_fd = s_watch (self, stint_monitor_socket (self->monitor), EPOLL_CTL_ADD);
    return true;
}

static void
s_connect (stint_line_t *self)
{
    const char *endpoint = self->endpoint;
    self->hint [0] = '\0';
    if (!s_open (self))
        return;
    self->link = STINT_LINK_TRYING;
    self->connect_until =
        self->now + stint_brokers_patience (&self->brokers, STINT_LINK_CONNECT_MS);
    self->doubt_at = self->now + STINT_HEARTBEAT_MS;
    stint_peer_start (&self->peer, self->now, STINT_HEARTBEAT_MS, STINT_LIVENESS);
    bool known =
        strncmp (endpoint, "tcp://", 6) == 0 || strncmp (endpoint, "ipc://", 6) == 0;
    if (self->fault)
        stint_link_give_up (self, "%s %s", endpoint, self->fault);
    else if (!known || stint_socket_connect (self->dealer, endpoint, self->six) != 0)
        stint_link_give_up (self, "%s is not an endpoint (tcp://HOST:PORT or ipc://PATH)",
                            endpoint);
    else
        stint_link_send_ready (self);
}

//  Tells the caller why there is no connection. If a standby has just answered, the caller
//  already knows a more precise reason.

static void
s_tell_cause (stint_line_t *self, const char *cause)
{
    if (!self->brokers.standby)
        stint_link_tell (self, false, cause);
}

//  Closes a broken connection, and schedules the next connection, usually to the next
//  broker. A host name without an IPv4 address is tried again with IPv6.

static void
s_reset (stint_line_t *self)
{
    bool was_up = self->link == STINT_LINK_UP || self->link == STINT_LINK_LOST;
    bool stays = self->brokers.count == 1 && was_up;
    self->six = self->six ? stays : self->monitor && stint_monitor_nameless (self->monitor);
    s_close (self, 0);
    self->broken = false;
    s_tell_cause (self, self->cause);
    self->retry_at = self->now;
    if (self->six && self->brokers.count > 1)
        return;
    self->retry_at += stint_brokers_next (&self->brokers, s_chance (self));
    if (!self->fault)
        self->endpoint = stint_brokers_endpoint (&self->brokers);
}

//  Checks the state of the connection. If the connection has ended, first processes all
//  messages that were received before.

static void
s_on_monitor (stint_line_t *self)
{
    stint_link_t before = self->link;
    self->link = stint_monitor_poll (self->monitor);
    if (self->link == STINT_LINK_UP && before != STINT_LINK_UP) {
        self->peer.heard_at = self->now;
        self->peer.sent_at = self->now;
    }
    if (self->link != STINT_LINK_FAILED && self->link != STINT_LINK_LOST)
        return;
    while (stint_link_receive (self)) {
        //  s_on_message has processed the message
    }
    if (self->broken)
        return;
    stint_link_give_up (self, "%s", stint_monitor_cause (self->monitor));
    stint_link_advise (self, "%s", stint_monitor_hint (self->monitor));
}

//  ---------------------------------------------------------------------------------
//  Functions for the caller's thread

void
stint_line_results (stint_line_t *self, stint_outbox_t *outbox)
{
    if (!outbox->sealed)
        stint_outbox_seal (outbox);
    outbox->next = NULL;
    *(self->last ? &self->last->next : &self->first) = outbox;
    self->last = outbox;
    if (!self->unsent)
        self->unsent = outbox;
    stint_link_send_results (self);
}

bool
stint_line_fill (stint_line_t *self, zmq_msg_t *frame, stint_bytes_t result)
{
    return stint_shm_link_fill (&self->route.shm, frame, result);
}

void
stint_line_return (stint_line_t *self, const stint_refs_t *refs)
{
    stint_link_drop (self, refs);
    stint_link_send_return (self, refs);
}

stint_words_t *
stint_line_words (stint_line_t *self)
{
    return &self->words;
}

bool
stint_line_has_word (stint_line_t *self)
{
    if (self->words.fresh)
        return false;
    self->words.fresh = true;
    if (!self->ready || self->words.at >= self->due)
        return false;
    int64_t now = stint_clock_ms ();
    int64_t before = self->due;
    self->due = s_sooner (before, self->words.at > now ? self->words.at : now);
    return self->due < before;
}

void
stint_line_set_name (stint_line_t *self, const char *name)
{
    snprintf (self->name, sizeof self->name, "%s", name);
}

void
stint_line_set_capacity (stint_line_t *self, uint32_t capacity)
{
    self->capacity = self->news.draining ? 0 : capacity;
    if (self->dealer)
        stint_link_send_credit (self);
}

void
stint_line_set_unable (stint_line_t *self, const char *why)
{
    snprintf (self->unable, sizeof self->unable, "%s", why);
    if (self->dealer)
        stint_link_send_credit (self);
}

void
stint_line_finish (stint_line_t *self)
{
    self->finishing = true;
    self->finish_at = stint_clock_ms () + STINT_LINK_FINISH_MS;
    stint_line_set_capacity (self, 0);
}

bool
stint_line_finished (const stint_line_t *self)
{
    return self->finishing && (!self->first || self->now >= self->finish_at);
}

stint_news_t *
stint_line_news (stint_line_t *self)
{
    return &self->news;
}

int64_t
stint_line_due (const stint_line_t *self)
{
    return self->due;
}

int
stint_line_dealer_fd (const stint_line_t *self)
{
    return self->direct_fd >= 0 ? self->direct_fd : self->dealer_fd;
}

int
stint_line_monitor_fd (const stint_line_t *self)
{
    return self->monitor_fd;
}

//  ---------------------------------------------------------------------------------
//  The turn

static int64_t
s_deadline (stint_line_t *self)
{
    int64_t deadline = self->now + STINT_HEARTBEAT_MS;
    if (!self->dealer)
        deadline = s_sooner (deadline, self->retry_at);
    else if (self->link == STINT_LINK_UP)
        deadline = s_sooner (
            stint_pulse_due (stint_monitor_pulse (self->monitor), &self->peer),
            s_sooner (stint_peer_beat_at (&self->peer), stint_peer_gone_at (&self->peer)));
    else
        deadline = s_sooner (deadline, self->connect_until);
    if (self->finishing)
        deadline = s_sooner (deadline, self->finish_at);
    if (self->ready && self->words.fresh)
        deadline = s_sooner (deadline, self->words.at);
    if (!stint_route_flush (&self->route))
        deadline = s_sooner (deadline, self->now + FLUSH_MS);
    return deadline;
}

//  Handles everything that is due at this time: timeouts, progress reports and
//  heartbeats.

static void
s_on_time (stint_line_t *self)
{
    if (self->link == STINT_LINK_UP) {
        stint_link_share (self);
        stint_pulse_look (stint_monitor_pulse (self->monitor), &self->peer, self->now);
        if (self->now >= stint_peer_gone_at (&self->peer))
            stint_link_give_up (self, "the broker at %s does not answer", self->endpoint);
        else if (self->ready && self->words.fresh && self->now >= self->words.at)
            stint_link_send_progress (self);
        else if (self->now >= stint_peer_beat_at (&self->peer))
            stint_link_send_bare (self, STP_HEARTBEAT);
        return;
    }
    if (self->now >= self->connect_until)
        stint_link_give_up (self, "%s", stint_monitor_cause (self->monitor));
    if (self->doubt_at && self->now >= self->doubt_at) {
        self->doubt_at = 0;
        s_tell_cause (self, stint_monitor_cause (self->monitor));
        if (self->brokers.failed == 0 && stint_monitor_nameless (self->monitor))
            stint_link_give_up (self, "%s", stint_monitor_cause (self->monitor));
    }
}

//  Processes received messages, up to TURN_MAX. Returns false if more messages may have
//  arrived.

static bool
s_hear (stint_line_t *self)
{
    for (int left = TURN_MAX; left > 0; left--) {
        if (!self->dealer || !stint_link_receive (self))
            return true;
    }
    return false;
}

//  If a turn is very late, this process was suspended. The time of the suspension does not
//  count as silence of the broker.

void
stint_line_turn (stint_line_t *self, bool monitor)
{
    self->now = stint_clock_ms ();
    if (self->now > self->due + self->peer.heartbeat_ms)
        stint_peer_forgive (&self->peer, self->now - self->due);
    bool all = true;
    do {
        self->sent = false;
        all = s_hear (self);
        if (self->dealer && (monitor || self->link != STINT_LINK_UP))
            s_on_monitor (self);
        if (self->dealer)
            s_on_time (self);
        else if (self->now >= self->retry_at && (!self->finishing || self->first))
            s_connect (self);
        if (self->broken)
            s_reset (self);
    } while (all && self->sent);
    self->due = all ? s_deadline (self) : self->now;
}

//  ---------------------------------------------------------------------------------
//  Creating and destroying

stint_line_t *
stint_line_new (const stint_link_settings_t *settings, const char *name, uint32_t capacity)
{
    stint_line_t *self = stint_make (1, sizeof *self);
    self->settings = settings;
    stint_brokers_start (&self->brokers, settings->endpoint);
    self->endpoint = stint_brokers_endpoint (&self->brokers);
    if (self->brokers.count > 1)
        self->fault = stint_brokers_fault (&self->brokers, &self->endpoint);
    self->capacity = capacity;
    stint_line_set_name (self, name);
    self->chance = settings->worker;
    self->request = READY_REQUESTS;
    self->held = stint_held_new ();
    self->revoked = stint_held_new ();
    self->dealer_fd = self->direct_fd = self->monitor_fd = -1;
    self->peer.heartbeat_ms = STINT_HEARTBEAT_MS;
    self->due = self->retry_at = stint_clock_ms ();
    self->news.broker = settings->endpoint;
    snprintf (self->news.cause, sizeof self->news.cause, "not connected so far");
    stint_line_turn (self, true);
    return self;
}

void
stint_line_destroy (stint_line_t **self_p)
{
    assert (self_p);
    stint_line_t *self = *self_p;
    if (!self)
        return;
    if (self->dealer && self->link == STINT_LINK_UP)
        stint_link_send_bare (self, STP_BYE);
    s_close (self, STINT_LINK_LINGER_MS);
    if (self->context)
        stint_socket_end_context (self->context);
    while (self->first) {
        stint_outbox_t *outbox = self->first;
        self->first = outbox->next;
        stint_outbox_destroy (&outbox);
    }
    while (self->news.first) {
        stint_parcel_t *parcel = self->news.first;
        self->news.first = parcel->next;
        stint_parcel_destroy (&parcel);
    }
    stint_refs_clear (&self->news.lost);
    stint_held_destroy (&self->held);
    stint_held_destroy (&self->revoked);
    stint_writer_clear (&self->writer);
    stint_brokers_stop (&self->brokers);
    free (self);
    *self_p = NULL;
}
