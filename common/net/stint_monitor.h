//  stint_monitor: explains why a DEALER socket does not reach its broker
//  SPDX-License-Identifier: MPL-2.0
//
//  libzmq connects in the background, and reports neither an unreachable broker nor a
//  refused key nor a wrong address to the caller. A stint_monitor reads the events of
//  libzmq's socket monitor, and derives from them the state of the connection and a
//  sentence for users. Use it only in the thread that owns the socket.

#ifndef STINT_MONITOR_H
#define STINT_MONITOR_H

#include "common/net/stint_key.h"
#include "common/net/stint_pulse.h"

#define STINT_CAUSE_MAX 512  //  Bytes of a cause, with its null
#define STINT_HINT_MAX 256   //  Bytes of a hint, with its null

typedef struct stint_monitor stint_monitor_t;

typedef enum {
    STINT_LINK_TRYING,  //  Neither connected nor failed so far
    STINT_LINK_UP,      //  Connected, and the handshake (with keys, if any) has succeeded
    STINT_LINK_FAILED,  //  The last attempt to connect failed
    STINT_LINK_LOST     //  The connection was up and has ended
} stint_link_t;

//  Watches a socket that will connect to an endpoint with a key, or without a key if `key`
//  has no public key. Call stint_monitor_new before zmq_connect. Borrows the context and
//  the socket, and copies all other arguments. Returns null if the process has no file
//  descriptor left.
stint_monitor_t *stint_monitor_new (void *context, void *socket, const char *endpoint,
                                    const stint_key_t *key);

//  Stops watching and sets the caller's pointer to null. Call stint_monitor_destroy before
//  the socket is closed.
void stint_monitor_destroy (stint_monitor_t **self_p);

//  Returns the libzmq socket that is readable when stint_monitor_poll has new events; use
//  this socket only for zmq_poll.
void *stint_monitor_socket (stint_monitor_t *self);

//  Processes new events without waiting, and returns the state of the connection. libzmq
//  may retry a failed connection (ZMQ_RECONNECT_IVL) and succeed later, but after
//  STINT_ERR_DENIED and STINT_ERR_PROTOCOL only a new socket can connect.
stint_link_t stint_monitor_poll (stint_monitor_t *self);

//  Returns the stint_pulse_t that detects traffic on the current connection. Without a
//  connection, the stint_pulse_t detects nothing. Valid until the monitor is destroyed.
stint_pulse_t *stint_monitor_pulse (stint_monitor_t *self);

//  Processes new events and returns how many connections of the socket have ended so far.
//  When this number has changed, the socket has a new connection.
uint64_t stint_monitor_ended (stint_monitor_t *self);

//  Returns the kind of the failure: STINT_OK if connected, STINT_ERR_UNREACHABLE,
//  STINT_ERR_DENIED (the keys do not match) or STINT_ERR_PROTOCOL (the peer is not a broker
//  of a supported version).
stint_status_t stint_monitor_status (const stint_monitor_t *self);

//  Returns one sentence for users that describes the failure; "" if connected. During the
//  first attempt to connect, returns the message for an attempt that takes too long. Valid
//  until the next call.
const char *stint_monitor_cause (stint_monitor_t *self);

//  Returns true while no address was found for the host name. The host may have an address
//  of the other IP version (see stint_socket_connect).
bool stint_monitor_nameless (const stint_monitor_t *self);

//  Returns one line of advice for users, or "". Valid until the next call.
const char *stint_monitor_hint (const stint_monitor_t *self);

//  Returns true if retrying cannot help: the keys do not match, or the peer is not a
//  broker.
bool stint_monitor_final (const stint_monitor_t *self);

#endif
