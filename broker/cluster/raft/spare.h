//  spare: how many more brokers a cluster may lose
//  SPDX-License-Identifier: MPL-2.0
//
//  A cluster accepts tasks while its leader can store new blocks together with a majority.
//  A broker that runs does not count for that if its disk is full, if it still copies
//  earlier blocks, or if messages between it and the leader get lost, even in one
//  direction. It may still elect a leader, and keep one that it hears or that hears it: a
//  leader gives up only when it hears no majority. So the cluster goes on for certain only
//  if each member could store blocks that may stay the leader.

#ifndef BROKER_SPARE_H
#define BROKER_SPARE_H

#include "broker/cluster/raft/members.h"

typedef struct {
    bool votes;      //  Counts for majorities
    bool runs;       //  May elect a leader
    bool able;       //  Runs, and could store new blocks at once
    uint32_t hears;  //  A bit for each member that it has heard lately, and for itself
} spare_member_t;

//  Returns true when the members in `left`, a bit for each, can accept tasks.
bool spare_goes_on (const spare_member_t *list, uint32_t count, uint32_t left);

//  Returns true when they can also do so if they must first elect a leader.
bool spare_recovers (const spare_member_t *list, uint32_t count, uint32_t left);

//  Returns how many members may be lost, whichever they are, until no task is accepted.
uint32_t spare_count (const spare_member_t *list, uint32_t count);

#endif
