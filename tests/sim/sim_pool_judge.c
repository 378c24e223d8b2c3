//  sim_pool_judge: checks the launches of sim_pool.h against a model of the tasks
//  SPDX-License-Identifier: MPL-2.0

#include "tests/sim/sim_pool.h"

#define REACT_MS 5000     //  Time for a pool to notice a task, and for its commands
#define RECOVER_MS 25000  //  Time for pools to recover from a restart
#define LOST_MS 30000     //  Time for which a pool waits for a lost worker

static uint64_t
s_limit (uint64_t waiting, uint64_t running, uint64_t limit)
{
    uint64_t room = limit > running ? limit - running : 0;
    return limit && room < waiting ? room : waiting;
}

//  Returns how many tasks could start on workers that offer some GPUs, and sets `of_key` to
//  what the limit of each key allows.

static uint64_t
s_startable (const sim_pool_t *self, uint32_t gpus, uint64_t of_key [2])
{
    uint64_t waiting [2] = {0}, running [2] = {0};
    for (const sim_pool_task_t *task = self->tasks; task < self->tasks + self->task_count;
         task++) {
        running [task->key] += task->job != NULL;
        waiting [task->key] += !task->job && !task->done && task->gpus <= gpus;
    }
    for (uint32_t key = 0; key < 2; key++)
        of_key [key] = s_limit (waiting [key], running [key], self->key_running);
    return self->paused ? 0
                        : s_limit (of_key [0] + of_key [1], running [0] + running [1],
                                   self->max_running);
}

static const pool_row_t *
s_row (const sim_pool_t *self, const sim_supervisor_t *pool)
{
    return pools_find (&self->sim->broker.core->pools, pool->peer.number);
}

static bool
s_is_failing (const sim_pool_t *self, const sim_supervisor_t *pool)
{
    return !s_row (self, pool) || s_row (self, pool)->report.failures > 0;
}

//  Returns the slots of a site's pending launches that the broker must know by now. Nobody
//  waits for those of a failing pool (workers.md, "Failed launches").

static uint64_t
s_coming (const sim_pool_t *self, const sim_site_t *site)
{
    uint64_t slots = 0;
    int64_t now = self->sim->broker.now;
    for (uint32_t place = 0; place < SIM_SITE_PLACES; place++) {
        const sim_job_t *job = &site->jobs [place];
        if (job->owner && job->owner->launches && !job->started
            && !s_is_failing (self, job->owner) && now - job->submitted_at > SIM_POOL_LAG_MS
            && stint_launch_is_pending (launches_state (job->owner->launches, place + 1)))
            slots += site->settings.slots;
    }
    return now - self->disturbed_at > RECOVER_MS ? slots : 0;
}

//  A pool that replaces a launch of its own keeps its share of the tasks, so other pools
//  only count while its report is current (PROTOCOL.md, "Pools").

void
sim_pool_judge_launch (const sim_pool_t *self, const sim_site_t *site,
                       const sim_supervisor_t *pool)
{
    uint64_t of_key [2];
    uint64_t tasks = s_startable (self, site->gpus, of_key);
    uint64_t filled = launches_count (pool->launches).pending - 1;
    bool replaces = s_row (self, pool)->pending > filled;
    if (!self->needs)
        filled *= site->settings.slots;
    if (!self->needs && !replaces && self->site_count > 1)
        filled += s_coming (self, &self->sites [site == self->sites]);
    sim_predict (self->sim, filled < tasks, "S32",
                 "%s launches a worker for %lu tasks, of which %lu have one", site->name,
                 tasks, filled);
}

void
sim_pool_judge_place (const sim_pool_t *self, const sim_site_t *site,
                      const sim_supervisor_t *pool, uint32_t place)
{
    uint32_t own = 0, all = 0;
    for (const sim_job_t *job = site->jobs; job < site->jobs + SIM_SITE_PLACES; job++) {
        own += job->owner
               && (job->owner == pool
                   || (!job->owner->launches && job->started && !job->draining));
        all += job->owner != NULL;
    }
    uint32_t places =
        site->settings.max + (pool > site->supervisors ? site->settings.surge : 0);
    sim_promise (self->sim,
                 place < places && !site->jobs [place].owner && own < site->settings.max
                     && all < places,
                 "S30",
                 "%s/%u is launched, but that place has a job or is above the maximum",
                 site->name, place + 1);
}

