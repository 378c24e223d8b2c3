//  sim_room: checks which entries a simulated broker deletes early to make room
//  SPDX-License-Identifier: MPL-2.0
//
//  The simulated broker has such small tables that it often evicts entries, that is,
//  deletes them early to make room. The checks do not use the broker's own rules: only
//  ended tasks may be evicted, but none that a client or another task still needs, and
//  none while there was room.

#include "tests/sim/sim_room.h"

#include "tests/sim/sim_children.h"
#include "tests/sim/sim_memory.h"
#include "tests/sim/sim_terms.h"
#include "tests/sim/sim_truth.h"

#define EVICTED_TASKS 1024   //  Most tasks that are checked; more than a small core holds
#define SCHEDULED 1000       //  Most tasks that a schedule pushes at once, for missed runs
#define PRODUCERS 32         //  Most producers that are checked
#define OPEN_MS 3600000      //  Time for which an open batch keeps its results
#define PUSH_AGAIN_MS 60000  //  Time in which a client may repeat a push

typedef struct {
    uint64_t id;         //  Number of an ended task
    uint64_t batch;      //  Number of the task's batch; 0: none
    int64_t until;       //  End of its retention
    const char *needed;  //  Reason why the task is still needed; null: none
} s_task_t;

typedef struct {
    totals_t totals;                 //  Totals of the core before the run or message
    s_task_t tasks [EVICTED_TASKS];  //  Ended tasks
    uint32_t count;                  //  Number of ended tasks; 0: there was room for all
    uint64_t open [EVICTED_TASKS];   //  Unfinished tasks
    uint32_t open_count;             //  Number of unfinished tasks
    uint32_t held;                   //  Number of all tasks
    uint64_t pushing [PRODUCERS];    //  Producers that may repeat a push
    uint32_t producers;              //  Number of producers in `pushing`
    bool runs;                       //  The core runs, and also deletes expired tasks
    bool full;                       //  A table was full
    bool waits;  //  The push has dependencies or children, for which the next run may have
                 //  to make room
} s_before_t;

static s_before_t s_before;

static bool
s_is_full (const core_t *core, uint32_t made, uint32_t tasks, uint64_t bytes)
{
    const groups_t *groups = &core->groups;
    const producers_t *producers = &core->producers;
    if (core->tasks.tasks.count + tasks > core->limits.tasks
        || groups->groups.count + made > groups->groups.capacity
        || core->batches.batches.count == core->batches.batches.capacity
        || producers->producers.count >= core->limits.producers
        || sim_memory_is_short (core, tasks)
        || (core->limits.store_max
            && journal_totals (core->journal).live + bytes
                   > core->limits.store_max / 5 * 4))
        return true;
    for (uint32_t slot = 1; slot <= groups->groups.used; slot++) {
        const group_t *group = &groups->groups.pool [slot];
        record_settings_t settings = groups_settings (groups, slot);
        if (group->used
            && (group_held (group) + tasks > settings.max_tasks
                || group->bytes + bytes > settings.max_bytes))
            return true;
    }
    return false;
}

//  Returns true if a task of the batch is unfinished, or if the batch is open and was used
//  in the last hour (concepts.md, "Retention").

static bool
s_goes_on (const core_t *core, int64_t now, uint32_t slot)
{
    const batch_t *batch = &core->batches.batches.pool [slot];
    const task_t *tasks = core->tasks.tasks.pool;
    for (uint32_t task = 1; task <= core->tasks.tasks.used; task++) {
        if (tasks [task].id && tasks [task].batch == slot
            && !task_ended (tasks [task].state))
            return true;
    }
    return !(batch->flags & BATCH_SEALED) && now < batch->at + OPEN_MS;
}

static const char *
s_needed_by_batch (const core_t *core, int64_t now, uint32_t batch)
{
    if (!batch)
        return NULL;
    if (row_batch (core, batch)->collector)
        return "its batch is collected";
    return s_goes_on (core, now, batch) ? "its batch goes on" : NULL;
}

