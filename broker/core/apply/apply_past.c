//  apply_past: notes the failed attempts of tasks, and why a task is dead
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/apply/apply_past.h"

void
apply_note_attempt (core_t *core, task_t *task, const record_t *record)
{
    task_attempt_t attempt = {task->until, record->at, TASK_PAST_LOST, ""};
    if (record->attempts < task->attempts)
        attempt.end = TASK_PAST_LATER;
    else if (record->failures > task->failures)
        attempt.end = TASK_PAST_FAILED;
    task->tried = true;
    task_past_note (&core->past, task->id, &attempt, record->by);
    uint32_t group = record->state == STINT_DEAD ? 0 : task->group;
    task_past_arrange (&core->past, task->id, group, task->at);
}

static int64_t
s_ended_at (const core_t *core, uint32_t slot)
{
    const task_t *task = row_task (core, slot);
    return task->until - (int64_t) task->kept_for * TASK_KEPT_MS;
}

//  Returns the task before which a dead task is listed; 0: at the end. Only in a recovery
//  may the record of a task follow those of tasks that ended later. Such a task comes
//  before all others or before the last one, so that the first and the last one are right.

static uint32_t
s_place (const core_t *core, uint32_t reason, uint32_t slot)
{
    const reason_tasks_t *tasks = &core->reasons.reasons.pool [reason].tasks;
    int64_t at = s_ended_at (core, slot);
    if (!tasks->tail || s_ended_at (core, tasks->tail) <= at)
        return 0;
    return s_ended_at (core, tasks->head) > at ? tasks->head : tasks->tail;
}

void
apply_reason (core_t *core, uint32_t slot, stint_bytes_t failure)
{
    const task_t *task = row_task (core, slot);
    if (task->state != STINT_DEAD || core->reasons.tasks [slot].reason)
        return;
    uint32_t reason = reasons_open (&core->reasons, task->group, failure);
    reasons_put (&core->reasons, reason, slot, s_place (core, reason, slot));
}
