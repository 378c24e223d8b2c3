//  stint_client_connection: the client's DEALER socket, with heartbeats and reconnecting
//  SPDX-License-Identifier: MPL-2.0

#include "client/library/stint_client_connection.h"

#include <assert.h>
#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/random.h>

#include "common/containers/stint_memory.h"
#include "common/net/stint_socket.h"
#include "common/net/stint_zmtp.h"
#include "common/os/stint_clock.h"
#include "common/text/stint_text.h"

//  Time that libzmq has to transmit the last messages after stint_dealer_stop.
#define LINGER_MS 1000

//  After this time without activity, the client checks whether the connection has ended.
#define AWAY_MS 100

//  If the first message on a connection has this size, its transfer may take longer than
//  the time after which a silent broker counts as lost.
#define LARGE ((size_t) 64 << 10)

#define PLAIN_MS 50  //  Longest wait for the handshake of a plain connection

#define FLUSH_MS 10  //  Time between attempts to send messages that the broker did not read

#define FOREVER (INT64_MAX / 4)  //  Longer than any wait

//  One call of stint_dealer_receive skips at most this many messages.
#define BURST 256

//  After this many consecutive unreadable answers to repeated requests, the call fails.
#define UNREADABLE_MAX 5

#define SPARE_MAX 64  //  Limit of packets kept for reuse

//  The client limits the number of unanswered messages itself, so it never reaches this
//  limit of the socket.
#define HWM 20000

//  libzmq reconnects by itself, first after this time and later less often.
#define RETRY_MS 100
#define RETRY_MAX_MS 2000

uint64_t
stint_dealer_random (void)
{
    uint64_t number = 0;
    while (number == 0) {
        if (getrandom (&number, sizeof number, 0) != (ssize_t) sizeof number)
            number = 0;
    }
    return number;
}

//  ---------------------------------------------------------------------------------
//  Packets

stint_packet_t *
stint_dealer_packet (stint_dealer_t *self)
{
    stint_packet_t *packet = self->spare;
    if (!packet)
        return stint_packet_new (self->buffers);
    self->spare = packet->next;
    self->spare_count--;
    packet->next = NULL;
    return packet;
}

void
stint_dealer_release (stint_dealer_t *self, stint_packet_t **packet_p)
{
    stint_packet_t *packet = *packet_p;
    if (!packet)
        return;
    if (self->spare_count == SPARE_MAX)
        stint_packet_destroy (&packet);
    else {
        stint_packet_empty (packet);
        packet->next = self->spare;
        self->spare = packet;
        self->spare_count++;
    }
    *packet_p = NULL;
}

bool
stint_dealer_add (stint_dealer_t *self, stint_packet_t *packet, stint_bytes_t payload)
{
    const stint_bytes_t nothing = {NULL, 0};
    if (stint_packet_share (packet, &self->route.shm, payload))
        return true;
    if (payload.size <= STINT_INLINE_MAX)
        return false;
    stint_packet_add (packet, payload, nothing);
    return true;
}

//  ---------------------------------------------------------------------------------
//  The state of the connection, and the cause of a failure

//  Returns true if there is a socket or a plain connection.

static bool
s_is_open (const stint_dealer_t *self)
{
    return self->socket || self->route.plain;
}

//  Returns true if the open socket has a connection, or the plain connection has not ended.

static bool
s_is_connected (const stint_dealer_t *self)
{
    if (self->socket)
        return stint_socket_events (self->socket) & ZMQ_POLLOUT;
    struct pollfd item = {stint_direct_file (self->route.plain), POLLRDHUP, 0};
    return poll (&item, 1, 0) != 1;
}

static stint_pulse_t *
s_pulse (stint_dealer_t *self)
{
    return self->socket ? stint_monitor_pulse (self->monitor) : &self->pulse;
}

bool
stint_dealer_well (stint_dealer_t *self)
{
    if (!self->up || !self->heard)
        return false;
    if (self->route.plain)
        return s_is_connected (self);
    stint_link_t link = stint_monitor_poll (self->monitor);
    return link != STINT_LINK_FAILED && link != STINT_LINK_LOST;
}

//  Describes a failure that the client has found itself, without libzmq's monitor.

