//  steps/explain: reports for what steps wait, and steps that need a person
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/query/explain_gate.h"

#include "broker/core/journal/word.h"
#include "broker/core/policy/scope.h"
#include "broker/core/query/query_inside.h"
#include "broker/core/steps/policy.h"

#define STEPS_MAX 4    //  Most steps of a task reported
#define TALLIES_MAX 8  //  Most steps of a group reported

typedef char s_name_t [STINT_GROUP_MAX + 1];

//  Adds a name in quotation marks to the sentence, and copies it.

static void
s_name (explain_t *self, stint_bytes_t name, s_name_t copy)
{
    word_copy (copy, sizeof (s_name_t), name);
    explain_add (self, "\"");
    explain_add (self, copy);
    explain_add (self, "\"");
}

//  Adds the messages for which a step waits, and copies the name of the first one.

static void
s_messages (explain_t *self, const step_t *step, s_name_t first)
{
    s_name_t other;
    stint_bytes_t names = step_awaited (self->core, step);
    s_name (self, step_split (&names, ' '), first);
    while (names.size > 0) {
        explain_add (self, " or ");
        s_name (self, step_split (&names, ' '), other);
    }
}

static uint32_t
s_slot (const explain_t *self)
{
    return (uint32_t) (self->task - self->core->tasks.tasks.pool);
}

//  Begins a gate about a step of the task. The caller then writes further values.

static void
s_gate (explain_t *self, const char *gate, const char *step)
{
    explain_gate (self, gate);
    explain_number (self, FIELD_TASK, self->task->id);
    explain_text (self, FIELD_STEP, step);
}

//  ---------------------------------------------------------------------------------
//  Waits of a task

static void
s_sleep (explain_t *self, const step_t *step, const char *name)
{
    if (step->kind == STEP_RETRIES) {
        explain_add (self, " has failed ");
        stint_words_count (&self->words, step->failures, "time");
        explain_add (self, ", and backs off for ");
    }
    else
        explain_add (self, " waits until its time, for ");
    stint_words_span (&self->words, query_span (self->now, step->until));
    explain_add (self, " more");
    s_gate (self, step->kind == STEP_RETRIES ? "backoff" : "sleep", name);
    explain_until (self, step->until);
}

static void
s_message (explain_t *self, const step_t *step, const char *name)
{
    s_name_t message;
    uint64_t since = query_span (step->at, self->now);
    uint64_t left = step->until < STEPS_NEVER ? query_span (self->now, step->until) : 0;
    explain_add (self, " waits for the message ");
    s_messages (self, step, message);
    explain_add (self, left > 0 ? ", for " : ", without a limit, for ");
    stint_words_span (&self->words, left > 0 ? left : since);
    explain_add (self, left > 0 ? " more at most" : " so far");
    s_gate (self, "message", name);
    explain_text (self, FIELD_MESSAGE, message);
    explain_number (self, FIELD_NUMBER, step->number);
    explain_number (self, FIELD_SINCE, since);
    explain_number (self, FIELD_UNTIL, left);
}

static void
s_children (explain_t *self, const step_t *step, const char *name)
{
    const core_t *core = self->core;
    const batch_t *batch = query_step_batch (core, self->asker, step);
    explain_add (self, " waits for its children");
    if (!batch) {
        s_gate (self, "children", name);
        return;
    }
    const char *group = row_group (core, batch->group)->name;
    uint64_t left = batch->pushed - batch_ended (batch);
    explain_add (self, ": ");
    stint_words_number (&self->words, left);
    explain_add (self, " of ");
    stint_words_count (&self->words, batch->pushed, "task");
    explain_add (self, " of batch \"");
    explain_add (self, group);
    explain_add (self, "/");
    explain_add (self, batch->name);
    explain_add (self, left == 1 ? "\" has not ended, " : "\" have not ended, ");
    stint_words_number (&self->words, batch->running);
    explain_add (self, " running");
    if (!(batch->flags & BATCH_SEALED))
        explain_add (self, "; it is not sealed: more tasks may be added");
    s_gate (self, "children", name);
    explain_number (self, FIELD_BATCH, batch->id);
    explain_text (self, FIELD_GROUP, group);
    explain_text (self, FIELD_NAME, batch->name);
    explain_number (self, FIELD_ENDED, batch_ended (batch));
    explain_number (self, FIELD_PUSHED, batch->pushed);
}

bool
explain_waits (const explain_t *self)
{
    return query_wait (self->core, s_slot (self), self->now) != NULL;
}

static void
s_wait (explain_t *self, const step_t *step)
{
    s_name_t name;
    explain_add (self, "step ");
    s_name (self, query_step_name (self->core, step), name);
    (step->of_batch ? s_children : step->word ? s_message : s_sleep) (self, step, name);
}

void
explain_steps (explain_t *self)
{
    const step_t *first = self->task->state == STINT_RUNNING
                              ? wait_main (self->core, self->now, s_slot (self))
                              : query_wait (self->core, s_slot (self), self->now);
    uint32_t count = 1;
    //  A task that is due starts in the next run, although some of its steps may still wait
    if (!first || explain_is_due (self))
        return;
    s_wait (self, first);
    for (const step_t *step = NULL;
         (step = wait_next (self->core, self->now, s_slot (self), step));) {
        if (step != first && count++ < STEPS_MAX)
            s_wait (self, step);
    }
    if (count <= STEPS_MAX)
        return;
    stint_words_count (&self->words, count - STEPS_MAX, "other step");
    explain_add (self, count == STEPS_MAX + 1 ? " waits, too" : " wait, too");
    explain_gate (self, "steps");
    explain_number (self, FIELD_TASK, self->task->id);
}

