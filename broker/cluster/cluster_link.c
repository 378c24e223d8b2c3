//  cluster_link: connections to the other brokers of a cluster
//  SPDX-License-Identifier: MPL-2.0
//
//  Each broker binds one PULL socket, and each other broker connects to it twice: with a
//  PUSH socket for urgent messages and a PUSH socket for bulk messages. A bound socket for
//  each kind of messages would need two addresses. libzmq takes one message from each
//  connection in turn, so an urgent message is behind at most one bulk message of each
//  connection. The receiver reads as many bulk messages ahead as there are connections, and
//  so finds the urgent messages first. The first frame of a message says whether the
//  message is urgent or bulk.
//
//  Messages go only one way over a connection: a broker answers through its own sockets.
//  All brokers have the same key, so the key tells that a peer is a broker of this cluster,
//  but not which one. The header of a message names the sender and the receiver.

#include "broker/cluster/cluster_link.h"

#include <assert.h>
#include <errno.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <zmq.h>

#include "broker/auth/zap.h"
#include "broker/cluster/cluster_address.h"
#include "broker/cluster/cluster_watch.h"
#include "broker/net/listen.h"
#include "common/containers/stint_memory.h"
#include "common/net/stint_socket.h"
#include "common/os/stint_clock.h"
#include "common/os/stint_exit.h"
#include "common/os/stint_log.h"

//  ---------------------------------------------------------------------------------
//  Causes of failed connections
//
//  libzmq looks up host names in its own threads, for one IP version at a time, and only
//  tells that it tries again. A broker must not look up names itself while it serves: that
//  may take seconds.
//
//  A broker with another key cannot read the first message of the handshake, and only
//  closes the connection. So does one that was just killed, but not several times in a row.
//  A handshake with a frozen broker times out, which is the same event with another errno.

typedef struct {
    void *events;  //  Socket with the events of the watched one; null: none
    bool begun;    //  The host has an address
    bool entered;  //  A handshake has succeeded
    int closed;    //  Handshakes in a row that the other broker has closed
} cluster_monitor_t;

#define CLOSED_MAX 3  //  Closed handshakes that mean another key

//  Stops watching, before the watched socket is closed.

static void
s_monitor_leave (cluster_monitor_t *self, void *socket)
{
    if (!self->events)
        return;
    zmq_socket_monitor (socket, NULL, 0);
    zmq_close (self->events);
    self->events = NULL;
}

//  Watches a socket that connects afterwards.

static void
s_monitor_watch (cluster_monitor_t *self, void *context, void *socket)
{
    const int none = 0, kinds = ZMQ_EVENT_CONNECT_DELAYED | ZMQ_EVENT_CONNECTED
                                | ZMQ_EVENT_CONNECT_RETRIED | ZMQ_EVENT_HANDSHAKE_SUCCEEDED
                                | ZMQ_EVENT_HANDSHAKE_FAILED_NO_DETAIL
                                | ZMQ_EVENT_HANDSHAKE_FAILED_AUTH;
    char name [64];
    *self = (cluster_monitor_t){.events = zmq_socket (context, ZMQ_PAIR)};
    snprintf (name, sizeof name, "inproc://names-%p", self->events);
    if (!self->events || zmq_setsockopt (self->events, ZMQ_LINGER, &none, sizeof none) != 0
        || zmq_socket_monitor (socket, name, kinds) != 0
        || zmq_connect (self->events, name) != 0)
        s_monitor_leave (self, socket);
}

//  Returns true when libzmq has found no address for the host.
//  An attempt to connect to an address begins with one of the other events.

