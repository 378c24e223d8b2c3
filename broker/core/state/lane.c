//  lane: queues of the ready tasks of a group, one for each priority, key and need
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/state/lane.h"

#include "broker/core/journal/word.h"

#include <string.h>

void
lanes_init (lanes_t *self, uint32_t lanes, uint32_t keys, uint64_t salt)
{
    *self = (lanes_t){.salt = salt};
    self->paced_max = keys < LANE_PACED_MAX ? keys : LANE_PACED_MAX;
    uint32_t all = keys + self->paced_max;
    lane_pool_init (&self->lanes, lanes);
    lane_key_pool_init (&self->keys, all, salt);
}

void
lanes_clear (lanes_t *self)
{
    for (uint32_t slot = 1; slot <= self->lanes.used; slot++)
        free (self->lanes.pool [slot].again.slots);
    lane_pool_clear (&self->lanes);
    lane_key_pool_clear (&self->keys);
}

uint32_t
lanes_find_key (const lanes_t *self, uint32_t group, stint_bytes_t text)
{
    if (text.size == 0)
        return 0;
    return lane_key_pool_find (&self->keys, word_key (self->salt, group, text));
}

uint32_t
lanes_open_key (lanes_t *self, uint32_t group, stint_bytes_t text)
{
    if (text.size == 0)
        return 0;
    uint64_t hash = word_key (self->salt, group, text);
    uint32_t slot = lane_key_pool_find (&self->keys, hash);
    if (!slot) {
        slot = lane_key_pool_add (&self->keys, hash);
        lane_key_t *key = &self->keys.pool [slot];
        key->group = group;
        memcpy (key->text, text.data, text.size);
    }
    self->keys.pool [slot].uses++;
    return slot;
}

void
lanes_close_key (lanes_t *self, uint32_t key)
{
    lane_key_t *row = &self->keys.pool [key];
    if (!key || --row->uses > 0)
        return;
    assert (row->running == 0 && row->kind == 0);
    lane_key_pool_remove (&self->keys, key);
}

void
lanes_describe_bucket (const lanes_t *self, uint32_t key, record_t *record)
{
    const lane_key_t *row = &self->keys.pool [key];
    record->group = row->group;
    record->at = row->bucket.at;
    record->by = stint_bytes_of (row->text);
    record->key_level = row->bucket.level;
}

//  Returns where the slot of a lane (queue of one key and priority) is stored: with its
//  key, or, for tasks without a key, with its group. Nearly always a key has a single lane.

static uint32_t *
s_noted (lanes_t *self, lane_set_t *set, uint32_t priority, uint32_t key, uint32_t need)
{
    lane_t *pool = self->lanes.pool;
    uint32_t *noted = key ? &self->keys.pool [key].lane : &set->own [priority];
    while (*noted && (pool [*noted].need != need || pool [*noted].priority != priority))
        noted = &pool [*noted].next_of_key;
    return noted;
}

uint32_t
lanes_open (lanes_t *self, lane_set_t *set, uint32_t group, uint32_t priority, uint32_t key,
            uint32_t need)
{
    lane_t *pool = self->lanes.pool;
    uint32_t *noted = s_noted (self, set, priority, key, need);
    if (!*noted) {
        uint32_t slot = *noted = lane_pool_add (&self->lanes);
        pool [slot].group = group;
        pool [slot].priority = priority;
        pool [slot].key = key;
        pool [slot].need = need;
        lane_list_append (&set->all, pool, slot);
    }
    pool [*noted].uses++;
    return *noted;
}

void
lanes_close (lanes_t *self, lane_set_t *set, uint32_t lane)
{
    lane_t *row = &self->lanes.pool [lane];
    if (--row->uses > 0)
        return;
    assert (lane_first (row) == 0 && !lane_turns_linked (self->lanes.pool, lane));
    *s_noted (self, set, row->priority, row->key, row->need) = row->next_of_key;
    lane_list_remove (&set->all, self->lanes.pool, lane);
    free (row->again.slots);
    lane_pool_remove (&self->lanes, lane);
}

//  Returns the task before which a task without earlier attempts belongs in its lane, or 0
//  for the end of the lane. New tasks normally come in the order of their numbers, and
//  belong at the end of their lane. Exceptions are a recovery with records that were copied
//  forward, and a batch whose pause ends. Tasks that are out of order are in order among
//  themselves, so the search begins behind the last one.

static uint32_t
s_place (const lane_t *self, const task_t *tasks, uint64_t id)
{
    uint32_t tail = self->ready.tail;
    if (!tail || (tasks [tail].id < id && self->passed < id))
        return 0;
    uint32_t at = self->ready.head;
    if (self->latest && tasks [self->latest].id < id)
        at = tasks [self->latest].node.next;
    while (at && tasks [at].id < id)
        at = tasks [at].node.next;
    return at;
}

void
lane_enqueue (lane_t *self, task_t *tasks, uint32_t task, bool early)
{
    if (early || tasks [task].attempts > 0 || tasks [task].until > 0)
        task_again_push (&self->again, tasks, task);
    else {
        uint32_t before = s_place (self, tasks, tasks [task].id);
        task_list_insert (&self->ready, tasks, task, before);
        if (before)
            self->latest = task;
    }
}

void
lane_rotate (lane_t *self, task_t *tasks, uint32_t task)
{
    if (tasks [self->ready.tail].id > self->passed)
        self->passed = tasks [self->ready.tail].id;
    task_list_append (&self->ready, tasks, task);
}

bool
lane_approach (lane_t *self, const task_t *tasks, uint64_t id, uint32_t *steps)
{
    uint32_t tail = self->ready.tail;
    if (!tail || tasks [tail].id < id)
        return true;
    if (self->latest && tasks [self->latest].id > id)
        self->latest = 0;
    for (; *steps > 0; --*steps) {
        uint32_t next = self->latest ? tasks [self->latest].node.next : self->ready.head;
        if (tasks [next].id > id)
            return true;
        self->latest = next;
    }
    return false;
}

void
lane_dequeue (lane_t *self, task_t *tasks, uint32_t task)
{
    if (task == self->latest)
        self->latest = task_list_before (tasks, task);
    if (task_list_linked (tasks, task))
        task_list_remove (&self->ready, tasks, task);
    else
        task_again_remove (&self->again, tasks, task);
}
