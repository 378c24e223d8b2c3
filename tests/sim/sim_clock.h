//  sim_clock: simulated clocks; checks that time spans do not depend on the wall clock
//  SPDX-License-Identifier: MPL-2.0

#ifndef SIM_CLOCK_H
#define SIM_CLOCK_H

#include "tests/sim/sim_run.h"

//  Sets the clock of a broker after the replay of its journal, like recover.c. The
//  simulated machine may also have restarted before.
void sim_clock_start (sim_t *self);

//  Passes the times of the clocks to the core, as broker.c does in each turn.
void sim_clock_tell (sim_t *self);

#endif
