//  sim_pool: a world of elastic pools, with dead hosts, queue times and replaced pools
//  SPDX-License-Identifier: MPL-2.0
//
//  The broker also restarts while a pool is replaced, but not if that pool is killed: it
//  would forget the pool's launches (workers.md, "Graceful shutdown").

#include "tests/sim/sim_pool.h"

#include "tests/sim/core_audit.h"

#define TICK_MS 100
#define TURNS_MAX 100     //  Most runs of the core in a tick
#define BEGIN_MS 1000000  //  Time at which the world begins
#define DRAIN_MS 7200000  //  Time in which all tasks must have run
#define SHRINK_MS 400000  //  Time in which the pools must return to their minimum
#define LONG_MS 90000     //  Further run time of the long tasks of a replaced pool
#define GPUS_UNMET 9      //  A need that no site meets

static sim_pool_t
    s_world;  //  Static, so that the next world frees what a failed one has left

//  Returns how the world ends, by its seed: 0: with no children; 1: their pools lose the
//  broker; 2: a worker is killed.

static uint64_t
s_variant (const sim_pool_t *self)
{
    return self->sim->plan.seed / SIM_POOL_SEEDS % 3;
}

//  One of two sites may have no capacity at all.

static void
s_draw_troubles (sim_pool_t *self, sim_site_t *site)
{
    launches_settings_t *settings = &site->settings;
    site->silent = sim_pool_draw (self, 2);
    if (self->site_count > 1 && !self->sites->exhausted && sim_pool_draw (self, 4) == 0) {
        site->exhausted = true;
        site->dead = (1u << SIM_SITE_PLACES) - 1;
        settings->min = 0;
        sim_seen (self->sim, RARE_NO_CAPACITY);
    }
    else if (sim_pool_draw (self, 2))  //  The last host is always up
        site->dead = (uint32_t) sim_pool_draw (self, 1 << (settings->max - 1));
    else if (settings->recalls && sim_pool_draw (self, 2))
        site->full_until = BEGIN_MS + sim_pool_draw (self, 90000);
    else
        site->submit_limit = (uint32_t) sim_pool_draw (self, settings->max);
}

static void
s_draw_site (sim_pool_t *self, sim_site_t *site, const char *name)
{
    launches_settings_t *settings = &site->settings;
    site->name = name;
    site->gpus = (uint32_t) sim_pool_draw (self, 3);
    site->renews = sim_pool_draw (self, 4) == 0;
    settings->max = 1 + (uint32_t) sim_pool_draw (self, SIM_SITE_MAX);
    settings->min = sim_pool_draw (self, 3) == 0;
    settings->slots = 1 + (uint32_t) sim_pool_draw (self, 3);
    settings->idle_ms = sim_pool_draw (self, 2) ? 1000 : 15000;
    settings->limit_ms = 15000;
    settings->remote = sim_pool_draw (self, 5) > 0;
    settings->recalls = settings->remote && sim_pool_draw (self, 3) > 0;
    settings->children = settings->remote && !settings->recalls && s_variant (self) > 0;
    site->queue_ms = settings->remote && sim_pool_draw (self, 3) ? 12000 : 200;
    if (settings->remote) {
        settings->surge =
            (uint32_t) sim_pool_draw (self, SIM_SITE_PLACES - SIM_SITE_MAX + 1);
        s_draw_troubles (self, site);
    }
    sim_story (
        self->sim, name, 0,
        "has %u to %u+%u workers with %u slots and %u GPUs, dead hosts %#x, limit %u",
        settings->min, settings->max, settings->surge, settings->slots, site->gpus,
        site->dead, site->submit_limit);
    sim_site_supervise (self, site, site->supervisors);
}

static void
s_begin (sim_pool_t *self, sim_t *sim)
{
    for (uint32_t at = 0; at < 2 * SIM_SITES; at++)
        launches_destroy (&self->sites [at / 2].supervisors [at % 2].launches);
    *self = (sim_pool_t){.sim = sim};
    sim->broker.now = BEGIN_MS;
    sim_pool_start (self);
    self->needs = sim_pool_draw (self, 2);
    self->patient = sim_pool_draw (self, 4) == 0;
    self->max_running = sim_pool_draw (self, 4) ? 0 : 3;
    self->key_running = sim_pool_draw (self, 3) ? 0 : 1;
    sim_pool_set (self, "max_running", self->max_running);
    sim_pool_set (self, "key_running", self->key_running);
    sim_pool_set (self, "goal", self->patient ? DRAIN_MS : 1);
    self->site_count = 1 + (uint32_t) sim_pool_draw (self, SIM_SITES);
    for (uint32_t at = 0; at < self->site_count; at++)
        s_draw_site (self, &self->sites [at], at ? "west" : "east");
}

static sim_job_t *
s_job_of (sim_pool_t *self, uint32_t session)
{
    for (uint32_t at = 0; at < SIM_SITES * SIM_SITE_PLACES; at++) {
        sim_job_t *job = &self->sites [at / SIM_SITE_PLACES].jobs [at % SIM_SITE_PLACES];
        if (job->peer.session == session)
            return job;
    }
    return NULL;
}

