//  sim_fill: a world in which results fill a disk that never grows
//  SPDX-License-Identifier: MPL-2.0
//
//  In the other worlds a full disk gets room again by itself. Here only the operator makes
//  room, by dropping finished tasks whenever nothing moves. Tasks without a worker, large
//  or numerous, lie at the beginning of the journal, so compaction has to copy them first.
//  The world checks that each deletion becomes durable, and that all tasks end (L9); that
//  no task starts while a result waits (S16); and that no task runs twice (L2).
//
//  In a variant, the full disk is that of a standby, which holds a copy of the journal. A
//  deletion must make room there, although only the leader compacts (L9).
//
//  In others, a busy group fills the limits of the store and of the tasks many times over.

#ifndef SIM_FILL_H
#define SIM_FILL_H

#include "tests/sim/sim_run.h"

#define SIM_FILL_SEEDS 32  //  One seed in so many has this world
#define SIM_FILL_REST 13   //  The remainder of these seeds

void sim_fill_live (sim_t *sim);

//  Returns roomy limits for a world with few peers, which need no heartbeats.
state_limits_t sim_fill_limits (const sim_t *sim, uint64_t store_max);

//  Passes a message of one frame to the core.
void sim_fill_send (sim_t *sim, uint32_t session, stint_bytes_t frame);

//  Compacts the journal, and stores its blocks if they fit.
void sim_fill_store (sim_t *sim);

#endif
