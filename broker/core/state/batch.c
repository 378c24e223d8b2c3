//  batch: a named set of tasks whose outcomes one client collects
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/state/batch.h"

#include "broker/core/journal/word.h"
#include "common/text/stint_text.h"

void
batches_init (batches_t *self, uint32_t capacity, uint64_t salt)
{
    *self = (batches_t){.next_id = 1, .salt = salt};
    batch_pool_init (&self->batches, capacity, 0);
    stint_index_init (&self->aliases, capacity, 0);
    stint_index_init (&self->names, capacity, salt);
}

void
batches_clear (batches_t *self)
{
    batch_pool_clear (&self->batches);
    stint_index_clear (&self->aliases);
    stint_index_clear (&self->names);
}

uint32_t
batches_find (const batches_t *self, uint64_t id)
{
    return id ? batch_pool_find (&self->batches, id) : 0;
}

uint32_t
batches_find_name (const batches_t *self, uint32_t group, stint_bytes_t name)
{
    uint32_t slot = batch_names_find (&self->names, self->batches.pool,
                                      word_key (self->salt, group, name));
    return word_check (slot, self->batches.pool [slot].name, name);
}

uint32_t
batches_ensure (batches_t *self, uint64_t id)
{
    uint32_t slot = batches_find (self, id);
    if (slot)
        return slot;
    slot = batch_pool_add (&self->batches, id);
    batch_t *pool = self->batches.pool;
    batch_ages_append (&self->empty, pool, slot);
    if (id >= self->next_id)
        self->next_id = id + 1;
    return slot;
}

uint64_t
batch_parent_in_name (stint_bytes_t name, uint64_t id)
{
    size_t task_end = 0, batch_start = name.size;
    while (task_end < name.size && name.data [task_end] != '.')
        task_end++;
    while (batch_start > task_end && name.data [batch_start - 1] != '.')
        batch_start--;
    uint64_t task, batch;
    bool fits =
        batch_start > task_end + 1
        && stint_text_number ((stint_bytes_t){name.data, task_end}, INT64_MAX, &task)
        && stint_text_number (stint_text_skip (name, batch_start), INT64_MAX, &batch);
    return fits && batch == id ? task : 0;
}

void
batches_name (batches_t *self, uint32_t slot, uint32_t group, stint_bytes_t name)
{
    batch_t *batch = &self->batches.pool [slot];
    if (batch->key)
        return;
    word_copy (batch->name, sizeof batch->name, name);
    batch->group = group;
    batch->parent = batch_parent_in_name (name, batch->id);
    batch->key = word_key (self->salt, group, name);
    batch_names_put (&self->names, self->batches.pool, slot);
}

void
batches_hold (batches_t *self, uint32_t slot, uint64_t first, uint32_t count)
{
    batch_t *pool = self->batches.pool;
    if (pool [slot].held == 0 || first < pool [slot].first)
        pool [slot].first = first;
    if (first + count - 1 > pool [slot].last)
        pool [slot].last = first + count - 1;
    if (pool [slot].held == 0 && count > 0) {
        batch_ages_remove (&self->empty, pool, slot);
        batch_ages_append (&self->full, pool, slot);
    }
    pool [slot].held += count;
}

uint64_t
batch_skip (const batch_t *self, const tasks_t *tasks, uint64_t id, uint64_t end)
{
    if (self->id && id > self->last)
        return end;
    return tasks_skip (tasks, id > self->first ? id : self->first, end);
}

void
batches_remove (batches_t *self, uint32_t slot)
{
    batch_t *pool = self->batches.pool;
    assert (pool [slot].held == 0);
    assert (!batch_siblings_linked (pool, slot));
    batch_alias_set (self, slot, 0);
    batch_ages_remove (&self->empty, pool, slot);
    if (pool [slot].key)
        batch_names_drop (&self->names, pool, slot);
    batch_kept_set (&self->kept, pool, slot, false);
    batch_news_set (&self->news, pool, slot, false);
    batch_collecting_set (&self->collecting, pool, slot, false);
    batch_aborts_set (&self->aborts, pool, slot, false);
    self->paused -= (pool [slot].flags & BATCH_PAUSED) != 0;
    batch_pool_remove (&self->batches, slot);
}

