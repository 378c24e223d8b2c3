//  tally: counts the tasks of each group whose steps wait, by the name of the step
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/steps/tally.h"

#include "common/containers/stint_reserve.h"

void
tallies_init (tallies_t *self, stint_slots_t *tasks, uint32_t groups)
{
    *self = (tallies_t){.group_count = groups + 1};
    tally_pool_init (&self->tallies, tasks->capacity);
    self->tasks = stint_slots_add_column (tasks, sizeof *self->tasks);
    self->groups = stint_reserve (self->group_count, sizeof *self->groups);
}

void
tallies_clear (tallies_t *self)
{
    for (uint32_t slot = 1; slot <= self->tallies.used; slot++)
        free (self->tallies.pool [slot].tasks.slots);
    stint_release (self->groups, self->group_count, sizeof *self->groups);
    tally_pool_clear (&self->tallies);
}

static uint32_t
s_find (const tallies_t *self, uint32_t group, tally_kind_t kind, uint32_t title)
{
    const tally_t *pool = self->tallies.pool;
    uint32_t slot = self->groups [group].head;
    while (slot && (pool [slot].kind != kind || pool [slot].title != title))
        slot = pool [slot].node.next;
    return slot;
}

void
tallies_put (tallies_t *self, uint32_t group, uint32_t task, tally_kind_t kind,
             uint32_t title, int64_t since)
{
    tally_t *pool = self->tallies.pool;
    uint32_t slot = s_find (self, group, kind, title);
    if (!slot && self->groups [group].count >= TALLIES_OF_GROUP) {
        title = 0;
        slot = s_find (self, group, kind, title);
    }
    if (!slot) {
        slot = tally_pool_add (&self->tallies);
        pool [slot].kind = kind;
        pool [slot].title = title;
        tally_list_append (&self->groups [group], pool, slot);
    }
    assert (!self->tasks [task].tally);
    self->tasks [task] = (tally_task_t){.since = since, .tally = slot};
    tally_tasks_push (&pool [slot].tasks, self->tasks, task);
}

void
tallies_take (tallies_t *self, uint32_t group, uint32_t task)
{
    if (!tallies_of (self, task))
        return;
    uint32_t slot = self->tasks [task].tally;
    tally_t *tally = &self->tallies.pool [slot];
    tally_tasks_remove (&tally->tasks, self->tasks, task);
    self->tasks [task].tally = 0;
    if (tally->tasks.count > 0)
        return;
    free (tally->tasks.slots);
    tally_list_remove (&self->groups [group], self->tallies.pool, slot);
    tally_pool_remove (&self->tallies, slot);
}

const tally_t *
tallies_next (const tallies_t *self, uint32_t group, const tally_t *before)
{
    uint32_t slot = before ? before->node.next : self->groups [group].head;
    return slot ? &self->tallies.pool [slot] : NULL;
}

int64_t
tallies_since (const tallies_t *self, const tally_t *tally)
{
    return self->tasks [tally->tasks.slots [0]].since;
}
