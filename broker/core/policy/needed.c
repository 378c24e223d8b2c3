//  needed: what keeps an ended task, against both its expiry and any eviction
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/policy/needed.h"

#include "broker/core/policy/dependency.h"
#include "broker/core/policy/undecided.h"
#include "broker/core/steps/policy.h"

bool
needed_is_bound (const core_t *core, const batch_t *batch)
{
    return depends_source (&core->depends, after_key (batch->id, true))
           || children_parent (core, (uint32_t) (batch - core->batches.batches.pool));
}

bool
needed_batch (const core_t *core, int64_t now, const batch_t *batch)
{
    if (batch->collector || batch_ended (batch) < batch->pushed
        || needed_is_bound (core, batch))
        return true;
    if (batch->age.lost_at && now < batch->age.lost_at + NEEDED_COLLECT_MS)
        return true;
    //  After a restart, collectors have as much time to reconnect as workers
    int64_t back_at = core->started_at + pace_patience (&core->sessions.pace);
    if (batch->outcomes.count > 0 && core->epoch > 1 && now < back_at)
        return true;
    int64_t used_at = batch->at == BATCH_RESTORED ? core->started_at : batch->at;
    if (batch->age.ended_at > used_at)
        used_at = batch->age.ended_at;
    return !(batch->flags & BATCH_SEALED) && now < used_at + NEEDED_BATCH_MS;
}

bool
needed_task (const core_t *core, int64_t now, const task_t *task)
{
    if (dependency_keeps (core, task) || undecided_is (core, task)
        || (core->watches.told.head && watches_of_task (&core->watches, task->id)))
        return true;
    return task->batch && !task->old && !core_is_due (core, now, task)
           && needed_batch (core, now, row_batch (core, task->batch));
}