uint64_t
batch_ended (const batch_t *self)
{
    return self->done + self->dead + self->cancelled;
}

bool
batch_complete (const batch_t *self)
{
    return (self->flags & BATCH_SEALED) && batch_ended (self) >= self->pushed;
}

bool
batch_well (const batch_t *self)
{
    return self->dead + self->cancelled == 0;
}

bool
batch_keeps (const batch_t *self, int64_t now, uint64_t keep_ms)
{
    return (self->flags & BATCH_KEEPS)
           && (!batch_complete (self) || self->age.ended_at + (int64_t) keep_ms > now);
}

uint64_t
batch_places (const batch_t *self)
{
    return batch_ended (self) + self->again;
}

//  Returns the ended task before which a task belongs in the list of its batch, or 0 for
//  the end of the list. The list is in the order in which the tasks ended, so a task
//  normally belongs at its end. Only a recovery may find the records of earlier ends later,
//  when these records were copied forward. The copied records are in order too, so the
//  search begins behind the task that was added last.

static uint32_t
s_place (const batch_t *batch, const task_t *tasks, uint32_t place)
{
    uint32_t tail = batch->outcomes.tail;
    if (!tail || tasks [tail].holder < place)
        return 0;
    uint32_t at = batch->outcomes.head;
    if (batch->latest && tasks [batch->latest].holder < place)
        at = tasks [batch->latest].member.next;
    while (at && tasks [at].holder < place)
        at = tasks [at].member.next;
    return at;
}

void
batches_end (batches_t *self, task_t *tasks, uint32_t task)
{
    uint32_t slot = tasks [task].batch;
    batch_t *batch = &self->batches.pool [slot];
    int64_t ended_at = tasks [task].until - (int64_t) tasks [task].kept_for * TASK_KEPT_MS;
    if (batch->age.ended_at < ended_at)
        batch->age.ended_at = ended_at;
    if (tasks [task].holder <= batch->collected) {
        task_members_append (&batch->passed, tasks, task);
        return;
    }
    uint32_t before = s_place (batch, tasks, tasks [task].holder);
    task_members_insert (&batch->outcomes, tasks, task, before);
    batch->latest = task;
    if (!batch->next)
        batch->next = task;
    batches_update (self, slot);
}

//  Removes a task from the list of ended tasks of its batch, or from the list of collected
//  tasks.

static void
s_leave (batches_t *self, task_t *tasks, uint32_t task)
{
    batch_t *batch = &self->batches.pool [tasks [task].batch];
    if (!task_members_linked (tasks, task))
        return;
    if (tasks [task].holder <= batch->collected) {
        task_members_remove (&batch->passed, tasks, task);
        return;
    }
    if (batch->next == task)
        batch->next = tasks [task].member.next;
    if (batch->latest == task)
        batch->latest = 0;
    if (tasks [task].holder <= batch->delivered
        && batch->flight >= tasks [task].result.size)
        batch->flight -= tasks [task].result.size;
    task_members_remove (&batch->outcomes, tasks, task);
    batches_update (self, tasks [task].batch);
}

void
batches_forget (batches_t *self, task_t *tasks, uint32_t task)
{
    batch_t *pool = self->batches.pool;
    uint32_t slot = tasks [task].batch;
    s_leave (self, tasks, task);
    if (--pool [slot].held > 0)
        return;
    batch_ages_remove (&self->full, pool, slot);
    batch_ages_append (&self->empty, pool, slot);
}

//  The counts do not go below zero: an end was not counted when a recovery begins between
//  its record and the full record of the batch.

void
batches_uncount (batches_t *self, uint32_t slot, uint64_t state)
{
    batch_t *batch = &self->batches.pool [slot];
    if (state == STINT_DEAD)
        batch->dead -= batch->dead > 0;
    else
        batch->cancelled -= batch->cancelled > 0;
    batch->again++;
}

void
batches_reopen (batches_t *self, task_t *tasks, uint32_t task)
{
    batches_uncount (self, tasks [task].batch, tasks [task].state);
    s_leave (self, tasks, task);
}

void
batches_advance (batches_t *self, uint32_t slot, uint64_t cursor)
{
    batch_t *batch = &self->batches.pool [slot];
    batch->collected = cursor;
    if (batch->delivered < cursor)
        batch->delivered = cursor;
    batches_update (self, slot);
}