static const char *
s_needed (const core_t *core, int64_t now, const task_t *task)
{
    const watch_t *watches = core->watches.rows.pool;
    for (uint32_t slot = core->watches.told.head; slot; slot = watches [slot].node.next) {
        if (watches [slot].id == task->id)
            return "a client is about to be told of its end";
    }
    //  A batch prolongs no retention, unless it keeps its results (concepts.md,
    //  "Retention")
    bool keeps = row_batch (core, task->batch)->flags & BATCH_KEEPS
                 && !batch_complete (row_batch (core, task->batch));
    return keeps || core_due_at (core, task) > now
               ? s_needed_by_batch (core, now, task->batch)
               : NULL;
}

//  Records the producers whose clients may repeat a push: those that pushed recently, or
//  were unable to because there was no broker, and have not said goodbye (PROTOCOL.md,
//  "Repeating a push").

static void
s_note_producers (s_before_t *self, const core_t *core, int64_t now)
{
    const producer_pool_t *pool = &core->producers.producers;
    self->producers = 0;
    for (uint32_t slot = 1; slot <= pool->used && self->producers < PRODUCERS; slot++) {
        const producer_t *producer = &pool->pool [slot];
        int64_t since = producer->at > core->started_at ? producer->at : core->started_at;
        if (producer->id && !producer->left && now < since + PUSH_AGAIN_MS)
            self->pushing [self->producers++] = producer->id;
    }
}

//  Records which tasks the broker has, and whether its tables have room for the given
//  number of new groups, tasks and payload bytes.

static void
s_note (s_before_t *self, const core_t *core, int64_t now, uint32_t made, uint32_t tasks,
        uint64_t bytes)
{
    const task_pool_t *pool = &core->tasks.tasks;
    self->totals = core->totals;
    self->count = self->open_count = 0;
    self->held = pool->count;
    s_note_producers (self, core, now);
    self->full = s_is_full (core, made, tasks, bytes);
    for (uint32_t slot = 1; self->full && slot <= pool->used; slot++) {
        const task_t *task = &pool->pool [slot];
        if (task->id && !task_ended (task->state) && self->open_count < EVICTED_TASKS)
            self->open [self->open_count++] = task->id;
        if (task->id && task_ended (task->state) && self->count < EVICTED_TASKS)
            self->tasks [self->count++] =
                (s_task_t){task->id, core->batches.batches.pool [task->batch].id,
                           core_kept_until (core, task), s_needed (core, now, task)};
    }
}

//  Returns the reason why an evicted entry should have been kept, or null if all
//  evictions were correct. Reduces the list of recorded tasks to the evicted ones.

static const char *
s_judge (s_before_t *self, const core_t *core, int64_t now)
{
    const totals_t *totals = &core->totals;
    uint64_t evicted = totals->evicted - self->totals.evicted;
    uint32_t gone = 0;
    bool any = evicted > 0 || totals->evicted_groups > self->totals.evicted_groups
               || totals->evicted_batches > self->totals.evicted_batches
               || totals->evicted_producers > self->totals.evicted_producers;
    if (any && !self->full)
        return "something was forgotten early, and there was room";
    if (core->tasks.tasks.count > core->limits.tasks && core->tasks.tasks.count > self->held
        && !self->waits)
        return "a push was taken for which there was no room";
    for (uint32_t index = 0; index < self->producers; index++) {
        if (!producers_find (&core->producers, self->pushing [index]))
            return "a producer may repeat its last push";
    }
    for (uint32_t index = 0; evicted > 0 && index < self->count; index++) {
        if (tasks_find (&core->tasks, self->tasks [index].id))
            continue;
        const s_task_t *task = &self->tasks [index];
        //  A run also deletes tasks whose time is over (concepts.md, "Retention"), and may
        //  first end the need: it loses a collector, cancels the rest of a batch, or tells
        //  a client
        bool released = self->runs
                        && (task->until <= now
                            || !s_needed_by_batch (
                                core, now, batches_find (&core->batches, task->batch)));
        if (task->needed && !released)
            return task->needed;
        //  A dependent task may have been evicted before it
        if (depends_source (&core->depends, after_key (task->id, false))
            || (task->batch
                && depends_source (&core->depends, after_key (task->batch, true))))
            return "a task waits for it";
        self->tasks [gone++] = self->tasks [index];
    }
    self->count = gone;
    return gone == evicted || self->runs || core->limits.tasks > EVICTED_TASKS
               ? NULL
               : "a task was forgotten early that had not ended";
}

