//  sim_idle: a world in which clients pause for up to hours, at a group that is nearly full
//  SPDX-License-Identifier: MPL-2.0

#include "tests/sim/sim_idle.h"

#include "tests/sim/sim_flood.h"
#include "tests/sim/sim_truth.h"

#define PUSHES 200       //  Pushes of a world
#define HOUR_MS 3600000  //  Milliseconds of an hour

//  Runs all tasks to their end.

static void
s_work (sim_t *self)
{
    effects_t *effects = &self->broker.effects;
    sim_flood_turn (self);
    for (size_t index = 0; index < effects->count; index++) {
        if (effects->replies [index].command == STP_TASK)
            sim_flood_finish (self, &effects->replies [index]);
    }
    effects->count = 0;
}

void
sim_idle_live (sim_t *self)
{
    static const int64_t pauses_ms [] = {1, 1000, HOUR_MS / 2, 2 * HOUR_MS};
    uint32_t client = sim_flood_start (self);
    uint32_t worker = sim_flood_join (self, 1);
    core_t *core = self->broker.core;
    record_settings_t settings = {.max_tasks = 1 + sim_random (&self->chance, 4),
                                  .keep_results = 1000 * (uint64_t) HOUR_MS};
    core_set_group (core, "small", &settings);
    uint64_t batch = sim_flood_open_batch (self, client, "small");
    uint64_t accepted = 0;
    for (int pushes = 0; pushes < PUSHES; pushes++) {
        int64_t pause_ms = pauses_ms [sim_random (&self->chance, 4)];
        self->broker.now += pause_ms;
        core_arrives (core, worker, self->broker.now);
        sim_flood_task_t task = {.group = "small", .needs = "cpu=1", .new_producer = true};
        task.batch = sim_random (&self->chance, 4) ? batch : 0;
        bool taken = sim_flood_offer (self, client, accepted + 1, &task);
        accepted += taken;
        sim_story (self, "client", 0, "pushes to batch %lu after %ld ms: %s", task.batch,
                   pause_ms, taken ? "accepted" : "refused");
        //  An open batch keeps its results until it has been unused for an hour
        //  (concepts.md, "Retention")
        sim_predict (self, taken || task.batch || pause_ms < HOUR_MS, "S29",
                     "a push is refused, although no result is wanted");
        sim_promise (self, core_totals (core).tasks <= settings.max_tasks, "S12",
                     "a group holds more than its %lu tasks", settings.max_tasks);
        s_work (self);
    }
    const char *fault = core_audit_fault (core);
    sim_audit (self, !fault, "S14", "%s", fault);
}
