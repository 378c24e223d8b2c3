//  lane: queues of the ready tasks of a group, one for each priority, key and need
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/state/lane.h"

void
lanes_init (lanes_t *self, uint32_t lanes, uint32_t keys, uint64_t salt)
{
    uint32_t buckets = keys < LANE_PACED_MAX ? keys : LANE_PACED_MAX;
    *self = (lanes_t){.turns = 0};
    lane_pool_init (&self->lanes, lanes);
    lane_extras_init (&self->extras, lanes, salt);
    key_table_init (&self->keys.table, keys + buckets, sizeof (lane_key_t), salt);
    lane_buckets_init (&self->buckets, buckets, salt);
}

void
lanes_clear (lanes_t *self)
{
    for (uint32_t slot = 1; slot <= self->extras.used; slot++)
        free (self->extras.pool [slot].again.slots);
    lane_pool_clear (&self->lanes);
    lane_extras_clear (&self->extras);
    key_table_clear (&self->keys.table);
    lane_buckets_clear (&self->buckets);
}

//  ---------------------------------------------------------------------------------
//  Keys and their lanes

static void
s_release_key (lanes_t *self, uint32_t key)
{
    const lane_key_t *row = &self->keys.pool [key];
    if (!key || row->lane || row->head.flag)
        return;
    assert (row->running == 0);
    key_table_remove (&self->keys.table, key);
}

uint32_t
lanes_add_bucket (lanes_t *self, uint32_t key)
{
    self->keys.pool [key].head.flag = true;
    return lane_buckets_add (&self->buckets, key);
}

void
lanes_remove_bucket (lanes_t *self, uint32_t bucket)
{
    uint32_t key = (uint32_t) self->buckets.pool [bucket].key;
    lane_bucket_kept_remove (&self->kept, self->buckets.pool, bucket);
    lane_buckets_remove (&self->buckets, bucket);
    self->keys.pool [key].head.flag = false;
    s_release_key (self, key);
}

void
lanes_describe_bucket (const lanes_t *self, uint32_t bucket, record_rate_t *record)
{
    const lane_bucket_t *row = &self->buckets.pool [bucket];
    record->group = self->keys.pool [row->key].head.group;
    record->at = row->bucket.at;
    record->key = key_table_text (&self->keys.table, (uint32_t) row->key);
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
        pool [slot].group = group & 0xfffff;
        pool [slot].priority = priority & 15;
        pool [slot].key = key;
        pool [slot].need = need & UINT16_MAX;
        lane_list_append (&set->all, pool, slot);
    }
    pool [*noted].uses++;
    return *noted;
}

void
lanes_close (lanes_t *self, lane_set_t *set, uint32_t lane)
{
    lane_t *row = &self->lanes.pool [lane];
    uint32_t key = row->key;
    if (--row->uses > 0)
        return;
    assert (lane_first (row) == 0 && !lane_turns_linked (self->lanes.pool, lane));
    *s_noted (self, set, row->priority, row->key, row->need) = row->next_of_key;
    lane_list_remove (&set->all, self->lanes.pool, lane);
    lane_pool_remove (&self->lanes, lane);
    s_release_key (self, key);
}

//  ---------------------------------------------------------------------------------
//  The tasks of a lane

//  Returns the extension of a lane; without one, the unused element, which is all zeros.

static lane_extra_t *
s_extra (const lanes_t *self, uint32_t lane)
{
    bool extended = self->lanes.pool [lane].extended;
    return &self->extras.pool [extended ? lane_extras_find (&self->extras, lane) : 0];
}

//  Returns the extension of a lane that has tasks, and creates it if necessary.

static lane_extra_t *
s_extend (lanes_t *self, uint32_t lane, task_t *tasks)
{
    lane_t *row = &self->lanes.pool [lane];
    if (row->extended)
        return s_extra (self, lane);
    lane_extra_t *extra = &self->extras.pool [lane_extras_add (&self->extras, lane)];
    row->extended = true;
    if (row->again)
        task_again_push (&extra->again, tasks, row->again);
    return extra;
}