//  With a backoff of n seconds after n failures, there are at most 2 more of them than one
//  in four seconds. A pool may also begin with all its places, and learn late of a job's
//  end.

void
sim_pool_judge_refusal (const sim_pool_t *self, const sim_site_t *site,
                        sim_supervisor_t *pool)
{
    int64_t now = self->sim->broker.now;
    if (pool->refusals++ == 0)
        pool->refused_at = now;
    sim_predict (self->sim,
                 pool->refusals <= site->settings.max + 6 + (now - pool->refused_at) / 4000,
                 "S33", "%s has had %u refusals in %ld ms", site->name, pool->refusals,
                 now - pool->refused_at);
}

//  Returns true if a site could start another worker.

static bool
s_has_room (const sim_site_t *site)
{
    uint32_t started = 0, outdated = 0;
    for (const sim_job_t *job = site->jobs; job < site->jobs + SIM_SITE_PLACES; job++) {
        started += job->started;
        outdated += job->outdated;
    }
    uint32_t places = site->settings.max
                      + (outdated < site->settings.surge ? outdated : site->settings.surge);
    bool room = false;
    for (uint32_t place = 0; place < places; place++)
        room |= !site->jobs [place].started && !(site->dead >> place & 1);
    return room && started < places
           && (!site->submit_limit || started < site->submit_limit);
}

//  Returns true if a task lacks a worker that some site could still start. With a long
//  goal, one worker that fits is enough (workers.md, "Autoscaling with a pool").

static bool
s_lacks_worker (const sim_pool_t *self, const sim_pool_task_t *task)
{
    bool room = false, served = false;
    for (const sim_site_t *site = self->sites; site < self->sites + self->site_count;
         site++) {
        if (site->gpus < task->gpus)
            continue;
        room |= s_has_room (site);
        for (uint32_t place = 0; place < SIM_SITE_PLACES; place++)
            served |= site->jobs [place].started;
    }
    return room && !(self->patient && served);
}

//  Each dead host can cost a failed launch and its recall, and a full cluster a backoff.
//  A site without capacity costs one failed launch, however many places it has, and one
//  more for each failure of the other site (workers.md, "Failed launches").

static int64_t
s_bound (const sim_pool_t *self)
{
    int64_t bound_ms = 0;
    for (const sim_site_t *site = self->sites; site < self->sites + self->site_count;
         site++) {
        int64_t failure_ms = REACT_MS + (site->silent ? site->settings.limit_ms : 0);
        const sim_site_t *other = &self->sites [site == self->sites];
        int failures = site->exhausted ? 1 + __builtin_popcount (other->dead)
                                       : __builtin_popcount (site->dead);
        bound_ms += REACT_MS + site->queue_ms + failures * failure_ms;
        bound_ms += site->full_until ? LAUNCHES_BACKOFF_MAX_MS : 0;
    }
    return bound_ms;
}

//  A pool cannot learn of a worker's exit around a restart of the broker. It then waits for
//  that worker as for a lost one (workers.md, "The life of a launch").

static bool
s_is_disturbed (const sim_pool_t *self)
{
    bool lost = false;
    for (uint32_t at = 0; at < 2 * SIM_SITES; at++) {
        const sim_supervisor_t *pool = &self->sites [at / 2].supervisors [at % 2];
        lost |= pool->launches
                && memchr (pool->sent.states, STINT_LAUNCH_LOST, SIM_SITE_PLACES);
    }
    return self->sim->broker.now - self->disturbed_at <= RECOVER_MS + (lost ? LOST_MS : 0);
}

void
sim_pool_judge_waits (sim_pool_t *self)
{
    uint64_t of_key [2];
    int64_t now = self->sim->broker.now;
    //  Tasks that a limit holds back need no worker (workers.md, "Autoscaling with a
    //  pool"), and pools pause while the broker recovers or another pool stops
    //  (PROTOCOL.md, "Pools")
    bool may = s_startable (self, UINT32_MAX, of_key) > 0 && !s_is_disturbed (self)
               && now > self->sites [0].full_until && now > self->sites [1].full_until;
    for (sim_pool_task_t *task = self->tasks; task < self->tasks + self->task_count;
         task++) {
        if (task->done || task->job || !may || !of_key [task->key]
            || !s_lacks_worker (self, task))
            task->stuck_since = now;
        else
            sim_predict (self->sim, now - task->stuck_since <= s_bound (self), "L10",
                         "task %lu has had no worker for %ld ms", task->id,
                         now - task->stuck_since);
    }
}
