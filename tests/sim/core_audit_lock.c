//  core_audit_lock: checks that locks, their holders and waiting clients agree
//  SPDX-License-Identifier: MPL-2.0

#include "tests/sim/core_audit.h"

//  A lock can be held by an attempt of a task. Checks that such an attempt is running,
//  unless the worker that holds the lock is lost.

static const char *
s_audit_attempt (const core_t *core, uint32_t slot)
{
    const locker_t *locker = &core->locks.lockers.pool [slot];
    if (!locker->task || locker->until
        || locker_doubts_linked (core->locks.lockers.pool, slot))
        return NULL;
    uint32_t task = tasks_find (&core->tasks, locker->task);
    AUDIT (core->tasks.tasks.pool [task].state == STINT_RUNNING);
    AUDIT (core->tasks.tasks.pool [task].fence == locker->attempt);
    return NULL;
}

static const char *
s_audit_locker (const locks_t *locks, uint32_t slot)
{
    const locker_t *pool = locks->lockers.pool;
    const locker_t *locker = &pool [slot];
    uint32_t found = locks_locker (locks, locker->lock, locker->owner);
    AUDIT (locks->locks.pool [locker->lock].key);
    AUDIT ((found == slot) == !locker->until);
    AUDIT (locker_own_linked (pool, slot) == (!locker->until && !locker->expires));
    AUDIT (locker_is_timed (locker) ? !locker->session && !locker->until && !locker->task
                                    : !locker->expires);
    AUDIT (locker_kept_linked (pool, slot) == (locker->token > 0));
    AUDIT (!locker->token || locks_holder (locks, locker->lock, locker->token) == slot);
    AUDIT (locker->token || locker->session);
    AUDIT (!locker_doubts_linked (pool, slot) || (locker->task && !locker->until));
    return NULL;
}

const char *
core_audit_locks (const core_t *core)
{
    const locks_t *locks = &core->locks;
    uint32_t lost = 0, timed = 0, count = 0, free = 0, values = 0;
    for (uint32_t slot = 1; slot <= locks->lockers.used; slot++) {
        if (!locks->lockers.pool [slot].owner)
            continue;
        PASS (s_audit_locker (locks, slot));
        PASS (s_audit_attempt (core, slot));
        lost += locks->lockers.pool [slot].until > 0;
        timed += locker_is_timed (&locks->lockers.pool [slot]);
        count++;
    }
    AUDIT (timed == locks->starting.count + locks->leases.count);
    AUDIT (count == locks->lockers.count && lost == locks->lost.count);
    AUDIT (count == locks->locker_index.count + lost);
    for (uint32_t slot = 1; slot <= locks->locks.used; slot++) {
        const lock_t *lock = &locks->locks.pool [slot];
        if (!lock->key)
            continue;
        bool wanted = lock->waiters.count > 0 && lock->holders.count < lock->most;
        AUDIT (lock->holders.count <= lock->most);
        AUDIT (lock->writer || lock->holders.count + lock->waiters.count > 0);
        AUDIT ((lock->writer > 0) == lock_kept_linked (locks->locks.pool, slot));
        AUDIT (wanted == lock_free_linked (locks->locks.pool, slot));
        count -= lock->holders.count + lock->waiters.count;
        free += wanted;
        values += lock->writer > 0;
    }
    AUDIT (count == 0 && free == locks->free.count && values == locks->values.count);
    return NULL;
}