static const char *
s_format_cause (stint_dealer_t *self, const char *what)
{
    snprintf (self->cause, sizeof self->cause, "%s %s", self->endpoint, what);
    return self->cause;
}

const char *
stint_dealer_cause (stint_dealer_t *self, stint_status_t *status)
{
    *status = self->status ? self->status : STINT_ERR_UNREACHABLE;
    if (!s_is_open (self) || self->kept)
        return self->cause;
    *status = STINT_ERR_UNREACHABLE;
    if (self->ignored > 0 && !self->heard)
        return s_format_cause (self, "answers, but not in the protocol of stint");
    if (self->route.plain && !s_is_connected (self))
        return s_format_cause (self, "has ended the connection");
    if (self->route.plain || stint_monitor_poll (self->monitor) == STINT_LINK_UP)
        return s_format_cause (self, "is connected, but the broker does not answer");
    *status = stint_monitor_status (self->monitor);
    return stint_monitor_cause (self->monitor);
}

const char *
stint_dealer_hint (const stint_dealer_t *self)
{
    return self->socket && !self->kept ? stint_monitor_hint (self->monitor) : self->hint;
}

//  Records why this socket does not work, for error messages until the next socket exists.

static void
s_save_cause (stint_dealer_t *self)
{
    if (self->kept)
        return;
    stint_status_t status = STINT_ERR_UNREACHABLE;
    const char *cause = stint_dealer_cause (self, &status);
    if (cause != self->cause)
        snprintf (self->cause, sizeof self->cause, "%s", cause);
    snprintf (self->hint, sizeof self->hint, "%s",
              self->socket ? stint_monitor_hint (self->monitor) : "");
    self->status = status;
}

void
stint_dealer_unreadable (stint_dealer_t *self)
{
    int64_t now = stint_clock_ms ();
    if (self->renew_at != 0)
        return;
    self->renew_at = now + self->peer.heartbeat_ms;
    if (now > self->renewed_at + 2 * (int64_t) self->peer.heartbeat_ms)
        self->unreadable = 0;
    self->unreadable++;
}

bool
stint_dealer_garbled (const stint_dealer_t *self)
{
    return self->unreadable > UNREADABLE_MAX;
}

//  ---------------------------------------------------------------------------------
//  The socket

//  ZMTP's own heartbeats stay off: they would close a connection while a large frame is
//  transferred.

static void
s_set_options (void *socket)
{
    static const struct {
        int option;
        int value;
    } options [] = {
        {ZMQ_IMMEDIATE, 1},
        {ZMQ_LINGER, 0},
        {ZMQ_SNDHWM, HWM},
        //  No limit: windows bound the received messages, and libzmq may abort at a limit
        {ZMQ_RCVHWM, 0},
        {ZMQ_RECONNECT_IVL, RETRY_MS},
        {ZMQ_RECONNECT_IVL_MAX, RETRY_MAX_MS},
        {ZMQ_HANDSHAKE_IVL, 5000},
        //  Detects a cut link even while the program does not call the client
        {ZMQ_TCP_KEEPALIVE, 1},
        {ZMQ_TCP_KEEPALIVE_IDLE, 10},
        {ZMQ_TCP_KEEPALIVE_INTVL, 5},
        {ZMQ_TCP_KEEPALIVE_CNT, 3},
    };
    for (size_t index = 0; index < sizeof options / sizeof options [0]; index++) {
        int rc = zmq_setsockopt (socket, options [index].option, &options [index].value,
                                 sizeof (int));
        assert (rc == 0);
    }
    int64_t size_max = (int64_t) (STINT_PAYLOAD_MAX + STINT_CURVE_SIZE);
    int rc = zmq_setsockopt (socket, ZMQ_MAXMSGSIZE, &size_max, sizeof size_max);
    assert (rc == 0);
}

static void
s_close (stint_dealer_t *self, int64_t now)
{
    if (self->route.plain)
        stint_pulse_end (&self->pulse);
    stint_monitor_destroy (&self->monitor);
    stint_route_end (&self->route);
    if (self->socket)
        zmq_close (self->socket);
    self->socket = NULL;
    self->up = false;
    self->heard = false;
    self->closed_at = now;
}

