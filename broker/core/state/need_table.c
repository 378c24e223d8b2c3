//  need_table: the needs of the tasks of each group, and the waiting workers that meet them
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/state/need_table.h"

#include "broker/core/journal/word.h"
#include "common/containers/stint_memory.h"

#include <string.h>

void
needs_init (needs_t *self, uint32_t groups, uint32_t sessions, uint64_t salt)
{
    *self = (needs_t){.width = (size_t) sessions / 64 + 1, .pushes = 1, .salt = salt};
    need_pool_init (&self->rows, NEEDS_MAX, salt);
    self->lists = stint_make ((size_t) groups + 1, sizeof (need_list_t));
    self->bits = stint_make ((NEEDS_MAX + 1) * self->width, sizeof (uint64_t));
}

void
needs_clear (needs_t *self)
{
    need_pool_clear (&self->rows);
    free (self->lists);
    free (self->bits);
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
    need_list_remove (&self->lists [pool [need].group], pool, need);
    need_pool_remove (&self->rows, need);
}

//  Returns true when an unused need can be deleted: no task has it, and the current push
//  has not reserved it.

static bool
s_has_spare (const needs_t *self)
{
    return self->idle.head && self->rows.pool [self->idle.head].push != self->pushes;
}

static uint32_t
s_find (const needs_t *self, uint32_t group, stint_bytes_t text, uint64_t *hash)
{
    *hash = word_key (self->salt, group, text);
    return need_pool_find (&self->rows, *hash);
}

bool
needs_room (const needs_t *self, uint32_t group, stint_bytes_t text)
{
    uint64_t hash;
    return text.size == 0 || self->rows.count < self->rows.capacity || s_has_spare (self)
           || s_find (self, group, text, &hash);
}

//  Returns the slot of a need (the --needs of a task), and creates it if necessary; 0 when
//  the table has no room.

static uint32_t
s_make (needs_t *self, uint32_t group, stint_bytes_t text)
{
    uint64_t hash;
    uint32_t slot = s_find (self, group, text, &hash);
    if (slot)
        return slot;
    if (self->rows.count == self->rows.capacity && s_has_spare (self))
        s_remove (self, self->idle.head);
    if (self->rows.count == self->rows.capacity)
        return 0;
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

void
needs_begin (needs_t *self)
{
    self->pushes++;
}

bool
needs_reserve (needs_t *self, uint32_t group, stint_bytes_t text)
{
    uint32_t slot = text.size > 0 ? s_make (self, group, text) : 0;
    if (!slot)
        return text.size == 0;
    self->rows.pool [slot].push = self->pushes;
    if (self->rows.pool [slot].uses == 0)
        need_idle_renew (&self->idle, self->rows.pool, slot);
    return true;
}

uint32_t
needs_open (needs_t *self, uint32_t group, stint_bytes_t text)
{
    if (text.size == 0)
        return 0;
    uint32_t slot = s_make (self, group, text);
    assert (slot);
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
    while (self->idle.count > NEEDS_IDLE && s_has_spare (self))
        s_remove (self, self->idle.head);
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
