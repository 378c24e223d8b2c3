//  explain_put_off: reports tasks that their program puts off again and again
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/query/explain_inside.h"
#include "broker/core/query/query_inside.h"

void
explain_put_off (explain_t *self)
{
    const task_t *task = self->task;
    const task_past_row_t *past =
        task->tried ? task_past_find (&self->core->past, task->id) : NULL;
    if (task->state != STINT_DELAYED || task->until <= self->now || !past
        || past->put_off == 0)
        return;
    explain_add (self, "it has been deferred repeatedly, for ");
    stint_words_span (&self->words, past->put_off);
    explain_gate (self, "put_off", 2);
    explain_number (self, "for", past->put_off);
    explain_number (self, "task", task->id);
}

void
explain_all_put_off (explain_t *self)
{
    query_put_off_t found = query_put_off (self->core, self->slot);
    if (self->task || found.count == 0)
        return;
    stint_cause_put_off (&self->words, found.count, NULL, found.longest);
    explain_gate (self, "put_off", 3);
    explain_number (self, "for", found.longest);
    explain_number (self, "task", found.task);
    explain_number (self, "tasks", found.count);
}
