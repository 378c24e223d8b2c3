//  locks/state: named locks with a count, their holders, and the clients that wait for them
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/locks/state.h"

#include "broker/core/journal/word.h"
#include "common/containers/stint_memory.h"

void
locks_init (locks_t *self, uint32_t capacity, uint32_t sessions, uint64_t salt)
{
    *self = (locks_t){.salt = salt};
    lock_pool_init (&self->locks, capacity, salt);
    locker_pool_init (&self->lockers, capacity);
    stint_index_init (&self->locker_index, capacity, salt);
    stint_index_init (&self->tasks, capacity, salt);
    self->sessions = stint_make ((size_t) sessions + 1, sizeof *self->sessions);
}

void
locks_clear (locks_t *self)
{
    lock_pool_clear (&self->locks);
    locker_pool_clear (&self->lockers);
    stint_index_clear (&self->locker_index);
    stint_index_clear (&self->tasks);
    free (self->lost.slots);
    free (self->leases.slots);
    free (self->sessions);
    *self = (locks_t){0};
}

uint32_t
locks_find (const locks_t *self, stint_bytes_t name)
{
    uint32_t slot = lock_pool_find (&self->locks, word_key (self->salt, 0, name));
    return word_check (slot, self->locks.pool [slot].name, name);
}

static uint64_t
s_locker_key (const locks_t *self, uint32_t lock, uint64_t owner)
{
    uint64_t key = stint_index_mix (self->locks.pool [lock].key ^ stint_index_mix (owner));
    return key ? key : 1;
}

uint32_t
locks_locker (const locks_t *self, uint32_t lock, uint64_t owner)
{
    const locker_t *pool = self->lockers.pool;
    uint64_t key = s_locker_key (self, lock, owner);
    uint32_t slot = locker_index_find (&self->locker_index, pool, key);
    return slot && pool [slot].lock == lock && pool [slot].owner == owner ? slot : 0;
}

uint32_t
locks_holder (const locks_t *self, uint32_t lock, uint64_t token)
{
    const locker_t *pool = self->lockers.pool;
    uint32_t slot = self->locks.pool [lock].holders.head;
    while (slot && pool [slot].token != token)
        slot = pool [slot].node.next;
    return slot;
}

bool
lock_has_place (const lock_t *self)
{
    return self->holders.count == 0 || self->holders.count < self->most;
}

//  Deletes a lock that has no holder, no waiting client and no value. Otherwise, updates
//  whether the lock is in the list of locks that a waiting client can get.

static void
s_settle (locks_t *self, uint32_t slot)
{
    lock_t *pool = self->locks.pool;
    const lock_t *lock = &pool [slot];
    bool wanted = lock->waiters.count > 0 && lock_has_place (lock);
    lock_free_set (&self->free, pool, slot, wanted);
    if (lock->waiters.count + lock->holders.count > 0 || lock->writer)
        return;
    lock_pool_remove (&self->locks, slot);
}

static uint32_t
s_make_lock (locks_t *self, stint_bytes_t name)
{
    uint32_t slot = lock_pool_add (&self->locks, word_key (self->salt, 0, name));
    lock_t *lock = &self->locks.pool [slot];
    word_copy (lock->name, sizeof lock->name, name);
    return slot;
}

//  Creates the entry for a client that holds a lock or waits for it, and the lock if
//  necessary. The caller puts the entry on a list of the lock.

static uint32_t
s_make_locker (locks_t *self, const record_lock_t *record)
{
    uint32_t lock = locks_find (self, record->name);
    if (!lock)
        lock = s_make_lock (self, record->name);
    lock_t *row = &self->locks.pool [lock];
    if (row->holders.count + row->waiters.count == 0)
        row->most = (uint32_t) record->most;
    uint32_t slot = locker_pool_add (&self->lockers);
    locker_t *pool = self->lockers.pool;
    pool [slot].key = s_locker_key (self, lock, record->client);
    locker_index_put (&self->locker_index, pool, slot);
    pool [slot].owner = record->client;
    pool [slot].lock = lock;
    pool [slot].delay = record->delay;
    word_copy (pool [slot].by, sizeof pool [slot].by, record->by);
    pool [slot].timed = record->timed == LOCK_TIMED;
    word_copy (pool [slot].taker, sizeof pool [slot].taker, record->owner);
    locker_own_append (&self->sessions [0], pool, slot);
    pool [slot].task = record->task;
    pool [slot].attempt = record->attempt;
    if (record->task)
        locker_doubts_append (&self->doubts, pool, slot);
    return slot;
}

uint32_t
locks_ask (locks_t *self, const record_lock_t *record)
{
    uint32_t slot = s_make_locker (self, record);
    locker_t *locker = &self->lockers.pool [slot];
    locker->at = record->at;
    locker_list_append (&self->locks.pool [locker->lock].waiters, self->lockers.pool, slot);
    s_settle (self, locker->lock);
    return slot;
}

void
locks_doubt (locks_t *self, uint64_t task)
{
    uint32_t slot;
    locker_t *pool = self->lockers.pool;
    while ((slot = locker_tasks_find (&self->tasks, pool, task))) {
        locker_tasks_drop (&self->tasks, pool, slot);
        locker_doubts_append (&self->doubts, pool, slot);
    }
}

void
locks_trust (locks_t *self, uint32_t slot)
{
    locker_doubts_remove (&self->doubts, self->lockers.pool, slot);
    locker_tasks_put (&self->tasks, self->lockers.pool, slot);
}

//  Removes an entry from its session, or a timed holder from the leases.