//  Records why the client cannot connect now, closes the socket, and schedules the next
//  attempt to connect.

static void __attribute__ ((format (printf, 5, 6)))
s_refuse (stint_dealer_t *self, int64_t now, stint_status_t status, const char *hint,
          const char *format, ...)
{
    va_list arguments;
    va_start (arguments, format);
    vsnprintf (self->cause, sizeof self->cause, format, arguments);
    va_end (arguments);
    snprintf (self->hint, sizeof self->hint, "%s", hint);
    self->status = status;
    if (self->socket)
        s_close (self, now);
    self->retry_at = now + STINT_RECONNECT_MS;
}

static void
s_lack_descriptor (stint_dealer_t *self, int64_t now)
{
    s_refuse (
        self, now, STINT_ERR_UNREACHABLE, "the limit: ulimit -n",
        "cannot connect to the broker at %s: this process has no free file descriptor",
        self->endpoint);
}

//  Handles an error of zmq_connect: the endpoint is invalid, or cannot be used now.

static void
s_on_connect_error (stint_dealer_t *self, int64_t now, int error)
{
    self->invalid = error == EINVAL || error == EPROTONOSUPPORT || error == ENAMETOOLONG
                    || error == ENODEV || error == ENOCOMPATPROTO;
    s_refuse (self, now, self->invalid ? STINT_ERR_INVALID : STINT_ERR_UNREACHABLE, "",
              "%s", zmq_strerror (error));
}

static void
s_open (stint_dealer_t *self, int64_t now)
{
    stint_key_t key;
    char error [STINT_CAUSE_MAX];
    bool room = stint_socket_has_room ();
    if (!self->context && room)
        self->context = zmq_ctx_new ();
    self->socket = self->context && room ? zmq_socket (self->context, ZMQ_DEALER) : NULL;
    if (!self->socket) {
        s_lack_descriptor (self, now);
        return;
    }
    self->sockets++;
    s_set_options (self->socket);
    stint_route_begin (&self->route, self->socket, self->endpoint, stint_dealer_random ());
    self->key [0] = '\0';
    stint_status_t status = stint_key_apply (&key, self->key_file, self->endpoint,
                                             self->socket, error, sizeof error);
    if (status != STINT_OK) {
        s_refuse (self, now, status, "", "%s", error);
        self->refused = true;
        return;
    }
    snprintf (self->key, sizeof self->key, "%s", key.name);
    self->monitor = stint_monitor_new (self->context, self->socket, self->endpoint, &key);
    if (!self->monitor) {
        s_lack_descriptor (self, now);
        return;
    }
    if (stint_socket_connect (self->socket, self->endpoint, self->six) != 0) {
        s_on_connect_error (self, now, zmq_errno ());
        return;
    }
    self->ignored = 0;
    self->byes = 0;
    self->renew_at = 0;
    self->connect_until = now + stint_brokers_patience (&self->brokers, FOREVER);
    stint_peer_start (&self->peer, now, self->peer.heartbeat_ms, self->peer.liveness);
}

static void
s_set_endpoint (stint_dealer_t *self, const char *endpoint)
{
    free (self->endpoint);
    self->endpoint = stint_copy (endpoint);
}

void
stint_dealer_start (stint_dealer_t *self, const char *endpoint)
{
    memset (self, 0, sizeof *self);
    self->buffers = stint_buffers_new ();
    stint_brokers_start (&self->brokers, endpoint);
    const char *item = endpoint;
    const char *fault =
        self->brokers.count > 1 ? stint_brokers_fault (&self->brokers, &item) : NULL;
    s_set_endpoint (self, fault ? item : stint_brokers_endpoint (&self->brokers));
    self->peer.heartbeat_ms = STINT_HEARTBEAT_MS;
    self->peer.liveness = STINT_LIVENESS;
    self->left_at = stint_clock_ms ();
    if (!fault && strncmp (endpoint, "ipc://", 6) != 0
        && strncmp (endpoint, "tcp://", 6) != 0 && strncmp (endpoint, "inproc://", 9) != 0)
        fault = "must begin with ipc:// or tcp://";
    self->invalid = fault != NULL;
    if (fault)
        snprintf (self->cause, sizeof self->cause, "it %s", fault);
}