lane_again_t
lanes_again (const lanes_t *self, const lane_t *lane)
{
    if (!lane->extended)
        return (lane_again_t){&lane->again, lane->again != 0};
    const task_again_t *again =
        &s_extra (self, (uint32_t) (lane - self->lanes.pool))->again;
    return (lane_again_t){again->slots, again->count};
}

//  Returns the task before which a task without earlier attempts belongs in its lane, or 0
//  for the end of the lane. New tasks normally come in the order of their numbers, and
//  belong at the end of their lane. Exceptions are a recovery with records that were copied
//  forward, and a batch whose pause ends. Tasks that are out of order are in order among
//  themselves, so the search begins behind the last one.

static uint32_t
s_place (const lane_t *self, const lane_extra_t *extra, const task_t *tasks, uint64_t id)
{
    uint32_t tail = self->ready.tail;
    if (!tail || (tasks [tail].id < id && extra->passed < id))
        return 0;
    uint32_t at = self->ready.head;
    if (extra->latest && tasks [extra->latest].id < id)
        at = tasks [extra->latest].node.next;
    while (at && tasks [at].id < id)
        at = tasks [at].node.next;
    return at;
}

static void
s_enqueue_again (lanes_t *self, uint32_t lane, task_t *tasks, uint32_t task)
{
    lane_t *row = &self->lanes.pool [lane];
    if (!row->again && !row->extended) {
        row->again = task;
        return;
    }
    task_again_t *again = &s_extend (self, lane, tasks)->again;
    task_again_push (again, tasks, task);
    row->again = again->slots [0];
}

void
lanes_enqueue (lanes_t *self, uint32_t lane, task_t *tasks, uint32_t task, bool early)
{
    lane_t *row = &self->lanes.pool [lane];
    if (early || tasks [task].attempts > 0 || tasks [task].until > 0)
        s_enqueue_again (self, lane, tasks, task);
    else {
        uint32_t before = s_place (row, s_extra (self, lane), tasks, tasks [task].id);
        task_list_insert (&row->ready, tasks, task, before);
        if (before)
            s_extend (self, lane, tasks)->latest = task;
    }
}

void
lanes_rotate (lanes_t *self, uint32_t lane, task_t *tasks, uint32_t task)
{
    task_list_t *ready = &self->lanes.pool [lane].ready;
    if (tasks [ready->tail].id > s_extra (self, lane)->passed)
        s_extend (self, lane, tasks)->passed = tasks [ready->tail].id;
    task_list_append (ready, tasks, task);
}

bool
lanes_approach (lanes_t *self, uint32_t lane, task_t *tasks, uint64_t id, uint32_t *steps)
{
    const task_list_t *ready = &self->lanes.pool [lane].ready;
    if (!ready->tail || tasks [ready->tail].id < id)
        return true;
    lane_extra_t *extra = s_extend (self, lane, tasks);
    if (extra->latest && tasks [extra->latest].id > id)
        extra->latest = 0;
    for (; *steps > 0; --*steps) {
        uint32_t next = extra->latest ? tasks [extra->latest].node.next : ready->head;
        if (tasks [next].id > id)
            return true;
        extra->latest = next;
    }
    return false;
}

static void
s_dequeue_extended (lanes_t *self, uint32_t lane, task_t *tasks, uint32_t task)
{
    lane_t *row = &self->lanes.pool [lane];
    lane_extra_t *extra = s_extra (self, lane);
    if (task == extra->latest)
        extra->latest = task_list_before (tasks, task);
    if (task_list_linked (tasks, task))
        task_list_remove (&row->ready, tasks, task);
    else {
        task_again_remove (&extra->again, tasks, task);
        row->again = extra->again.count > 0 ? extra->again.slots [0] : 0;
    }
    if (lane_first (row))
        return;
    free (extra->again.slots);
    lane_extras_remove (&self->extras, (uint32_t) (extra - self->extras.pool));
    row->extended = false;
}

void
lanes_dequeue (lanes_t *self, uint32_t lane, task_t *tasks, uint32_t task)
{
    lane_t *row = &self->lanes.pool [lane];
    if (row->extended)
        s_dequeue_extended (self, lane, tasks, task);
    else if (task == row->again)
        row->again = 0;
    else
        task_list_remove (&row->ready, tasks, task);
}
