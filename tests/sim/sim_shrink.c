//  sim_shrink: reduces a failing run to its essential acts, and prints it
//  SPDX-License-Identifier: MPL-2.0
//
//  Reduces a failing simulation to the actions that cause the failure, by delta debugging
//  (Zeller and Hildebrandt, 2002). Repeats the simulation without half, a quarter and
//  smaller parts of the actions (acts) of clients, workers and fault injectors, and
//  leaves these actions out if a check of the same kind and rule still fails. Each action
//  has random numbers of its own, so leaving out an action does not change the others.
//  Actions after the failure are left out first.

#include "tests/sim/sim_shrink.h"

#include <stdio.h>
#include <string.h>
#include <time.h>

#define TRIES_MAX 3000   //  Most worlds to try for one failure
#define SECONDS_MAX 120  //  Most time for them

typedef struct {
    sim_t *world;
    const sim_plan_t *plan;
    sim_failure_t failure;  //  Failure of the whole run
    uint32_t acts;          //  Number of all acts
    uint32_t tries;         //  Number of worlds tried
    time_t until;           //  When the search ends
} s_shrink_t;

//  Leaves out a range of actions, or restores them if `mute` is false. The actions of all
//  clients, workers and fault injectors are numbered one after another, beginning with
//  those of actor 0.

static void
s_mute (s_shrink_t *self, uint32_t from, uint32_t until, const uint32_t *counts, bool mute)
{
    uint32_t first = 0;
    for (uint32_t actor = 0; actor < SIM_ACTORS; actor++) {
        uint32_t behind = first + counts [actor];
        for (uint32_t act = from > first ? from : first; act < until && act < behind;
             act++) {
            uint8_t *byte = &self->world->muted [actor][(act - first) / 8];
            uint8_t bit = (uint8_t) (1u << (act - first) % 8);
            *byte = (uint8_t) (mute ? *byte | bit : *byte & ~bit);
        }
        first = behind;
    }
}

//  Leaves out all actions of each actor after its first `counts` actions.

static void
s_mute_rest (sim_t *world, const uint32_t *counts)
{
    for (uint32_t actor = 0; actor < SIM_ACTORS; actor++) {
        for (uint32_t act = counts [actor]; act < SIM_ACTS; act++)
            world->muted [actor][act / 8] |= (uint8_t) (1u << act % 8);
    }
}

static bool
s_still_breaks (s_shrink_t *self)
{
    self->tries++;
    bool well = sim_guarded (self->world, self->plan);
    const sim_failure_t *failure = &self->world->failure;
    return !well && failure->kind == self->failure.kind
           && strcmp (failure->rule, self->failure.rule) == 0;
}

static bool
s_may_try (const s_shrink_t *self)
{
    return self->tries < TRIES_MAX && time (NULL) < self->until;
}

static void
s_shrink (s_shrink_t *self, const uint32_t *counts)
{
    static uint8_t kept [SIM_ACTORS][SIM_ACTS / 8];
    for (uint32_t part = self->acts / 2; part > 0 && s_may_try (self);) {
        bool shorter = false;
        for (uint32_t from = 0; from < self->acts && s_may_try (self); from += part) {
            memcpy (kept, self->world->muted, sizeof kept);
            s_mute (self, from, from + part, counts, true);
            if (memcmp (kept, self->world->muted, sizeof kept) == 0)
                continue;
            if (s_still_breaks (self))
                shorter = true;
            else
                memcpy (self->world->muted, kept, sizeof kept);
        }
        if (part > 1 || !shorter)
            part /= 2;
    }
}

void
sim_shrink (sim_t *world, const sim_plan_t *plan)
{
    s_shrink_t self = {world, plan, world->failure, 0, 0, time (NULL) + SECONDS_MAX};
    uint32_t counts [SIM_ACTORS];
    for (uint32_t actor = 0; actor < SIM_ACTORS; actor++) {
        counts [actor] = world->acts [actor] < SIM_ACTS ? world->acts [actor] : SIM_ACTS;
        self.acts += counts [actor];
    }
    uint64_t events = world->world_events;
    s_mute_rest (world, counts);
    if (self.acts > 0)
        s_shrink (&self, counts);
    uint32_t left = 0;
    for (uint32_t actor = 0; actor < SIM_ACTORS; actor++) {
        for (uint32_t act = 0; act < counts [actor]; act++)
            left += !(world->muted [actor][act / 8] & 1u << act % 8);
    }
    printf ("sim: seed %lu: %u acts and %lu events made shorter to %u acts, in %u tries\n",
            plan->seed, self.acts, events, left, self.tries);
    world->tracing = true;
    bool well = sim_guarded (world, plan);
    world->tracing = false;
    printf ("sim: the run ends at event %lu%s\n", world->world_events,
            well ? ", and has not failed again" : "");
    const sim_failure_t *failure = well ? &self.failure : &world->failure;
    sim_failure_print (failure, plan->seed, stdout);
    printf ("sim: %s\n", sim_kind_advice (failure->kind));
    memset (world->muted, 0, sizeof world->muted);
}
