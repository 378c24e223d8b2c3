//  kind: tasks of a group with the same terms, and orders, whose tasks run one at a time
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/state/kind.h"

#include "broker/core/journal/word.h"
#include "common/containers/stint_memory.h"

#include <string.h>

void
kinds_init (kinds_t *self, uint32_t capacity, uint64_t salt)
{
    *self = (kinds_t){.salt = salt};
    kind_pool_init (&self->kinds, capacity);
    stint_growing_init (&self->index, capacity, salt);
    wish_pool_init (&self->wishes, capacity, salt);
    order_pool_init (&self->orders, capacity, salt);
    accounts_init (&self->accounts, capacity, salt);
}

void
kinds_clear (kinds_t *self)
{
    for (uint32_t slot = 1; slot <= self->wishes.used; slot++)
        free (self->wishes.pool [slot].texts);
    kind_pool_clear (&self->kinds);
    stint_growing_clear (&self->index);
    wish_pool_clear (&self->wishes);
    order_pool_clear (&self->orders);
    account_pool_clear (&self->accounts.rows);
}

static uint32_t
s_open_order (kinds_t *self, uint32_t group, stint_bytes_t text)
{
    if (text.size == 0)
        return 0;
    uint64_t hash = word_key (self->salt, group, text);
    uint32_t slot = order_pool_find (&self->orders, hash);
    if (!slot) {
        slot = order_pool_add (&self->orders, hash);
        memcpy (self->orders.pool [slot].text, text.data, text.size);
    }
    self->orders.pool [slot].uses++;
    return slot;
}

static void
s_close_order (kinds_t *self, uint32_t order)
{
    if (!order || --self->orders.pool [order].uses > 0)
        return;
    assert (self->orders.pool [order].current == 0);
    order_pool_remove (&self->orders, order);
}

#define NO_ROW(...)
#define SIZE(name, ...) +(wish->terms.name.data == terms->name.data ? terms->name.size : 0)
#define COPY(name, ...)                                                                    \
    if (terms->name.size > 0 && wish->terms.name.data == terms->name.data) {               \
        memcpy (to, terms->name.data, terms->name.size);                                   \
        wish->terms.name.data = to;                                                        \
        to += terms->name.size;                                                            \
    }

//  Copies the texts that a wish still borrows, because no table has them. Their memory is
//  allocated for each wish: few wishes have such texts, and there may be as many wishes as
//  tasks.

static void
s_keep_texts (wish_t *wish, const terms_t *terms)
{
    size_t size = 0 STINT_TASK_OPTIONS (NO_ROW, SIZE, NO_ROW);
    if (size == 0)
        return;
    uint8_t *to = wish->texts = stint_make (size, 1);
    STINT_TASK_OPTIONS (NO_ROW, COPY, NO_ROW)
}

//  Returns the wish (terms without a key) with these terms, and creates it if necessary.
//  There may be as many wishes (terms without a key) as tasks.

static uint32_t
s_open_wish (kinds_t *self, needs_t *needs, uint32_t group, const terms_t *terms,
             bool ended)
{
    if (!terms_more (terms))
        return 0;
    bool dormant = ended && terms->needs.size > 0;
    uint64_t salt = stint_index_mix (self->salt ^ group ^ (uint64_t) dormant << 32);
    uint64_t hash = terms_hash (terms, salt) | 1;
    uint32_t slot = wish_pool_find (&self->wishes, hash);
    wish_t *wish = &self->wishes.pool [slot];
    if (!slot) {
        slot = wish_pool_add (&self->wishes, hash);
        wish = &self->wishes.pool [slot];
        wish->terms = *terms;
        wish->order = s_open_order (self, group, terms->order);
        if (dormant)
            wish->dormant = needs_open_dormant (needs, group, terms->needs);
        else {
            wish->need = needs_open (needs, group, terms->needs);
            wish->terms.needs = stint_bytes_of (needs->rows.pool [wish->need].text);
        }
        wish->account = accounts_open (&self->accounts, terms->by);
        wish->terms.key = (stint_bytes_t){NULL, 0};
        wish->terms.order = stint_bytes_of (self->orders.pool [wish->order].text);
        wish->terms.by = stint_bytes_of (self->accounts.rows.pool [wish->account].name);
        if (terms->unique.size > 0)
            memcpy (wish->unique, terms->unique.data, terms->unique.size);
        wish->terms.unique = stint_bytes_of (wish->unique);
        s_keep_texts (wish, terms);
    }
    wish->uses++;
    return slot;
}