stint_status_t
stint_dealer_set_key (stint_dealer_t *self, const char *file, char *error,
                      size_t error_size)
{
    stint_key_t key;
    stint_status_t status =
        file ? stint_key_load (&key, file, error, error_size) : STINT_OK;
    if (status != STINT_OK)
        return status;
    free (self->key_file);
    self->key_file = file ? stint_copy (file) : NULL;
    if (s_is_open (self))
        s_close (self, 0);
    self->retry_at = 0;
    return STINT_OK;
}

void
stint_dealer_stop (stint_dealer_t *self)
{
    if (self->heard) {
        uint8_t bye [] = {'S', 'T', 'P', STINT_WIRE_VERSION, STP_BYE};
        int linger = LINGER_MS;
        if (self->socket)
            zmq_setsockopt (self->socket, ZMQ_LINGER, &linger, sizeof linger);
        stint_dealer_send_bytes (self, (stint_bytes_t){bye, sizeof bye});
    }
    if (s_is_open (self))
        s_close (self, 0);
    while (self->spare) {
        stint_packet_t *packet = self->spare;
        self->spare = packet->next;
        stint_packet_destroy (&packet);
    }
    if (self->context)
        stint_socket_end_context (self->context);
    stint_buffers_destroy (&self->buffers);
    stint_brokers_stop (&self->brokers);
    free (self->endpoint);
    free (self->key_file);
    memset (self, 0, sizeof *self);
}

//  ---------------------------------------------------------------------------------
//  Connecting, and detecting a lost connection

//  Starts a new session with the broker, which repeats all unanswered requests.

static void
s_new_session (stint_dealer_t *self)
{
    self->session++;
    self->greeting++;
}

static void
s_on_connected (stint_dealer_t *self, int64_t now)
{
    self->up = true;
    self->greeted = false;
    self->spoken = false;
    self->ended = self->socket ? stint_monitor_ended (self->monitor) : 0;
    stint_route_reset (&self->route);
    stint_peer_sent (&self->peer, now);
    s_new_session (self);
}

//  Opens a plain connection if the client may have one, and otherwise a socket.

static void
s_connect (stint_dealer_t *self, int64_t now)
{
    bool plainly = self->plainly && !self->key_file && self->brokers.count == 1;
    stint_direct_t *plain = plainly ? stint_zmtp_connect (self->endpoint, PLAIN_MS) : NULL;
    self->plainly = false;
    if (!plain) {
        s_open (self, now);
        return;
    }
    self->sockets++;
    stint_route_begin_plain (&self->route, plain, self->endpoint, stint_dealer_random ());
    stint_pulse_start (&self->pulse);
    stint_pulse_begin (&self->pulse, stint_direct_file (plain));
    stint_peer_start (&self->peer, now, self->peer.heartbeat_ms, self->peer.liveness);
    s_on_connected (self, now);
}

//  Closes the socket, and selects the next broker of the list.

static void
s_lose (stint_dealer_t *self, int64_t now)
{
    s_save_cause (self);
    s_close (self, now);
    self->six = false;
    self->retry_at = now + stint_brokers_next (&self->brokers, stint_dealer_random ());
    if (self->brokers.count > 1)
        s_set_endpoint (self, stint_brokers_endpoint (&self->brokers));
}

void
stint_dealer_lose (stint_dealer_t *self)
{
    if (s_is_open (self))
        s_lose (self, stint_clock_ms ());
}

void
stint_dealer_excuse (stint_dealer_t *self, int64_t now)
{
    if (now > self->left_at)
        stint_peer_forgive (&self->peer, now - self->left_at);
    self->left_at = now;
}

void
stint_dealer_enter (stint_dealer_t *self, int64_t now)
{
    if (stint_dealer_garbled (self))
        self->unreadable = 0;
    int64_t away = now - self->left_at;
    stint_dealer_excuse (self, now);
    self->version = 0;
    self->refused = false;
    self->standby = STINT_STANDBY_NONE;
    self->kept = false;
    self->alive = self->heard;
    if (self->up && away > AWAY_MS && !s_is_connected (self))
        self->up = false;

    //  After a long silence of this client, the broker may have forgotten its requests
    uint32_t beats = self->peer.liveness > 1 ? self->peer.liveness - 1 : 1;
    if (self->up && now - self->peer.sent_at >= (int64_t) self->peer.heartbeat_ms * beats)
        s_new_session (self);
}

