//  evictable: finds the ended tasks that may be evicted, oldest first
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/policy/evictable.h"

#include "broker/core/policy/needed.h"
#include "broker/core/state/task_meta.h"

#define LOOKS_PER_MS 1000  //  Rate at which searches may skip tasks
#define LOOKS_MIN 256      //  Tasks that a count may skip in any case

//  A walk through one list of a group.

typedef struct {
    ends_t *ends;    //  Lists of the group
    uint32_t next;   //  Task that is checked next
    uint32_t left;   //  Tasks that may still be checked
    uint32_t batch;  //  A batch whose tasks count as needed; 0: none
} s_walk_t;

static bool
s_is_fresh (const core_t *core, int64_t now, const task_t *task)
{
    return !task->batch && now < core_ended_at (core, task) + EVICTABLE_FRESH_MS;
}

bool
evictable_is (const core_t *core, int64_t now, const task_t *task)
{
    return !s_is_fresh (core, now, task) && !needed_task (core, now, task);
}

static void
s_replenish (room_search_t *self, int64_t now)
{
    if (now <= self->at)
        return;
    uint64_t looks = self->looks + (uint64_t) (now - self->at) * LOOKS_PER_MS;
    self->looks = looks < EVICTABLE_BURST ? (uint32_t) looks : EVICTABLE_BURST;
    self->at = now;
}

static s_walk_t
s_walk (core_t *core, uint32_t group, ends_list_t list)
{
    ends_t *ends = &row_group (core, group)->ends;
    return (s_walk_t){ends, ends->lists [list].head, ends->lists [list].count, 0};
}

//  Returns the next evictable task of a walk, or 0. In a list that is in order, all tasks
//  behind a fresh one have only just ended too.

static uint32_t
s_next (core_t *core, int64_t now, s_walk_t *walk)
{
    while (walk->left > 0) {
        uint32_t slot = walk->next;
        const task_t *task = row_task (core, slot);
        walk->next = task->node.next;
        walk->left--;
        if ((!task->batch || task->batch != walk->batch) && evictable_is (core, now, task))
            return slot;
        if (core->search.looks == 0 || (!task->apart && s_is_fresh (core, now, task)))
            return 0;
        core->search.looks--;
        ends_spare (walk->ends, core->tasks.tasks.pool, slot);
    }
    return 0;
}

//  Spared tasks are the oldest ones, but most of them are still needed. So only the first
//  one is checked before the other lists.

uint32_t
evictable_find (core_t *core, int64_t now, uint32_t group, bool dead)
{
    ends_list_t spared = dead ? ENDS_SPARED_DEAD : ENDS_SPARED;
    s_walk_t walk = s_walk (core, group, spared);
    s_replenish (&core->search, now);
    walk.left = walk.left > 0;
    uint32_t task = s_next (core, now, &walk);
    for (ends_list_t list = dead ? ENDS_OLD_DEAD : ENDS_RESULTS; !task && list <= spared;
         list++) {
        walk = s_walk (core, group, list);
        task = s_next (core, now, &walk);
    }
    return task;
}

//  Subtracts the evictable tasks of a group from a lack, and counts them in `found`.

static evictable_count_t
s_count_group (core_t *core, int64_t now, uint32_t group, evictable_lack_t *lack,
               uint32_t *found)
{
    for (ends_list_t list = 0; list < ENDS_LISTS; list++) {
        s_walk_t walk = s_walk (core, group, list);
        walk.batch = lack->batch;
        for (uint32_t slot; (slot = s_next (core, now, &walk));) {
            uint64_t bytes = task_counted_bytes (row_task (core, slot));
            lack->tasks -= lack->tasks > 0;
            lack->bytes -= lack->bytes < bytes ? lack->bytes : bytes;
            if (lack->tasks == 0 && lack->bytes == 0)
                return EVICTABLE_ENOUGH;
            if (++*found == EVICTABLE_TASKS)
                return EVICTABLE_SMALL;
        }
    }
    return EVICTABLE_FEW;
}

//  A search in all groups begins where the last one has ended. That group usually has
//  enough.

evictable_count_t
evictable_count (core_t *core, int64_t now, evictable_lack_t lack)
{
    room_search_t *self = &core->search;
    uint32_t found = 0, groups = core->groups.groups.used;
    if (lack.tasks == 0 && lack.bytes == 0)
        return EVICTABLE_ENOUGH;
    s_replenish (self, now);
    self->looks = self->looks > LOOKS_MIN ? self->looks : LOOKS_MIN;
    if (lack.group)
        return s_count_group (core, now, lack.group, &lack, &found);
    if (lack.tasks > core->groups.ended)
        return EVICTABLE_FEW;
    for (uint32_t count = 0; count < groups && self->looks > 0; count++) {
        evictable_count_t outcome =
            s_count_group (core, now, self->group % groups + 1, &lack, &found);
        if (outcome != EVICTABLE_FEW)
            return outcome;
        self->group = (self->group + 1) % groups;
        self->looks -= self->looks > 0;
    }
    return EVICTABLE_FEW;
}