//  A start is progress for all tasks that the same worker could have taken instead.

static void
s_on_task (sim_pool_t *self, sim_job_t *job, const reply_t *reply)
{
    int64_t now = self->sim->broker.now;
    sim_story (self->sim, job->peer.name, 0, "gets task %lu", reply->id);
    for (sim_pool_task_t *task = self->tasks; task < self->tasks + self->task_count;
         task++) {
        if (task->gpus <= job->peer.gpus)
            task->stuck_since = now;
        if (task->id != reply->id)
            continue;
        sim_promise (self->sim, !task->job, "S31", "task %lu runs twice", task->id);
        task->job = job;
        task->fence = reply->fence;
        task->until = now + sim_pool_draw (self, sim_pool_draw (self, 6) ? 600 : 40000);
    }
}

static void
s_deliver (sim_pool_t *self)
{
    sim_t *sim = self->sim;
    effects_t *effects = &sim->broker.effects;
    for (const reply_t *reply = effects->replies; reply < effects->replies + effects->count;
         reply++) {
        sim_promise (sim, reply->command != STP_ERROR && reply->command != STP_FULL, "L10",
                     "refused: %s", reply->text);
        sim_job_t *job = s_job_of (self, reply->session);
        if (job && reply->command == STP_TASK)
            s_on_task (self, job, reply);
        else if (job && reply->command == STP_DRAIN)
            job->draining = true;
    }
    effects->count = 0;
}

static void
s_tick (sim_pool_t *self)
{
    sim_t *sim = self->sim;
    sim->broker.now += TICK_MS;
    sim->now += (int64_t) TICK_MS * 1000;
    for (uint32_t at = 0; at < self->site_count; at++)
        sim_site_turn (self, &self->sites [at]);
    for (int turns = 0, more = 1; more; turns++) {
        sim_audit (sim, turns < TURNS_MAX, "L1", "the core always has something to do");
        more = sim_pool_run (self);
        s_deliver (self);
    }
    if (sim->broker.now % 1000 == 0) {
        sim_pool_say (self, self->client, STP_HEARTBEAT);
        sim_pool_judge_waits (self);
    }
}

static bool
s_can_run (const sim_site_t *site, const sim_pool_task_t *task)
{
    return site->name && !site->exhausted && site->gpus >= task->gpus;
}

static void
s_push_burst (sim_pool_t *self)
{
    for (int64_t left = 1 + sim_pool_draw (self, 8);
         left > 0 && self->task_count < SIM_POOL_TASKS; left--) {
        sim_pool_task_t *task = &self->tasks [self->task_count++];
        task->key = (uint32_t) sim_pool_draw (self, 2);
        task->gpus = self->needs ? (uint32_t) sim_pool_draw (self, 3) : 0;
        if (!s_can_run (&self->sites [0], task) && !s_can_run (&self->sites [1], task))
            task->gpus = GPUS_UNMET;
        task->stuck_since = self->sim->broker.now;
        sim_pool_push (self, task);
        sim_story (self->sim, "client", 0, "pushes task %lu with key %u and %u GPUs",
                   task->id, task->key, task->gpus);
    }
}

static void
s_pause (sim_pool_t *self, bool paused)
{
    sim_story (self->sim, "client", 0, paused ? "pauses" : "resumes");
    self->paused = paused;
    sim_pool_set (self, "paused", paused);
}

static void
s_load (sim_pool_t *self, int64_t span_ms)
{
    for (; span_ms > 0; span_ms -= TICK_MS) {
        if (sim_pool_draw (self, 120) == 0)
            s_push_burst (self);
        if (sim_pool_draw (self, self->paused ? 60 : 600) == 0)
            s_pause (self, !self->paused);
        s_tick (self);
    }
    const char *fault = core_audit_fault (self->sim->broker.core);
    sim_audit (self->sim, !fault, "S12", "%s", fault);
}

//  Workers reconnect in time to keep their tasks.

static void
s_restart_broker (sim_pool_t *self)
{
    int64_t now = self->disturbed_at = self->sim->broker.now;
    sim_story (self->sim, "broker", 0, "restarts");
    sim_pool_restart (self);
    for (sim_site_t *site = self->sites; site < self->sites + self->site_count; site++) {
        for (uint32_t at = 0; at < 2; at++) {
            site->supervisors [at].peer.session = 0;
            site->supervisors [at].peer.connect_at = now + sim_pool_draw (self, 3000);
        }
        for (sim_job_t *job = site->jobs; job < site->jobs + SIM_SITE_PLACES; job++) {
            if (job->peer.session)
                job->peer.connect_at = now + sim_pool_draw (self, 2500);
            job->peer.session = 0;
        }
    }
}

static void
s_signal_pool (sim_pool_t *self, sim_site_t *site, bool kill)
{
    while (kill && site->supervisors->launches && site->supervisors->sent_until)
        s_tick (self);
    self->disturbed_at = self->sim->broker.now;
    sim_story (self->sim, site->name, 0, kill ? "gets SIGKILL" : "gets SIGTERM");
    sim_site_stop (site, site->supervisors, kill, self->sim->broker.now);
}