void
stint_dealer_hurry (stint_dealer_t *self, int64_t deadline)
{
    if (!self->socket && self->retry_at > deadline - STINT_RECONNECT_MS)
        self->retry_at = self->closed_at + STINT_RECONNECT_MS;
}

//  Handles a broker that refuses this client, or an endpoint at which another program
//  answers. Each call tries each broker only once, so the next call gets a new socket soon,
//  without a back-off.

static void
s_give_up (stint_dealer_t *self, int64_t now)
{
    if (!stint_brokers_refuse (&self->brokers)) {
        s_lose (self, now);
        self->kept = true;
        return;
    }
    s_save_cause (self);
    s_close (self, now);
    self->refused = true;
    self->retry_at = now + STINT_RECONNECT_MS;
}

//  Returns the time when s_maintain must run next, for example to send a heartbeat.

static int64_t
s_due (stint_dealer_t *self)
{
    int64_t due = stint_peer_gone_at (&self->peer);
    if (self->up) {
        due = stint_clock_earlier (due, stint_peer_beat_at (&self->peer));
        due = stint_clock_earlier (due, stint_pulse_due (s_pulse (self), &self->peer));
    }
    else
        due = stint_clock_earlier (due, self->connect_until);
    return self->renew_at != 0 ? stint_clock_earlier (due, self->renew_at) : due;
}

//  Returns true if the wait for a new connection has expired.

static bool
s_is_overdue (stint_dealer_t *self, int64_t now)
{
    return !self->up && now >= self->connect_until
           && stint_monitor_poll (self->monitor) == STINT_LINK_TRYING;
}

//  Returns true if the client should try another broker, because the present broker cannot
//  be reached or the connection has ended. Returns false while received messages are still
//  to be processed.

static bool
s_should_fail_over (stint_dealer_t *self, int64_t now)
{
    if (self->up || self->brokers.count == 1)
        return false;
    stint_link_t link = stint_monitor_poll (self->monitor);
    bool failed = link == STINT_LINK_FAILED || link == STINT_LINK_LOST
                  || s_is_overdue (self, now)
                  || (self->six && stint_monitor_nameless (self->monitor));
    return failed && !self->route.behind
           && !(stint_socket_events (self->socket) & ZMQ_POLLIN);
}

//  Connects, sends heartbeats and detects a lost connection, as far as these actions are
//  due. Returns the time when the next action is due.

static int64_t
s_maintain (stint_dealer_t *self, int64_t now)
{
    if (self->invalid)
        return INT64_MAX;
    if (self->route.plain && !self->up) {
        s_save_cause (self);
        s_close (self, now);
    }
    if (s_is_open (self))
        stint_pulse_look (s_pulse (self), &self->peer, now);
    bool direct = stint_route_file (&self->route) >= 0;  //  It shows by itself when it ends
    if (self->socket && !direct && stint_monitor_ended (self->monitor) != self->ended)
        self->up = false;
    if (self->socket && !self->up && !self->six && stint_monitor_nameless (self->monitor)) {
        s_close (self, now);
        self->six = true;
        s_open (self, now);
    }
    if (self->socket && !self->up && stint_monitor_final (self->monitor))
        s_give_up (self, now);
    if (s_is_open (self)
        && (now >= stint_peer_gone_at (&self->peer) || s_should_fail_over (self, now))) {
        if (s_is_overdue (self, now))
            stint_brokers_time_out (&self->brokers);
        s_lose (self, now);
    }
    if (!s_is_open (self) && now >= self->retry_at) {
        s_connect (self, now);
        if (self->up)
            return now;
    }
    if (self->refused)
        return now;
    if (!s_is_open (self))
        return self->retry_at;
    if (self->up && now >= stint_peer_beat_at (&self->peer)) {
        uint8_t beat [] = {'S', 'T', 'P', STINT_WIRE_VERSION, STP_HEARTBEAT};
        stint_dealer_send_bytes (self, (stint_bytes_t){beat, sizeof beat});
    }
    if (self->up && !stint_route_agree (&self->route))
        self->up = false;
    if (self->renew_at != 0 && now >= self->renew_at) {
        self->renew_at = 0;
        self->renewed_at = now;
        s_new_session (self);
        return now;
    }
    if (!stint_route_flush (&self->route))
        return now + FLUSH_MS;
    return s_due (self);
}

