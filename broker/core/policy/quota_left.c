//  quota_left: applies the quotas of an access key to what outlasts its tasks
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/policy/quota_left.h"

#include "broker/core/policy/memory_budget.h"
#include "broker/core/policy/needed.h"
#include "broker/core/policy/permission.h"
#include "broker/core/policy/unique_key.h"
#include "broker/core/state/footprint.h"

#define QUOTA_TEXT(entries, remedy)                                                        \
    "the key has as many " entries                                                         \
    " as its quota allows while the broker is short of room for them: " remedy

static const char s_keys [] = QUOTA_TEXT (
    "reserved keys", "wait until their unique_for is over, or have their group removed");
static const char s_results [] =
    QUOTA_TEXT ("results", "seal their batches, and collect them");
static const char s_batches [] =
    QUOTA_TEXT ("batches", "seal them, and collect their results");
static const char s_schedules [] = QUOTA_TEXT ("schedules", "remove one");

static bool
s_is_scarce (uint64_t taken, uint64_t room)
{
    return taken * 4 >= room * 3;
}

static const account_t *
s_account (const core_t *core, const right_t *asker)
{
    const accounts_t *accounts = &core->groups.kinds.accounts;
    return &accounts->rows.pool [accounts_find (accounts, stint_bytes_of (asker->name))];
}

//  Checks a request for `more` entries by an owner that has `left` entries of `bytes`
//  bytes.

static bool
s_is_full (const core_t *core, const right_t *asker, uint64_t left, uint64_t more,
           uint64_t bytes)
{
    return left > 0 && permission_full (core, asker, left + more, left * bytes);
}

//  The scan is needed only when the tables are nearly full of entries of any kind.

void
quota_left_count (core_t *core, int64_t now)
{
    accounts_t *accounts = &core->groups.kinds.accounts;
    const batches_t *batches = &core->batches;
    bool scarce = s_is_scarce (core->tasks.tasks.count, memory_budget_tasks (&core->limits))
                  || s_is_scarce (batches->full.count, batches->batches.capacity);
    accounts->pinned = (account_pinned_t){0, 0};
    if (!scarce || accounts->rows.count == 0)
        return;
    for (uint32_t slot = 1; slot <= accounts->rows.used; slot++)
        accounts->rows.pool [slot].pinned = accounts->pinned;
    for (uint32_t slot = batches->full.head; slot;
         slot = row_batch (core, slot)->age.node.next) {
        const batch_t *batch = row_batch (core, slot);
        if (!needed_batch (core, now, batch))
            continue;
        uint32_t owner = accounts_find (accounts, stint_bytes_of (batch->owner));
        uint32_t results = batch->outcomes.count + batch->passed.count;
        accounts->pinned.batches++;
        accounts->pinned.results += results;
        accounts->rows.pool [owner].pinned.batches += owner != 0;
        accounts->rows.pool [owner].pinned.results += owner ? results : 0;
    }
}

const char *
quota_left_full_push (const core_t *core, const right_t *asker, uint32_t batch,
                      uint64_t count, uint64_t keys)
{
    if (!asker || row_batch (core, batch)->parent)
        return NULL;
    if (keys > 0 && s_is_scarce (core_keys_taken (core), unique_key_most (core))
        && s_is_full (core, asker, s_account (core, asker)->reserved, keys,
                      RESERVED_KEY_BYTES))
        return s_keys;
    if (batch
        && s_is_scarce (core->groups.kinds.accounts.pinned.results,
                        memory_budget_tasks (&core->limits))
        && s_is_full (core, asker, s_account (core, asker)->pinned.results, count,
                      FOOTPRINT_TASK))
        return s_results;
    return NULL;
}

const char *
quota_left_full_batch (const core_t *core, const right_t *asker)
{
    uint32_t taken = core->groups.kinds.accounts.pinned.batches;
    if (!asker || !s_is_scarce (taken, core->batches.batches.capacity))
        return NULL;
    uint64_t own = s_account (core, asker)->pinned.batches;
    return s_is_full (core, asker, own, 1, sizeof (batch_t)) ? s_batches : NULL;
}

const char *
quota_left_full_schedule (const core_t *core, const right_t *asker)
{
    const timetable_pool_t *rows = &core->timetable.rows;
    uint64_t own = 0;
    if (!asker || !s_is_scarce (rows->count, rows->capacity))
        return NULL;
    for (uint32_t slot = 1; slot <= rows->used; slot++)
        own += right_owns (asker, timetable_owner (&rows->pool [slot]));
    return s_is_full (core, asker, own, 1, sizeof (timetable_row_t)) ? s_schedules : NULL;
}
