//  group: named queues of tasks, with their settings and counts
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/state/group.h"

#include "broker/core/journal/word.h"

void
groups_init (groups_t *self, uint32_t capacity, task_pool_t *pool, uint32_t sessions,
             const record_settings_t *defaults, uint64_t salt)
{
    *self = (groups_t){.defaults = *defaults, .salt = salt};
    group_pool_init (&self->groups, capacity);
    stint_index_init (&self->index, capacity, salt);
    kinds_init (&self->kinds, pool, salt);
    uint32_t tasks = pool->capacity, kinds = self->kinds.kinds.capacity;
    lanes_init (&self->lanes, capacity + kinds, tasks, salt);
    needs_init (&self->needs, capacity, kinds, sessions, salt);
    prefers_init (&self->prefers, tasks, sessions, salt);
}

void
groups_clear (groups_t *self)
{
    group_pool_clear (&self->groups);
    stint_index_clear (&self->index);
    lanes_clear (&self->lanes);
    kinds_clear (&self->kinds);
    needs_clear (&self->needs);
    prefers_clear (&self->prefers);
    free (self->sweeps.slots);
    free (self->dry.slots);
    free (self->dry_keys.slots);
}

uint32_t
groups_find (const groups_t *self, stint_bytes_t name)
{
    uint32_t slot =
        group_index_find (&self->index, self->groups.pool, word_key (self->salt, 0, name));
    return word_check (slot, self->groups.pool [slot].name, name);
}

uint64_t
groups_key (const groups_t *self, stint_bytes_t name)
{
    return name.size > 0 ? word_key (self->salt, 0, name) : 0;
}

uint32_t
groups_next (const groups_t *self)
{
    if (self->groups.count == self->groups.capacity)
        return 0;
    return stint_slots_next (&self->groups.slots);
}

void
groups_ensure (groups_t *self, uint32_t slot)
{
    assert (slot && slot <= self->groups.capacity);
    group_t *pool = self->groups.pool;
    if (pool [slot].used) {
        group_ages_rotate (&self->ages, pool, slot);
        return;
    }
    stint_slots_take (&self->groups.slots, slot);
    pool [slot] = (group_t){.used = true};
    pool [slot].rated = self->defaults.rate > 0 || self->defaults.key_rate > 0;
    group_ages_append (&self->ages, pool, slot);
    group_sweeps_push (&self->sweeps, pool, slot);
    lanes_open (&self->lanes, &pool [slot].lanes, slot, TERMS_PRIORITY - 1, 0, 0);
}

void
groups_name (groups_t *self, uint32_t slot, stint_bytes_t name)
{
    group_t *group = &self->groups.pool [slot];
    if (group->key)
        return;
    word_copy (group->name, sizeof group->name, name);
    group->key = word_key (self->salt, 0, name);
    group_index_put (&self->index, self->groups.pool, slot);
}

record_group_t
groups_describe_new (const groups_t *self, stint_bytes_t name)
{
    return RECORD (GROUP, .group = groups_next (self), .name = name,
                   .recording = self->defaults.records == STINT_YES);
}

void
groups_describe (const groups_t *self, uint32_t slot, record_group_t *record)
{
    const group_t *group = &self->groups.pool [slot];
    record->group = slot;
    record->name = stint_bytes_of (group->name);
    record->settings = group->settings;
    record->level = group->bucket.level;
    record->measured_at = group->bucket.at;
    group_note_describe (&group->note, record);
    record->pushed = group->pushed;
    record->done = group->finished;
    record->dead = group->failed;
    record->retried = group->retried;
    record->lost = group->lost;
    record->cancelled = group->cancellations;
    record->reactivated = group->reactivated;
    record->recording = group->recording;
}

void
groups_remove (groups_t *self, uint32_t slot)
{
    group_t *group = &self->groups.pool [slot];
    assert (group_held (group) == 0);
    if (group->key)
        group_index_drop (&self->index, self->groups.pool, slot);
    group_kept_set (&self->kept, self->groups.pool, slot, false);
    group_runs_set (&self->runnable, self->groups.pool, slot, false);
    group_ages_remove (&self->ages, self->groups.pool, slot);
    group_sweeps_remove (&self->sweeps, self->groups.pool, slot);
    if (group->bucket.dry)
        group_dry_remove (&self->dry, self->groups.pool, slot);
    lanes_close (&self->lanes, &group->lanes, group->lanes.own [TERMS_PRIORITY - 1]);
    needs_forget (&self->needs, slot);
    group_pool_remove (&self->groups, slot);
}

void
groups_sweep_at (groups_t *self, uint32_t slot, int64_t at)
{
    group_t *pool = self->groups.pool;
    if (pool [slot].sweep_at == at)
        return;
    group_sweeps_remove (&self->sweeps, pool, slot);
    pool [slot].sweep_at = at;
    group_sweeps_push (&self->sweeps, pool, slot);
}

uint32_t
group_held (const group_t *self)
{
    uint32_t held = 0;
    for (size_t state = 0; state < TASK_STATES; state++)
        held += self->counts [state];
    return held;
}

record_settings_t
groups_settings (const groups_t *self, uint32_t slot)
{
    record_settings_t settings = self->groups.pool [slot].settings;
    for (size_t index = 0; index < RECORD_SETTINGS; index++) {
        if (!settings.list [index])
            settings.list [index] = self->defaults.list [index];
    }
    return settings;
}

uint64_t
groups_room (const groups_t *self, uint32_t slot)
{
    const group_t *group = &self->groups.pool [slot];
    uint64_t most = GROUPS_SETTING (self, slot, max_running);
    uint32_t running = group->counts [STINT_RUNNING];
    if (group->settings.paused || group->bucket.dry)
        return 0;
    if (most == 0)
        return UINT64_MAX;
    return most > running ? most - running : 0;
}