static void
s_unseat (locks_t *self, uint32_t slot)
{
    locker_t *pool = self->lockers.pool;
    if (pool [slot].expires)
        locker_leases_remove (&self->leases, pool, slot);
    else if (locker_is_timed (&pool [slot]))
        locker_own_remove (&self->starting, pool, slot);
    else
        locker_own_remove (&self->sessions [pool [slot].session], pool, slot);
    pool [slot].expires = 0;
    pool [slot].session = 0;
    pool [slot].request = 0;
}

void
locks_renew (locks_t *self, uint32_t slot)
{
    s_unseat (self, slot);
    locker_own_append (&self->starting, self->lockers.pool, slot);
}

void
locks_start_lease (locks_t *self, uint32_t slot, int64_t now)
{
    locker_t *pool = self->lockers.pool;
    s_unseat (self, slot);
    pool [slot].expires = now + (int64_t) pool [slot].delay;
    locker_leases_push (&self->leases, pool, slot);
}

//  Turns a timed holder into one that is awaited after a restart. An older version reads
//  the record of a timed holder that way, and may have written it again.

static void
s_forget_lease (locks_t *self, uint32_t slot)
{
    locker_t *pool = self->lockers.pool;
    s_unseat (self, slot);
    pool [slot].timed = false;
    pool [slot].taker [0] = '\0';
    locker_own_append (&self->sessions [0], pool, slot);
}

//  Separates the entry of a lost holder from its session, so that no client can continue to
//  use it.

static void
s_part (locks_t *self, uint32_t slot)
{
    locker_t *pool = self->lockers.pool;
    locker_index_drop (&self->locker_index, pool, slot);
    s_unseat (self, slot);
    if (locker_doubts_linked (pool, slot))
        locker_doubts_remove (&self->doubts, pool, slot);
    else if (pool [slot].task)
        locker_tasks_drop (&self->tasks, pool, slot);
}

uint32_t
locks_hold (locks_t *self, const record_lock_t *record)
{
    locker_t *pool = self->lockers.pool;
    uint32_t lock = locks_find (self, record->name);
    uint32_t slot = lock ? locks_holder (self, lock, record->token) : 0;
    if (!slot) {
        slot = lock && !record->until ? locks_locker (self, lock, record->client) : 0;
        if (slot)
            locker_list_remove (&self->locks.pool [lock].waiters, pool, slot);
        else
            slot = s_make_locker (self, record);
        lock = pool [slot].lock;
        locker_list_append (&self->locks.pool [lock].holders, pool, slot);
        if (pool [slot].timed)
            locks_renew (self, slot);
        pool [slot].token = record->token;
        pool [slot].at = record->at;
    }
    if (pool [slot].timed && record->timed != LOCK_TIMED)
        s_forget_lease (self, slot);
    if (record->until && !pool [slot].until) {
        s_part (self, slot);
        pool [slot].until = record->until;
        locker_lost_push (&self->lost, pool, slot);
    }
    s_settle (self, lock);
    return slot;
}

void
locks_seat (locks_t *self, uint32_t slot, uint32_t session, uint64_t request)
{
    locker_t *pool = self->lockers.pool;
    assert (!pool [slot].until && !locker_is_timed (&pool [slot]));
    locker_own_remove (&self->sessions [pool [slot].session], pool, slot);
    locker_own_append (&self->sessions [session], pool, slot);
    pool [slot].session = session;
    pool [slot].request = request;
}

void
locks_drop (locks_t *self, uint32_t slot)
{
    locker_t *pool = self->lockers.pool;
    uint32_t lock = pool [slot].lock;
    lock_t *row = &self->locks.pool [lock];
    if (pool [slot].until)
        locker_lost_remove (&self->lost, pool, slot);
    else
        s_part (self, slot);
    locker_kept_set (&self->kept, pool, slot, false);
    locker_list_remove (pool [slot].token ? &row->holders : &row->waiters, pool, slot);
    locker_pool_remove (&self->lockers, slot);
    s_settle (self, lock);
}

void
locks_note_release (locks_t *self, uint64_t token)
{
    self->released [token % LOCK_RELEASES] = token;
}

bool
locks_was_released (const locks_t *self, uint64_t token)
{
    return token && self->released [token % LOCK_RELEASES] == token;
}

uint32_t
locks_write (locks_t *self, const record_lock_value_t *record)
{
    uint32_t slot = locks_find (self, record->name);
    if (!slot)
        slot = s_make_lock (self, record->name);
    lock_t *pool = self->locks.pool;
    bool any = record->value.size > 0;
    pool [slot].writer = any ? record->token : 0;
    pool [slot].written = record->at;
    pool [slot].value_size = (uint32_t) record->value.size;
    if (any)
        memmove (pool [slot].value, record->value.data, record->value.size);
    else if (lock_kept_linked (pool, slot))
        lock_kept_remove (&self->values, pool, slot);
    s_settle (self, slot);
    return any ? slot : 0;
}

void
locks_describe_value (const locks_t *self, uint32_t slot, record_lock_value_t *record)
{
    const lock_t *lock = &self->locks.pool [slot];
    record->name = stint_bytes_of (lock->name);
    record->token = lock->writer;
    record->at = lock->written;
    record->value = (stint_bytes_t){lock->value, lock->value_size};
}

void
locks_describe (const locks_t *self, uint32_t slot, record_lock_t *record)
{
    const locker_t *locker = &self->lockers.pool [slot];
    const lock_t *lock = &self->locks.pool [locker->lock];
    record->name = stint_bytes_of (lock->name);
    record->most = lock->most;
    record->client = locker->owner;
    record->token = locker->token;
    record->at = locker->at;
    record->until = locker->until;
    record->delay = locker->delay;
    record->by = stint_bytes_of (locker->by);
    record->task = locker->task;
    record->attempt = locker->attempt;
    record->timed = locker->timed ? LOCK_TIMED : 0;
    record->owner = stint_bytes_of (locker->taker);
}
