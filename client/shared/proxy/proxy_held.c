//  proxy_held: the attempts that a worker of the proxy holds, with their deadlines
//  SPDX-License-Identifier: MPL-2.0

#include "client/shared/proxy/proxy_held.h"

#include "client/shared/proxy/proxy.h"
#include "common/containers/stint_heap.h"
#include "common/containers/stint_table.h"
#include "common/os/stint_clock.h"

STINT_GROWING_TABLE_DEFINE (s_table, proxy_hold_t, id, stint_index_next, position);
STINT_HEAP_DEFINE (s_heap, proxy_hold_t, until, position);

struct proxy_held {
    s_table_t table;  //  Attempts by the numbers of their tasks
    uint64_t bytes;   //  See proxy_held_bytes
    s_heap_t heap;    //  Attempts by their deadlines
};

proxy_held_t *
proxy_held_new (void)
{
    proxy_held_t *self = stint_make (1, sizeof *self);
    s_table_init (&self->table, PROXY_HELD_MAX, 0);
    return self;
}

void
proxy_held_destroy (proxy_held_t **self_p)
{
    proxy_held_t *self = *self_p;
    for (uint32_t index = 0; index < self->heap.count; index++)
        free (proxy_held_at (self, index)->note);
    s_table_clear (&self->table);
    free (self->heap.slots);
    free (self);
    *self_p = NULL;
}

uint32_t
proxy_held_count (const proxy_held_t *self)
{
    return self->heap.count;
}

uint64_t
proxy_held_bytes (const proxy_held_t *self)
{
    return self->bytes;
}

proxy_hold_t *
proxy_held_at (proxy_held_t *self, uint32_t index)
{
    assert (index < self->heap.count);
    return &self->table.pool [self->heap.slots [index]];
}

proxy_hold_t *
proxy_held_find (proxy_held_t *self, uint64_t id, uint64_t fence)
{
    uint32_t slot = s_table_find (&self->table, id);
    return slot && self->table.pool [slot].fence == fence ? &self->table.pool [slot] : NULL;
}

void
proxy_held_add (proxy_held_t *self, proxy_hold_t hold, int64_t now)
{
    uint32_t slot = s_table_find (&self->table, hold.id);
    proxy_held_remove (self, slot ? &self->table.pool [slot] : NULL);
    slot = s_table_add (&self->table, hold.id);
    hold.until = stint_clock_earlier (now + hold.hold_ms, hold.limit_at);
    self->table.pool [slot] = hold;
    self->bytes += hold.bytes;
    s_heap_push (&self->heap, self->table.pool, slot);
}

void
proxy_held_renew (proxy_held_t *self, proxy_hold_t *hold, int64_t now)
{
    uint32_t slot = (uint32_t) (hold - self->table.pool);
    s_heap_remove (&self->heap, self->table.pool, slot);
    hold->until = stint_clock_earlier (now + hold->hold_ms, hold->limit_at);
    s_heap_push (&self->heap, self->table.pool, slot);
}

void
proxy_held_remove (proxy_held_t *self, proxy_hold_t *hold)
{
    if (!hold)
        return;
    uint32_t slot = (uint32_t) (hold - self->table.pool);
    free (hold->note);
    self->bytes -= hold->bytes;
    s_heap_remove (&self->heap, self->table.pool, slot);
    s_table_remove (&self->table, slot);
}
