//  sim_explain: checks the reasons that the broker gives for a task that has not started
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/apply/pause.h"
#include "broker/core/commands/core_events.h"
#include "broker/core/policy/deferred.h"
#include "broker/core/policy/disk_reserve.h"
#include "broker/core/policy/heartbeat.h"
#include "broker/core/policy/quarantine.h"
#include "broker/core/query/explain.h"
#include "broker/core/state/breaker.h"
#include "broker/core/state/group_prefers.h"
#include "tests/sim/sim_terms.h"
#include "tests/sim/sim_truth.h"

#define SELDOM 8  //  One run of the core in so many is checked

//  A task, and the reasons that the broker gave before the current run of the core why
//  this task does not start.

static struct {
    uint64_t id;        //  Number of the task; 0: none
    uint64_t fence;     //  Fence of the task before the run
    uint16_t lost;      //  Lost workers charged to the task before the run
    uint32_t gates;     //  Reasons that were given
    uint32_t workers;   //  Number of workers
    uint32_t reserved;  //  Workers that were kept free for suspects
    int64_t patience;   //  Time that a peer may be silent
} s_before;

//  Returns the table slot of a random task, or 0 for none.

static uint32_t
s_some_task (sim_t *self)
{
    const core_t *core = self->broker.core;
    if (core->tasks.tasks.used == 0 || sim_random (&self->chance, SELDOM) > 0)
        return 0;
    uint32_t slot = 1 + (uint32_t) sim_random (&self->chance, core->tasks.tasks.used);
    return core->tasks.tasks.pool [slot].id ? slot : 0;
}

//  Returns the slot of a waiting task for which an old program may still run, preferably
//  one whose delay is over; or 0. A random choice would hardly ever meet one.

static uint32_t
s_task_with_old_program (const core_t *core, int64_t now)
{
    const revoked_keys_t *keys = &core->revoked.keys;
    uint32_t found = 0;
    for (uint32_t index = 1; index <= keys->used; index++) {
        uint64_t key = keys->pool [index].key;  //  See after_key
        uint32_t slot = key && key % 2 == 0 ? tasks_find (&core->tasks, key / 2) : 0;
        const task_t *task = row_task (core, slot);
        if (task->state == STINT_DELAYED && task->until <= now)
            return slot;
        if (task->state == STINT_READY || task->state == STINT_BLOCKED)
            found = slot;
    }
    return found;
}

//  Returns true if the next run of the core will change nothing that the explanation
//  depends on: no worker is lost, and no time limit or waiting time ends. Gates tell only
//  what holds at present (PROTOCOL.md, "Other queries").

static bool
s_settled (const core_t *core, int64_t now)
{
    uint32_t oldest = core->sessions.heard.head;
    const task_t *tasks = core->tasks.tasks.pool;
    const stint_heap_t *dues = &core->tasks.dues;
    return !core->sessions.gone.head && !core->orphans.head && !core->awaiting
           && deferred_at (core) > now && quarantine_at (core) > now
           && core->groups.needs.reserved == 0
           && breaker_at (&core->sessions, &core->groups) > now
           && !core->depends.doomed.head && !core->depends.held.head
           && !core->batches.aborts.head
           && (dues->count == 0 || tasks [dues->slots [0]].due > now)
           && (!oldest
               || core_patience (core, sessions_gone_at (&core->sessions, oldest)) > now);
}

//  Returns true if the task is the next one of its group to be sent to a worker.

static bool
s_is_next (const core_t *core, uint32_t slot)
{
    const task_t *task = &core->tasks.tasks.pool [slot];
    const group_t *group = &core->groups.groups.pool [task->group];
    if (task->state != STINT_READY || pause_holds (core, slot)
        || groups_may_prefer (&core->groups, task)
        || (group->levels == 0 && group->met.count == 0))
        return false;
    uint32_t lane = groups_next_lane (&core->groups, task->group, 0);
    return lane_first (&core->groups.lanes.lanes.pool [lane]) == slot
           && group_runs_linked (core->groups.groups.pool, task->group) && !core->awaiting
           && !core->draining && disk_may_start (core) && !disk_is_stalled (core)
           && journal_behind (core->journal) <= core->limits.waiting_max / 4;
}

void
sim_explain_before (sim_t *self)
{
    core_t *core = self->broker.core;
    uint32_t slot = s_some_task (self);
    slot = slot ? slot : s_task_with_old_program (core, self->broker.now);
    s_before.id = 0;
    if (!slot || !s_settled (core, self->broker.now))
        return;
    const task_t *task = &core->tasks.tasks.pool [slot];
    uint32_t gates = explain_task (core, NULL, self->broker.now, slot);
    s_before.id = task->id;
    s_before.fence = task->fence;
    s_before.lost = task->lost;
    s_before.gates = gates;
    s_before.workers = core->sessions.workers;
    s_before.reserved = core->sessions.reserved.count;
    s_before.patience = pace_patience (&core->sessions.pace);
    sim_predict (self, gates == 0 || !s_is_next (core, slot), "L5",
                 "task %lu can start, and %u things are in its way", task->id, gates);
}

static void
s_judge_waiting (sim_t *self, uint32_t slot)
{
    core_t *core = self->broker.core;
    const task_t *task = row_task (core, slot);
    if (!slot || sim_prefers_is_behind (core, task))
        return;
    uint32_t gates = explain_task (core, NULL, self->broker.now, slot);
    sim_predict (self, gates > 0, "L5", "task %lu waits, and nothing is in its way",
                 task->id);
}

//  Checks that a task with a reason not to start has not started in the run, and that a
//  task which still waits after the run has such a reason. If the core shortens the
//  heartbeat interval, it may declare a worker lost in the same run, which can change the
//  state of the task (PROTOCOL.md, "Heartbeats (Paranoid Pirate)"). The core may also
//  dismiss an idle worker, and then admit another (stint-worker.md, "Failing workers"), or
//  release a worker that it has kept free for a suspect (PROTOCOL.md, "Lost workers").

void
sim_explain_after (sim_t *self, bool done)
{
    core_t *core = self->broker.core;
    const task_t *before = sim_task (self, s_before.id);
    sim_predict (self,
                 !s_before.id || !before || s_before.gates == 0
                     || before->fence == s_before.fence || before->lost != s_before.lost
                     || pace_patience (&core->sessions.pace) < s_before.patience
                     || core->sessions.workers < s_before.workers
                     || core->sessions.reserved.count < s_before.reserved,
                 "L5", "task %lu started, though %u things were in its way", s_before.id,
                 s_before.gates);
    //  A task may have left its queue for a free worker that it prefers, and which has
    //  taken another one since (PROTOCOL.md, "Preferred workers"): then the next run, which
    //  is due at once, returns it to the queue
    bool rests = done && groups_prefers_at (&core->groups) > self->broker.now;
    const prefers_t *prefers = &core->groups.prefers;
    if (!rests)
        return;
    s_judge_waiting (self, s_some_task (self));
    if (prefers->resting.count > 0 && prefers->waits.count > 0)
        s_judge_waiting (self, prefers->tasks.pool [prefers->waits.slots [0]].task);
}
