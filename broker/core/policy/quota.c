//  quota: applies max_tasks and max_bytes of an access key to requests other than a push
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/policy/quota.h"

#include "broker/core/policy/permission.h"

static bool
s_owns (const core_t *core, const right_t *asker, const task_t *task)
{
    return right_owns (asker, kinds_terms (&core->groups.kinds, task->kind)->by);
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
        effects_refuse (out, "invalid",
                        "the steps and messages of the task would have more bytes than the "
                        "key's max_bytes");
        return true;
    }
    if (!may_wait || task_ended (task->state) || !s_owns (core, asker, task))
        return false;
    right_t bytes_only = *asker;
    bytes_only.max_tasks = 0;
    const char *full = permission_full (core, &bytes_only, 0, bytes);
    if (full)
        effects_full (out, full);
    return full != NULL;
}
