//  sim_flood: a world in which small tasks never end, and a few large ones want their turn
//  SPDX-License-Identifier: MPL-2.0

#include "tests/sim/sim_flood.h"

#include "tests/sim/core_audit.h"

#include <stdio.h>
#include <string.h>

#define WORKERS_MAX 3
#define SLOTS_MAX 16
#define LARGE_MAX 3  //  Most large tasks
#define LONG 30      //  A long task takes so many times as long as the others

//  The run times of small tasks, around the world's usual time.

typedef enum {
    EQUAL,        //  The usual time, give or take a tenth
    UNIFORM,      //  Up to twice the usual time
    EXPONENTIAL,  //  Without memory, up to ten times the usual time
    RARE_LONG,    //  One in fifty is long, and nothing tells which
    TWO_KINDS,    //  Long tasks have other needs and a time limit, and always wait, too
    HUNG,  //  The task before the first large one takes ten times as long as a long one
    SHAPES
} s_shape_t;

static const char *const s_shapes [SHAPES] = {"equal",     "uniform",   "exponential",
                                              "rare-long", "two-kinds", "hung"};

//  A running task.

typedef struct {
    reply_t given;  //  The reply that has started it
    int64_t until;  //  When it ends
    uint32_t cpu;   //  What it takes
} s_run_t;

typedef struct {
    sim_t *sim;
    s_shape_t shape;
    int64_t usual_ms;            //  Usual run time
    uint32_t slots;              //  Slots, and "cpu", of each worker
    uint32_t workers;            //  Number of workers
    uint32_t first;              //  Session of the first worker; the others follow
    uint32_t client;             //  Session of the client
    uint64_t pushed;             //  Number of the last task
    uint32_t larges;             //  Number of large tasks
    uint64_t large;              //  Number of the first one; 0: they are not pushed yet
    uint32_t started;            //  Large tasks that have started
    int64_t large_at;            //  When they are pushed
    bool hung;                   //  The task that hangs has started
    int64_t idle [WORKERS_MAX];  //  Unused "cpu" times milliseconds since `large_at`
    int64_t reserved_ms;         //  Time for which workers were reserved
    int64_t reserved_idle;       //  Their unused "cpu" times milliseconds meanwhile
    s_run_t runs [WORKERS_MAX * SLOTS_MAX];  //  Running tasks
    uint32_t running;                        //  Number of them
} s_flood_t;

static int64_t
s_draw (s_flood_t *self, int64_t limit)
{
    return (int64_t) sim_random (&self->sim->chance, (uint64_t) limit);
}

static int64_t
s_small_ms (s_flood_t *self)
{
    int64_t usual = self->usual_ms;
    int64_t span = usual - usual / 10 + s_draw (self, usual / 5 + 1);
    if (self->shape == UNIFORM)
        return 1 + s_draw (self, 2 * usual);
    if (self->shape == EXPONENTIAL) {
        int64_t tenths = 1;
        while (tenths < 100 && s_draw (self, 10) > 0)
            tenths++;
        return tenths * usual / 10;
    }
    if (self->shape == HUNG && !self->hung
        && self->sim->broker.now + 2 * usual >= self->large_at) {
        self->hung = true;
        return 10 * LONG * usual;
    }
    return self->shape == RARE_LONG && s_draw (self, 50) == 0 ? LONG * usual : span;
}

//  Returns the longest wait that the large tasks may have. Rules 1 and 2 of backfill.h give
//  less than 45 times the longest small task for each. Long tasks whose time is known must
//  cost only their own time, because others fill the gap.

static int64_t
s_bound_ms (const s_flood_t *self)
{
    static const int64_t usuals [SHAPES] = {[EQUAL] = 20,
                                            [UNIFORM] = 45 * 2,
                                            [EXPONENTIAL] = 45 * 10,
                                            [RARE_LONG] = 45 * LONG,
                                            [TWO_KINDS] = 20 + 3 * LONG,
                                            [HUNG] = 10 * LONG + 45 * 2};
    return self->larges * (usuals [self->shape] * self->usual_ms + 2000);
}

static void
s_push (s_flood_t *self, sim_flood_task_t task)
{
    sim_flood_push (self->sim, self->client, ++self->pushed, &task);
}

static void
s_push_small (s_flood_t *self, bool slow)
{
    s_push (self, (sim_flood_task_t){.group = "small",
                                     .needs = slow ? "cpu=1 slow" : "cpu=1",
                                     .time_limit =
                                         slow ? (uint64_t) (LONG * self->usual_ms) : 0});
}

static void
s_push_large (s_flood_t *self)
{
    self->large = self->pushed + 1;
    for (uint32_t index = 0; index < self->larges; index++) {
        char needs [16];
        snprintf (needs, sizeof needs, "cpu=%u", self->slots - (index == 2));
        s_push (self, (sim_flood_task_t){.group = s_draw (self, 2) ? "small" : "large",
                                         .needs = needs});
    }
    sim_story (self->sim, "client", 0, "pushes %u large tasks", self->larges);
}

//  Starts the task of a reply, and pushes another one of the same kind if it is small.