static bool
s_monitor_lacks_host (cluster_monitor_t *self)
{
    bool again = false;
    uint8_t frame [6];
    char address [256];
    while (self->events
           && zmq_recv (self->events, frame, sizeof frame, ZMQ_DONTWAIT) >= 0) {
        uint16_t event;
        uint32_t error;
        memcpy (&event, frame, sizeof event);
        memcpy (&error, frame + sizeof event, sizeof error);
        zmq_recv (self->events, address, sizeof address, ZMQ_DONTWAIT);
        again |= event == ZMQ_EVENT_CONNECT_RETRIED;
        self->begun |= event != ZMQ_EVENT_CONNECT_RETRIED;
        self->entered |= event == ZMQ_EVENT_HANDSHAKE_SUCCEEDED;
        if (event == ZMQ_EVENT_HANDSHAKE_FAILED_NO_DETAIL)
            self->closed = error == EPIPE || error == ECONNRESET ? self->closed + 1 : 0;
        else if (event == ZMQ_EVENT_HANDSHAKE_FAILED_AUTH)
            self->closed = CLOSED_MAX;
        else if (event == ZMQ_EVENT_HANDSHAKE_SUCCEEDED)
            self->closed = 0;
    }
    return again && !self->begun;
}

//  Returns true when the other broker has another key, as of the last
//  s_monitor_lacks_host.

static bool
s_monitor_refused (const cluster_monitor_t *self)
{
    return self->closed >= CLOSED_MAX;
}

//  ---------------------------------------------------------------------------------
//  Connections

#define PEERS 16   //  Addresses with connections; the least recently used one is closed
#define THREADS 4  //  I/O threads: one for the bound socket, the others for connections
#define AHEAD 16   //  Bulk messages read ahead: two connections of each member
#define RECEIVED_MAX 64   //  Unread messages of each connection
#define BULK_MAX 1000     //  Bulk messages that may wait for a broker
#define STUCK_US 3000000  //  Time after which a socket that takes no message is replaced
#define ASTRAY_MS 5000    //  Time after which connections without any effect are replaced
#define MARK_SIZE 5       //  Bytes of the first frame

//  First frames of urgent and of bulk messages: magic, version, kind.
static const char s_marks [2][MARK_SIZE] = {{'S', 'T', 'C', 1, 'U'},
                                            {'S', 'T', 'C', 1, 'B'}};

//  Options of all sockets of this module.
//
//  ZMTP heartbeats are off, because libzmq 4.3.4 may abort when one is due while it has
//  stopped reading from a peer (its issues 3596, 4364). TCP detects dead connections.

static const struct {
    int option;
    int value;
} s_settings [] = {
    {ZMQ_LINGER, 0},
    {ZMQ_RCVHWM, RECEIVED_MAX},
    {ZMQ_RECONNECT_IVL, 100},  //  Milliseconds, and up to as much again at random
    {ZMQ_RECONNECT_IVL_MAX, 400},
    {ZMQ_CONNECT_TIMEOUT, 1000},  //  The kernel's own is two minutes
    {ZMQ_HANDSHAKE_IVL, 3000},
    {ZMQ_TCP_MAXRT, 2500},   //  A connection ends when sent bytes are not confirmed
    {ZMQ_TCP_KEEPALIVE, 1},  //  An idle connection ends after 3 s without an answer
    {ZMQ_TCP_KEEPALIVE_IDLE, 1},
    {ZMQ_TCP_KEEPALIVE_INTVL, 1},
    {ZMQ_TCP_KEEPALIVE_CNT, 2},
};

//  A connection to another broker, for one kind of messages.

typedef struct {
    void *socket;            //  PUSH socket
    _Atomic size_t waiting;  //  Bytes of frames that libzmq has not sent yet
    int64_t stuck_at;        //  Since when it takes no message, in microseconds; 0: it does
    size_t refused;          //  Bytes of the last message if it was dropped, otherwise 0
} s_line_t;

typedef struct {
    char address [STINT_ENDPOINT_MAX + 1];  //  Of the other broker; empty: free entry
    uint64_t used;                          //  Number of the last message to it
    bool six;                               //  Its host name has only IPv6 addresses
    cluster_monitor_t names;                //  Tells that, for the urgent line
    s_line_t lines [2];                     //  For urgent and for bulk messages
    bool other_key;                         //  The broker has another key than this one
    bool unresolved;                        //  The log says that its host name is unknown
    uint64_t progress;                      //  As given to cluster_link_confirm
    int64_t confirmed_at;                   //  When the connections were last not in doubt
} s_peer_t;

