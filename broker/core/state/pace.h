//  pace: adapts the heartbeat interval to the number of peers
//  SPDX-License-Identifier: MPL-2.0
//
//  Ten thousand idle peers with a heartbeat and its answer each second take a fifth of a
//  core. So the interval between heartbeats grows with the number of peers, to limit the
//  heartbeats in a second, and the time after which a silent peer is lost grows with it.
//  Nomad's servers adapt their heartbeat interval in the same way.
//
//  A change of the heartbeat interval takes effect in steps. Until all peers know the new
//  interval, the broker sends heartbeats at the shorter interval, and waits for silent
//  peers as long as the longer interval allows. After a change to a shorter interval, the
//  broker waits as long as the old interval allows until the old time-out has passed once
//  more. Only one change is in progress at a time.

#ifndef BROKER_PACE_H
#define BROKER_PACE_H

#include <stdbool.h>
#include <stdint.h>

#define PACE_NEVER INT64_MAX

typedef struct {
    uint32_t base_ms;    //  Interval for few peers
    uint32_t liveness;   //  Heartbeats that a peer may miss
    uint32_t beats_max;  //  Most heartbeats a second in each direction; 0: no limit
    uint32_t told_ms;    //  Interval that peers are told
    uint32_t beat_ms;    //  Interval of the broker's heartbeats
    uint32_t heard_ms;   //  Longest interval at which peers may still send
    bool changing;       //  Some peers do not know the new interval yet
    int64_t calm_at;     //  When heard_ms becomes told_ms; PACE_NEVER: both are equal
} pace_t;

//  pace_start sets the first heartbeat interval, for a number of peers.
void pace_init (pace_t *self, uint32_t base_ms, uint32_t liveness, uint32_t beats_max);
void pace_start (pace_t *self, uint32_t peers);

//  Adapts the heartbeat interval to the number of peers. Returns true when the interval
//  changes: the caller then tells all peers, and calls pace_told.
bool pace_follow (pace_t *self, uint32_t peers, int64_t now);
void pace_told (pace_t *self, int64_t now);

//  Extends the time-outs by a time in which the broker itself was stalled.
void pace_forgive (pace_t *self, int64_t stall_ms);

//  Returns after how many milliseconds a silent peer is lost.
int64_t pace_patience (const pace_t *self);

#endif
