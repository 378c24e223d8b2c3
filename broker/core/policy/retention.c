//  retention: deletes ended tasks and silent producers whose time is over
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/policy/retention.h"

#include "broker/core/apply/apply.h"
#include "broker/core/policy/gone.h"
#include "broker/core/policy/needed.h"
#include "broker/core/policy/undecided.h"
#include "broker/core/policy/unique_key.h"
#include "broker/core/steps/policy.h"

#define LOOKS_MAX 4096  //  Most ended tasks of a list checked in one call
#define DROPS_MAX 256   //  Most tasks of a list deleted in one call
#define DROP_WORK (LOOKS_MAX / DROPS_MAX)  //  Checks that take as long as one deletion
#define RUN_LEVELS 33                      //  Levels of a merge sort, enough for any list

typedef struct {
    core_t *core;
    int64_t now;
    uint32_t work;  //  Tasks checked in this call, and DROP_WORK for each deletion or group
    uint64_t most;  //  Most dead tasks without a batch in the present group
    int64_t next;   //  Earliest time at which that group may have more to delete
} s_sweep_t;

//  Makes a dead task old if keep_results is over and keep_dead is not, unless it is part
//  of unfinished work. Returns true if it has.

static bool
s_age (core_t *core, int64_t now, uint32_t slot)
{
    const task_t *task = row_task (core, slot);
    if (core_kept_until (core, task) <= now || !core_is_due (core, now, task)
        || undecided_is (core, task) || children_parent (core, task->batch))
        return false;
    ends_age (&row_group (core, task->group)->ends, core->tasks.tasks.pool, slot);
    if (task->batch)
        row_batch (core, task->batch)->old_dead++;
    if (core->reasons.tasks [slot].reason)
        reasons_set_waits (&core->reasons, slot, true);
    return true;
}

//  Returns true while a task outlasts keep_results for the retry of a dead task: the retry
//  restores a task that was cancelled because of it, and must not undo a later change.

static bool
s_awaits_retry (const core_t *core, int64_t now, const task_t *task)
{
    if (task->state == STINT_DONE)
        return task->kind && unique_key_outdates_dead (core, task)
               && !groups_keep_alike (&core->groups, task->group);
    uint32_t waiter = task->waits ? depends_find (&core->depends, task->id) : 0;
    uint64_t cause = core->depends.waiters.pool [waiter].broken;
    return task->state == STINT_CANCELLED && cause && !after_is_batch (cause)
           && now < core_ended_at (core, task)
                        + groups_retention (&core->groups, task->group, true);
}

static gone_t
s_expiry (const core_t *core, const task_t *task)
{
    return task->state == STINT_DEAD && !groups_keep_alike (&core->groups, task->group)
               ? GONE_EXPIRED_DEAD
               : GONE_EXPIRED;
}

//  Deletes the first task of a list if its time is over, or if it is one of too many dead
//  tasks. Otherwise moves it to the end of a list. Returns true if it is deleted.

static bool
s_visit (s_sweep_t *self, ends_t *ends, uint32_t slot)
{
    core_t *core = self->core;
    const task_t *task = row_task (core, slot);
    bool is_over =
        core_kept_until (core, task) <= self->now && core_is_due (core, self->now, task);
    bool is_surplus =
        task->state == STINT_DEAD && !task->batch && ends->single_dead > self->most;
    if ((is_over || is_surplus) && !needed_task (core, self->now, task)
        && !s_awaits_retry (core, self->now, task)) {
        gone_delete (core, self->now, slot,
                     is_over ? s_expiry (core, task) : GONE_FOR_MAX_DEAD);
        return true;
    }
    if (!s_age (core, self->now, slot))
        ends_spare (ends, core->tasks.tasks.pool, slot);
    self->next = stint_clock_earlier (self->next, core_due_at (core, task));
    return false;
}

//  Visits the tasks of an ordered list while they are due or in the way of max_dead, and
//  each spared task once. Returns true if more may be deleted at once.

static bool
s_sweep_list (s_sweep_t *self, ends_t *ends, ends_list_t which)
{
    const task_list_t *list = &ends->lists [which];
    bool is_spared = which == ENDS_SPARED || which == ENDS_SPARED_DEAD;
    uint32_t left = list->count, drops = 0;
    for (uint32_t looks = 0; left > 0; left--, looks++, self->work++) {
        int64_t due_at = core_due_at (self->core, row_task (self->core, list->head));
        bool has_surplus = which != ENDS_RESULTS && ends->single_dead > self->most;
        if (!is_spared && !has_surplus && due_at > self->now) {
            self->next = stint_clock_earlier (self->next, due_at);
            return false;
        }
        if (looks == LOOKS_MAX || drops == DROPS_MAX) {
            self->next = self->now;
            return drops > 0 || !is_spared;
        }
        if (s_visit (self, ends, list->head)) {
            self->work += DROP_WORK;
            drops++;
        }
    }
    return false;
}

//  Deletes ended tasks of a group whose retention time is over. Before dead tasks in excess
//  of max_dead are deleted, the clients that wait for the end of these tasks are notified.
//  Tasks that are due but needed wait for the next sweep.

static void
s_sweep_group (s_sweep_t *self, uint32_t slot)
{
    static const ends_list_t oldest_first [] = {ENDS_SPARED, ENDS_RESULTS, ENDS_SPARED_DEAD,
                                                ENDS_OLD_DEAD, ENDS_DEAD};
    core_t *core = self->core;
    ends_t *ends = &row_group (core, slot)->ends;
    uint64_t most = GROUPS_SETTING (&core->groups, slot, max_dead);
    bool many = most > 0 && ends->single_dead > most;
    bool more = many && core->watches.told.head;
    self->most = many && !more ? most : UINT64_MAX;
    self->next = CORE_NEVER;
    for (size_t index = 0; index < ENDS_LISTS; index++) {
        bool has_more = s_sweep_list (self, ends, oldest_first [index]);
        if (has_more && oldest_first [index] >= ENDS_OLD_DEAD)
            self->most = UINT64_MAX;  //  The surplus must not be taken from later tasks
        more |= has_more;
    }
    if (self->next <= self->now || (many && ends->single_dead > most))
        self->next = self->now + CORE_SWEEP_MS;
    //  A group with more to delete lets the other groups that are due go first
    groups_sweep_at (&core->groups, slot, more ? self->now : self->next);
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
    s_sweep_t self = {.core = core, .now = now};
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
    return list->head ? core_kept_until (core, row_task (core, list->head)) : CORE_NEVER;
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

//  Dead tasks become old at once, so that no restart raises their alerts again.

void
retention_recovered (core_t *core, int64_t now)
{
    for (uint32_t slot = 1; slot <= core->groups.groups.used; slot++) {
        ends_t *ends = &row_group (core, slot)->ends;
        s_sort (core, &ends->lists [ENDS_RESULTS]);
        s_sort (core, &ends->lists [ENDS_DEAD]);
        ends->detailed [ENDS_RESULTS] = ends->lists [ENDS_RESULTS].head;
        for (uint32_t task; (task = ends->lists [ENDS_DEAD].head) != 0
                            && core_due_at (core, row_task (core, task)) <= now;) {
            if (!s_age (core, now, task))
                ends_spare (ends, core->tasks.tasks.pool, task);
        }
    }
}