typedef struct {
    size_t count;                                //  Number of frames, with the first one
    zmq_msg_t frames [CLUSTER_LINK_FRAMES + 1];  //  The frames
} s_message_t;

struct cluster_link {
    void *context;                 //  Own libzmq context: a context has one ZAP handler
    void *inbox;                   //  Bound PULL socket
    void *zap;                     //  Socket for requests to check keys; null without a key
    listen_bound_t bound;          //  Address of the bound socket
    int file;                      //  Readable when one of these two sockets may be
    bool keyed;                    //  There is a key
    stint_key_t key;               //  The key of all brokers
    uint8_t known [ZAP_KEY_SIZE];  //  Its public half
    uint64_t sent;                 //  Number of messages that were to be sent
    size_t waiting_max;            //  Bytes that may wait for a broker
    s_peer_t peers [PEERS];        //  Other brokers
    s_message_t messages [AHEAD + 2];            //  Memory for received messages
    s_message_t *given;                          //  Message that the caller has
    s_message_t *ahead [AHEAD + 1];              //  Bulk messages in order, then free ones
    size_t ahead_count;                          //  Number of bulk messages
    stint_bytes_t frames [CLUSTER_LINK_FRAMES];  //  Frames that the caller has
};

//  ---------------------------------------------------------------------------------
//  Creation

static void
s_set (void *socket, int option, int value)
{
    int rc = zmq_setsockopt (socket, option, &value, sizeof value);
    assert (rc == 0);
    (void) rc;
}

//  Creates a socket that uses one I/O thread.

static void *
s_socket (cluster_link_t *self, int type, size_t thread)
{
    void *socket = zmq_socket (self->context, type);
    if (!socket)
        return NULL;
    for (size_t index = 0; index < sizeof s_settings / sizeof s_settings [0]; index++)
        s_set (socket, s_settings [index].option, s_settings [index].value);
    const uint64_t threads = (uint64_t) 1 << thread;
    int rc = zmq_setsockopt (socket, ZMQ_AFFINITY, &threads, sizeof threads);
    assert (rc == 0);
    (void) rc;
    return socket;
}

//  Binds the socket for the messages of other brokers. Returns 0, or an exit code with one
//  line in `error`.

static int
s_bind (cluster_link_t *self, const char *bound, char *error, size_t error_size)
{
    const int64_t largest = (int64_t) (STINT_BLOCK_MAX + STINT_CURVE_SIZE);
    const uint64_t first = 1;
    uint64_t salt = 0;
    self->inbox = s_socket (self, ZMQ_PULL, 0);
    self->zap = self->keyed ? zap_new (self->context) : NULL;
    if (!self->inbox || (self->keyed && !self->zap)) {
        snprintf (error, error_size, "cannot listen for other brokers: %s",
                  zmq_strerror (errno));
        return STINT_PROGRAM_LISTEN;
    }
    if (self->keyed && !listen_use_key (self->inbox, &self->key)) {
        snprintf (error, error_size,
                  "cannot listen for other brokers: the key has no secret-key");
        return STINT_PROGRAM_CONFIG;
    }
    int rc = zmq_setsockopt (self->inbox, ZMQ_MAXMSGSIZE, &largest, sizeof largest)
             | zmq_setsockopt (self->inbox, ZMQ_AFFINITY, &first, sizeof first);
    assert (rc == 0);
    (void) rc;
    memcpy (&salt, self->key.secret_key, sizeof salt);
    cluster_watch_socket (self->file, self->inbox);
    if (self->zap)
        cluster_watch_socket (self->file, self->zap);
    return listen_bind (self->inbox, bound, salt, &self->bound, error, error_size);
}

