//  unique: the unique keys of tasks, which only one unfinished task of a group may have
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/state/unique.h"

void
uniques_init (uniques_t *self, task_pool_t *tasks, uint64_t salt)
{
    key_table_init (&self->keys.table, tasks->capacity, sizeof (unique_t), salt);
    self->tasks = stint_slots_add_column (&tasks->slots, sizeof *self->tasks);
    self->held = 0;
}

void
uniques_clear (uniques_t *self)
{
    key_table_clear (&self->keys.table);
}

const unique_t *
uniques_find (const uniques_t *self, uint32_t group, stint_bytes_t text)
{
    return &self->keys.pool [key_table_find (&self->keys.table, group, text)];
}

void
uniques_add (uniques_t *self, uint32_t group, stint_bytes_t text, uint32_t task)
{
    uint32_t key = self->tasks [task].key = key_table_open (&self->keys.table, group, text);
    unique_tasks_append (&self->keys.pool [key].others, self->tasks, task);
}

void
uniques_remove (uniques_t *self, uint32_t task)
{
    uint32_t slot = self->tasks [task].key;
    unique_t *key = &self->keys.pool [slot];
    unique_tasks_remove (&key->others, self->tasks, task);
    self->tasks [task].key = 0;
    if (key->holders.count + key->others.count == 0)
        key_table_remove (&self->keys.table, slot);
}

void
uniques_hold (uniques_t *self, const task_t *tasks, uint32_t task, bool holds)
{
    unique_t *key = &self->keys.pool [self->tasks [task].key];
    self->held -= key->holders.count > 0;
    unique_tasks_remove (holds ? &key->others : &key->holders, self->tasks, task);
    //  In a recovery, the record of the earlier task may come second
    uint32_t later = key->holders.tail;
    if (!holds || tasks [later].id < tasks [task].id)
        later = 0;
    unique_tasks_insert (holds ? &key->holders : &key->others, self->tasks, task, later);
    self->held += key->holders.count > 0;
}
