//  schedule: decides which ready task goes to which waiting worker
//  SPDX-License-Identifier: MPL-2.0
//
//  A lane is the queue of the tasks of a group with the same key and priority. The lanes of
//  the highest priority go first and take turns; within a lane, tasks start in the order of
//  their numbers. Workers with free slots take turns, one task each, so that few tasks are
//  spread over many workers. The groups of a worker take turns too (weighted round robin):
//  however many tasks one group has, each other group gets its share of the workers that
//  serve both. The time to choose a task does not depend on the number of groups, workers
//  or tasks.

#ifndef BROKER_SCHEDULE_H
#define BROKER_SCHEDULE_H

#include "broker/core/policy/effects.h"
#include "broker/core/state/state.h"

#define SCHEDULE_QUANTUM 64  //  Tasks leased from a group before the next group's turn

//  Tasks that a group may give to a worker in one turn, for each unit of the group's
//  weight: one task for small workers, an eighth of a large worker's slots, so that
//  messages carry many tasks.
#define SCHEDULE_TURN_PART 8
#define SCHEDULE_TURN_MAX 64

//  Leases one ready task to a worker with a free slot, even if other tasks or workers are
//  before it.
void schedule_give (core_t *core, int64_t now, uint32_t task, uint32_t session,
                    effects_t *out);

//  Leases tasks while there are workers with free slots and room for replies. Returns true
//  when more tasks could be leased.
bool schedule_run (core_t *core, int64_t now, effects_t *out);

#endif
