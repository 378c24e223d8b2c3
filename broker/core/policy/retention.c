//  retention: deletes ended tasks and silent producers whose time is over
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/policy/retention.h"

#include "broker/core/apply/apply.h"
#include "broker/core/policy/dependency.h"
#include "broker/core/policy/room.h"
#include "broker/core/policy/undecided.h"

#define LOOKS_MAX 4096  //  Most ended tasks of a list checked in one call
#define DROPS_MAX 256   //  Most tasks of a list deleted in one call
#define DROP_WORK (LOOKS_MAX / DROPS_MAX)  //  Checks that take as long as one deletion
#define RUN_LEVELS 33                      //  Levels of a merge sort, enough for any list

typedef struct {
    core_t *core;
    int64_t now;
    uint32_t work;  //  Tasks checked in this call, and DROP_WORK for each deletion or group
} s_sweep_t;

//  Returns true while an ended task must be kept, because another task or a batch needs its
//  result, or because it is undecided.

static bool
s_is_kept (const core_t *core, int64_t now, const task_t *task)
{
    const batch_t *batch = row_batch (core, task->batch);
    return dependency_keeps (core, task) || undecided_is (core, task)
           || (batch->flags & BATCH_KEEPS
               && batch_keeps (batch, now,
                               groups_settings (&core->groups, batch->group).keep_results));
}

//  Deletes the ended tasks in a list whose retention time is over, and also the oldest
//  tasks while the list has more than `most`. A task whose result is still needed moves to
//  the end of the list, and is checked again when it is the first, at most once in each
//  call. Returns true if more may remain.

static bool
s_sweep_list (s_sweep_t *self, group_t *group, task_list_t *list, uint64_t most)
{
    core_t *core = self->core;
    int64_t now = self->now;
    task_t *tasks = core->tasks.tasks.pool;
    uint32_t looks = list->count < LOOKS_MAX ? list->count : LOOKS_MAX;
    uint32_t drops = 0;
    for (; looks > 0 && drops < DROPS_MAX; looks--, self->work++) {
        uint32_t task = list->head;
        bool many = room_kept_until (core, &tasks [task]) > now;
        if (many && list->count <= most)
            return false;
        if (s_is_kept (core, now, &tasks [task])) {
            task_list_rotate (list, tasks, task);
            continue;
        }
        apply_now (core, &RECORD (DROPPED, .id = tasks [task].id).head);
        group->forgotten += many;
        core->totals.forgotten += many;
        self->work += DROP_WORK;
        drops++;
    }
    return drops > 0;
}

//  Returns the time at which a group that was just swept may have more to delete. Tasks
//  that are still needed wait for the next sweep.

static int64_t
s_next_sweep (const core_t *core, int64_t now, const group_t *group, uint64_t most)
{
    const uint32_t heads [] = {group->ended.head, group->results.head, group->dead.head};
    int64_t at = most > 0 && group->dead.count > most ? now : CORE_NEVER;
    for (size_t list = 0; list < 3; list++) {
        if (heads [list])
            at = stint_clock_earlier (
                at, room_kept_until (core, row_task (core, heads [list])));
    }
    return at > now ? at : now + CORE_SWEEP_MS;
}

//  Deletes ended tasks of a group whose retention time is over. Before dead tasks in excess
//  of max_dead are deleted, the clients that wait for the end of these tasks are notified.

static void
s_sweep_group (s_sweep_t *self, uint32_t slot)
{
    core_t *core = self->core;
    group_t *group = row_group (core, slot);
    uint64_t most = GROUPS_SETTING (&core->groups, slot, max_dead);
    bool many = most > 0 && group->dead.count > most;
    bool waits = many && core->watches.told.head;
    bool more = s_sweep_list (self, group, &group->ended, UINT64_MAX);
    more |= s_sweep_list (self, group, &group->results, UINT64_MAX);
    more |= s_sweep_list (self, group, &group->dead, many && !waits ? most : UINT64_MAX);
    //  A group with more to delete lets the other groups that are due go first
    groups_sweep_at (&core->groups, slot,
                     more || waits ? self->now
                                   : s_next_sweep (core, self->now, group, most));
    self->work += DROP_WORK;
}

static void
s_sweep_producers (core_t *core, int64_t now)
{
    const producers_t *producers = &core->producers;
    for (int count = 0; count < 512; count++) {
        uint32_t slot = count & 1 ? producers->left.head : producers->idle.head;
        const producer_t *producer = &producers->producers.pool [slot];
        //  The time without a broker does not count: the producer could not push then
        if (!slot || producer->at + CORE_PRODUCER_IDLE_MS > now
            || core->started_at + CORE_PRODUCER_IDLE_MS > now)
            continue;
        apply_now (core, &RECORD (PRODUCER_GONE, .producer = producer->id).head);
    }
}

bool
retention_sweep (core_t *core, int64_t now)
{
    const stint_heap_t *due = &core->groups.sweeps;
    s_sweep_t self = {core, now, 0};
    s_sweep_producers (core, now);
    while (due->count > 0 && row_group (core, due->slots [0])->sweep_at <= now) {
        if (self.work >= LOOKS_MAX)
            return true;
        s_sweep_group (&self, due->slots [0]);
    }
    return false;
}

//  ---------------------------------------------------------------------------------
//  Recovery: a merge sort of the runs that are in order already

static int64_t
s_first_until (const core_t *core, const task_list_t *list)
{
    return list->head ? room_kept_until (core, row_task (core, list->head)) : CORE_NEVER;
}

static void
s_move_first (core_t *core, task_list_t *from, task_list_t *to)
{
    uint32_t slot = from->head;
    task_list_remove (from, core->tasks.tasks.pool, slot);
    task_list_append (to, core->tasks.tasks.pool, slot);
}

//  Removes the first tasks of a list as far as they are in order, and returns them. A
//  disorder of less than the time between two sweeps delays no deletion.

static task_list_t
s_take_run (core_t *core, task_list_t *list)
{
    task_list_t run = {0};
    int64_t latest = s_first_until (core, list);
    while (list->head) {
        int64_t until = s_first_until (core, list);
        if (until < latest - CORE_SWEEP_MS)
            break;
        latest = until > latest ? until : latest;
        s_move_first (core, list, &run);
    }
    return run;
}

//  Returns the tasks of both lists in order, and empties the first one.

static task_list_t
s_merge (core_t *core, task_list_t *earlier, task_list_t later)
{
    task_list_t both = {0};
    if (!later.head) {
        both = *earlier;
        *earlier = later;
    }
    while (earlier->head || later.head) {
        bool is_next = s_first_until (core, earlier) <= s_first_until (core, &later);
        s_move_first (core, is_next ? earlier : &later, &both);
    }
    return both;
}

static void
s_sort (core_t *core, task_list_t *list)
{
    task_list_t merged [RUN_LEVELS] = {{0}};  //  Level n has 2^n runs, or none
    while (list->head) {
        task_list_t run = s_take_run (core, list);
        size_t level = 0;
        for (; merged [level].head; level++)
            run = s_merge (core, &merged [level], run);
        merged [level] = run;
    }
    for (size_t level = 0; level < RUN_LEVELS; level++) {
        if (merged [level].head)
            *list = s_merge (core, &merged [level], *list);
    }
}

void
retention_recovered (core_t *core)
{
    for (uint32_t slot = 1; slot <= core->groups.groups.used; slot++) {
        group_t *group = row_group (core, slot);
        s_sort (core, &group->ended);
        s_sort (core, &group->results);
        s_sort (core, &group->dead);
    }
}
