//  sim_stall: checks the behaviour of the broker while its disk does not respond
//  SPDX-License-Identifier: MPL-2.0

#include "tests/sim/sim_stall.h"

#include "broker/core/policy/disk_reserve.h"

#define STALL_US 200000  //  Only a commit that the nemesis has delayed takes so long

void
sim_stall_tell (sim_t *self)
{
    core_t *core = self->broker.core;
    bool slow = self->at [SIM_AT_DISK] - self->now > STALL_US;
    bool stalled = self->disk.committing && (slow || disk_is_stalled (core));
    disk_stall (core, stalled ? STALL_US / 1000 : 0);
    sim_audit (self, stalled || !disk_is_stalled (core), "L6",
               "the disk responds again, and the stall has not ended");
}

void
sim_stall_look (sim_t *self, uint64_t next_id, const sim_message_t *message)
{
    const core_t *core = self->broker.core;
    if (message->command == STP_PUSH && disk_is_stalled (core))
        sim_promise (self, core->next_id == next_id, "S16",
                     "task %lu is taken though the disk does not respond", next_id);
}

void
sim_stall_ran (sim_t *self, uint64_t running)
{
    const core_t *core = self->broker.core;
    sim_predict (self, !disk_is_stalled (core) || core_totals (core).running <= running,
                 "S16", "a task has started though the disk does not respond");
}
