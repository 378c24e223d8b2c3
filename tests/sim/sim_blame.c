//  sim_blame: checks which tasks a simulated broker blames for the loss of a worker
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/policy/quarantine.h"
#include "tests/sim/sim_resume.h"
#include "tests/sim/sim_slow.h"
#include "tests/sim/sim_truth.h"

//  Tasks that workers held before the current run of the core. A run can charge a task
//  with the loss of at most one worker.

static struct {
    uint64_t id;      //  Number of the task
    uint64_t fence;   //  Its attempt; the run that loses it may start another
    uint8_t blame;    //  Blame of the task before the run
    uint16_t lost;    //  Lost workers charged to the task before the run
    bool draining;    //  The worker was draining
    uint32_t others;  //  Other tasks of the worker; UINT32_MAX: missing since a restart
} s_held [SIM_TRUTHS];

static uint32_t s_held_count;

//  Returns true if the next run of the core may declare a worker lost.

static bool
s_may_lose (const sim_t *self)
{
    const core_t *core = self->broker.core;
    uint32_t oldest = core->sessions.heard.head;
    return core->sessions.gone.head || core->orphans.head
           || (oldest && sessions_gone_at (&core->sessions, oldest) <= self->broker.now);
}

void
sim_blame_before (sim_t *self)
{
    const core_t *core = self->broker.core;
    sim_slow_listen (self);
    s_held_count = 0;
    if (!s_may_lose (self))
        return;
    for (uint32_t slot = 1; slot <= core->tasks.tasks.used; slot++) {
        const task_t *task = &core->tasks.tasks.pool [slot];
        const session_t *holder = &core->sessions.sessions.pool [task->holder];
        if (!task->id || task->state != STINT_RUNNING || s_held_count == SIM_TRUTHS)
            continue;
        uint32_t others = task->holder ? holder->held.count - 1 : UINT32_MAX;
        s_held [s_held_count].id = task->id;
        s_held [s_held_count].fence = task->fence;
        s_held [s_held_count].blame = task->blame;
        s_held [s_held_count].lost = task->lost;
        s_held [s_held_count].draining = task->holder && holder->draining;
        s_held [s_held_count++].others = others;
    }
}

//  Checks, after a run of the core, which tasks are blamed for a lost worker. If the
//  worker ran several tasks, each of them is only suspected (PROTOCOL.md, "Lost workers").
//  A task is not blamed if its worker was draining or did not return after a restart of the
//  broker, or if the task was cancelled in this run by its deadline (PROTOCOL.md, "Terms")
//  or with its batch (PROTOCOL.md, "Batches"). A task becomes dead only after it has lost
//  the maximum number of workers.

void
sim_blame_after (sim_t *self)
{
    for (uint32_t index = 0; index < s_held_count; index++) {
        const task_t *task = sim_task (self, s_held [index].id);
        uint8_t before = s_held [index].blame;
        uint32_t others = s_held [index].others;
        if (!task || task->lost == s_held [index].lost || task->state == STINT_CANCELLED)
            continue;
        sim_resume_lost (self, task->id, s_held [index].fence, before);
        bool charged = task->blame > (before > 0 ? before : 1);
        sim_predict (self, !charged || others == 0, "S23",
                     "task %lu is charged with a lost worker that had %u others", task->id,
                     others);
        sim_predict (self, others != UINT32_MAX || task->blame == before, "S23",
                     "task %lu is blamed for a restart of the broker", task->id);
        sim_predict (self, !s_held [index].draining || task->blame == before, "S23",
                     "task %lu is blamed for an announced interruption", task->id);
        if (s_held [index].draining)
            sim_seen (self, RARE_INTERRUPTED);
        sim_predict (self, task->blame <= before + 1, "S23",
                     "task %lu is charged with a lost worker twice", task->id);
        if (task->state != STINT_DEAD)
            continue;
        const core_t *core = self->broker.core;
        uint64_t most = groups_settings (&core->groups, task->group).max_kills;
        sim_predict (self, charged && task->blame > most, "S23",
                     "task %lu is dead after %u kills of %lu", task->id, task->blame - 1u,
                     most);
        sim_seen (self, RARE_KILLED);
    }
    s_held_count = 0;
}

//  Checks that a task which is suspected of killing workers is alone at the worker that
//  it is sent to.

void
sim_blame_given (sim_t *self, const reply_t *reply)
{
    const core_t *core = self->broker.core;
    const session_t *session = &core->sessions.sessions.pool [reply->session];
    const task_t *first = &core->tasks.tasks.pool [session->held.head];
    bool trial = session->trial && first->fence == session->trial;
    sim_predict (self, !trial || session->held.count == 1, "S23",
                 "task %lu is given to a worker where task %lu is tried alone", reply->id,
                 first->id);
    if (trial)
        sim_seen (self, RARE_TRIAL);
    if (sim_task (self, reply->id)->blame && !trial)
        sim_seen (self, RARE_TRIAL_LATE);
}