void
sim_room_before (const sim_t *self, const sim_message_t *message)
{
    uint32_t tasks = message ? message->item_count : SCHEDULED;
    uint64_t bytes = (uint64_t) tasks * (self->plan.body_max + 1000);
    uint32_t made = message && message->command == STP_READY ? SIM_GROUPS : 1;
    sim_memory_before (self, message);
    s_before.runs = !message;
    //  The results that would have made room may be needed by this push (concepts.md,
    //  "Retention")
    s_before.waits = message
                     && (sim_after_any (&message->terms.after)
                         || sim_children_owner (self, message->batch));
    s_note (&s_before, self->broker.core, self->broker.now, made, tasks, bytes);
}

//  Finds up to `evicted` tasks that have ended without a result and were evicted in the
//  same run of the core, so that the simulator has not seen their end.

static void
s_note_gone (sim_t *self, uint64_t evicted)
{
    for (uint32_t index = 0; index < s_before.open_count && evicted > 0; index++) {
        uint64_t id = s_before.open [index];
        sim_truth_t *truth = sim_task (self, id) ? NULL : sim_truth_of (self, id);
        if (truth) {
            truth->dropped = true;
            evicted--;
        }
    }
}

void
sim_room_after (sim_t *self)
{
    const core_t *core = self->broker.core;
    const totals_t *totals = &core->totals;
    if (totals->evicted_groups > s_before.totals.evicted_groups) {
        sim_rate_forget ();
        sim_budget_forget ();
        sim_seen (self, RARE_GROUP_EVICTED);
    }
    if (totals->evicted_batches > s_before.totals.evicted_batches)
        sim_seen (self, RARE_BATCH_EVICTED);
    if (totals->evicted_producers > s_before.totals.evicted_producers)
        sim_seen (self, RARE_PRODUCER_EVICTED);
    sim_memory_after (self);
    const char *fault = s_judge (&s_before, core, self->broker.now);
    sim_promise (self, !fault, "S29", "forgotten to make room: %s", fault);
    if (totals->evicted == s_before.totals.evicted)
        return;
    sim_seen (self, RARE_TASK_EVICTED);
    for (uint32_t index = 0; index < s_before.count; index++) {
        sim_truth_t *truth = sim_truth_of (self, s_before.tasks [index].id);
        if (truth)
            truth->dropped = true;
    }
    //  Other tasks of the list may have expired
    if (s_before.runs)
        s_note_gone (self, totals->evicted - s_before.totals.evicted);
}

void
sim_room_taken (sim_t *self, const sim_message_t *message, const group_t *group)
{
    const groups_t *groups = &self->broker.core->groups;
    record_settings_t settings =
        groups_settings (groups, (uint32_t) (group - groups->groups.pool));
    bool room =
        group_held (group) <= settings.max_tasks && group->bytes <= settings.max_bytes;
    //  A full or draining group accepts the children of its own tasks (PROTOCOL.md,
    //  "Children")
    if ((!room || settings.draining) && sim_children_needed (self, message)) {
        sim_seen (self, RARE_CHILDREN_NEEDED);
        return;
    }
    sim_promise (self, !settings.draining, "S12", "group %s drains and takes a task",
                 group->name);
    //  The results that would have made room may be dependencies of this push (concepts.md,
    //  "Retention"). Children need no room in a group that has no other ready tasks
    //  (PROTOCOL.md, "Children")
    sim_promise (self,
                 room || sim_after_any (&message->terms.after)
                     || (sim_children_owner (self, message->batch)
                         && group->counts [STINT_READY] <= message->item_count),
                 "S12", "group %s holds %u tasks and %lu bytes", group->name,
                 group_held (group), group->bytes);
}
