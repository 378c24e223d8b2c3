//  stint_peer: heartbeat timers of one connection (Paranoid Pirate pattern)
//  SPDX-License-Identifier: MPL-2.0
//
//  The stint_peer functions read no clock: the time is an argument, in milliseconds of a
//  monotonic clock. The heartbeats follow the Paranoid Pirate pattern (ZeroMQ guide,
//  chapter 4; RFC 6), with three additions: any message counts as a heartbeat, both sides
//  send heartbeats, and a side that was itself suspended does not count that time against
//  its peer.

#ifndef STINT_PEER_H
#define STINT_PEER_H

#include "common/stint.h"

//  `make tables` copies these times into the packages for Python and Node.

#define STINT_HEARTBEAT_MS 1000     //  Default interval between two heartbeats
#define STINT_LIVENESS 3            //  Default number of heartbeats that may be missed
#define STINT_HEARTBEAT_MIN 10      //  Shortest interval that a peer adopts
#define STINT_HEARTBEAT_MAX 600000  //  Longest interval that a peer adopts
#define STINT_LIVENESS_MAX 1000     //  Most missed heartbeats that a peer adopts
#define STINT_TIMEOUT_MS 5000       //  Default time that a call waits for its answer
#define STINT_RECONNECT_MS 200      //  First wait before a new connection
#define STINT_RECONNECT_MAX 8000    //  Longest wait before a new connection
#define STINT_ELECTION_WAITS 2  //  Most times that the wait doubles while standbys answer
#define STINT_CONNECT_MS 1000   //  First wait for a connection if there are other brokers

//  Time in which all peers reach a restarted broker: more than the longest wait with its
//  jitter.
#define STINT_RECONNECTED_MS (STINT_RECONNECT_MAX * 5 / 4)

typedef struct {
    int64_t heard_at;       //  Time when the last message arrived from the peer
    int64_t sent_at;        //  Time when the last message was sent to the peer
    uint32_t heartbeat_ms;  //  Interval between two heartbeats
    uint32_t liveness;      //  Heartbeats that may be missed
} stint_peer_t;

//  Starts the timers as if a message had just arrived and another had just been sent.
void stint_peer_start (stint_peer_t *self, int64_t now, uint32_t heartbeat_ms,
                       uint32_t liveness);

//  Adopts the heartbeat interval and the liveness that the broker announced. A heartbeat
//  interval or liveness out of range is ignored.
void stint_peer_adopt (stint_peer_t *self, uint64_t heartbeat_ms, uint64_t liveness);

//  Record the time of a message that was received from the peer, or sent to the peer.
void stint_peer_heard (stint_peer_t *self, int64_t now);
void stint_peer_sent (stint_peer_t *self, int64_t now);

//  Returns the time when the next heartbeat must be sent, if no other message is sent
//  before.
int64_t stint_peer_beat_at (const stint_peer_t *self);

//  Returns the time when the peer counts as lost, if no message arrives before.
int64_t stint_peer_gone_at (const stint_peer_t *self);

//  A worker that holds tasks must replace a TCP connection that a gateway has forgotten
//  before its broker gives it up. So the worker uses these times, not those above. It
//  answers a message with a heartbeat unless it has just sent something, so that both sides
//  count from the same moment, and it reconnects one interval before the time-out.
int64_t stint_peer_early_beat_at (const stint_peer_t *self);
int64_t stint_peer_early_gone_at (const stint_peer_t *self);

//  Extends the peer's deadlines by the time that this process was suspended.
void stint_peer_forgive (stint_peer_t *self, int64_t stall_ms);

//  Returns the wait before the next attempt to connect, in milliseconds. The wait doubles
//  with each failed attempt from STINT_RECONNECT_MS to STINT_RECONNECT_MAX, and `chance`
//  (any random number) changes it by up to a fifth, so that a thousand peers do not
//  reconnect at the same moment.
int64_t stint_peer_backoff (uint32_t failed, uint64_t chance);

#endif