static cluster_link_t *
s_new (const stint_key_t *key)
{
    cluster_link_t *self = stint_make (1, sizeof *self);
    self->context = zmq_ctx_new ();
    cluster_require (self->context != NULL, "zmq_ctx_new");
    zmq_ctx_set (self->context, ZMQ_IO_THREADS, THREADS);
    self->file = cluster_watch_new ();
    self->given = &self->messages [AHEAD + 1];
    for (size_t index = 0; index <= AHEAD; index++)
        self->ahead [index] = &self->messages [index];
    self->keyed = key != NULL;
    if (key) {
        self->key = *key;
        memcpy (self->key.broker_key, key->public_key, STINT_KEY_SIZE);
        zmq_z85_decode (self->known, key->public_key);
    }
    return self;
}

static cluster_link_t *
s_refuse (int number, const char *address, const char *why, char *error, size_t error_size,
          int *code)
{
    snprintf (error, error_size, "cannot listen for other brokers on %s: %s", address, why);
    *code = number;
    return NULL;
}

cluster_link_t *
cluster_link_new (const char *address, const stint_key_t *key, char *error,
                  size_t error_size, int *code)
{
    char bound [CLUSTER_ADDRESS_SIZE];
    if (!cluster_address_is_valid (address))
        return s_refuse (STINT_PROGRAM_CONFIG, address,
                         "give an address at which the other brokers reach this one: "
                         "tcp://HOST:PORT or ipc://PATH",
                         error, error_size, code);
    const char *why = cluster_address_try (address, bound);
    if (!key && bound [0] && !listen_is_local (bound))
        return s_refuse (STINT_PROGRAM_CONFIG, address,
                         "without a key anyone on the network could change the tasks; give "
                         "all brokers the same key, or use 127.0.0.1",
                         error, error_size, code);
    if (why)
        return s_refuse (STINT_PROGRAM_LISTEN, address, why, error, error_size, code);
    cluster_link_t *self = s_new (key);
    self->waiting_max = CLUSTER_LINK_WAITING_MAX;
    *code = s_bind (self, bound, error, error_size);
    if (*code)
        cluster_link_destroy (&self);
    return self;
}

void
cluster_link_limit (cluster_link_t *self, uint64_t bytes)
{
    if (bytes < self->waiting_max)
        self->waiting_max = bytes;
}

int
cluster_link_fd (const cluster_link_t *self)
{
    return self->file;
}

//  ---------------------------------------------------------------------------------
//  Sending

static void
s_close (s_peer_t *peer, bool bulk)
{
    s_line_t *line = &peer->lines [bulk];
    if (!bulk)
        s_monitor_leave (&peer->names, line->socket);
    if (line->socket)
        zmq_close (line->socket);
    line->socket = NULL;
    line->stuck_at = 0;
}

//  Connects to another broker. Few connections share an I/O thread, because libzmq looks up
//  host names in that thread, which may take seconds.

static void
s_open (cluster_link_t *self, s_peer_t *peer, bool bulk)
{
    s_line_t *line = &peer->lines [bulk];
    size_t thread = 1 + (size_t) (peer - self->peers) % (THREADS - 1);
    line->stuck_at = 0;
    line->socket = s_socket (self, ZMQ_PUSH, thread);
    if (!line->socket)
        return;
    s_set (line->socket, ZMQ_SNDHWM, bulk ? BULK_MAX : CLUSTER_LINK_URGENT_MAX);
    //  1: takes no message before it is connected
    s_set (line->socket, ZMQ_IMMEDIATE, bulk);
    if (!bulk && listen_is_tcp (peer->address))
        s_monitor_watch (&peer->names, self->context, line->socket);
    if ((self->keyed && !stint_key_use (&self->key, line->socket))
        || stint_socket_connect (line->socket, peer->address, peer->six) != 0)
        s_close (peer, bulk);
}

static void
s_open_again (cluster_link_t *self, s_peer_t *peer)
{
    for (int bulk = 0; bulk < 2; bulk++) {
        s_close (peer, bulk);
        s_open (self, peer, bulk);
    }
}

