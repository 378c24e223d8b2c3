//  sim_idle: a world in which clients pause for up to hours, at a group that is nearly full
//  SPDX-License-Identifier: MPL-2.0
//
//  The results of an open batch may be evicted only after an hour, which the other worlds
//  hardly reach. This one checks that the group stays within its limit (S12), and that a
//  push is accepted when every result has been unwanted for long enough (S29).

#ifndef SIM_IDLE_H
#define SIM_IDLE_H

#include "tests/sim/sim_run.h"

#define SIM_IDLE_SEEDS 256  //  One seed in so many has this world
#define SIM_IDLE_REST 45    //  The remainder of these seeds

void sim_idle_live (sim_t *self);

#endif
