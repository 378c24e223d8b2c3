//  steps/query_workflow: what the answers to QUERY say about the course of a workflow
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/steps/query_workflow.h"

#include "broker/core/policy/permission.h"
#include "broker/core/policy/scope.h"
#include "broker/core/query/query_write.h"
#include "broker/core/state/task_meta.h"
#include "common/proto/stint_reason.h"
#include "common/text/stint_text.h"

#define STEP_WORD "step "  //  Precedes the name of a step in a failure

//  Returns true if the last attempt of a task may be one of its failed attempts.

static bool
s_may_have_failed (const core_t *core, const task_t *task)
{
    return task->state != STINT_RUNNING && task->state != STINT_CANCELLED
           && !steps_wait (&core->steps, task->id, task->fence);
}

uint32_t
query_count_resumes (const core_t *core, const task_t *task)
{
    if (!task->steps)
        return recaps_of (&core->recaps, task)->resumes;
    const task_past_row_t *past = task_past_find (&core->past, task->id);
    uint32_t failed = past ? past->count : 0;
    if (failed == TASK_PAST_LAST || failed < (uint32_t) task->failures + task->lost
        || (task->tried && !past))
        return 0;
    uint32_t others = failed + (failed == 0 || !s_may_have_failed (core, task));
    return task->attempts > others ? task->attempts - others : 0;
}

void
query_resumes (const core_t *core, const task_t *task, stint_writer_t *out)
{
    uint32_t count = task->attempts > 1 ? query_count_resumes (core, task) : 0;
    if (count > 0)
        query_number (out, FIELD_RESUMES, count);
}

bool
query_sees_task (const core_t *core, const right_t *asker, uint32_t task)
{
    return task && permission_sees (core, asker, row_task (core, task)->group)
           && scope_task (core, asker, task);
}

bool
query_sees_batch (const core_t *core, const right_t *asker, uint32_t batch)
{
    return batch && permission_sees (core, asker, row_batch (core, batch)->group)
           && scope_batch (core, asker, batch);
}

void
query_children (core_t *core, const right_t *asker, uint64_t batch)
{
    if (batch && query_sees_batch (core, asker, batches_find (&core->batches, batch)))
        query_number (&core->state, FIELD_CHILDREN, batch);
}

//  Returns the name of the step in the last error of a task, or no bytes.

static stint_bytes_t
s_name_in_error (const core_t *core, const task_t *task)
{
    journal_place_t place = task->result;
    if (place.size > sizeof STEP_WORD ": " + STINT_GROUP_MAX)
        place.size = sizeof STEP_WORD ": " + STINT_GROUP_MAX;
    stint_bytes_t text = task_peek (core, place);
    text.size = stint_reason_step (text);
    if (text.size == 0)
        return text;
    text.size -= strlen (": ");
    return stint_text_skip (text, strlen (STEP_WORD));
}

//  A step whose error ends its attempt has no outcome, and often no record at all. Unless
//  the broker knows its beginning, it counts from the last step, or from the start of the
//  attempt.

static void
s_write_failed_step (core_t *core, const task_t *task)
{
    const steps_t *steps = &core->steps;
    const task_past_row_t *past = task_past_find (&core->past, task->id);
    const task_attempt_t *last =
        past && past->count > 0 ? &past->list [past->count - 1] : NULL;
    if (!last || last->end != TASK_PAST_FAILED)
        return;
    stint_bytes_t name = s_name_in_error (core, task);
    if (name.size == 0)
        return;
    const step_t *step = steps_row (steps, steps_find (steps, task->id, name));
    if (step_is_outcome (step->kind))
        return;
    int64_t began = step->began;
    if (!began || began > last->ended) {
        began = steps_row (steps, steps_last (steps, task->id))->at;
        began = began > last->began ? began : last->began;
    }
    if (began <= last->ended)
        query_number (&core->state, FIELD_STEP_RAN, query_span (began, last->ended));
}

void
query_workflow (core_t *core, const right_t *asker, const task_t *task)
{
    uint64_t parent = row_batch (core, task->batch)->parent;
    if (parent && query_sees_task (core, asker, tasks_find (&core->tasks, parent)))
        query_number (&core->state, FIELD_PARENT, parent);
    if (task->tried && task->state != STINT_DONE)
        s_write_failed_step (core, task);
}
