//  sim_pause: checks that no task of a paused batch starts
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/apply/pause.h"
#include "tests/sim/sim_truth.h"

void
sim_pause_given (sim_t *self, const reply_t *reply)
{
    const core_t *core = self->broker.core;
    uint32_t slot = tasks_find (&core->tasks, reply->id);
    const sim_truth_t *truth = sim_truth_of (self, reply->id);
    if (truth && truth->aside)
        sim_seen (self, RARE_BATCH_PAUSED);
    sim_promise (self, !slot || !pause_holds (core, slot), "S12",
                 "task %lu is given out, and its batch is paused", reply->id);
}

//  Records which tasks were set aside for a paused batch, because later tasks may start
//  before them (PROTOCOL.md, "Paused batches").

void
sim_pause_run (sim_t *self)
{
    const batch_pool_t *batches = &self->broker.core->batches.batches;
    const task_t *tasks = self->broker.core->tasks.tasks.pool;
    for (uint32_t slot = 1; slot <= batches->used; slot++) {
        uint32_t task = batches->pool [slot].pause.aside.head;
        for (; batches->pool [slot].id && task; task = tasks [task].member.next) {
            sim_truth_t *truth = sim_truth_of (self, tasks [task].id);
            if (truth)
                truth->aside = true;
        }
    }
}
