//  sim_memory: gives some simulated brokers a memory budget that they reach
//  SPDX-License-Identifier: MPL-2.0
//
//  Each recovery and each standby also checks that the store fits the budget (S14).

#include "tests/sim/sim_memory.h"

#include "broker/core/policy/memory_budget.h"
#include "broker/core/state/footprint.h"
#include "tests/sim/sim_children.h"

#define SURGE_MS 20000      //  Length of a phase in which the process may be too large
#define MESSAGE_BYTES 8192  //  Most bytes that a message adds besides its tasks
#define TASK_BYTES 1024     //  Most bytes that a task adds

static struct {
    uint64_t used;     //  Use of the budget before the message
    uint64_t next_id;  //  Number of the next task then
    bool pushes;       //  The message is a push of tasks that are no children
} s_before;

void
sim_memory_plan (sim_plan_t *plan)
{
    uint64_t chance = stint_index_mix (~(plan->seed % SIM_VARIANT_STEP));
    if (chance % 8 != 0)
        return;
    plan->limits.tables_max = 64000 + (chance >> 8) % 3 * 16000;
    plan->limits.tasks = 256;
    plan->limits.notes = 2;
    plan->limits.pasts = 4;
}

//  In every third phase, the process has up to an eighth more than the tables may have.

void
sim_memory_tell (sim_t *self)
{
    core_t *core = self->broker.core;
    if (self->calm) {
        self->plan.limits.tables_max = core->limits.tables_max = 0;
        if (self->standby.core)
            self->standby.core->limits.tables_max = 0;
    }
    uint64_t chance =
        stint_index_mix (self->plan.seed + (uint64_t) self->broker.now / SURGE_MS);
    uint64_t surge = chance % 3 ? 0 : core->limits.tables_max * (5 + (chance >> 8) % 5) / 8;
    uint64_t resident = MEMORY_BASE + journal_totals (core->journal).memory + surge;
    memory_budget_tell (core, self->broker.now, resident);
    if (!memory_budget_has_tasks (core, MEMORY_FOR_PUSH, 1, 0))
        sim_seen (self, RARE_MEMORY_FULL);
}

//  With so small a budget, evictions begin at half of it (operations.md, "The memory
//  budget").

bool
sim_memory_is_short (const core_t *core, uint32_t tasks)
{
    uint64_t most = core->limits.tables_max;
    uint64_t more = MESSAGE_BYTES + (uint64_t) tasks * TASK_BYTES;
    return most > 0
           && (footprint_of (core) + more > most / 2 || core->memory.surplus > 0
               || core->batches.batches.count * sizeof (batch_t) > most / 8);
}

void
sim_memory_before (const sim_t *self, const sim_message_t *message)
{
    const core_t *core = self->broker.core;
    s_before.used = memory_budget_used (core);
    s_before.next_id = core->next_id;
    //  Children are refused later than other tasks (operations.md, "The memory budget")
    s_before.pushes = message && message->command == STP_PUSH
                      && !sim_children_owner (self, message->batch);
}

void
sim_memory_after (sim_t *self)
{
    const core_t *core = self->broker.core;
    uint64_t most = core->limits.tables_max;
    if (most == 0)
        return;
    sim_predict (
        self, !s_before.pushes || core->next_id == s_before.next_id || s_before.used < most,
        "S12", "a push was taken with %lu of %lu bytes in use", s_before.used, most);
    sim_audit (self, footprint_durable (core) <= most + most / 4, "S12",
               "the tables have %lu bytes, which a budget of %lu cannot open",
               footprint_durable (core), most);
}
