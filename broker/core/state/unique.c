//  unique: keys that only one unfinished task of a group may have, and their reservations
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/state/unique.h"

#include "broker/core/journal/word.h"
#include "common/containers/stint_memory.h"

#include <string.h>

void
uniques_init (uniques_t *self, uint32_t capacity, uint32_t groups, uint64_t salt)
{
    *self = (uniques_t){.salt = salt};
    unique_pool_init (&self->keys, capacity, salt);
    self->groups = stint_make ((size_t) groups + 1, sizeof *self->groups);
}

void
uniques_clear (uniques_t *self)
{
    unique_pool_clear (&self->keys);
    free (self->untils.slots);
    free (self->groups);
}

uint32_t
uniques_find (const uniques_t *self, uint32_t group, stint_bytes_t text)
{
    return unique_pool_find (&self->keys, word_key (self->salt, group, text));
}

bool
uniques_room (const uniques_t *self, uint32_t group, stint_bytes_t text)
{
    return text.size == 0 || self->keys.count < self->keys.capacity
           || uniques_find (self, group, text) != 0;
}

static uint32_t
s_ensure (uniques_t *self, uint32_t group, stint_bytes_t text)
{
    assert (text.size > 0 && text.size <= TERMS_TEXT_MAX);
    uint32_t slot = uniques_find (self, group, text);
    if (slot)
        return slot;
    slot = unique_pool_add (&self->keys, word_key (self->salt, group, text));
    unique_t *pool = self->keys.pool;
    pool [slot].group = group;
    memcpy (pool [slot].text, text.data, text.size);
    return slot;
}

//  Deletes a unique key that no task has and that is not reserved.

static void
s_drop (uniques_t *self, uint32_t slot)
{
    if (self->keys.pool [slot].uses > 0 || self->keys.pool [slot].until > 0)
        return;
    unique_pool_remove (&self->keys, slot);
}

void
uniques_take (uniques_t *self, uint32_t group, stint_bytes_t text, uint64_t task)
{
    unique_t *key = &self->keys.pool [s_ensure (self, group, text)];
    //  In a recovery, the record of the earlier task may come second
    uint64_t other = key->uses++ > 0 ? key->task : 0;
    key->task = other > task ? other : task;
    key->ahead = other > task ? task : other;
}

void
uniques_leave (uniques_t *self, uint32_t group, stint_bytes_t text, uint64_t task)
{
    uint32_t slot = uniques_find (self, group, text);
    unique_t *key = &self->keys.pool [slot];
    assert (slot && key->uses > 0);
    if (key->ahead && key->task == task)
        key->task = key->ahead;
    key->ahead = 0;
    key->uses--;
    s_drop (self, slot);
}

uint32_t
uniques_keep (uniques_t *self, const record_t *record)
{
    assert (record->until > 0);
    uint32_t group = (uint32_t) record->group;
    uint32_t slot = s_ensure (self, group, record->name);
    unique_t *key = &self->keys.pool [slot];
    if (key->until > 0)
        unique_untils_remove (&self->untils, self->keys.pool, slot);
    else
        self->groups [group]++;
    if (key->uses == 0)
        key->task = record->id;
    key->until = record->until;
    if (record->kind == RECORD_TOKEN) {
        key->count = (uint32_t) record->further + 1;
        key->batch = record->batch;
        key->sum = record->number;
        key->keep_ms = record->keep;
    }
    unique_untils_push (&self->untils, self->keys.pool, slot);
    return slot;
}

void
uniques_free (uniques_t *self, uint32_t slot)
{
    unique_t *pool = self->keys.pool;
    assert (pool [slot].until > 0);
    unique_untils_remove (&self->untils, pool, slot);
    unique_kept_set (&self->kept, pool, slot, false);
    self->groups [pool [slot].group]--;
    pool [slot].until = 0;
    s_drop (self, slot);
}

void
uniques_describe (const uniques_t *self, uint32_t slot, record_t *record)
{
    const unique_t *key = &self->keys.pool [slot];
    record->id = key->task;
    record->group = key->group;
    record->name = stint_bytes_of (key->text);
    record->until = key->until;
    if (key->count == 0)
        return;
    record->kind = RECORD_TOKEN;
    record->further = key->count - 1;
    record->batch = key->batch;
    record->number = key->sum;
    record->keep = key->keep_ms;
}
