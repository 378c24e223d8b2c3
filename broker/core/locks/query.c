//  locks/query: writes the state of locks for QUERY
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/query/query_inside.h"

#include "broker/core/policy/permission.h"
#include "broker/core/query/fields_lists.h"

static const char *
s_state (const locker_t *locker)
{
    if (!locker->token)
        return "waits";
    if (locker->until)
        return "lost";
    return locker->session || locker->timed ? "holds" : "awaited";
}

//  Returns the milliseconds until a lost or timed holder loses its place; otherwise 0.

static uint64_t
s_left_ms (const locker_t *locker, int64_t now)
{
    if (!locker_is_timed (locker))
        return query_span (now, locker->until);
    return locker->expires ? query_span (now, locker->expires) : locker->delay;
}

//  Lists the holders of a lock, or the clients that wait for it.

static void
s_lockers (core_t *core, uint32_t first, int64_t now)
{
    stint_writer_t *out = &core->state;
    const locker_t *pool = core->locks.lockers.pool;
    uint32_t count = 0;
    size_t where = stint_write_array_open (out);
    for (uint32_t slot = first; slot && count < QUERY_ROWS_MAX;
         slot = pool [slot].node.next) {
        const locker_t *locker = &pool [slot];
        size_t map = stint_write_map_open (out);
        QUERY_WRITE (FIELDS_OF_LOCKER)
        count++;
        stint_write_map_close (out, map);
    }
    stint_write_array_close (out, where, count);
}

static void
s_lock (core_t *core, const lock_t *lock, bool all, int64_t now)
{
    stint_writer_t *out = &core->state;
    const locker_t *latest = row_locker (core, lock->holders.tail);
    const locker_t *first = row_locker (core, lock->holders.head);
    const usual_t *usual = lock_times_find (&core->lock_times, lock->key);
    size_t map = stint_write_map_open (out);
    QUERY_WRITE (FIELDS_OF_LOCK)
    if (all) {
        QUERY_WRITE (FIELDS_OF_NAMED_LOCK)
    }
    stint_write_map_close (out, map);
}

//  Lists locks in the order of their slots, beginning after slot `a`.

void
query_locks (core_t *core, const right_t *asker, const stint_message_t *message,
             int64_t now)
{
    const lock_pool_t *locks = &core->locks.locks;
    bool named = message->name.size > 0;
    size_t map = stint_write_map_open (&core->state);
    query_rows_t rows = query_open (&core->state, FIELD_LOCKS, message->after, locks->used);
    if (named)
        query_only (&rows, locks_find (&core->locks, message->name));
    for (uint32_t slot; (slot = query_next (&rows));) {
        const lock_t *lock = &locks->pool [slot];
        if (!lock->key || !permission_sees_name (asker, stint_bytes_of (lock->name)))
            continue;
        s_lock (core, lock, named, now);
        rows.count++;
    }
    query_close (&rows);
    stint_write_map_close (&core->state, map);
}
