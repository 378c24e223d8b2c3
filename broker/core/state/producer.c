//  producer: numbers of clients that push, and their last pushes, to detect repetitions
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/state/producer.h"

#include "common/containers/stint_memory.h"
#include <stdlib.h>

void
producers_init (producers_t *self, uint32_t capacity, uint32_t sessions, uint64_t salt)
{
    *self = (producers_t){0};
    producer_pool_init (&self->producers, capacity, salt);
    self->pushers = stint_make ((size_t) sessions + 1, sizeof *self->pushers);
}

void
producers_clear (producers_t *self)
{
    producer_pool_clear (&self->producers);
    free (self->pushers);
}

uint32_t
producers_find (const producers_t *self, uint64_t id)
{
    return producer_pool_find (&self->producers, id);
}

uint32_t
producers_ensure (producers_t *self, uint64_t id)
{
    uint32_t slot = producers_find (self, id);
    if (slot)
        return slot;
    slot = producer_pool_add (&self->producers, id);
    producer_t *pool = self->producers.pool;
    pool [slot].next = 1;
    producer_idle_append (&self->idle, pool, slot);
    return slot;
}

void
producers_remove (producers_t *self, uint32_t slot)
{
    producer_t *pool = self->producers.pool;
    producer_idle_remove (pool [slot].left ? &self->left : &self->idle, pool, slot);
    if (self->brought == slot)
        self->brought = 0;
    producer_kept_set (&self->kept, pool, slot, false);
    producer_pool_remove (&self->producers, slot);
}

void
producers_push (producers_t *self, uint32_t slot, record_push_t push, int64_t at)
{
    producer_t *producer = &self->producers.pool [slot];
    if (producer->recent_count == RECORD_RECENT) {
        memmove (producer->recent, producer->recent + 1,
                 (RECORD_RECENT - 1) * sizeof producer->recent [0]);
        producer->recent_count--;
    }
    producer->recent [producer->recent_count++] = push;
    producer->next = push.sequence + record_push_span (&push);
    producer->at = at;
    producer_idle_remove (producer->left ? &self->left : &self->idle, self->producers.pool,
                          slot);
    producer->left = false;
    producer_idle_append (&self->idle, self->producers.pool, slot);
}

//  Puts a producer (a client that pushes) at its place in the list that is sorted by the
//  time of the last push. During a recovery, the full records of producers come nearly in
//  this order, but after the records of younger producers.

static void
s_place (producers_t *self, uint32_t slot)
{
    producer_t *pool = self->producers.pool;
    producer_idle_t *list = pool [slot].left ? &self->left : &self->idle;
    uint32_t brought = self->brought;
    uint32_t before = list->head;
    if (brought && brought != slot && pool [brought].left == pool [slot].left
        && pool [brought].at <= pool [slot].at)
        before = pool [brought].idle_node.next;
    if (before && pool [before].at < pool [slot].at)
        before = 0;
    producer_idle_insert (list, pool, slot, before);
    self->brought = slot;
}

uint32_t
producers_bring (producers_t *self, const record_kept_producer_t *record)
{
    uint32_t found = producers_find (self, record->producer);
    uint32_t slot = found ? found : producers_ensure (self, record->producer);
    producer_t *producer = &self->producers.pool [slot];
    bool left = record->left > 0;
    bool moves = !found || producer->left != left;
    if (moves)
        producer_idle_remove (producer->left ? &self->left : &self->idle,
                              self->producers.pool, slot);
    producer->next = record->sequence;
    producer->at = record->at;
    producer->left = left;
    producer->recent_count = (uint32_t) record->recent_count;
    memcpy (producer->recent, record->recent, sizeof producer->recent);
    if (moves)
        s_place (self, slot);
    return slot;
}

void
producers_describe (const producers_t *self, uint32_t slot, record_kept_producer_t *record)
{
    const producer_t *producer = &self->producers.pool [slot];
    record->producer = producer->id;
    record->sequence = producer->next;
    record->at = producer->at;
    record->left = producer->left;
    record->recent_count = producer->recent_count;
    memcpy (record->recent, producer->recent, sizeof record->recent);
}

const record_push_t *
producer_recent (const producer_t *self, uint64_t sequence)
{
    for (uint32_t index = 0; index < self->recent_count; index++) {
        if (self->recent [index].sequence == sequence)
            return &self->recent [index];
    }
    return NULL;
}