//  Returns the entry for the address of another broker, and connects to that broker if the
//  address is new.

static s_peer_t *
s_peer (cluster_link_t *self, const char *address)
{
    s_peer_t *peer = &self->peers [0];
    for (size_t index = 0; index < PEERS; index++) {
        if (strcmp (self->peers [index].address, address) == 0)
            return &self->peers [index];
        if (self->peers [index].used < peer->used)
            peer = &self->peers [index];
    }
    snprintf (peer->address, sizeof peer->address, "%s", address);
    peer->six = peer->other_key = peer->unresolved = false;
    s_open_again (self, peer);
    return peer;
}

//  Replaces a socket that has taken no message for a while. libzmq does not connect again
//  after a peer has broken the protocol, such as another program at that address or a
//  broker that had no key yet. Replacing the socket also drops the urgent messages that
//  wait in it, which are outdated.

static void
s_note_refused (cluster_link_t *self, s_peer_t *peer, bool bulk)
{
    s_line_t *line = &peer->lines [bulk];
    int64_t now = stint_clock_us ();
    if (!line->stuck_at)
        line->stuck_at = now;
    else if (now - line->stuck_at >= STUCK_US) {
        s_close (peer, bulk);
        s_open (self, peer, bulk);
    }
}

//  The bytes of a frame, which count as waiting until libzmq has sent them.

typedef struct {
    _Atomic size_t *waiting;  //  Counter
    size_t size;              //  Number of bytes
    uint8_t bytes [];         //  The bytes
} s_load_t;

static void
s_free_load (void *bytes, void *hint)
{
    s_load_t *load = hint;
    (void) bytes;
    atomic_fetch_sub (load->waiting, load->size);
    free (load);
}

//  Sends a copy of a frame behind the first one. The connection may end meanwhile: then
//  libzmq refuses one frame, and drops those before and behind it itself.

static void
s_send_frame (s_line_t *line, stint_bytes_t bytes, bool more)
{
    zmq_msg_t frame;
    s_load_t *load = stint_resize (NULL, sizeof *load + bytes.size);
    load->waiting = &line->waiting;
    load->size = bytes.size;
    if (bytes.size > 0)
        memcpy (load->bytes, bytes.data, bytes.size);
    atomic_fetch_add (load->waiting, load->size);
    int rc = zmq_msg_init_data (&frame, load->bytes, load->size, s_free_load, load);
    assert (rc == 0);
    (void) rc;
    if (zmq_msg_send (&frame, line->socket, ZMQ_DONTWAIT | (more ? ZMQ_SNDMORE : 0)) < 0)
        zmq_msg_close (&frame);
}

//  Sends the first frame. Returns false when libzmq takes no message. It may say so because
//  it has not noticed yet that earlier messages have left; zmq_getsockopt makes it look.

static bool
s_start (s_line_t *line, bool bulk)
{
    const int flags = ZMQ_DONTWAIT | ZMQ_SNDMORE;
    return line->socket
           && (zmq_send (line->socket, s_marks [bulk], MARK_SIZE, flags) >= 0
               || (stint_socket_events (line->socket) & ZMQ_POLLOUT
                   && zmq_send (line->socket, s_marks [bulk], MARK_SIZE, flags) >= 0));
}

//  Notes whether a broker has the same key as this one. A new socket has to find that out
//  again, so only a connection clears the note.

static void
s_look_at_key (s_peer_t *peer)
{
    bool refused = s_monitor_refused (&peer->names);
    if (refused && !peer->other_key)
        stint_log (STINT_LOG_ERROR, "cluster.other_key",
                   stint_field_text ("address", peer->address),
                   stint_field_text ("why", "that broker has another broker key, so these "
                                            "two cannot talk"),
                   stint_field_text ("do", "copy broker.key of one machine to the folders "
                                           "of keys of all others, and restart their "
                                           "brokers"));
    peer->other_key = refused || (peer->other_key && !peer->names.entered);
}

