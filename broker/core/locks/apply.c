//  locks/apply: applies the records of lock holders and of the values of locks
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/apply/apply_body.h"
#include "broker/core/apply/apply_table.h"

static const char *
s_check_token (const core_t *core, stint_bytes_t name, uint64_t token)
{
    if (!stint_wire_name_valid (name))
        return "it has a lock with an invalid name";
    if (token == 0 || core_is_future (core, token))
        return "it has a lock with a token that was never given out";
    return NULL;
}

const char *
apply_lock_gone_check (const core_t *core, const record_lock_gone_t *record)
{
    return s_check_token (core, record->name, record->token);
}

const char *
apply_lock_value_check (const core_t *core, const record_lock_value_t *record)
{
    if (record->value.size > STINT_LOCK_VALUE_MAX)
        return "it has a lock with a value that is too long";
    return s_check_token (core, record->name, record->token);
}

const char *
apply_lock_check (const core_t *core, const record_lock_t *record)
{
    const char *fault = s_check_token (core, record->name, record->token);
    if (fault)
        return fault;
    if (record->most == 0 || record->most > STINT_LOCK_HOLDERS_MAX
        || record->delay > STINT_LOCK_DELAY_MAX)
        return "it has a lock with invalid terms";
    if (record->by.size > STINT_GROUP_MAX || !group_note_valid (record->by))
        return "it has a lock whose holder has an invalid name";
    if (record->timed == LOCK_TIMED ? record->until || record->task || !record->lease_ms
                                          || record->owner.size > STINT_KEY_NAME_MAX
                                          || !terms_is_text (record->owner)
                                    : record->timed || record->owner.size > 0)
        return "it has a lock with an invalid lease";
    return NULL;
}

//  Returns null when a record may give a lock to a client: the client does not hold the
//  lock yet, and fewer clients hold the lock than may hold it at once. A client that was
//  lost may have returned and hold the lock a second time.

static const char *
s_check_place (const locks_t *locks, uint32_t lock, const record_lock_t *record)
{
    bool lost = record->until != 0;
    uint32_t waiter = lock && !lost ? locks_locker (locks, lock, record->client) : 0;
    if (waiter && locks->lockers.pool [waiter].token)
        return "it grants a lock to a client that already holds it";
    const lock_t *row = &locks->locks.pool [lock];
    if (row->holders.count > 0 && row->holders.count >= row->most)
        return "it grants a lock to too many holders";
    if ((!waiter && locks->lockers.count == locks->lockers.capacity)
        || (!lock && locks->locks.count == locks->locks.capacity))
        return "it has more holders of locks than limits/locks allows";
    return NULL;
}

const char *
apply_lock (core_t *core, const record_lock_t *record)
{
    locks_t *locks = &core->locks;
    locker_t *pool = locks->lockers.pool;
    uint32_t lock = locks_find (locks, record->name);
    uint32_t slot = lock ? locks_holder (locks, lock, record->token) : 0;
    const char *fault = slot ? NULL : s_check_place (locks, lock, record);
    if (slot && pool [slot].until && pool [slot].until != record->until)
        fault = "it loses the holder of a lock twice";
    if (fault)
        return fault;
    slot = locks_hold (locks, record);
    apply_keep_record (core, &record->head, &pool [slot].kept);
    locker_kept_renew (&locks->kept, pool, slot);
    return NULL;
}

const char *
apply_lock_gone (core_t *core, const record_lock_gone_t *record)
{
    uint32_t lock = locks_find (&core->locks, record->name);
    uint32_t slot = lock ? locks_holder (&core->locks, lock, record->token) : 0;
    if (record->released == LOCK_RELEASED)
        locks_note_release (&core->locks, record->token);
    if (!slot)
        return NULL;
    apply_drop_record (core, &row_locker (core, slot)->kept);
    locks_drop (&core->locks, slot);
    return NULL;
}

const char *
apply_lock_value (core_t *core, const record_lock_value_t *record)
{
    locks_t *locks = &core->locks;
    uint32_t slot = locks_find (locks, record->name);
    if (!slot && record->value.size == 0)
        return NULL;
    if (!slot && locks->locks.count == locks->locks.capacity)
        return "it has more locks than limits/locks allows";
    if (record->value.size == 0)
        apply_drop_record (core, &locks->locks.pool [slot].kept);
    slot = locks_write (locks, record);
    if (!slot)
        return NULL;
    apply_keep_record (core, &record->head, &locks->locks.pool [slot].kept);
    lock_kept_renew (&locks->values, locks->locks.pool, slot);
    return NULL;
}
