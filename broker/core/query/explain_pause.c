//  explain_pause: reports who paused a group or a batch, when, and why
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/apply/pause.h"
#include "broker/core/query/explain_inside.h"
#include "broker/core/query/query_write.h"

void
explain_stopped (explain_t *self, const char *gate, const group_note_t *note,
                 uint32_t numbers)
{
    uint64_t since = query_span (note->at, self->now);
    stint_cause_stopped (&self->words, note->by, since, note->reason);
    explain_gate (self, gate, 3 + numbers);
    explain_text (self, "by", note->by);
    explain_text (self, "reason", note->reason);
    explain_number (self, "since", since);
}

void
explain_batch_paused (explain_t *self)
{
    const task_t *pool = self->core->tasks.tasks.pool;
    const batch_t *batch = row_batch (self->core, self->task->batch);
    if (self->task->state == STINT_RUNNING || task_ended (self->task->state)
        || !pause_holds (self->core, (uint32_t) (self->task - pool)))
        return;
    explain_add (self, "its batch ");
    explain_add (self, self->group->name);
    explain_add (self, "/");
    explain_add (self, batch->name);
    explain_add (self, " ");
    explain_say (self, STINT_CAUSE_BATCH_PAUSED);
    explain_stopped (self, "batch_paused", &batch->pause.note, 2);
    explain_number (self, "batch", batch->id);
    explain_text (self, "name", batch->name);
}

//  Reports only the number of tasks whose batch is paused; stint explain TASK names the
//  batch.

void
explain_aside (explain_t *self)
{
    uint32_t count = self->group->aside;
    if (self->task || count == 0)
        return;
    stint_words_count (&self->words, count, "ready task");
    explain_add (self,
                 count == 1 ? " belongs to a paused batch" : " belong to paused batches");
    explain_gate (self, "batch_paused", 1);
    explain_number (self, "tasks", count);
}