//  Waits for a message on an open connection. Sending may have consumed the event of the
//  edge-triggered descriptor ZMQ_FD, so the socket is checked for messages before the wait.
//  If no message arrives, checks whether the connection is still open.

static void
s_wait_up (stint_dealer_t *self, int span)
{
    struct pollfd items [] = {{.fd = stint_route_file (&self->route), .events = POLLIN},
                              {.fd = self->wake, .events = POLLIN}};
    bool direct = items [0].fd >= 0;
    if (stint_route_has_more (&self->route))
        return;
    size_t size = sizeof items [0].fd;
    int rc = direct ? 0 : zmq_getsockopt (self->socket, ZMQ_FD, &items [0].fd, &size);
    assert (rc == 0);
    if (poll (items, self->wake > 0 ? 2 : 1, span) == 0 && !s_is_connected (self))
        self->up = false;
}

//  Waits until the client is connected, has failed to connect for good, or has received a
//  message.

static void
s_wait_down (stint_dealer_t *self, int span)
{
    zmq_pollitem_t items [3];
    int count = 0;
    if (self->wake > 0)
        items [count++] = (zmq_pollitem_t){NULL, self->wake, ZMQ_POLLIN, 0};
    if (self->socket) {
        void *events = stint_monitor_socket (self->monitor);
        items [count++] = (zmq_pollitem_t){events, 0, ZMQ_POLLIN, 0};
        items [count++] = (zmq_pollitem_t){self->socket, 0, ZMQ_POLLIN | ZMQ_POLLOUT, 0};
    }
    int ready = zmq_poll (items, count, self->socket && self->route.behind > 0 ? 0 : span);
    if (ready > 0 && self->socket && (items [count - 1].revents & ZMQ_POLLOUT))
        s_on_connected (self, stint_clock_ms ());
}

void
stint_dealer_wait (stint_dealer_t *self, int64_t until)
{
    int64_t now = stint_clock_ms ();
    int64_t wake = s_maintain (self, now);
    if (wake > until)
        wake = until;
    if (wake < now)
        wake = now;
    if (!self->refused && (wake > now || !self->up)) {
        int span = wake - now < INT_MAX ? (int) (wake - now) : INT_MAX;
        (self->up ? s_wait_up : s_wait_down) (self, span);
        now = stint_clock_ms ();
        //  A suspension of this process does not count as silence of the broker
        if (now - wake > self->peer.heartbeat_ms)
            stint_peer_forgive (&self->peer, now - wake);
    }
    self->left_at = now;
}

//  ---------------------------------------------------------------------------------
//  Sending

//  Records the result of sending. If the connection has ended in the middle of a message,
//  libzmq would drop the next message on the same socket, so the socket is closed.

static bool
s_sent (stint_dealer_t *self, stint_sent_t sent)
{
    int64_t now = stint_clock_ms ();
    if (sent == STINT_SENT) {
        stint_peer_sent (&self->peer, now);
        return true;
    }
    self->up = false;
    if (sent == STINT_TORN)
        s_lose (self, now);
    return false;
}

//  Sends a small message before a large first message. The broker starts its heartbeats
//  with the first message of a connection; without the small message, the broker would be
//  silent during the transfer of the large message, and count as lost.

static void
s_announce (stint_dealer_t *self, const stint_packet_t *packet)
{
    static const uint8_t ping [] = {'S',       'T',  'P',  STINT_WIRE_VERSION,
                                    STP_QUERY, 0x82, 0xa1, 'r',
                                    0,         0xa1, 'o',  0xa4,
                                    'p',       'i',  'n',  'g'};
    if (!self->spoken && stint_packet_size (packet) >= LARGE)
        stint_route_send_bytes (&self->route, (stint_bytes_t){ping, sizeof ping});
    self->spoken = true;
}