//  ---------------------------------------------------------------------------------
//  Steps of a task that has failed

static void
s_begun (explain_t *self, const step_t *step)
{
    s_name_t name;
    explain_add (self, "nobody knows whether step ");
    s_name (self, query_step_name (self->core, step), name);
    explain_add (self, " has happened, which may run only once");
    s_gate (self, "begun", name);
}

static void
s_skipped (explain_t *self, const step_t *step)
{
    s_name_t name;
    explain_add (self, "its last attempt has recorded a new step without using step ");
    s_name (self, query_step_name (self->core, step), name);
    explain_add (self, ": ");
    explain_say (self, STINT_CAUSE_RENAMED);
    s_gate (self, "renamed", name);
}

static void
s_failed (explain_t *self, const step_t *step)
{
    s_name_t name;
    explain_add (self, "step ");
    s_name (self, query_step_name (self->core, step), name);
    explain_add (self, " has failed ");
    stint_words_count (&self->words, step->failures, "time");
    explain_add (self, rewind_is_needed (self->core, self->task)
                           ? ", and the program went on after that: a retry needs --from"
                           : ": a retry runs it again");
    s_gate (self, "step_failed", name);
}

void
explain_doubts (explain_t *self)
{
    const task_t *task = self->task;
    const step_task_t *entry = steps_of (&self->core->steps, task->id);
    const step_t *pool = self->core->steps.steps.pool;
    const uint32_t heads [] = {entry->steps.head, entry->open.head};
    uint32_t begun = 0;
    const step_t *failed = leave_failure (self->core, task);
    if (failed)
        s_failed (self, failed);
    for (size_t list = 0; list < 2; list++) {
        for (uint32_t slot = heads [list]; slot; slot = pool [slot].node.next) {
            if (pool [slot].kind == STEP_BEGUN && task_ended (task->state)
                && begun++ < STEPS_MAX)
                s_begun (self, &pool [slot]);
            if (query_renamed (self->core, &pool [slot], self->now))
                s_skipped (self, &pool [slot]);
        }
    }
}

//  ---------------------------------------------------------------------------------
//  Waits of a group

//  Returns true when the tasks of one tally are reported before those of another: they are
//  more, or as many and have the earlier slot.

static bool
s_before (const tally_t *one, const tally_t *other)
{
    return one->tasks.count != other->tasks.count ? one->tasks.count > other->tasks.count
                                                  : one < other;
}

//  Returns the tally with a title that is reported after another one, or first; or null.

static const tally_t *
s_next_tally (const explain_t *self, const tally_t *last)
{
    const tally_t *next = NULL;
    for (const tally_t *tally = NULL;
         (tally = tallies_next (&self->core->tallies, self->slot, tally));) {
        if (tally->title && (!last || s_before (last, tally))
            && (!next || s_before (tally, next)))
            next = tally;
    }
    return next;
}

//  Reports the tasks of a tally, and returns their number.

static uint32_t
s_tally (explain_t *self, const tally_t *tally)
{
    s_name_t name, message = "";
    const core_t *core = self->core;
    uint32_t count = tally->tasks.count;
    int64_t since = tallies_since (&core->tallies, tally);
    const step_t *step = wait_main (core, self->now, tally->tasks.slots [0]);
    if (!step)
        return 0;
    stint_words_count (&self->words, count, "task");
    explain_add (self, count == 1 ? " waits in step " : " wait in step ");
    s_name (self, query_step_name (core, step), name);
    if (tally->kind == TALLY_TIME || tally->kind == TALLY_CHILDREN)
        explain_add (self, tally->kind == TALLY_TIME ? " for a time" : " for children");
    else {
        explain_add (self, " for the message ");
        s_messages (self, step, message);
    }
    explain_add (self, tally->kind == TALLY_ENDLESS ? ", without a limit" : "");
    explain_add (self, count == 1 ? ", for " : ", the first one for ");
    stint_words_span (&self->words, query_span (since, self->now));
    explain_add (self, " so far");
    explain_gate (self, "waits");
    explain_number (self, FIELD_TASKS, count);
    explain_number (self, FIELD_TASK, row_task (core, tally->tasks.slots [0])->id);
    explain_text (self, FIELD_STEP, name);
    explain_text (self, FIELD_WAITS, query_wait_word (tally->kind));
    explain_text (self, FIELD_MESSAGE, message);
    explain_number (self, FIELD_SINCE, query_span (since, self->now));
    return count;
}

//  A key that sees only its own tasks does not learn the names of steps.

void
explain_all_steps (explain_t *self)
{
    if (self->task)
        return;
    uint32_t all = query_waits (self->core, self->asker, self->slot, self->now).count;
    uint32_t left = all;
    const tally_t *tally = NULL;
    bool sees = scope_group (self->core, self->asker, self->slot);
    for (int count = 0; sees && count < TALLIES_MAX && (tally = s_next_tally (self, tally));
         count++)
        left -= s_tally (self, tally);
    if (left == 0)
        return;
    stint_words_count (&self->words, left, left < all ? "more task" : "task");
    explain_add (self, left == 1 ? " waits in a step" : " wait in steps");
    explain_gate (self, "waits");
    explain_number (self, FIELD_TASKS, left);
}
