//  sim_schedule: checks that each run of a simulated schedule pushes one task, in time
//  SPDX-License-Identifier: MPL-2.0

#ifndef SIM_SCHEDULE_H
#define SIM_SCHEDULE_H

#include "tests/sim/sim_run.h"

#define SIM_SCHEDULE_GROUP "eggs"  //  Group to which all schedules push

//  Returns true if a worker serves that group, too; after the last fault, all do.
bool sim_schedule_serves (const sim_t *self, uint64_t worker);

//  Checks a task that the core gives to a worker. Returns false if no schedule has pushed
//  it.
bool sim_schedule_given (sim_t *self, sim_said_t *said);

//  Lets a worker end such a task at once. Returns false for another task.
bool sim_schedule_done (sim_t *self, uint32_t peer, const sim_said_t *said);

#endif
