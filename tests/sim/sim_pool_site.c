//  sim_pool_site: runs the pools of a site in sim_pool.h, their commands, and their jobs
//  SPDX-License-Identifier: MPL-2.0
//
//  With a recall command, a launch command ends once it has submitted its job, like sbatch.
//  Without one it runs as long as the job, like ssh. Recalls and signals kill the job at
//  once, except that a child that has connected drains at its first SIGTERM.

#include "tests/sim/sim_pool.h"

#include <stdio.h>

static uint32_t
s_held (const sim_pool_t *self, const sim_job_t *job)
{
    uint32_t count = 0;
    for (uint32_t at = 0; at < self->task_count; at++)
        count += self->tasks [at].job == job;
    return count;
}

static bool
s_refuses (const sim_site_t *site)
{
    uint32_t jobs = 0;
    for (uint32_t place = 0; place < SIM_SITE_PLACES; place++)
        jobs += site->jobs [place].owner != NULL;
    return (site->exhausted && !site->silent)
           || (site->submit_limit && jobs >= site->submit_limit);
}

static void
s_forget_refusals (sim_site_t *site)
{
    site->supervisors [0].refusals = site->supervisors [1].refusals = 0;
}

static void
s_end_job (sim_pool_t *self, sim_site_t *site, uint32_t place, bool success)
{
    sim_job_t *job = &site->jobs [place];
    if (!job->owner)
        return;
    sim_story (self->sim, job->peer.name, 0, success ? "exits" : "is killed");
    sim_promise (self->sim, s_held (self, job) == 0, "S31", "%s was killed with a task",
                 job->peer.name);
    sim_pool_say (self, job->peer.session, STP_BYE);
    if (!site->settings.recalls) {
        job->owner->commands [place].until = self->sim->broker.now;
        job->owner->commands [place].success = success;
    }
    *job = (sim_job_t){.owner = NULL};
    s_forget_refusals (site);
}

//  A restarted broker cannot keep tasks from a worker whose recall is already running
//  (workers.md, "The life of a launch"), so the world leaves this case out.

static bool
s_escapes_recall (const sim_pool_t *self, const sim_job_t *job, uint32_t place)
{
    return job->owner->commands [place].recalls && job->owner->commands [place].until
           && job->owner->launches
           && !pools_find (&self->sim->broker.core->pools, job->owner->peer.number);
}

static void
s_run_job (sim_pool_t *self, sim_site_t *site, uint32_t place)
{
    sim_job_t *job = &site->jobs [place];
    int64_t now = self->sim->broker.now;
    if (job->owner && !job->peer.session && now >= job->peer.connect_at
        && !s_escapes_recall (self, job, place)) {
        sim_story (self->sim, job->peer.name, 0, "connects");
        job->started = true;
        s_forget_refusals (site);
        sim_pool_connect (self, &job->peer, job);
    }
    if (!job->peer.session)
        return;
    for (sim_pool_task_t *task = self->tasks; task < self->tasks + self->task_count;
         task++) {
        if (task->job != job || task->until > now)
            continue;
        sim_pool_finish (self, task);
        *task = (sim_pool_task_t){.done = true};
        job->draining |= site->renews;
    }
    if (job->draining && s_held (self, job) == 0)
        s_end_job (self, site, place, true);
    else if (job->draining || now % 1000 == 0)
        sim_pool_say (self, job->peer.session, job->draining ? STP_CREDIT : STP_HEARTBEAT);
}

//  ---------------------------------------------------------------------------------
//  The actions of a pool

static void
s_launch (sim_pool_t *self, sim_site_t *site, sim_supervisor_t *pool,
          const launches_action_t *action)
{
    uint32_t place = action->number - 1;
    int64_t now = self->sim->broker.now;
    sim_job_t *job = &site->jobs [place];
    sim_pool_judge_place (self, site, pool, place);
    if (!action->stays)
        sim_pool_judge_launch (self, site, pool);
    bool dead = site->dead >> place & 1;
    bool refused = s_refuses (site);
    bool fails = refused || (dead && !site->silent);
    pool->commands [place].until =
        fails || site->settings.recalls ? now + 1 + sim_pool_draw (self, 500) : CORE_NEVER;
    pool->commands [place].success = !fails;
    pool->commands [place].recalls = false;
    if (refused)
        sim_pool_judge_refusal (self, site, pool);
    //  With a queue, the job of a failed command may exist all the same
    if (refused || (fails && !site->settings.recalls))
        return;
    int64_t start = (now > site->full_until ? now : site->full_until)
                    + sim_pool_draw (self, site->queue_ms);
    *job = (sim_job_t){.owner = pool,
                       .submitted_at = now,
                       .peer = {.number = ++self->numbers,
                                .slots = site->settings.slots,
                                .gpus = site->gpus,
                                .idle_ms = action->stays ? 0 : site->settings.idle_ms,
                                .connect_at = dead ? CORE_NEVER : start}};
    snprintf (job->peer.name, sizeof job->peer.name, "%s/%u", site->name, action->number);
}

//  A recall fails now and then, but not twice in a row.

static void
s_recall (sim_pool_t *self, sim_supervisor_t *pool, uint32_t place)
{
    pool->commands [place].until = self->sim->broker.now + 1 + sim_pool_draw (self, 2000);
    pool->commands [place].success =
        (pool->commands [place].recalls && !pool->commands [place].success)
        || sim_pool_draw (self, 4) > 0;
    pool->commands [place].recalls = true;
    sim_seen (self->sim, RARE_RECALLED);
}

