//  sim_standby: a second broker that applies the blocks of the first, and takes over
//  SPDX-License-Identifier: MPL-2.0
//
//  In some simulations the broker belongs to a cluster. When it dies, another broker
//  takes over without a replay of the whole journal, because its core has applied each
//  block when it was committed, as in cluster.c. The transfer of blocks between the
//  brokers is simulated separately, in sim_cluster.h.

#ifndef SIM_STANDBY_H
#define SIM_STANDBY_H

#include "tests/sim/sim_run.h"

//  Lets the second broker apply all committed blocks except the last one, and delete old
//  blocks.
void sim_standby_follow (sim_t *self);

//  Returns the core of the second broker when this broker takes over, or null if it has
//  not applied any block.
core_t *sim_standby_take (sim_t *self);

//  Sometimes writes a block without records, as a new leader of a cluster does first. The
//  caller makes the block durable, after it has checked the blocks that survived the last
//  crash.
void sim_standby_begin_term (sim_t *self);

//  Founds another cluster with a restored store, whose other brokers have empty ones. Like
//  cluster_bootstrap, writes its members behind the blocks of the store.
void sim_standby_found (sim_t *self);

//  Sometimes writes a change of the cluster's members into the journal.
void sim_standby_change (sim_t *self);

#endif
