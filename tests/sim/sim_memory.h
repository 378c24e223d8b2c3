//  sim_memory: gives some simulated brokers a memory budget that they reach
//  SPDX-License-Identifier: MPL-2.0

#ifndef SIM_MEMORY_H
#define SIM_MEMORY_H

#include "tests/sim/sim_run.h"

//  Gives the plan of every eighth world a budget.
void sim_memory_plan (sim_plan_t *plan);

//  Tells the core the size of its process, at the start of each turn. When the faults have
//  ended, the broker gets all the memory that it needs.
void sim_memory_tell (sim_t *self);

//  Returns true if the budget may require an eviction when `tasks` tasks are added.
bool sim_memory_is_short (const core_t *core, uint32_t tasks);

//  Called before and after each message and each run of the core (`message` is null). Check
//  that no push is accepted beyond the budget, and that the store could be opened again.
void sim_memory_before (const sim_t *self, const sim_message_t *message);
void sim_memory_after (sim_t *self);

#endif
