//  sim_lease: a world in which consumers take, renew and end timed leases
//  SPDX-License-Identifier: MPL-2.0
//
//  The world uses the broker of sim_gateway.h, so each request has a session of its own,
//  and the broker crashes and compacts its journal. It checks these promises:
//
//    S43  A confirmed lease holds until its time: nobody else gets the task, and its
//         receipt works. A repeated take gets the same leases. A lease ends after its time,
//         and a confirmed end is final.
//    S44  A take gets a task of an order only together with all earlier unfinished ones.

#ifndef SIM_LEASE_H
#define SIM_LEASE_H

#include "tests/sim/sim_run.h"

//  Runs the world, after the one that the seed has chosen.
void sim_lease_live (sim_t *self);

#endif
