//  stint_pulse: detects bytes that arrive on a connection before their message is complete
//  SPDX-License-Identifier: MPL-2.0
//
//  libzmq delivers only whole messages, and while a large message arrives, the heartbeats
//  of the peer wait behind it. On a slow line this may take so long that the peer would
//  count as lost. When no message has arrived for one heartbeat interval, stint_pulse
//  therefore checks whether bytes arrive on the connection, whose descriptor libzmq's
//  monitor reports.
//
//  For tcp the kernel reports when the last bytes arrived. For ipc, which ssh may forward
//  over a slow line, the kernel reports only that bytes have moved in either direction, so
//  the first check after a message was sent is ignored.

#ifndef STINT_PULSE_H
#define STINT_PULSE_H

#include "common/net/stint_peer.h"

#include <sys/types.h>

typedef struct {
    int file;           //  Descriptor of the connection; -1: none
    ino_t node;         //  Inode number of the socket, to detect a reused descriptor
    int watch;          //  Epoll descriptor that reports traffic; -1: none yet
    int64_t looked_at;  //  Time of the last check
} stint_pulse_t;

//  Start without a connection, set the connection to check, and forget this connection.
void stint_pulse_start (stint_pulse_t *self);
void stint_pulse_begin (stint_pulse_t *self, int file);
void stint_pulse_end (stint_pulse_t *self);

//  Returns the time when the connection must be checked next, or INT64_MAX without a
//  connection.
int64_t stint_pulse_due (const stint_pulse_t *self, const stint_peer_t *peer);

//  Checks the connection if a check is due. If bytes have arrived, the peer is treated as
//  if it had sent a message.
void stint_pulse_look (stint_pulse_t *self, stint_peer_t *peer, int64_t now);

#endif
