//  sim_resume: checks which attempts a worker keeps when it reconnects
//  SPDX-License-Identifier: MPL-2.0
//
//  The rules are those of PROTOCOL.md, "Workers that return".

#include "tests/sim/sim_resume.h"

#include "broker/core/policy/permission.h"
#include "tests/sim/sim_stale.h"

#define RARELY 8          //  One in so many attempts begins the outage of its world
#define SPREAD_US 900000  //  Time in which the workers return

static task_t s_before [SIM_ITEMS];  //  Tasks that the READY names; zero: unknown

void
sim_resume_started (sim_t *self, uint32_t peer, sim_attempt_t *held)
{
    bool disturbs = self->plan.faults [SIM_NET] || self->plan.programs;
    if (self->calm || !disturbs || self->had_outage || !self->broker.core
        || sim_random (&self->chance, RARELY))
        return;
    self->had_outage = true;
    int64_t until = self->now + pace_patience (&self->broker.core->sessions.pace) * 1000;
    for (uint32_t link = self->plan.clients * 2; link < self->peer_count * 2; link++) {
        uint64_t spread = link / 2 == peer ? SPREAD_US / 16 : SPREAD_US;
        int64_t end = until + (int64_t) sim_random (&self->chance, spread);
        for (uint32_t way = 0; way < 2; way++) {
            self->links [link].cut_from [way] = self->now;
            self->links [link].cut_until [way] = end;
        }
    }
    held->due_at += until - self->now;
    sim_spare (self, until + SPREAD_US);
    sim_story (self, "network", 0, "cuts all workers off until %ld ms", until / 1000);
}

void
sim_resume_lost (sim_t *self, uint64_t id, uint64_t fence, uint8_t former_blame)
{
    sim_truth_t *truth = sim_truth_of (self, id);
    if (!truth)
        return;
    truth->lost_fence = fence;
    truth->lost_in = self->broker.core->fence_base;
    truth->former_blame = former_blame;
    //  A worker repeats the progress of a lost attempt (PROTOCOL.md, "One result for each
    //  task")
    truth->said_fence = 0;
}

void
sim_resume_refused (sim_t *self, uint64_t id, uint64_t fence)
{
    sim_truth_t *truth = sim_truth_of (self, id);
    if (truth && truth->lost_fence == fence)
        truth->lost_fence = 0;
}

void
sim_resume_before (sim_t *self, const sim_message_t *message)
{
    for (uint32_t index = 0; index < SIM_ITEMS; index++) {
        const task_t *task =
            index < message->item_count ? sim_task (self, message->items [index].id) : NULL;
        s_before [index] = task ? *task : (task_t){0};
    }
}

//  Returns true if a task did not run before the READY, which names it after `before`.

static bool
s_is_later (const task_t *before, uint64_t id)
{
    bool later = false;
    while (++before < s_before + SIM_ITEMS)
        later |= before->id == id && before->state != STINT_RUNNING;
    return later;
}

//  Returns how many more tasks like this one could run when the broker came to it, or a
//  negative number if too many did.

static int64_t
s_room (sim_t *self, const task_t *before, const task_t *task, const sim_truth_t *truth)
{
    const core_t *core = self->broker.core;
    record_settings_t settings = groups_settings (&core->groups, task->group);
    int64_t room = settings.max_running ? (int64_t) settings.max_running : INT32_MAX;
    int64_t key_room = settings.key_running ? (int64_t) settings.key_running : INT32_MAX;
    for (uint32_t slot = 1; slot <= core->tasks.tasks.used; slot++) {
        const task_t *other = row_task (core, slot);
        if (!other->id || other->state != STINT_RUNNING || other->group != task->group
            || s_is_later (before, other->id))
            continue;
        room--;
        key_room -=
            groups_task_key (&core->groups, other) == groups_task_key (&core->groups, task);
    }
    return truth->terms.key && key_room < room ? key_room : room;
}

static void
s_judge_lost (sim_t *self, const task_t *before, const task_t *task, sim_truth_t *truth)
{
    const core_t *core = self->broker.core;
    bool may = truth->lost_fence == task->fence && truth->lost_in == core->fence_base
               && before->state == STINT_READY && before->lost > 0
               && task->fence > self->past.fence;
    truth->lost_fence = 0;
    if (task->state != STINT_RUNNING) {
        //  The broker may have forgotten the attempt, or taken a lock from it
        sim_predict (self,
                     !may || s_room (self, before, task, truth) <= 0
                         || truth->locked_fence == task->fence
                         || !task_past_find (&core->past, task->id)
                         || !core_may_write (core, RECORD_RESUMED),
                     "L2", "the worker of task %lu is back in time, and must stop",
                     task->id);
        return;
    }
    sim_seen (self, RARE_RESUMED);
    sim_promise (self, may, "S4", "task %lu resumes an attempt that is over", task->id);
    sim_promise (self, s_room (self, before, task, truth) >= 0, "S12",
                 "task %lu resumes above a limit of running tasks", task->id);
    sim_predict (self,
                 task->attempts == before->attempts && task->lost == before->lost - 1
                     && task->blame == truth->former_blame,
                 "S23", "task %lu has resumed, and its loss still counts", task->id);
}

void
sim_resume_after (sim_t *self, const sim_message_t *message, uint32_t session)
{
    const reply_t *answer = sim_answer (self, message);
    if (!answer || answer->command != STP_ACCEPTED)
        return;
    for (uint32_t index = 0; index < message->item_count; index++) {
        const task_t *before = &s_before [index];
        const task_t *task = sim_task (self, before->id);
        sim_truth_t *truth = sim_truth_of (self, before->id);
        if (!task || !truth || before->fence != message->items [index].fence
            || !permission_claims (self->broker.core, session, task->id))
            continue;
        if (before->state != STINT_RUNNING)
            s_judge_lost (self, before, task, truth);
        else
            sim_promise (self, before->timed || task->holder == session, "L2",
                         "task %lu stays with the old connection of its worker", task->id);
    }
}
