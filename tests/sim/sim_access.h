//  sim_access: the keys of a simulated cluster, in the folders of its machines
//  SPDX-License-Identifier: MPL-2.0

#ifndef SIM_ACCESS_H
#define SIM_ACCESS_H

#include "tests/sim/sim_run.h"

//  Simulates the keys of one cluster, derived from the seed, and reports the first broken
//  promise.
void sim_access_live (sim_t *sim, uint64_t seed);

#endif