//  Runs a phase of a replacement, in which the broker may restart.

static void
s_replace_phase (sim_pool_t *self, bool restart)
{
    s_load (self, sim_pool_draw (self, 4000));
    if (restart) {
        s_restart_broker (self);
        sim_seen (self->sim, RARE_REPLACED_IN_RESTART);
    }
    s_load (self, sim_pool_draw (self, 4000));
}

//  The old pool gets SIGTERM, SIGKILL, or both as on Kubernetes. Only a recall command can
//  withdraw the launches of a killed pool.

static void
s_replace_pool (sim_pool_t *self, sim_site_t *site)
{
    bool kill = site->settings.recalls && sim_pool_draw (self, 2);
    bool term = !kill || sim_pool_draw (self, 2);
    bool overlap = sim_pool_draw (self, 2);
    int64_t restart = kill ? 0 : sim_pool_draw (self, 4);  //  Number of the phase
    if (overlap)
        sim_site_supervise (self, site, &site->supervisors [1]);
    s_replace_phase (self, restart == 1);
    for (uint32_t at = 0; at < self->task_count; at++)
        self->tasks [at].until += sim_pool_draw (self, 2) * LONG_MS;
    s_signal_pool (self, site, !term);
    s_replace_phase (self, restart == 2);
    if (!overlap)
        sim_site_supervise (self, site, &site->supervisors [1]);
    s_replace_phase (self, restart == 3);
    if (term && kill)
        s_signal_pool (self, site, true);
    sim_seen (self->sim, RARE_POOL_REPLACED);
}

static bool
s_is_done (const sim_pool_t *self)
{
    for (const sim_pool_task_t *task = self->tasks; task < self->tasks + self->task_count;
         task++) {
        if (!task->done && task->gpus != GPUS_UNMET)
            return false;
    }
    return true;
}

static bool
s_is_minimal (const sim_pool_t *self)
{
    for (const sim_site_t *site = self->sites; site < self->sites + self->site_count;
         site++) {
        uint32_t jobs = 0, standing = 0;
        for (const sim_job_t *job = site->jobs; job < site->jobs + SIM_SITE_PLACES; job++) {
            jobs += job->owner != NULL;
            standing += job->started && !job->draining && !job->peer.idle_ms;
        }
        if (jobs != site->settings.min || standing != jobs)
            return false;
    }
    return true;
}

static bool
s_is_stopped (const sim_pool_t *self)
{
    for (uint32_t at = 0; at < 2 * SIM_SITES; at++) {
        if (self->sites [at / 2].supervisors [at % 2].launches)
            return false;
    }
    return true;
}

static bool
s_knows_signal (const sim_pool_t *self)
{
    (void) self;
    return sim_pool_has_written ("the worker was lost; it ended with signal 9");
}

static void
s_await (sim_pool_t *self, bool (*holds) (const sim_pool_t *), int64_t limit_ms,
         const char *what)
{
    for (; !holds (self); limit_ms -= TICK_MS) {
        sim_promise (self->sim, limit_ms > 0, "L11", "%s", what);
        s_tick (self);
    }
}

//  Stops the pools in the middle of a last burst.

static void
s_end (sim_pool_t *self)
{
    s_push_burst (self);
    s_load (self, sim_pool_draw (self, 3000));
    self->disturbed_at = CORE_NEVER;
    for (uint32_t at = 0; at < 2 * SIM_SITES; at++) {
        sim_site_t *site = &self->sites [at / 2];
        sim_supervisor_t *pool = &site->supervisors [at % 2];
        if (pool->launches)
            sim_site_stop (site, pool, false, self->sim->broker.now);
        if (site->settings.children && s_variant (self) == 1)
            pool->peer = (sim_pool_peer_t){.connect_at = CORE_NEVER};
    }
    bool murdered = s_variant (self) == 2 && sim_site_murder (self, self->sites);
    s_await (self, s_is_stopped, SHRINK_MS, "a pool does not stop");
    if (murdered)
        s_await (self, s_knows_signal, SHRINK_MS, "no task tells how its worker has died");
    for (uint32_t at = 0; at < SIM_SITES * SIM_SITE_PLACES; at++) {
        const sim_job_t *job =
            &self->sites [at / SIM_SITE_PLACES].jobs [at % SIM_SITE_PLACES];
        sim_promise (self->sim, !job->owner, "L11", "%s was left behind", job->peer.name);
    }
}

void
sim_pool_live (sim_t *sim)
{
    sim_pool_t *self = &s_world;
    s_begin (self, sim);
    s_load (self, TICK_MS + sim_pool_draw (self, 40000));
    if (sim_pool_draw (self, 2))
        s_restart_broker (self);
    s_load (self, 30000);
    if (self->sites->settings.remote && sim_pool_draw (self, 3))
        s_replace_pool (self, self->sites);
    s_load (self, 30000);
    s_pause (self, false);
    s_await (self, s_is_done, DRAIN_MS, "the tasks do not end");
    s_await (self, s_is_minimal, SHRINK_MS, "the pools do not return to their minimum");
    s_end (self);
}
