//  sim_clock: simulated clocks; checks that time spans do not depend on the wall clock
//  SPDX-License-Identifier: MPL-2.0
//
//  These checks compare the clock of a simulated broker with the true time of the
//  simulation. A restarted broker must continue its own time as if it had never stopped,
//  even if the wall clock was changed. Only after a restart of the machine does the
//  broker need the wall clock to measure how long it was down; the simulated wall clock
//  is correct at these times. In a cluster, the next leader may run on another machine,
//  whose wall clock differs, and continues with the time that the last leader has told it.

#include "tests/sim/sim_clock.h"

#include "broker/core/policy/own_clock.h"
#include "broker/core/state/state.h"

#include <stdlib.h>

#define WALL_AT 1000000000  //  Milliseconds shown by the wall clock at the start of a world
#define SKEW_MS 5000        //  Most that the wall clocks of two machines differ
#define UNKNOWN_MS ((int64_t) 1 << 40)  //  The broker's time may be anything
#define SLACK_MS 20  //  Time may be ahead of a journal that has just ended

static stint_clocks_t
s_clocks (const sim_t *self)
{
    int64_t now = self->now / 1000;
    return (stint_clocks_t){.boot = self->clock.boot,
                            .up = now - self->clock.boot_at,
                            .wall = WALL_AT + now + self->wall_step};
}

//  Checks that the broker has measured the same time span as the simulation.

static void
s_judge (sim_t *self, int64_t now, bool new_boot)
{
    sim_clock_t *last = &self->clock;
    const core_t *core = self->broker.core;
    int64_t passed = now - last->now;
    int64_t truth = self->now / 1000 - last->at;
    sim_audit (self, now > core->replayed_until, "S16",
               "the broker's time goes back, from %ld to %ld", core->replayed_until, now);
    //  After a reboot, or without durable readings of the clocks, the wall clock measures
    //  the downtime, to within a second (PROTOCOL.md, "Restart of the broker")
    if (last->block == 0 || last->block > self->disk.durable) {
        last->unsure += UNKNOWN_MS;  //  The last times of the clocks were not durable
        return;
    }
    last->unsure += !new_boot                       ? SLACK_MS
                    : last->step == self->wall_step ? 1000 + SLACK_MS
                                                    : UNKNOWN_MS;
    if (!new_boot)
        sim_promise (self, labs (passed - truth) <= SLACK_MS, "S16",
                     "the broker was away for %ld ms, and counts %ld", truth, passed);
    else if (last->step == self->wall_step)
        sim_promise (self, labs (passed - truth) <= 1000 + SLACK_MS, "S16",
                     "the machine was away for %ld ms, and the broker counts %ld", truth,
                     passed);
}

//  Lets another machine of a cluster lead. Returns the time that the last leader has told
//  it, which was a moment on its way.

static int64_t
s_change_machine (sim_t *self)
{
    const sim_clock_t *last = &self->clock;
    int64_t told = last->now + self->now / 1000 - last->at;
    self->clock.boot += 1000;
    self->clock.boot_at = self->now / 1000 - (int64_t) sim_random (&self->chance, 99999);
    self->wall_step += (int64_t) sim_random (&self->chance, 2 * SKEW_MS) - SKEW_MS;
    sim_seen (self, RARE_CLUSTER_CLOCK);
    sim_story (self, "clock", 0, "is that of another machine");
    return told - (int64_t) sim_random (&self->chance, SLACK_MS);
}

void
sim_clock_start (sim_t *self)
{
    sim_broker_t *broker = &self->broker;
    bool first = self->disk.epoch == 1;
    bool boots = self->plan.faults [SIM_CLOCK] && sim_random (&self->chance, 4) == 0;
    if (first)
        self->clock = (sim_clock_t){.boot = 1};
    else if (boots) {
        self->clock.boot++;
        self->clock.boot_at = self->now / 1000 - 10;
        sim_story (self, "clock", 0, "of the machine begins anew");
    }
    bool changes = self->plan.standby && !first && sim_random (&self->chance, 2);
    int64_t told = changes ? s_change_machine (self) : 0;
    stint_clocks_t clocks = s_clocks (self);
    int64_t earliest = broker->core->replayed_until + 1;
    if (earliest > clocks.wall)
        sim_seen (self, RARE_CLOCK_BACK);
    if (clocks.wall > earliest + 600000 && earliest > 1)
        sim_seen (self, RARE_CLOCK_AHEAD);
    int64_t now = own_clock_resume (broker->core, &clocks, told);
    if (!first)
        s_judge (self, now, boots && !told);
    broker->offset = now - self->now / 1000;
    broker->now = broker->waits_at = now;
}

void
sim_clock_tell (sim_t *self)
{
    sim_clock_t *last = &self->clock;
    core_t *core = self->broker.core;
    stint_clocks_t clocks = s_clocks (self);
    own_clock_tell (core, self->broker.now, &clocks);
    last->now = self->broker.now;
    last->at = self->now / 1000;
    last->step = self->wall_step;
    last->block = core->clock.kept.block;
}