//  Tries the other IP version if a host name has no address, and logs once that both
//  failed.

static void
s_look_at_name (cluster_link_t *self, s_peer_t *peer)
{
    if (!s_monitor_lacks_host (&peer->names)) {
        peer->unresolved &= !peer->names.begun;
        return;
    }
    if (peer->six && !peer->unresolved)
        stint_log (STINT_LOG_WARNING, "cluster.unresolved",
                   stint_field_text ("address", peer->address),
                   stint_field_text ("why", "the name of that broker does not resolve"),
                   stint_field_text ("now", "retrying"));
    peer->unresolved |= peer->six;
    peer->six = !peer->six;
    s_open_again (self, peer);
}

void
cluster_link_confirm (cluster_link_t *self, const char *address, int64_t now, bool arrive,
                      uint64_t progress)
{
    if (!cluster_address_is_named (address))
        return;
    s_peer_t *peer = s_peer (self, address);
    if (arrive || progress != peer->progress || !peer->names.entered)
        peer->confirmed_at = now;
    peer->progress = progress;
    //  Bulk messages that wait may be on their way over a slow network
    if (now - peer->confirmed_at < ASTRAY_MS
        || atomic_load (&peer->lines [true].waiting) > 0)
        return;
    peer->confirmed_at = now;
    s_open_again (self, peer);
}

bool
cluster_link_has_other_key (const cluster_link_t *self, const char *address)
{
    for (size_t index = 0; index < PEERS; index++) {
        if (strcmp (self->peers [index].address, address) == 0)
            return self->peers [index].other_key;
    }
    return false;
}

static bool
s_overflows (const cluster_link_t *self, size_t waiting, size_t size)
{
    return waiting > 0 && waiting + size > self->waiting_max;
}

bool
cluster_link_is_congested (cluster_link_t *self, const char *address)
{
    if (!cluster_address_is_valid (address))
        return true;
    s_peer_t *peer = s_peer (self, address);
    s_line_t *line = &peer->lines [true];
    if (!line->refused)
        return false;
    size_t waiting = atomic_load (&line->waiting);
    if (line->socket && stint_socket_events (line->socket) & ZMQ_POLLOUT)
        return s_overflows (self, waiting, line->refused);
    if (waiting == 0)
        s_note_refused (self, peer, true);
    return true;
}

bool
cluster_link_send (cluster_link_t *self, const char *address, bool bulk,
                   const stint_bytes_t *frames, size_t count)
{
    assert (count > 0 && count <= CLUSTER_LINK_FRAMES);
    if (!cluster_address_is_valid (address))
        return false;
    s_peer_t *peer = s_peer (self, address);
    s_line_t *line = &peer->lines [bulk];
    peer->used = ++self->sent;
    if (!bulk)
        s_look_at_name (self, peer);
    s_look_at_key (peer);
    size_t size = 0, waiting = atomic_load (&line->waiting);
    for (size_t index = 0; index < count; index++)
        size += frames [index].size;
    line->refused = size;
    if (s_overflows (self, waiting, size))
        return false;
    if (!s_start (line, bulk)) {
        //  Bulk messages that wait may be on their way over a slow network
        if (!bulk || waiting == 0)
            s_note_refused (self, peer, bulk);
        return false;
    }
    line->stuck_at = 0;
    line->refused = 0;
    for (size_t index = 0; index < count; index++)
        s_send_frame (line, frames [index], index + 1 < count);
    return true;
}

//  ---------------------------------------------------------------------------------
//  Receiving

static void
s_clear (s_message_t *message)
{
    for (size_t index = 0; index < message->count; index++)
        zmq_msg_close (&message->frames [index]);
    message->count = 0;
}

//  Receives all frames of a message, and drops frames beyond the largest number that a
//  message may have. Returns the number of frames, dropped ones included; 0 when no message
//  has arrived.

