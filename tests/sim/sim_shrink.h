//  sim_shrink: reduces a failing run to its essential acts, and prints it
//  SPDX-License-Identifier: MPL-2.0

#ifndef SIM_SHRINK_H
#define SIM_SHRINK_H

#include "tests/sim/sim_run.h"

//  Runs a simulation like sim_live, and also reports a failed assertion, a signal or an
//  endless loop of the tested code as a crash. Returns true if nothing has failed.
bool sim_guarded (sim_t *world, const sim_plan_t *plan);

//  Finds the shortest simulation that still fails in the same way, and prints its events,
//  the failure, and what to do about it.
void sim_shrink (sim_t *world, const sim_plan_t *plan);

#endif