bool
stint_dealer_send (stint_dealer_t *self, stint_packet_t *packet)
{
    if (!self->up)
        return false;
    s_announce (self, packet);
    return s_sent (self, stint_packet_send (packet, &self->route));
}

bool
stint_dealer_send_bytes (stint_dealer_t *self, stint_bytes_t bytes)
{
    stint_packet_t *packet = stint_dealer_packet (self);
    stint_packet_add (packet, bytes, (stint_bytes_t){NULL, 0});
    bool sent = stint_dealer_send (self, packet);
    stint_dealer_release (self, &packet);
    return sent;
}

bool
stint_dealer_send_head (stint_dealer_t *self, stint_bytes_t bytes, stint_packet_t *packet)
{
    if (!packet)
        return stint_dealer_send_bytes (self, bytes);
    stint_packet_head (packet, bytes, (stint_bytes_t){NULL, 0});
    return stint_dealer_send (self, packet);
}

//  ---------------------------------------------------------------------------------
//  Receiving

//  Handles a heartbeat. The broker greets each connection once; a second greeting means
//  that the broker has forgotten this client and its requests.

static void
s_on_heartbeat (stint_dealer_t *self, const stint_message_t *message)
{
    if (!stint_wire_has (message, 'u'))
        return;
    stint_peer_adopt (&self->peer, message->heartbeat, message->liveness);
    stint_route_hear (&self->route, message);
    if (self->greeted)
        self->greeting++;
    self->greeted = true;
}

//  Handles an answer about shared memory or a direct connection. A MEMORY with places is
//  still there if they are wrong, so that a message with outcomes is lost.

static void
s_on_route (stint_dealer_t *self, const stint_message_t *message)
{
    if (message->list_count > 0)
        stint_dealer_unreadable (self);
    else
        stint_route_hear (&self->route, message);
}

//  Handles BYE, which the broker sends if it does not know this client, or when it stops.
//  After the first BYE the client repeats all requests immediately; after a second BYE in a
//  row it reconnects.

static void
s_on_bye (stint_dealer_t *self)
{
    self->greeted = false;
    stint_route_reset (&self->route);
    if (self->byes++ == 0)
        s_new_session (self);
    else
        stint_dealer_lose (self);
}

//  Ends the call of a pinned client with the state of a standby.

static void
s_report_standby (stint_dealer_t *self, const stint_message_t *message)
{
    self->standby = !stint_wire_has (message, 'x') ? STINT_STANDBY_OLD
                    : message->state == 1          ? STINT_STANDBY_READY
                                                   : STINT_STANDBY_UNREADY;
    stint_text_copy_line (self->cause, sizeof self->cause, message->text);
    self->refused = true;
}

//  Handles a BYE that says that the broker is a standby, which has ignored all requests of
//  this client. Returns false for all other messages.

static bool
s_on_standby (stint_dealer_t *self, const stint_message_t *message)
{
    if (message->command != STP_BYE
        || !stint_brokers_bye (&self->brokers, message, self->cause, sizeof self->cause,
                               self->hint, sizeof self->hint))
        return false;
    self->status = STINT_ERR_UNREACHABLE;
    self->kept = true;
    if (self->pinned)
        s_report_standby (self, message);
    else if (!self->any_member || message->state != 1)
        stint_dealer_lose (self);
    return true;
}

//  Resets the back-off if the message shows that the broker serves this client. If the
//  client has a list of brokers, a greeting or a refusal does not reset the back-off:
//  otherwise brokers that are stopping would be tried again without a pause.

static void
s_on_service (stint_dealer_t *self, stp_command_t command)
{
    bool serves = command == STP_HEARTBEAT ? self->greeted
                                           : command != STP_BYE && command != STP_ERROR;
    if (serves || self->brokers.count == 1)
        stint_brokers_serve (&self->brokers);
}

//  Returns true if the caller must process the message, false if this function has done so.

