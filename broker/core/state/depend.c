//  depend: dependencies between tasks, and of tasks on batches
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/state/depend.h"

#include <string.h>

void
depends_init (depends_t *self, uint32_t capacity, uint64_t salt)
{
    *self = (depends_t){.doomed = {0, 0, 0}, .freed = {0, 0, 0}};
    edge_pool_init (&self->edges, capacity);
    source_pool_init (&self->sources, capacity, salt);
    waiter_pool_init (&self->waiters, capacity, 0);
}

void
depends_clear (depends_t *self)
{
    edge_pool_clear (&self->edges);
    source_pool_clear (&self->sources);
    waiter_pool_clear (&self->waiters);
}

uint32_t
depends_find (const depends_t *self, uint64_t id)
{
    return waiter_pool_find (&self->waiters, id);
}

uint32_t
depends_source (const depends_t *self, uint64_t key)
{
    return source_pool_find (&self->sources, key);
}

static uint32_t
s_ensure_source (depends_t *self, uint64_t key)
{
    uint32_t slot = depends_source (self, key);
    if (slot)
        return slot;
    return source_pool_add (&self->sources, key);
}

static void
s_add_edge (depends_t *self, uint32_t waiter, uint64_t key, bool met)
{
    waiter_t *row = &self->waiters.pool [waiter];
    uint32_t source = s_ensure_source (self, key);
    uint32_t slot = edge_pool_add (&self->edges);
    edge_t *pool = self->edges.pool;
    pool [slot].waiter = waiter;
    pool [slot].source = source;
    pool [slot].next = 0;
    pool [slot].met = met;
    if (!met)
        edge_list_append (&self->sources.pool [source].waiting, pool, slot);
    self->sources.pool [source].edges++;
    *(row->last ? &pool [row->last].next : &row->first) = slot;
    row->last = slot;
}

//  Returns true when a task can never run, because of the outcomes of its dependencies so
//  far.

static bool
s_is_doomed (const waiter_t *row)
{
    if (row->when == AFTER_SUCCESS)
        return row->broken != 0;
    return row->when == AFTER_FAILURE && row->waiting == 0 && row->broken == 0;
}

bool
depends_met (const depends_t *self, uint32_t waiter)
{
    const waiter_t *row = &self->waiters.pool [waiter];
    return row->waiting == 0 && !s_is_doomed (row);
}

bool
depends_blocks (const depends_t *self, uint32_t waiter)
{
    const waiter_t *pool = self->waiters.pool;
    return pool [waiter].waiting > 0 || waiter_list_linked (pool, waiter);
}

static void
s_doom (depends_t *self, uint32_t waiter)
{
    waiter_t *pool = self->waiters.pool;
    if (s_is_doomed (&pool [waiter]) && !waiter_list_linked (pool, waiter))
        waiter_list_append (&self->doomed, pool, waiter);
}

//  Removes a waiter from the list that it is in, if any. A task that can never run is in
//  the list of tasks to cancel until it ends, because this never changes.

static void
s_unlist (depends_t *self, uint32_t waiter)
{
    waiter_t *pool = self->waiters.pool;
    if (waiter_list_linked (pool, waiter))
        waiter_list_remove (pool [waiter].rests            ? &self->revived
                            : s_is_doomed (&pool [waiter]) ? &self->doomed
                            : pool [waiter].held           ? &self->held
                                                           : &self->freed,
                            pool, waiter);
    pool [waiter].held = false;
}

uint32_t
depends_open (depends_t *self, uint64_t id, const after_t *after)
{
    uint32_t slot = waiter_pool_add (&self->waiters, id);
    waiter_t *row = &self->waiters.pool [slot];
    row->when = (uint32_t) after->when;
    row->broken = after->broken;
    row->waiting = after->waiting;
    stint_reader_t keys = after->keys;
    for (uint32_t index = 0; index < after->count; index++)
        s_add_edge (self, slot, stint_read_number (&keys), index >= after->waiting);
    s_doom (self, slot);
    return slot;
}

//  Removes an edge from the list of its source that it is in, if any.

static void
s_unlist_edge (depends_t *self, uint32_t slot)
{
    const edge_t *edge = &self->edges.pool [slot];
    source_t *source = &self->sources.pool [edge->source];
    if (edge_list_linked (self->edges.pool, slot))
        edge_list_remove (!edge->met                                  ? &source->waiting
                          : self->waiters.pool [edge->waiter].skipped ? &source->skipped
                                                                      : &source->cancelled,
                          self->edges.pool, slot);
}

static void
s_drop_edge (depends_t *self, uint32_t slot)
{
    uint32_t source = self->edges.pool [slot].source;
    source_t *row = &self->sources.pool [source];
    s_unlist_edge (self, slot);
    row->edges--;
    if (row->edges == 0) {
        source_pool_remove (&self->sources, source);
    }
    edge_pool_remove (&self->edges, slot);
}

void
depends_close (depends_t *self, uint32_t waiter)
{
    waiter_t *pool = self->waiters.pool;
    uint32_t next;
    s_unlist (self, waiter);
    for (uint32_t edge = pool [waiter].first; edge; edge = next) {
        next = self->edges.pool [edge].next;
        s_drop_edge (self, edge);
    }
    waiter_pool_remove (&self->waiters, waiter);
}