static size_t
s_read_frames (cluster_link_t *self, s_message_t *message)
{
    size_t count = 0;
    for (bool more = true; more; count++) {
        bool room = count <= CLUSTER_LINK_FRAMES;
        zmq_msg_t rest = {0}, *frame = room ? &message->frames [count] : &rest;
        zmq_msg_init (frame);
        if (zmq_msg_recv (frame, self->inbox, ZMQ_DONTWAIT) < 0)
            return 0;
        more = zmq_msg_more (frame);
        if (room)
            message->count = count + 1;
        else
            zmq_msg_close (frame);
    }
    return count;
}

static bool
s_is (s_message_t *message, bool bulk)
{
    return zmq_msg_size (&message->frames [0]) == MARK_SIZE
           && memcmp (zmq_msg_data (&message->frames [0]), s_marks [bulk], MARK_SIZE) == 0;
}

//  Receives the next message. Returns false when no message has arrived. Drops messages
//  that no broker of this version sends.

static bool
s_read (cluster_link_t *self, s_message_t *message)
{
    size_t count;
    while ((count = s_read_frames (self, message)) > 0) {
        if (count > 1 && count == message->count
            && (s_is (message, false) || s_is (message, true)))
            return true;
        const char *address = zmq_msg_gets (&message->frames [0], "Peer-Address");
        stint_log (STINT_LOG_WARNING, "cluster.garbage",
                   stint_field_text ("address", address),
                   stint_field_number ("frames", count));
        s_clear (message);
    }
    return false;
}

//  Answers libzmq, which asks for each new connection whether the peer's key is known.

static void
s_check_keys (cluster_link_t *self)
{
    zap_request_t request;
    while (self->zap && zap_receive (self->zap, &request)) {
        const uint8_t *key = zap_key (&request);
        if (key && memcmp (key, self->known, ZAP_KEY_SIZE) == 0) {
            zap_accept (self->zap, &request, "");
            listen_note_entered (&self->bound, 1);
        }
        else
            zap_refuse (self->zap, &request);
    }
}

//  Returns a message that was read earlier, while the receiver looked for urgent ones.
//  Returns the number of frames in the message.

static size_t
s_give (cluster_link_t *self, size_t index, const stint_bytes_t **frames)
{
    s_message_t *message = self->ahead [index];
    memmove (&self->ahead [index], &self->ahead [index + 1],
             (AHEAD - index) * sizeof self->ahead [0]);
    self->ahead [AHEAD] = self->given;
    self->given = message;
    for (size_t at = 1; at < message->count; at++)
        self->frames [at - 1] = (stint_bytes_t){zmq_msg_data (&message->frames [at]),
                                                zmq_msg_size (&message->frames [at])};
    *frames = self->frames;
    return message->count - 1;
}

size_t
cluster_link_receive (cluster_link_t *self, const stint_bytes_t **frames)
{
    s_clear (self->given);
    while (self->ahead_count < AHEAD && s_read (self, self->ahead [self->ahead_count])) {
        if (s_is (self->ahead [self->ahead_count], false))
            return s_give (self, self->ahead_count, frames);
        self->ahead_count++;
    }
    s_check_keys (self);
    if (self->ahead_count == 0)
        return 0;
    self->ahead_count--;
    return s_give (self, 0, frames);
}

void
cluster_link_destroy (cluster_link_t **self_p)
{
    cluster_link_t *self = *self_p;
    if (!self)
        return;
    for (size_t index = 0; index < AHEAD + 2; index++)
        s_clear (&self->messages [index]);
    for (size_t index = 0; index < PEERS; index++) {
        s_close (&self->peers [index], false);
        s_close (&self->peers [index], true);
    }
    listen_remove_file (&self->bound);
    if (self->inbox)
        zmq_close (self->inbox);
    if (self->zap)
        zmq_close (self->zap);
    //  libzmq frees the last frames, and counts them in this object
    stint_socket_end_context (self->context);
    listen_end (&self->bound);
    close (self->file);
    free (self);
    *self_p = NULL;
}
