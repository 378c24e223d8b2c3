//  dependency_cascade: cancels, releases or retries tasks when their dependencies change
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/policy/dependency_cascade.h"

#include "broker/core/apply/apply.h"
#include "broker/core/apply/apply_place.h"
#include "broker/core/policy/clean_up.h"
#include "broker/core/policy/dependency.h"
#include "broker/core/policy/lease.h"
#include "broker/core/policy/need_limits.h"
#include "broker/core/policy/quota.h"
#include "broker/core/policy/scope.h"
#include "broker/core/policy/unique_key.h"

#define DOOMED_MAX 256   //  Most tasks cancelled in one turn
#define REVIVED_MAX 256  //  Most tasks retried in one turn because of others
#define FREED_MAX 1024   //  Most tasks released in one turn

//  Retries a task. Those that were cancelled because of it can follow, unless it is
//  cancelled again at once, because of another dependency: the reason of its end then names
//  that one.

static bool
s_retry (core_t *core, int64_t now, uint32_t slot)
{
    const task_t *task = row_task (core, slot);
    const batch_t *batch = row_batch (core, task->batch);
    bool barred = dependency_bars (core, task);
    lease_retry (core, now, slot);
    if (barred)
        return false;
    depends_revive (&core->depends, after_key (task->id, false));
    if (task->batch && batch_well (batch))
        depends_revive (&core->depends, after_key (batch->id, true));
    return true;
}

//  Retries the next task that was cancelled because of one that has been retried. Returns
//  its slot, or 0 if it remains cancelled.

static uint32_t
s_follow (core_t *core, int64_t now)
{
    uint32_t slot =
        tasks_find (&core->tasks, depends_take (&core->depends, &core->depends.revived));
    const task_t *task = row_task (core, slot);
    if (task->payload.block == 0 || !unique_key_may_retry (core, now, task)
        || clean_up_above (core, task) || need_limits_check_retry (core, now, task).cause
        || !quota_lets_follow (core, task)) {
        //  Without a record, a recovery would take this for an interrupted retry
        apply_now (core, &RECORD (SKIPPED, .id = task->id).head);
        return 0;
    }
    return s_retry (core, now, slot) ? slot : 0;
}

uint64_t
dependency_retry (core_t *core, const right_t *asker, int64_t now, uint32_t slot,
                  uint32_t group, uint32_t batch)
{
    uint64_t followers = 0;
    s_retry (core, now, slot);
    for (int count = 0; core->depends.revived.head && count < REVIVED_MAX; count++) {
        uint32_t next = s_follow (core, now);
        const task_t *task = row_task (core, next);
        followers += next && (!group || task->group == group)
                     && (!batch || task->batch == batch) && scope_task (core, asker, next);
    }
    return followers;
}

//  Returns true when a task or batch has not ended, or can still end well. Tasks that were
//  cancelled because of it are then to be retried.

static bool
s_may_succeed (const core_t *core, uint64_t key)
{
    uint32_t slot = key & 1 ? batches_find (&core->batches, key >> 1)
                            : tasks_find (&core->tasks, key >> 1);
    return slot
           && (key & 1 ? batch_well (row_batch (core, slot))
                       : !task_ended (row_task (core, slot)->state));
}

void
dependency_recovered (core_t *core)
{
    const source_pool_t *sources = &core->depends.sources;
    for (uint32_t slot = 1; slot <= sources->used; slot++) {
        const source_t *source = &sources->pool [slot];
        if (source->cancelled.head && s_may_succeed (core, source->key))
            depends_revive (&core->depends, source->key);
    }
}

//  ---------------------------------------------------------------------------------
//  Outcomes of dependencies

bool
dependency_doom (core_t *core, int64_t now, effects_t *out)
{
    const depends_t *depends = &core->depends;
    for (int count = 0; depends->doomed.head && count < DOOMED_MAX; count++) {
        const waiter_t *waiter = &depends->waiters.pool [depends->doomed.head];
        uint64_t broken = waiter->broken;
        stint_words_t words = {.size = 0};
        if (broken)
            depends_say (&words, broken);
        else
            stint_words_add (&words,
                             "all that it waited for ended well, and it was to run if not");
        lease_cancel (core, now, tasks_find (&core->tasks, waiter->id), words.text, out);
        //  The cause may have been retried before this task was cancelled
        if (broken && s_may_succeed (core, broken))
            depends_revive (&core->depends, broken);
    }
    for (int count = 0; depends->revived.head && count < REVIVED_MAX; count++)
        s_follow (core, now);
    return depends->doomed.head || depends->revived.head;
}

bool
dependency_may_release (const core_t *core)
{
    return core->depends.freed.head
           || (core->depends.held.head && core->revoked.changed && !clean_up_unsure (core));
}

bool
dependency_release (core_t *core, int64_t now)
{
    depends_t *depends = &core->depends;
    if (!depends->freed.head && dependency_may_release (core)) {
        core->revoked.changed = false;
        depends_free_held (depends);
    }
    for (int count = 0; depends->freed.head && count < FREED_MAX; count++) {
        waiter_t *waiter = &depends->waiters.pool [depends->freed.head];
        //  The task may have been retried, or a crash may have lost the marks of its push
        clean_up_mark_failed (core, now, waiter->id);
        if (clean_up_waits (core, waiter)) {
            core->revoked.changed |= clean_up_unsure (core);
            depends_hold (depends);
        }
        else {
            waiter->released = now;
            place_release (
                core, tasks_find (&core->tasks, depends_take (depends, &depends->freed)));
        }
    }
    return depends->freed.head != 0;
}