void
batches_pass (batches_t *self, task_t *tasks, uint32_t slot, uint64_t cursor)
{
    batch_t *batch = &self->batches.pool [slot];
    uint32_t task;
    while ((task = batch->outcomes.head) != 0 && tasks [task].holder <= cursor) {
        s_leave (self, tasks, task);
        tasks [task].holder = 0;
        task_members_append (&batch->passed, tasks, task);
    }
}

void
batches_describe (const batches_t *self, uint32_t slot, record_kept_batch_t *record)
{
    const batch_t *batch = &self->batches.pool [slot];
    record->head.kind = batch->alias ? RECORD_BATCH_ALIAS : RECORD_KEPT_BATCH;
    record->batch = batch->id;
    record->alias = batch->alias;
    record->at = batch->at;
    record->opened_at = batch->opened;
    record->group = batch->group;
    record->name = stint_bytes_of (batch->name);
    record->owner = stint_bytes_of (batch->owner);
    record->collected = batch->collected;
    record->pushed = batch->pushed;
    record->done = batch->done;
    record->dead = batch->dead;
    record->cancelled = batch->cancelled;
    record->again = batch->again;
    record->flags = batch->flags;
    record->most = batch->most;
    record->labels = stint_bytes_of (batch->labels);
    record->by = stint_bytes_of (batch->pause.note.by);
    record->reason = stint_bytes_of (batch->pause.note.reason);
    record->paused_at = batch->pause.note.at;
}

void
batches_limit (batches_t *self, uint32_t slot)
{
    batch_t *pool = self->batches.pool;
    const batch_t *batch = &pool [slot];
    bool aborts = batch_aborted (batch) && !(batch->flags & BATCH_ABORTED);
    batch_aborts_set (&self->aborts, pool, slot, aborts);
}

void
batches_collect (batches_t *self, uint32_t slot, uint32_t session, uint64_t request,
                 uint64_t window)
{
    batch_t *batch = &self->batches.pool [slot];
    if (batch->collector != session || batch->request != request) {
        batch->collector = session;
        batch->request = request;
        batch->next = batch->outcomes.head;
        batch->delivered = batch->collected;
        batch->flight = 0;
    }
    batch->window = window;
    batch_collecting_set (&self->collecting, self->batches.pool, slot, session != 0);
    batches_update (self, slot);
}

//  Returns true when the next result of a batch can be sent to the client that collects the
//  results.

static bool
s_has_news (const batch_t *batch)
{
    return batch->collector && batch->delivered < batch_places (batch)
           && batch->flight < BATCH_FLIGHT_MAX
           && batch->delivered < batch->collected + batch->window;
}

void
batches_update (batches_t *self, uint32_t slot)
{
    batch_t *pool = self->batches.pool;
    batch_news_set (&self->news, pool, slot, s_has_news (&pool [slot]));
}

bool
batches_deliver (batches_t *self, const task_t *tasks, uint32_t slot, uint32_t *task)
{
    batch_t *batch = &self->batches.pool [slot];
    *task = batch->next;
    if (!s_has_news (batch))
        return false;
    batch->delivered++;
    if (!*task || tasks [*task].holder > batch->delivered) {
        *task = 0;
        return true;
    }
    batch->next = tasks [*task].member.next;
    batch->flight += tasks [*task].result.size;
    return true;
}

//  ---------------------------------------------------------------------------------
//  The number by which clients name a batch since a restore

STINT_INDEX_DEFINE (s_aliases, batch_t, alias, stint_index_next);

void
batch_alias_set (batches_t *self, uint32_t slot, uint64_t alias)
{
    batch_t *pool = self->batches.pool;
    if (pool [slot].alias == alias)
        return;
    if (pool [slot].alias)
        s_aliases_drop (&self->aliases, pool, slot);
    pool [slot].alias = alias;
    if (alias)
        s_aliases_put (&self->aliases, pool, slot);
    if (alias >= self->next_id)
        self->next_id = alias + 1;
}

uint32_t
batch_alias_find (const batches_t *self, uint64_t number)
{
    uint32_t slot =
        number ? s_aliases_find (&self->aliases, self->batches.pool, number) : 0;
    return slot ? slot : batches_find (self, number);
}