static void
s_close_wish (kinds_t *self, needs_t *needs, uint32_t slot)
{
    wish_t *wish = &self->wishes.pool [slot];
    if (!slot || --wish->uses > 0)
        return;
    s_close_order (self, wish->order);
    if (wish->dormant)
        needs_close_dormant (needs, wish->dormant);
    else
        needs_close (needs, wish->need);
    accounts_close (&self->accounts, wish->account);
    free (wish->texts);
    wish_pool_remove (&self->wishes, slot);
}

//  Looks up a kind. Tasks with the same key mostly have the same terms, so each key
//  remembers one kind (the number for key and terms). The remembered kind avoids a look
//  into the index, which is rarely in the processor's cache.

static uint32_t
s_find (const kinds_t *self, uint32_t noted, uint64_t who)
{
    if (noted && self->kinds.pool [noted].who == who)
        return noted;
    return kind_index_find (&self->index, self->kinds.pool, who);
}

uint32_t
kinds_open (kinds_t *self, lanes_t *lanes, needs_t *needs, lane_set_t *set, uint32_t group,
            const terms_t *terms, bool ended)
{
    uint32_t key = lanes_open_key (lanes, group, terms->key);
    uint32_t wish = s_open_wish (self, needs, group, terms, ended);
    uint32_t *noted = &lanes->keys.pool [key].kind;
    uint64_t who = (uint64_t) key << 32 | wish;
    uint32_t slot = s_find (self, *noted, who);
    if (slot) {
        lanes_close_key (lanes, key);  //  The kind already holds both
        s_close_wish (self, needs, wish);
    }
    else {
        slot = kind_pool_add (&self->kinds);
        kind_t *kind = &self->kinds.pool [slot];
        kind->who = who;
        kind->key = key;
        kind->wish = wish;
        kind->order = self->wishes.pool [wish].order;
        kind->need = self->wishes.pool [wish].need;
        uint64_t priority = terms->priority ? terms->priority : TERMS_PRIORITY;
        kind->lane =
            lanes_open (lanes, set, group, (uint32_t) priority - 1, key, kind->need);
        if (key && !*noted)
            *noted = slot;
        else
            kind_index_put (&self->index, self->kinds.pool, slot);
    }
    self->kinds.pool [slot].tasks++;
    return slot;
}

void
kinds_close (kinds_t *self, lanes_t *lanes, needs_t *needs, lane_set_t *set, uint32_t kind)
{
    kind_t *row = &self->kinds.pool [kind];
    if (--row->tasks > 0)
        return;
    if (lanes->keys.pool [row->key].kind == kind)
        lanes->keys.pool [row->key].kind = 0;
    else
        kind_index_drop (&self->index, self->kinds.pool, kind);
    lanes_close (lanes, set, row->lane);
    lanes_close_key (lanes, row->key);
    s_close_wish (self, needs, row->wish);
    kind_pool_remove (&self->kinds, kind);
}

//  Adds a task to the blocked tasks of an order, which are sorted by number. Only a
//  recovery can add an earlier task after a later one.

void
order_block (order_t *self, task_t *tasks, uint32_t task)
{
    uint32_t before = 0;
    uint32_t at = self->blocked.tail;
    while (at && tasks [at].id > tasks [task].id) {
        before = at;
        at = task_list_before (tasks, at);
    }
    task_list_insert (&self->blocked, tasks, task, before);
}

void
order_run (order_t *self, task_t *tasks, uint32_t task)
{
    uint32_t before = 0;
    for (uint32_t at = self->running.tail; at && tasks [at].id > tasks [task].id;
         at = task_members_before (tasks, at))
        before = at;
    task_members_insert (&self->running, tasks, task, before);
}
