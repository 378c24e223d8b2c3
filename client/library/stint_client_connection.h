//  stint_client_connection: the client's DEALER socket, with heartbeats and reconnecting
//  SPDX-License-Identifier: MPL-2.0
//
//  The connection has no thread. The connection is active only while stint_dealer_wait
//  runs, and the time between two calls of the client does not count as silence of the
//  broker. With ZMQ_IMMEDIATE a socket accepts messages only while it is connected, so a
//  message that could not be sent has certainly not reached the broker. After too long a
//  silence the socket is closed and replaced, with back-off and jitter (Paranoid Pirate,
//  ZeroMQ RFC 6). With a list of brokers, the next socket connects to another broker.
//
//  If `plainly` is set, the first connection to a local broker is a plain one, without
//  libzmq (stint_zmtp.h). If that connection fails or ends, the client uses libzmq.
//
//  Two counters show the caller when to repeat unanswered requests. `session` increases
//  with each new connection, when the broker does not know this client any more, and when a
//  message cannot be decoded. `greeting` increases together with `session`, and also when
//  the broker greets the client again, because it has then forgotten the client. Pushes are
//  repeated in a new session, because the broker reports missing pushes (`sequence`). All
//  other requests are repeated after a new greeting. Between two calls, libzmq can
//  reconnect by itself, so the monitor counts the connections that have ended.

#ifndef STINT_CLIENT_CONNECTION_H
#define STINT_CLIENT_CONNECTION_H

#include "client/library/stint_client_packet.h"
#include "common/net/stint_brokers.h"
#include "common/net/stint_monitor.h"
#include "common/net/stint_peer.h"

//  The state that a standby reports about itself.

typedef enum {
    STINT_STANDBY_NONE,     //  No standby has answered
    STINT_STANDBY_OLD,      //  Its version reports no state
    STINT_STANDBY_UNREADY,  //  The cluster cannot rely on it for a majority
    STINT_STANDBY_READY     //  It votes, and has caught up with a leader
} stint_standby_t;

typedef struct {
    char *endpoint;            //  Endpoint of the broker in use
    stint_brokers_t brokers;   //  All brokers, and which one comes next
    void *context;             //  A libzmq context of its own, which never delays the exit
    void *socket;              //  Null between attempts to connect, and if `route` is plain
    stint_monitor_t *monitor;  //  Monitor of the socket; knows why it does not connect
    stint_peer_t peer;         //  Heartbeats of the broker
    stint_pulse_t pulse;       //  Traffic of the plain connection, while there is one
    bool plainly;              //  The next attempt to connect may do without libzmq
    bool six;                  //  The broker's host name has only IPv6 addresses
    bool invalid;              //  The endpoint can never be reached
    bool up;                   //  The socket is connected
    bool heard;                //  The broker has sent something over this socket
    bool alive;                //  The broker was heard during this call, over any socket
    bool greeted;              //  The broker has greeted this connection
    bool spoken;               //  Something was sent over this connection
    uint64_t ended;            //  Ended connections of this socket before the current one
    uint32_t byes;        //  Consecutive times that the broker did not know this client
    int64_t renew_at;     //  When to repeat requests after an unreadable message; 0: never
    int64_t renewed_at;   //  When unreadable messages last caused a repetition
    uint32_t unreadable;  //  Consecutive repetitions that led to another unreadable message
    uint8_t version;      //  Other protocol version that the broker uses; 0: none
    uint64_t session;     //  See above; 0 before the first connection
    uint64_t greeting;    //  See above
    uint64_t sockets;     //  Number of sockets that were created
    uint64_t ignored;     //  Messages on this socket that are not STP/1
    int64_t closed_at;    //  When the last socket was closed
    int64_t retry_at;     //  When to create the next socket, while there is none
    int64_t connect_until;  //  When to try another broker, if there is no connection
    int64_t left_at;        //  When the connection was last active
    int wake;               //  A descriptor that ends a wait when it is readable; 0: none
    stint_route_t route;    //  Way of the messages; knows `socket` while there is one
    stint_buffers_t *buffers;      //  Memory for large frames
    stint_packet_t *spare;         //  Packets for reuse
    uint32_t spare_count;          //  Number of spare packets
    char *key_file;                //  Key file for the broker; null for none
    bool refused;                  //  The last failure is permanent for the current call
    bool kept;                     //  `cause` is kept while other brokers fail
    bool any_member;               //  A ready standby may answer requests about the cluster
    bool pinned;                   //  The answer of a standby is a permanent failure
    stint_standby_t standby;       //  That answer, in the current call
    stint_status_t status;         //  Kind of the last failure
    char cause [STINT_CAUSE_MAX];  //  Why the last socket failed
    char hint [STINT_HINT_MAX];    //  Remedy for `cause`
    char key [STINT_KEY_NAME_MAX + 1];  //  Name of the last key that was used
} stint_dealer_t;

