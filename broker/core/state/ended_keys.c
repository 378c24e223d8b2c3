//  ended_keys: finds ended tasks by their unique key
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/state/ended_keys.h"

#include "broker/core/journal/word.h"

void
ended_keys_init (ended_keys_t *self, uint32_t tasks, uint64_t salt)
{
    *self = (ended_keys_t){.salt = salt};
    ended_key_pool_init (&self->keys, tasks, salt);
    self->tasks = stint_reserve ((size_t) tasks + 1, sizeof *self->tasks);
}

void
ended_keys_clear (ended_keys_t *self)
{
    stint_release (self->tasks, (size_t) self->keys.capacity + 1, sizeof *self->tasks);
    ended_key_pool_clear (&self->keys);
}

void
ended_keys_put (ended_keys_t *self, uint32_t group, stint_bytes_t text, uint32_t task)
{
    if (self->tasks [task].key)
        return;
    uint64_t hash = word_key (self->salt, group, text);
    uint32_t key = ended_key_pool_find (&self->keys, hash);
    if (!key)
        key = ended_key_pool_add (&self->keys, hash);
    self->tasks [task].key = key;
    ended_tasks_append (&self->keys.pool [key].tasks, self->tasks, task);
}

void
ended_keys_take (ended_keys_t *self, uint32_t task)
{
    uint32_t key = self->keys.count > 0 ? self->tasks [task].key : 0;
    if (!key)
        return;
    self->tasks [task].key = 0;
    ended_tasks_remove (&self->keys.pool [key].tasks, self->tasks, task);
    if (self->keys.pool [key].tasks.count == 0)
        ended_key_pool_remove (&self->keys, key);
}

uint32_t
ended_keys_last (const ended_keys_t *self, uint32_t group, stint_bytes_t text)
{
    uint32_t key = ended_key_pool_find (&self->keys, word_key (self->salt, group, text));
    return self->keys.pool [key].tasks.tail;
}