static bool
s_on_message (stint_dealer_t *self, stint_packet_t *packet)
{
    stint_wire_status_t status = stint_packet_decode (packet);
    if (status == STINT_WIRE_VERSION_BAD)
        self->version = packet->bytes [0].data [3];
    if (status == STINT_WIRE_MALFORMED)
        stint_dealer_unreadable (self);
    if (status != STINT_WIRE_OK) {
        self->ignored++;
        return false;
    }
    if (s_on_standby (self, &packet->message))
        return false;
    self->heard = true;
    self->alive = true;
    self->kept = false;
    s_on_service (self, packet->message.command);
    stint_peer_heard (&self->peer, stint_clock_ms ());
    if (packet->message.command == STP_HEARTBEAT)
        s_on_heartbeat (self, &packet->message);
    else if (packet->message.command == STP_BYE)
        s_on_bye (self);
    else if (packet->message.command == STP_MEMORY || packet->message.command == STP_DIRECT)
        s_on_route (self, &packet->message);
    else {
        self->byes = 0;
        return true;
    }
    return false;
}

//  Uses libzmq's socket again if the direct connection has ended, and repeats all requests.
//  Returns false if it has not ended.

static bool
s_falls_back (stint_dealer_t *self)
{
    if (!stint_route_is_lost (&self->route))
        return false;
    self->greeted = false;
    stint_route_reset (&self->route);
    s_new_session (self);
    return true;
}

stint_packet_t *
stint_dealer_receive (stint_dealer_t *self)
{
    for (size_t index = 0; s_is_open (self) && index < BURST; index++) {
        stint_packet_t *packet = stint_dealer_packet (self);
        bool received = stint_packet_receive (packet, &self->route);
        if (received && s_on_message (self, packet))
            return packet;
        stint_dealer_release (self, &packet);
        if (!received && !s_falls_back (self))
            break;
    }
    if (self->route.plain && !self->route.unread && stint_direct_ended (self->route.plain))
        self->up = false;
    return NULL;
}

//  ---------------------------------------------------------------------------------
//  Waiting in the program's own event loop

//  Does the work of stint_dealer_wait without waiting. Returns when to poll again.

static int64_t
s_poll (stint_dealer_t *self)
{
    int64_t now = stint_clock_ms ();
    int64_t due = s_maintain (self, now);
    bool was_up = self->up;
    if (!self->up && !self->refused)
        s_wait_down (self, 0);
    if (self->up && stint_route_file (&self->route) >= 0)
        return self->route.unread || !was_up ? now : due;
    if (self->route.plain)
        return now;
    int events = self->socket ? stint_socket_events (self->socket) : 0;
    bool changed = self->up != was_up || self->up != ((events & ZMQ_POLLOUT) != 0);
    self->up = self->up && (events & ZMQ_POLLOUT);
    return changed || (events & ZMQ_POLLIN) || self->route.behind > 0 ? now : due;
}

void
stint_dealer_unwatch (stint_watch_t *watch)
{
    //  A descriptor that was closed has left the set by itself
    while (watch->count > 0)
        epoll_ctl (watch->epoll, EPOLL_CTL_DEL, watch->files [--watch->count], NULL);
}

static void
s_watch_fd (stint_watch_t *watch, int fd)
{
    struct epoll_event event = {.events = watch->writes ? EPOLLIN | EPOLLOUT : EPOLLIN};
    if (epoll_ctl (watch->epoll, EPOLL_CTL_ADD, fd, &event) == 0)
        watch->files [watch->count++] = fd;
}

int64_t
stint_dealer_watch (stint_dealer_t *self, stint_watch_t *watch)
{
    int64_t due = s_poll (self);
    int direct = self->up ? stint_route_file (&self->route) : -1;
    int count = self->up ? 1 : self->socket ? 2 : 0;
    bool writes = direct >= 0 && !stint_route_flush (&self->route);
    if (due < INT64_MAX && due > self->left_at)
        self->left_at = due;
    if (count == watch->count && direct == watch->direct && writes == watch->writes
        && self->sockets == watch->sockets && self->session == watch->session)
        return due;
    stint_dealer_unwatch (watch);
    watch->direct = direct;
    watch->writes = writes;
    watch->sockets = self->sockets;
    watch->session = self->session;
    if (count > 0)
        s_watch_fd (watch, direct >= 0 ? direct : stint_socket_file (self->socket));
    if (count > 1)
        s_watch_fd (watch, stint_socket_file (stint_monitor_socket (self->monitor)));
    return due;
}
