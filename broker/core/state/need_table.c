//  need_table: the needs of the tasks of each group, and the waiting workers that meet them
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/state/need_table.h"

#include "broker/core/journal/word.h"
#include "common/containers/stint_memory.h"
#include "common/containers/stint_reserve.h"

#include <string.h>

_Static_assert(NEEDS_MAX <= UINT16_MAX, "a lane has 16 bits for its need");

static uint32_t
s_capacity (uint32_t tasks)
{
    return tasks < NEEDS_MAX ? tasks : NEEDS_MAX;
}

void
needs_init (needs_t *self, uint32_t groups, uint32_t tasks, uint32_t sessions,
            uint64_t salt)
{
    uint32_t capacity = s_capacity (tasks);
    *self = (needs_t){.width = (size_t) sessions / 64 + 1, .salt = salt};
    need_pool_init (&self->rows, capacity, salt);
    dormant_pool_init (&self->dormant, tasks, salt);
    self->lists = stint_make ((size_t) groups + 1, sizeof (need_list_t));
    self->bits =
        stint_slots_add_column (&self->rows.slots, self->width * sizeof (uint64_t));
    self->reservations = stint_reserve (capacity, sizeof (reservation_t));
}

size_t
needs_size (uint32_t tasks, uint32_t sessions)
{
    return s_capacity (tasks)
               * (sizeof (need_row_t) + sizeof (reservation_t) + sessions / 8)
           + tasks * sizeof (need_dormant_t);
}

void
needs_clear (needs_t *self)
{
    uint32_t capacity = self->rows.capacity;
    stint_release (self->reservations, capacity, sizeof (reservation_t));
    need_pool_clear (&self->rows);
    dormant_pool_clear (&self->dormant);
    free (self->lists);
}

static uint64_t *
s_bits (const needs_t *self, uint32_t need)
{
    return &self->bits [need * self->width];
}

static void
s_remove (needs_t *self, uint32_t need)
{
    need_row_t *pool = self->rows.pool;
    assert (pool [need].uses == 0 && pool [need].levels == 0);
    need_idle_remove (&self->idle, pool, need);
    need_overtaken_set (&self->waiting, pool, need, false);
    need_list_remove (&self->lists [pool [need].group], pool, need);
    need_pool_remove (&self->rows, need);
}

uint64_t
needs_hash (const needs_t *self, uint32_t group, stint_bytes_t text)
{
    return word_key (self->salt, group, text);
}

uint32_t
needs_count_group (const needs_t *self, uint32_t group)
{
    const need_row_t *pool = self->rows.pool;
    uint32_t count = self->lists [group].count;
    for (uint32_t need = self->idle.head; need; need = pool [need].idle_node.next)
        count -= pool [need].group == group;
    return count;
}

uint32_t
needs_count (const needs_t *self)
{
    return self->rows.count - self->idle.count;
}

uint32_t
needs_count_with_dormant (const needs_t *self)
{
    const need_row_t *pool = self->rows.pool;
    uint32_t count = self->dormant.count;
    for (uint32_t need = 1; need <= self->rows.used; need++)
        count +=
            pool [need].uses > 0 && !dormant_pool_find (&self->dormant, pool [need].hash);
    return count;
}

bool
needs_room (const needs_t *self, uint32_t group, stint_bytes_t text)
{
    return text.size == 0 || needs_count (self) < self->rows.capacity
           || need_pool_find (&self->rows, needs_hash (self, group, text));
}

//  Returns the slot of a need (the --needs of a task), and creates it if necessary.

static uint32_t
s_make (needs_t *self, uint32_t group, stint_bytes_t text)
{
    uint64_t hash = needs_hash (self, group, text);
    uint32_t slot = need_pool_find (&self->rows, hash);
    if (slot)
        return slot;
    assert (needs_count (self) < self->rows.capacity);
    if (self->rows.count == self->rows.capacity)
        s_remove (self, self->idle.head);
    slot = need_pool_add (&self->rows, hash);
    need_row_t *row = &self->rows.pool [slot];
    row->group = group;
    memcpy (row->text, text.data, text.size);
    const char *fault = stint_need_read (&row->need, text, self->salt);
    assert (!fault);
    need_list_append (&self->lists [group], self->rows.pool, slot);
    need_idle_append (&self->idle, self->rows.pool, slot);
    memset (s_bits (self, slot), 0, self->width * sizeof (uint64_t));
    self->unseen = UINT32_MAX;
    return slot;
}

uint32_t
needs_open (needs_t *self, uint32_t group, stint_bytes_t text)
{
    if (text.size == 0)
        return 0;
    uint32_t slot = s_make (self, group, text);
    if (self->rows.pool [slot].uses++ == 0)
        need_idle_remove (&self->idle, self->rows.pool, slot);
    return slot;
}

void
needs_close (needs_t *self, uint32_t need)
{
    if (!need || --self->rows.pool [need].uses > 0)
        return;
    need_idle_append (&self->idle, self->rows.pool, need);
    if (self->idle.count > NEEDS_IDLE)
        s_remove (self, self->idle.head);
}

uint32_t
needs_open_dormant (needs_t *self, uint32_t group, stint_bytes_t text)
{
    uint64_t hash = needs_hash (self, group, text);
    uint32_t slot = dormant_pool_find (&self->dormant, hash);
    if (!slot)
        slot = dormant_pool_add (&self->dormant, hash);
    self->dormant.pool [slot].uses++;
    return slot;
}

void
needs_close_dormant (needs_t *self, uint32_t dormant)
{
    if (--self->dormant.pool [dormant].uses == 0)
        dormant_pool_remove (&self->dormant, dormant);
}

void
needs_forget (needs_t *self, uint32_t group)
{
    while (self->lists [group].head)
        s_remove (self, self->lists [group].head);
}

bool
needs_met_by (const needs_t *self, uint32_t need, uint32_t session)
{
    return s_bits (self, need) [session / 64] >> session % 64 & 1;
}

void
needs_meet (needs_t *self, uint32_t need, uint32_t session, bool meets)
{
    if (meets == needs_met_by (self, need, session))
        return;
    s_bits (self, need) [session / 64] ^= UINT64_C (1) << session % 64;
    self->rows.pool [need].workers += meets ? 1u : UINT32_MAX;
}

uint32_t
needs_next (needs_t *self, uint32_t need)
{
    need_row_t *row = &self->rows.pool [need];
    const uint64_t *bits = s_bits (self, need);
    assert (row->workers > 0);
    //  First check the rest of the word with the last result
    size_t at = row->hand / 64;
    uint64_t word = bits [at] & UINT64_MAX << row->hand % 64 << 1;
    while (!word) {
        at = (at + 1) % self->width;
        word = bits [at];
    }
    row->hand = (uint32_t) (at * 64) + (uint32_t) __builtin_ctzll (word);
    return row->hand;
}
