//  reserved_key: unique keys and tokens that the broker remembers for a time
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/state/reserved_key.h"

#include "broker/core/journal/word.h"

void
reserved_init (reserved_t *self, uint32_t capacity, uint32_t groups, uint64_t salt)
{
    *self = (reserved_t){.salt = salt};
    reserved_pool_init (&self->keys, capacity);
    stint_chains_init (&self->index, capacity, self->keys.pool, sizeof (reserved_key_t));
    self->groups = stint_make ((size_t) groups + 1, sizeof *self->groups);
}

void
reserved_clear (reserved_t *self)
{
    reserved_pool_clear (&self->keys);
    stint_chains_clear (&self->index);
    free (self->untils.slots);
    free (self->groups);
}

uint32_t
reserved_find (const reserved_t *self, uint32_t group, stint_bytes_t text)
{
    if (self->keys.count == 0)
        return 0;
    uint64_t hash = word_key (self->salt, group, text);
    uint32_t slot = *stint_chains_head (&self->index, hash);
    while (slot && self->keys.pool [slot].hash != hash)
        slot = self->keys.pool [slot].next;
    return slot;
}

static uint64_t
s_hash_of (const void *keys, uint32_t slot)
{
    return ((const reserved_key_t *) keys) [slot].hash;
}

static uint32_t
s_sum (stint_bytes_t bytes)
{
    return (uint32_t) stint_index_text (bytes.data, bytes.size, 0);
}

uint32_t
reserved_add (reserved_t *self, const record_unique_t *record, bool lasts)
{
    assert (record->until > 0 && record->head.whole.size <= RESERVED_RECORD_MAX);
    uint32_t slot = reserved_pool_add (&self->keys);
    reserved_key_t *key = &self->keys.pool [slot];
    *key = (reserved_key_t){
        .hash = word_key (self->salt, (uint32_t) record->group, record->name),
        .task = record->id,
        .until = record->until,
        .block = record->head.block,
        .offset = record_place (&record->head, record->head.whole).offset,
        .sum = s_sum (record->head.whole),
        .group = record->group & 0xfffff,
        .size = record->head.whole.size & RESERVED_RECORD_MAX,
        .lasts = lasts};
    stint_chains_put (&self->index, slot, key->hash, s_hash_of, self->keys.pool);
    reserved_untils_push (&self->untils, self->keys.pool, slot);
    self->groups [key->group]++;
    return slot;
}

void
reserved_remove (reserved_t *self, uint32_t slot)
{
    reserved_key_t *pool = self->keys.pool;
    self->groups [pool [slot].group]--;
    reserved_untils_remove (&self->untils, pool, slot);
    stint_chains_drop (&self->index, slot, pool [slot].hash);
    reserved_pool_remove (&self->keys, slot);
}

bool
reserved_is_record (const reserved_key_t *key, stint_bytes_t bytes)
{
    return bytes.data && s_sum (bytes) == key->sum;
}
