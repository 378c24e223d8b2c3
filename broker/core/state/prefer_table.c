//  prefer_table: the words that ready tasks prefer, and the workers that offer them
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/state/prefer_table.h"

#include "broker/core/journal/word.h"

void
prefers_init (prefers_t *self, uint32_t tasks, uint32_t sessions, uint64_t salt)
{
    *self = (prefers_t){.salt = salt, .words_max = PREFER_WORDS_MAX};
    prefer_word_pool_init (&self->words, PREFER_WORDS_MAX, salt);
    prefer_link_pool_init (&self->links, tasks * PREFER_LINKS);
    prefer_task_pool_init (&self->tasks, tasks);
    prefer_offer_pool_init (&self->offers, sessions * PREFER_OFFERS);
}

void
prefers_clear (prefers_t *self)
{
    prefer_word_pool_clear (&self->words);
    prefer_link_pool_clear (&self->links);
    prefer_task_pool_clear (&self->tasks);
    prefer_offer_pool_clear (&self->offers);
    free (self->waits.slots);
}

uint32_t
prefers_open (prefers_t *self, uint32_t group, stint_bytes_t text)
{
    uint64_t hash = word_key (self->salt, group, text);
    uint32_t slot = prefer_word_pool_find (&self->words, hash);
    if (slot || self->words.count >= self->words_max)
        return slot;
    slot = prefer_word_pool_add (&self->words, hash);
    self->words.pool [slot].group = group;
    return slot;
}

void
prefers_close (prefers_t *self, uint32_t word)
{
    prefer_word_t *pool = self->words.pool;
    if (pool [word].levels || pool [word].offers)
        return;
    assert (!prefer_matches_linked (pool, word));
    prefer_left_set (&self->left, pool, word, false);
    prefer_word_pool_remove (&self->words, word);
}

void
prefers_start (prefers_t *self, int64_t now)
{
    assert (self->now == 0 && self->waits.count == 0);
    self->now = now;
    for (uint32_t slot = 1; slot <= self->tasks.used; slot++) {
        if (self->tasks.pool [slot].task)
            self->tasks.pool [slot].until += now;
    }
}
