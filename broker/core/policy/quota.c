//  quota: applies max_tasks and max_bytes of an access key to requests other than a push
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/policy/quota.h"

#include "broker/core/policy/permission.h"

#define FOLLOW_TIMES 2  //  Multiple of a quota up to which dependents follow a retry

static stint_bytes_t
s_owner_of (const core_t *core, const task_t *task)
{
    return kinds_terms (&core->groups.kinds, task->kind)->by;
}

//  Returns the rights of an owner of tasks, or null if it has no key.

static const right_t *
s_rights (const core_t *core, const right_t *asker, stint_bytes_t owner)
{
    if (asker && right_owns (asker, owner))
        return asker;
    return owner.size > 0 && core->find_key ? core->find_key (core->find_argument, owner)
                                            : NULL;
}

bool
quota_refuse_step (const core_t *core, const task_t *task, uint64_t bytes,
                   uint64_t replaced, bool may_wait, effects_t *out)
{
    const right_t *asker = out->asker;
    if (!asker || !asker->max_bytes || bytes <= replaced)
        return false;
    bytes -= replaced;
    if (steps_of (&core->steps, task->id)->bytes + bytes > asker->max_bytes) {
        effects_refuse (out, STINT_ERROR_QUOTA,
                        "the steps and messages of the task would have more bytes than the "
                        "key's max_bytes");
        return true;
    }
    const right_t *owner =
        may_wait ? s_rights (core, asker, s_owner_of (core, task)) : NULL;
    if (!owner || task_ended (task->state))
        return false;
    right_t bytes_only = *owner;
    bytes_only.max_tasks = 0;
    const char *full = permission_full (core, &bytes_only, 0, bytes);
    if (full)
        effects_full (out, REFUSAL (QUOTA, full));
    return full != NULL;
}

//  Returns null if an ended task fits into a multiple of its owner's quotas, or the limit.
//  Its steps may have outgrown max_bytes, so a key without unfinished tasks always has
//  room.

static const char *
s_full_again (const core_t *core, const right_t *asker, const task_t *task, uint64_t times)
{
    const accounts_t *accounts = &core->groups.kinds.accounts;
    stint_bytes_t name = s_owner_of (core, task);
    const right_t *owner = s_rights (core, asker, name);
    if (!owner || accounts->rows.pool [accounts_find (accounts, name)].tasks == 0)
        return NULL;
    right_t widened = *owner;
    widened.max_tasks *= times;
    widened.max_bytes *= times;
    return permission_full (core, &widened, 1,
                            task->payload.size + steps_of (&core->steps, task->id)->bytes);
}

const char *
quota_full_retry (const core_t *core, const right_t *asker, const task_t *task)
{
    bool limited = asker && (asker->max_tasks || asker->max_bytes);
    return limited ? s_full_again (core, asker, task, 1) : NULL;
}

bool
quota_lets_follow (const core_t *core, const task_t *task)
{
    return !s_full_again (core, NULL, task, FOLLOW_TIMES);
}

bool
quota_has_room (const core_t *core, stint_bytes_t owner, uint64_t bytes)
{
    return !permission_full (core, s_rights (core, NULL, owner), 1, bytes);
}

bool
quota_is_move (const core_t *core, const right_t *asker, uint64_t original,
               const record_pushed_t *push)
{
    if (!asker || !push->tasks)
        return false;
    const task_t *task = row_task (core, tasks_find (&core->tasks, original));
    return right_owns (asker, s_owner_of (core, task)) && push->tasks->steps.size == 0
           && push->tasks->body.size <= task->payload.size - task->meta;
}