static void
s_start (s_flood_t *self, const reply_t *given)
{
    const need_row_t *row = row_need (self->sim->broker.core, given->state);
    s_run_t *run = &self->runs [self->running++];
    bool slow = row->need.count > 1;
    *run = (s_run_t){.given = *given, .cpu = (uint32_t) row->need.words [0].amount};
    run->until = self->sim->broker.now
                 + (run->cpu > 1 ? self->usual_ms
                    : slow       ? LONG * self->usual_ms - 1 - s_draw (self, self->usual_ms)
                                 : s_small_ms (self));
    self->started += run->cpu > 1;
    if (run->cpu == 1)
        s_push_small (self, slow);
    else
        sim_story (self->sim, "broker", 0, "starts the large task %lu", given->id);
}

static void
s_turn (s_flood_t *self)
{
    effects_t *effects = &self->sim->broker.effects;
    for (bool any = true; any; effects->count = 0) {
        sim_flood_turn (self->sim);
        any = false;
        for (size_t index = 0; index < effects->count; index++) {
            if (effects->replies [index].command != STP_TASK)
                continue;
            s_start (self, &effects->replies [index]);
            any = true;
        }
    }
}

//  Lets the time pass until `at`, and counts what the workers leave unused meanwhile.

static void
s_pass (s_flood_t *self, int64_t at)
{
    sim_t *sim = self->sim;
    int64_t span = at - sim->broker.now;
    for (uint32_t worker = 0; self->large && worker < self->workers; worker++) {
        int64_t unused = self->slots;
        for (uint32_t index = 0; index < self->running; index++)
            unused -= self->runs [index].given.session == self->first + worker
                          ? self->runs [index].cpu
                          : 0;
        self->idle [worker] += unused * span;
        if (sim->broker.core->sessions.offers [self->first + worker].kept_for) {
            self->reserved_ms += span;
            self->reserved_idle += unused * span;
        }
    }
    sim->broker.now = at;
    sim->now += span * 1000;
}

//  Goes to the next event: the end of a task, the push of the large tasks, or the time that
//  the core has asked for.

static void
s_step (s_flood_t *self)
{
    sim_t *sim = self->sim;
    int64_t at = core_deadline (sim->broker.core);
    for (uint32_t index = 0; index < self->running; index++)
        at = stint_clock_earlier (at, self->runs [index].until);
    s_pass (self, self->large ? at : stint_clock_earlier (at, self->large_at));
    if (!self->large && sim->broker.now >= self->large_at)
        s_push_large (self);
    for (uint32_t index = 0; index < self->running; index++) {
        if (self->runs [index].until > sim->broker.now)
            continue;
        sim_flood_finish (sim, &self->runs [index].given);
        self->runs [index] = self->runs [--self->running];
        break;
    }
    s_turn (self);
    sim->counts.events++;
    sim->world_events++;
}

static void
s_judge_use (const s_flood_t *self)
{
    int64_t waited = self->sim->broker.now - self->large_at, idle = 0;
    for (uint32_t worker = 0; worker < self->workers; worker++)
        idle = self->idle [worker] > idle ? self->idle [worker] : idle;
    double used = 100 - 100.0 * (double) idle / (double) (self->slots * (waited + 1));
    sim_story (self->sim, "world", 0,
               "flood %s workers %u slots %u large %u usual_ms %ld waited_ms %ld used %.1f "
               "reserved_ms %ld used_while_reserved %.1f",
               s_shapes [self->shape], self->workers, self->slots, self->larges,
               self->usual_ms, waited, used, self->reserved_ms,
               100
                   - 100.0 * (double) self->reserved_idle
                         / (double) (self->slots * (self->reserved_ms + 1)));
    sim_predict (self->sim, used >= 100 - 10.0 * self->larges, "L8",
                 "a worker was used to %.1f %% while %u large tasks waited", used,
                 self->larges);
}

void
sim_flood_live (sim_t *sim, uint64_t seed)
{
    static const int64_t usuals [] = {20, 300, 5000, 60000};
    s_flood_t self = {.sim = sim, .shape = (s_shape_t) (seed / SIM_FLOOD_SEEDS % SHAPES)};
    self.usual_ms = usuals [s_draw (&self, 4)];
    self.slots = 4u << s_draw (&self, 3);
    self.workers = s_draw (&self, 2) ? 1 : 1 + (uint32_t) s_draw (&self, WORKERS_MAX);
    self.larges = s_draw (&self, 2) ? 1 : 1 + (uint32_t) s_draw (&self, LARGE_MAX);
    self.client = sim_flood_start (sim);
    self.large_at = sim->broker.now + (10 + s_draw (&self, 2 * LONG)) * self.usual_ms;
    for (uint32_t worker = 0; worker < self.workers; worker++) {
        uint32_t session = sim_flood_join (sim, self.slots);
        self.first = worker == 0 ? session : self.first;
    }
    for (uint32_t count = 0; count < 2 * SLOTS_MAX; count++)
        s_push_small (&self, self.shape == TWO_KINDS && count % 2);
    s_turn (&self);
    while (self.started < self.larges) {
        s_step (&self);
        sim_predict (
            sim, sim->broker.now - self.large_at <= s_bound_ms (&self), "L7",
            "%u of %u large tasks have started after %ld ms among %s tasks of %ld ms",
            self.started, self.larges, sim->broker.now - self.large_at,
            s_shapes [self.shape], self.usual_ms);
    }
    s_judge_use (&self);
    const char *fault = core_audit_fault (sim->broker.core);
    sim_audit (sim, !fault, "S14", "%s", fault);
    sim_seen (sim, RARE_FLOOD);
}
