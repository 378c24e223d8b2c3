//  explain_after: reports the unfinished dependencies of a task
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/query/explain_inside.h"

#define NAMED_MAX 8  //  Most dependencies with a gate of their own

//  Completes the sentence of a reason why a task does not run. The caller then writes
//  `more` further values.

static void
s_gate (explain_t *self, const waiter_t *waiter, uint32_t more)
{
    explain_gate (self, "after", 2 + more);
    explain_text (self, "when", after_when (waiter->when));
    explain_number (self, "waiting", waiter->waiting);
}

static void
s_task (explain_t *self, const waiter_t *waiter, uint64_t id)
{
    const tasks_t *tasks = &self->core->tasks;
    const task_t *task = &tasks->tasks.pool [tasks_find (tasks, id)];
    const char *state = stint_state_name ((stint_state_t) task->state);
    explain_add (self, "it waits for task ");
    stint_words_number (&self->words, id);
    explain_add (self, ", which is ");
    explain_add (self, state);
    s_gate (self, waiter, 2);
    explain_number (self, "task", id);
    explain_text (self, "state", state);
}

static void
s_batch (explain_t *self, const waiter_t *waiter, uint64_t id)
{
    const batches_t *batches = &self->core->batches;
    const batch_t *batch = &batches->batches.pool [batches_find (batches, id)];
    bool sealed = batch->flags & BATCH_SEALED;
    explain_add (self, "it waits for batch ");
    stint_words_number (&self->words, id);
    explain_add (self, " \"");
    explain_add (self, batch->name);
    explain_add (self, "\", of which ");
    stint_words_number (&self->words, batch_ended (batch));
    explain_add (self, " of ");
    stint_words_count (&self->words, batch->pushed, "task");
    explain_add (self, " ended");
    if (!sealed)
        explain_add (self, ", and which is not sealed: more tasks may be added");
    s_gate (self, waiter, 5);
    explain_number (self, "batch", id);
    explain_text (self, "name", batch->name);
    explain_number (self, "ended", batch_ended (batch));
    explain_number (self, "pushed", batch->pushed);
    explain_number (self, "sealed", sealed);
}

//  When all dependencies of a task have ended, they do not hold it up, even if the task is
//  not in its queue yet.

void
explain_after (explain_t *self)
{
    const depends_t *depends = &self->core->depends;
    const edge_t *edges = depends->edges.pool;
    uint32_t slot = self->task->waits ? depends_find (depends, self->task->id) : 0;
    const waiter_t *waiter = &depends->waiters.pool [slot];
    if (waiter->held) {
        explain_add (self,
                     "it begins when the program of a cancelled task before it has ended; "
                     "if that hangs, stop its worker");
        s_gate (self, waiter, 0);
    }
    if (!slot || task_ended (self->task->state) || depends_met (depends, slot))
        return;
    if (waiter_list_linked (depends->waiters.pool, slot)) {
        explain_add (
            self,
            "it will be cancelled: the tasks that it depends on did not end as required");
        s_gate (self, waiter, 0);
        return;
    }
    uint32_t named = 0;
    for (uint32_t edge = waiter->first; edge && named < NAMED_MAX;
         edge = edges [edge].next) {
        uint64_t key = depends->sources.pool [edges [edge].source].key;
        if (edges [edge].met)
            continue;
        (key & 1 ? s_batch : s_task) (self, waiter, key >> 1);
        named++;
    }
    if (waiter->waiting == named)
        return;
    explain_add (self, "it waits for ");
    stint_words_count (&self->words, waiter->waiting - named, "other");
    s_gate (self, waiter, 0);
}