void
depends_rest (depends_t *self, uint32_t waiter)
{
    waiter_t *row = &self->waiters.pool [waiter];
    edge_t *edges = self->edges.pool;
    s_unlist (self, waiter);
    for (uint32_t edge = row->first; edge; edge = edges [edge].next) {
        if (!edges [edge].met)
            edge_list_remove (&self->sources.pool [edges [edge].source].waiting, edges,
                              edge);
        edges [edge].met = true;
    }
    row->waiting = 0;
    row->broken = 0;
    row->rests = true;
}

void
depends_say (stint_words_t *out, uint64_t key)
{
    stint_words_add (out, key & 1 ? "batch " : "task ");
    stint_words_number (out, key >> 1);
    stint_words_add (out, ", which it waited for, did not end well");
}

static bool
s_says (stint_bytes_t reason, uint64_t key)
{
    stint_words_t words = {.size = 0};
    depends_say (&words, key);
    return reason.size == words.size && memcmp (reason.data, words.text, words.size) == 0;
}

void
depends_blame (depends_t *self, uint32_t waiter, stint_bytes_t reason)
{
    waiter_t *row = &self->waiters.pool [waiter];
    edge_t *edges = self->edges.pool;
    uint32_t edge = row->broken ? 0 : row->first;
    while (edge && !s_says (reason, self->sources.pool [edges [edge].source].key))
        edge = edges [edge].next;
    if (!edge)
        return;
    source_t *source = &self->sources.pool [edges [edge].source];
    row->broken = source->key;
    edge_list_append (&source->cancelled, edges, edge);
}

void
depends_revive (depends_t *self, uint64_t key)
{
    stint_list_t *cancelled = &self->sources.pool [depends_source (self, key)].cancelled;
    edge_t *edges = self->edges.pool;
    for (uint32_t edge = cancelled->head; edge; edge = cancelled->head) {
        edge_list_remove (cancelled, edges, edge);
        waiter_list_append (&self->revived, self->waiters.pool, edges [edge].waiter);
    }
}

void
depends_skip (depends_t *self, uint64_t id)
{
    waiter_t *row = &self->waiters.pool [depends_find (self, id)];
    edge_t *edges = self->edges.pool;
    uint32_t edge = row->rests && !row->skipped ? row->first : 0;
    while (edge && self->sources.pool [edges [edge].source].key != row->broken)
        edge = edges [edge].next;
    if (!edge)
        return;
    s_unlist_edge (self, edge);
    row->skipped = true;
    edge_list_append (&self->sources.pool [edges [edge].source].skipped, edges, edge);
}

void
depends_retried (depends_t *self, uint64_t key)
{
    source_t *source = &self->sources.pool [depends_source (self, key)];
    edge_t *edges = self->edges.pool;
    for (uint32_t edge = source->skipped.head; edge; edge = source->skipped.head) {
        s_unlist_edge (self, edge);
        self->waiters.pool [edges [edge].waiter].skipped = false;
        edge_list_append (&source->cancelled, edges, edge);
    }
}

void
depends_start (depends_t *self, uint32_t waiter)
{
    if (depends_met (self, waiter))
        s_unlist (self, waiter);
}

void
depends_meet (depends_t *self, uint64_t key, bool well, uint64_t gate)
{
    uint32_t source = depends_source (self, key);
    stint_list_t *waiting = &self->sources.pool [source].waiting;
    edge_t *edges = self->edges.pool;
    waiter_t *waiters = self->waiters.pool;
    for (uint32_t edge = waiting->head; edge; edge = waiting->head) {
        uint32_t slot = edges [edge].waiter;
        edge_list_remove (waiting, edges, edge);
        edges [edge].met = true;
        waiters [slot].waiting--;
        waiters [slot].gate = gate;
        if (!well && waiters [slot].broken == 0)
            waiters [slot].broken = key;
        s_doom (self, slot);
        if (waiters [slot].waiting == 0 && !waiter_list_linked (waiters, slot))
            waiter_list_append (&self->freed, waiters, slot);
    }
}

uint64_t
depends_take (depends_t *self, stint_list_t *list)
{
    uint32_t waiter = list->head;
    if (waiter)
        waiter_list_remove (list, self->waiters.pool, waiter);
    return self->waiters.pool [waiter].id;
}

void
depends_hold (depends_t *self)
{
    uint32_t waiter = self->freed.head;
    s_unlist (self, waiter);
    waiter_list_append (&self->held, self->waiters.pool, waiter);
    self->waiters.pool [waiter].held = true;
}

void
depends_free_held (depends_t *self)
{
    for (uint32_t waiter = self->held.head; waiter; waiter = self->held.head) {
        s_unlist (self, waiter);
        waiter_list_append (&self->freed, self->waiters.pool, waiter);
    }
}

void
depends_pack (const depends_t *self, uint32_t waiter, stint_writer_t *out)
{
    const waiter_t *row = &self->waiters.pool [waiter];
    const edge_t *edges = self->edges.pool;
    after_t after = {.when = row->when, .broken = row->broken, .waiting = row->waiting};
    for (uint32_t edge = row->first; edge; edge = edges [edge].next)
        after.count++;
    after_pack (&after, out);
    for (int met = 0; met < 2; met++) {
        for (uint32_t edge = row->first; edge; edge = edges [edge].next) {
            if (edges [edge].met == (met == 1))
                stint_write_number (out, self->sources.pool [edges [edge].source].key);
        }
    }
}
