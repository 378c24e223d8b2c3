//  kind: tasks of a group with the same terms, and orders, whose tasks run one at a time
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/state/kind.h"

#include "common/containers/stint_memory.h"

#include <string.h>

#define MALLOC_BYTES 24  //  Most bytes that malloc adds to a small request

void
kinds_init (kinds_t *self, task_pool_t *tasks, uint64_t salt)
{
    uint32_t capacity = tasks->capacity + 1;  //  A task has two kinds during kinds_set
    memset (self, 0, sizeof *self);
    self->salt = salt;
    self->tasks = tasks->pool;
    self->lane_of = stint_slots_add_column (&tasks->slots, sizeof *self->lane_of);
    self->order_of = stint_slots_add_column (&tasks->slots, sizeof *self->order_of);
    kind_pool_init (&self->kinds, capacity, salt);
    key_table_init (&self->orders.table, capacity, sizeof (order_t), salt);
    uniques_init (&self->uniques, tasks, salt);
    accounts_init (&self->accounts, capacity, salt);
}

void
kinds_clear (kinds_t *self)
{
    for (uint32_t slot = 1; slot <= self->kinds.used; slot++)
        free (self->kinds.pool [slot].texts);
    kind_pool_clear (&self->kinds);
    key_table_clear (&self->orders.table);
    uniques_clear (&self->uniques);
    account_pool_clear (&self->accounts.rows);
}

//  ---------------------------------------------------------------------------------
//  Kinds

#define NO_ROW(...)
#define SIZE(name, ...) +(kind->terms.name.data == terms->name.data ? terms->name.size : 0)
#define COPY(name, ...)                                                                    \
    if (terms->name.size > 0 && kind->terms.name.data == terms->name.data) {               \
        memcpy (to, terms->name.data, terms->name.size);                                   \
        kind->terms.name.data = to;                                                        \
        to += terms->name.size;                                                            \
    }

//  Copies the texts that a kind still borrows, because no table has them. Their memory is
//  allocated for each kind: few kinds have such texts, and there may be as many kinds as
//  tasks.

static void
s_keep_texts (kinds_t *self, kind_t *kind, const terms_t *terms)
{
    size_t size = 0 STINT_TASK_OPTIONS (NO_ROW, SIZE, NO_ROW);
    if (size == 0)
        return;
    uint8_t *to = kind->texts = stint_make (size, 1);
    kind->text_bytes = size + MALLOC_BYTES;
    self->text_bytes += kind->text_bytes;
    STINT_TASK_OPTIONS (NO_ROW, COPY, NO_ROW)
}

static uint32_t
s_priority (const terms_t *terms)
{
    return (uint32_t) (terms->priority ? terms->priority : TERMS_PRIORITY) - 1;
}

//  Fills in a new kind, which has its flags. `terms` are those without keys.

static void
s_make (kinds_t *self, const kind_tables_t *tables, uint32_t group, kind_t *kind,
        const terms_t *terms, bool dormant)
{
    kind->terms = *terms;
    if (dormant)
        kind->dormant = needs_open_dormant (tables->needs, group, terms->needs);
    else {
        kind->need = needs_open (tables->needs, group, terms->needs);
        kind->terms.needs = stint_bytes_of (tables->needs->rows.pool [kind->need].text);
    }
    kind->account = accounts_open (&self->accounts, terms->by);
    kind->terms.by = stint_bytes_of (self->accounts.rows.pool [kind->account].name);
    s_keep_texts (self, kind, terms);
    if (!kind->keyed)
        kind->lane = lanes_open (tables->lanes, tables->set, group, s_priority (terms), 0,
                                 kind->need);
}

//  Returns the kind for some terms, and creates it if necessary. Counts one more task.