//  Initializes the connection and copies the endpoint, or the list of endpoints. The first
//  stint_dealer_wait connects.
void stint_dealer_start (stint_dealer_t *self, const char *endpoint);

//  Sets the key file, or no key file if `file` is null, and replaces an open connection.
//  Each new socket reads the file again. Copies the name. On an error of stint_key_load,
//  writes one line into `error` and keeps the old key file.
stint_status_t stint_dealer_set_key (stint_dealer_t *self, const char *file, char *error,
                                     size_t error_size);

//  Sends BYE and closes the socket. libzmq has a second to transmit the last messages.
void stint_dealer_stop (stint_dealer_t *self);

//  Returns a random number other than 0.
uint64_t stint_dealer_random (void);

//  Begins a call. Starts a new session if the broker may have forgotten the client. Like
//  stint_dealer_excuse, does not count the time since `left_at` as silence of the broker.
void stint_dealer_enter (stint_dealer_t *self, int64_t now);
void stint_dealer_excuse (stint_dealer_t *self, int64_t now);

//  Shortens the back-off if it would last longer than the current call.
void stint_dealer_hurry (stint_dealer_t *self, int64_t deadline);

//  Sends heartbeats, connects if necessary, and waits until `until` at the latest.
//  Returns earlier when a message has arrived, a session has begun, or a heartbeat or a
//  new attempt to connect is due. After a permanent failure (`refused`), the function
//  does nothing until the next stint_dealer_enter.
void stint_dealer_wait (stint_dealer_t *self, int64_t until);

//  Returns the next message from the broker, or null. Handles HEARTBEAT and BYE itself, and
//  drops and counts messages that are not STP/1. The caller releases the packet.
stint_packet_t *stint_dealer_receive (stint_dealer_t *self);

//  Sends all frames of the packet, which the caller keeps; or bytes as a single frame; or
//  bytes as the first frame of the packet, which may be null. Returns false, without
//  sending anything, if there is no connection.
bool stint_dealer_send (stint_dealer_t *self, stint_packet_t *packet);
bool stint_dealer_send_bytes (stint_dealer_t *self, stint_bytes_t bytes);
bool stint_dealer_send_head (stint_dealer_t *self, stint_bytes_t bytes,
                             stint_packet_t *packet);

//  Adds a large payload as a frame. Returns false if it belongs into the header.
bool stint_dealer_add (stint_dealer_t *self, stint_packet_t *packet, stint_bytes_t payload);

//  Closes the connection. A new one follows, to the next broker or after the back-off.
void stint_dealer_lose (stint_dealer_t *self);

//  Reports a message that cannot be decoded and may have been an answer. Increases
//  `greeting` and `session` after one heartbeat, so that requests without an answer are
//  repeated.
void stint_dealer_unreadable (stint_dealer_t *self);

//  Returns true if repeated requests have led to unreadable messages too often.
bool stint_dealer_garbled (const stint_dealer_t *self);

//  Returns true if a message from the broker has arrived recently on this connection.
bool stint_dealer_well (stint_dealer_t *self);

//  Returns a sentence that explains why the broker does not answer, valid until the next
//  call, and sets *status to the kind of the cause.
const char *stint_dealer_cause (stint_dealer_t *self, stint_status_t *status);

//  Returns a remedy for the cause that stint_dealer_cause reports, or "". Valid until the
//  next call.
const char *stint_dealer_hint (const stint_dealer_t *self);

//  Returns an empty packet, and takes a packet back for reuse.
stint_packet_t *stint_dealer_packet (stint_dealer_t *self);
void stint_dealer_release (stint_dealer_t *self, stint_packet_t **packet_p);

//  ---------------------------------------------------------------------------------
//  Waiting in the program's own event loop

//  Keeps the changing descriptors of a connection in an epoll set, which has no other
//  members. Zeroed, apart from `epoll`, before the first call.

typedef struct {
    int epoll;         //  The set; borrowed
    int files [2];     //  Descriptors in the set
    int count;         //  Number of these descriptors
    int direct;        //  Direct connection of the dealer when they were added; -1: none
    bool writes;       //  Messages waited then for room in that connection
    uint64_t sockets;  //  Dealer's `sockets` at that time
    uint64_t session;  //  Dealer's `session` at that time
} stint_watch_t;

//  Ends a turn of a connection that the program's own loop waits for: sends heartbeats,
//  connects if necessary, and makes the set readable for news. Returns when the next turn
//  is due; until then, silence counts against the broker.
int64_t stint_dealer_watch (stint_dealer_t *self, stint_watch_t *watch);

//  Removes the descriptors from the set.
void stint_dealer_unwatch (stint_watch_t *watch);

#endif