static void
s_act (sim_pool_t *self, sim_site_t *site, sim_supervisor_t *pool,
       const launches_action_t *action)
{
    static const char *const verbs [] = {
        [LAUNCHES_START] = "launched",       [LAUNCHES_RECALL] = "recalled",
        [LAUNCHES_TERMINATE] = "terminated", [LAUNCHES_KILL] = "killed",
        [LAUNCHES_DRAIN] = "drained",        [LAUNCHES_EXPIRED] = "given up"};
    uint32_t place = action->number - 1;
    sim_job_t *job = &site->jobs [place];
    sim_story (self->sim, site->name, 0, "place %u is %s by pool %lu", action->number,
               verbs [action->verb], pool->peer.number);
    if (action->verb == LAUNCHES_START)
        s_launch (self, site, pool, action);
    else if (action->verb == LAUNCHES_RECALL)
        s_recall (self, pool, place);
    else if (action->verb == LAUNCHES_DRAIN && job->peer.session) {
        sim_promise (self->sim, job->owner == pool || !job->owner->launches, "S31",
                     "another pool drains %s", job->peer.name);
        job->outdated = pool->sent.stopping;
        sim_pool_drain (self, job->peer.name);
    }
    else if (action->verb == LAUNCHES_TERMINATE && site->settings.children && job->started
             && !job->signalled)
        job->draining = job->signalled = true;
    else if (action->verb == LAUNCHES_TERMINATE || action->verb == LAUNCHES_KILL)
        s_end_job (self, site, place, false);
}

static void
s_reap (sim_pool_t *self, sim_site_t *site, sim_supervisor_t *pool)
{
    int64_t now = self->sim->broker.now;
    for (uint32_t place = 0; place < SIM_SITE_PLACES; place++) {
        if (!pool->commands [place].until || pool->commands [place].until > now)
            continue;
        if (pool->commands [place].recalls && pool->commands [place].success)
            s_end_job (self, site, place, false);
        pool->commands [place].until = 0;
        launches_ended (pool->launches, place + 1, pool->commands [place].success, now);
        pool->turn_at = now;
    }
}

static void
s_send_report (sim_pool_t *self, sim_supervisor_t *pool)
{
    const stint_launch_report_t *report = launches_report (pool->launches);
    if (report->serial != pool->sent.serial && !pool->sent_until)
        pool->sent_until = self->sim->broker.now + sim_pool_draw (self, SIM_POOL_LAG_MS);
    pool->sent = *report;
}

static void
s_run_pool (sim_pool_t *self, sim_site_t *site, sim_supervisor_t *pool)
{
    int64_t now = self->sim->broker.now;
    if (!pool->peer.session && now >= pool->peer.connect_at) {
        sim_pool_connect (self, &pool->peer, NULL);
        pool->sent_until = now + sim_pool_draw (self, SIM_POOL_LAG_MS);
    }
    if (now % 1000 == 0)
        sim_pool_say (self, pool->peer.session, STP_HEARTBEAT);
    s_reap (self, site, pool);
    if (now >= pool->turn_at) {
        s_send_report (self, pool);
        launches_see (pool->launches,
                      pool->peer.session ? sim_pool_survey (self, pool) : NULL, now);
        for (launches_action_t action; (action = launches_next (pool->launches, now)).verb;)
            s_act (self, site, pool, &action);
        s_send_report (self, pool);
        pool->turn_at = launches_deadline (pool->launches, now);
    }
    bool finished = launches_finished (pool->launches);
    if (pool->peer.session && pool->sent_until && (now >= pool->sent_until || finished)) {
        pool->sent_until = 0;
        sim_pool_report (self, pool);
    }
    if (finished) {
        sim_pool_say (self, pool->peer.session, STP_BYE);
        launches_destroy (&pool->launches);
    }
}

void
sim_site_supervise (sim_pool_t *self, sim_site_t *site, sim_supervisor_t *pool)
{
    *pool = (sim_supervisor_t){.launches = launches_new (&site->settings),
                               .peer = {.number = ++self->numbers, .gpus = site->gpus}};
    snprintf (pool->peer.name, sizeof pool->peer.name, "%s", site->name);
}

void
sim_site_stop (sim_site_t *site, sim_supervisor_t *pool, bool kill, int64_t now)
{
    for (uint32_t place = 0; !site->settings.remote && place < site->settings.max; place++)
        site->jobs [place].draining = true;
    if (kill)
        launches_destroy (&pool->launches);
    else
        launches_stop (pool->launches, now);
}

bool
sim_site_murder (sim_pool_t *self, sim_site_t *site)
{
    sim_job_t *job = site->jobs;
    while (job < site->jobs + SIM_SITE_PLACES && s_held (self, job) == 0)
        job++;
    if (job == site->jobs + SIM_SITE_PLACES
        || (site->settings.remote && !site->settings.children))
        return false;
    for (uint32_t at = 0; at < self->task_count; at++) {
        if (self->tasks [at].job == job)
            self->tasks [at].job = NULL;
    }
    launches_died (job->owner->launches, job->peer.name,
                   (stint_launch_exit_t){.signal = 9});
    job->peer.session = 0;
    s_end_job (self, site, (uint32_t) (job - site->jobs), false);
    return true;
}

void
sim_site_turn (sim_pool_t *self, sim_site_t *site)
{
    for (uint32_t place = 0; place < SIM_SITE_PLACES; place++)
        s_run_job (self, site, place);
    for (sim_supervisor_t *pool = site->supervisors; pool < site->supervisors + 2; pool++) {
        if (pool->launches)
            s_run_pool (self, site, pool);
    }
}