static uint32_t
s_open (kinds_t *self, const kind_tables_t *tables, uint32_t group, const terms_t *all,
        bool ended)
{
    bool keyed = all->key.size > 0, ordered = all->order.size > 0;
    bool unique = all->unique.size > 0, dormant = ended && all->needs.size > 0;
    uint64_t flags = (uint64_t) (keyed | ordered << 1 | unique << 2 | dormant << 3);
    terms_t terms = *all;
    terms.key = terms.order = terms.unique = (stint_bytes_t){NULL, 0};
    uint64_t hash = stint_index_mix (self->salt ^ group ^ flags << 32);
    hash = (terms_more (&terms) ? terms_hash (&terms, hash) : hash) | 1;
    uint32_t slot = kind_pool_find (&self->kinds, hash);
    if (!slot) {
        slot = kind_pool_add (&self->kinds, hash);
        kind_t *kind = &self->kinds.pool [slot];
        kind->keyed = keyed;
        kind->ordered = ordered;
        kind->unique = unique;
        s_make (self, tables, group, kind, &terms, dormant);
    }
    self->kinds.pool [slot].tasks++;
    return slot;
}

static void
s_close (kinds_t *self, const kind_tables_t *tables, uint32_t slot)
{
    kind_t *kind = &self->kinds.pool [slot];
    if (--kind->tasks > 0)
        return;
    if (kind->lane)
        lanes_close (tables->lanes, tables->set, kind->lane);
    if (kind->dormant)
        needs_close_dormant (tables->needs, kind->dormant);
    else
        needs_close (tables->needs, kind->need);
    accounts_close (&self->accounts, kind->account);
    self->text_bytes -= kind->text_bytes;
    free (kind->texts);
    kind_pool_remove (&self->kinds, slot);
}

//  ---------------------------------------------------------------------------------
//  The terms of one task

//  Deletes the terms of a task, except for its unique key.

static void
s_leave (kinds_t *self, const kind_tables_t *tables, const task_t *task)
{
    const kind_t *kind = &self->kinds.pool [task->kind];
    if (kind->keyed)
        lanes_close (tables->lanes, tables->set, self->lane_of [task - self->tasks]);
    uint32_t order = kind->ordered ? self->order_of [task - self->tasks] : 0;
    if (order && --self->orders.pool [order].uses == 0) {
        assert (self->orders.pool [order].current == 0);
        key_table_remove (&self->orders.table, order);
    }
    s_close (self, tables, task->kind);
}

//  The present terms may own the texts of the new ones, so they are deleted last.

void
kinds_set (kinds_t *self, const kind_tables_t *tables, task_t *task, const terms_t *terms,
           bool ended)
{
    uint32_t slot = (uint32_t) (task - self->tasks);
    uint32_t kind = s_open (self, tables, task->group, terms, ended);
    uint32_t key = key_table_open (&tables->lanes->keys.table, task->group, terms->key);
    uint32_t lane = key ? lanes_open (tables->lanes, tables->set, task->group,
                                      s_priority (terms), key, self->kinds.pool [kind].need)
                        : 0;
    uint32_t order = key_table_open (&self->orders.table, task->group, terms->order);
    if (order)
        self->orders.pool [order].uses++;
    bool had = self->kinds.pool [task->kind].unique;
    if (had && terms->unique.size == 0)
        uniques_remove (&self->uniques, slot);
    if (!had && terms->unique.size > 0)
        uniques_add (&self->uniques, task->group, terms->unique, slot);
    if (task->kind)
        s_leave (self, tables, task);
    task->kind = kind;
    if (lane)
        self->lane_of [slot] = lane;
    if (order)
        self->order_of [slot] = order;
}

void
kinds_copy (kinds_t *self, lanes_t *lanes, task_t *task, const task_t *like)
{
    kind_t *kind = &self->kinds.pool [like->kind];
    assert (like->kind && !kind->unique);
    task->kind = like->kind;
    kind->tasks++;
    if (kind->keyed) {
        uint32_t lane = self->lane_of [like - self->tasks];
        self->lane_of [task - self->tasks] = lane;
        lanes->lanes.pool [lane].uses++;
    }
    if (kind->ordered) {
        uint32_t order = self->order_of [like - self->tasks];
        self->order_of [task - self->tasks] = order;
        self->orders.pool [order].uses++;
    }
}

void
kinds_drop (kinds_t *self, const kind_tables_t *tables, task_t *task)
{
    if (self->kinds.pool [task->kind].unique)
        uniques_remove (&self->uniques, (uint32_t) (task - self->tasks));
    s_leave (self, tables, task);
    task->kind = 0;
}

//  ---------------------------------------------------------------------------------
//  Orders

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
