//  explain: finds out why a task does not run now, or why tasks of a group do not
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/query/explain.h"
#include "broker/core/steps/query_workflow.h"
#include "broker/core/task_records/query.h"

#include <string.h>

#include "broker/core/apply/hold.h"
#include "broker/core/apply/pause.h"
#include "broker/core/policy/budget.h"
#include "broker/core/policy/disk_reserve.h"
#include "broker/core/policy/gone.h"
#include "broker/core/policy/key_limits.h"
#include "broker/core/policy/permission.h"
#include "broker/core/policy/revoke.h"
#include "broker/core/policy/scope.h"
#include "broker/core/policy/undecided.h"
#include "broker/core/query/explain_gate.h"
#include "broker/core/query/query_inside.h"
#include "broker/core/query/query_write.h"
#include "broker/core/state/group_prefers.h"
#include "broker/core/state/session.h"
#include "common/proto/stint_need.h"

//  ---------------------------------------------------------------------------------
//  Dependencies

#define NAMED_MAX 8  //  Most dependencies with a gate of their own

//  Completes the sentence of a reason why a task does not run. The caller then writes
//  further values.

static void
s_after_gate (explain_t *self, const waiter_t *waiter)
{
    explain_gate (self, "after");
    explain_text (self, FIELD_WHEN, after_when (waiter->when));
    explain_number (self, FIELD_WAITING, waiter->waiting);
}

static void
s_after_task (explain_t *self, const waiter_t *waiter, uint64_t id)
{
    const tasks_t *tasks = &self->core->tasks;
    const task_t *task = &tasks->tasks.pool [tasks_find (tasks, id)];
    const char *state = stint_state_name ((stint_state_t) task->state);
    explain_add (self, "it waits for task ");
    stint_words_number (&self->words, id);
    explain_add (self, ", which is ");
    explain_add (self, state);
    s_after_gate (self, waiter);
    explain_number (self, FIELD_TASK, id);
    explain_text (self, FIELD_STATE, state);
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
    s_after_gate (self, waiter);
    explain_number (self, FIELD_BATCH, id);
    explain_text (self, FIELD_NAME, batch->name);
    explain_number (self, FIELD_ENDED, batch_ended (batch));
    explain_number (self, FIELD_PUSHED, batch->pushed);
    explain_number (self, FIELD_SEALED, sealed);
}

//  When all dependencies of a task have ended, they do not hold it up, even if the task is
//  not in its queue yet.

static void
s_explain_after (explain_t *self)
{
    const depends_t *depends = &self->core->depends;
    const edge_t *edges = depends->edges.pool;
    uint32_t slot = self->task->waits ? depends_find (depends, self->task->id) : 0;
    const waiter_t *waiter = &depends->waiters.pool [slot];
    if (waiter->held) {
        explain_add (
            self,
            "it begins when the program of a failed or cancelled task before it has ended; "
            "if that hangs, stop its worker");
        s_after_gate (self, waiter);
    }
    if (!slot || task_ended (self->task->state) || depends_met (depends, slot))
        return;
    if (waiter_list_linked (depends->waiters.pool, slot)) {
        explain_add (
            self,
            "it will be cancelled: the tasks that it depends on did not end as required");
        s_after_gate (self, waiter);
        return;
    }
    uint32_t named = 0;
    for (uint32_t edge = waiter->first; edge && named < NAMED_MAX;
         edge = edges [edge].next) {
        uint64_t key = depends->sources.pool [edges [edge].source].key;
        if (edges [edge].met)
            continue;
        (key & 1 ? s_batch : s_after_task) (self, waiter, key >> 1);
        named++;
    }
    if (waiter->waiting == named)
        return;
    explain_add (self, "it waits for ");
    stint_words_count (&self->words, waiter->waiting - named, "other");
    s_after_gate (self, waiter);
}

//  ---------------------------------------------------------------------------------
//  Limits of keys, and a full disk

//  Returns how many keys have reached their limit of tasks or bytes, and the first of these
//  keys.

static uint32_t
s_count (const explain_t *self, const record_settings_t *settings, uint32_t *first)
{
    const lanes_t *lanes = &self->core->groups.lanes;
    uint32_t lane = self->group->lanes.all.head;
    uint32_t count = 0;
    for (int looks = 0; lane && looks < EXPLAIN_LOOKS_MAX; looks++) {
        const lane_t *row = &lanes->lanes.pool [lane];
        const lane_key_t *key = &lanes->keys.pool [row->key];
        bool full = (settings->key_tasks && key->pending >= settings->key_tasks)
                    || (settings->key_bytes && key->bytes >= settings->key_bytes);
        if (row->key && full && key->lane == lane) {  //  Count each key once
            *first = count > 0 ? *first : row->key;
            count++;
        }
        lane = row->group_node.next;
    }
    return count;
}

//  Names no keys to a client that may not see all tasks of the group.

static void
s_explain_disk_full (explain_t *self)
{
    bool holds = self->task ? !disk_may_start (self->core) : disk_is_full (self->core);
    if (!holds)
        return;
    explain_add (self, self->task
                           ? "the disk of the broker's store has no room for results: "
                             "no task starts until there is space"
                           : disk_lacks (self->core, 0).text);
    explain_gate (self, "disk_full");
    explain_number (self, FIELD_NEEDED, disk_reserve (self->core));
}

//  Reports why a group refuses pushes: some keys have reached their limit of tasks.

static void
s_explain_keys (explain_t *self)
{
    record_settings_t settings = groups_settings (&self->core->groups, self->slot);
    const lane_keys_t *keys = &self->core->groups.lanes.keys;
    uint32_t first = 0;
    s_explain_disk_full (self);
    if (self->task || (!settings.key_tasks && !settings.key_bytes)
        || !scope_group (self->core, self->asker, self->slot))
        return;
    uint32_t count = s_count (self, &settings, &first);
    if (count == 0)
        return;
    const lane_key_t *key = &keys->pool [first];
    const key_string_t name = key_table_string (&keys->table, first);
    bool tasks = settings.key_tasks && key->pending >= settings.key_tasks;
    key_limits_say (&self->words, name.text, key, tasks,
                    tasks ? settings.key_tasks : settings.key_bytes);
    explain_add (self, ": it can push no more for now");
    if (count > 1) {
        explain_add (self, ", nor ");
        explain_add (self, count == 2 ? "does " : "do ");
        stint_words_count (&self->words, count - 1, "other key");
    }
    explain_gate (self, tasks ? "key_tasks" : "key_bytes");
    explain_text (self, FIELD_KEY, name.text);
    explain_number (self, FIELD_TASKS, key->pending);
    explain_number (self, FIELD_BYTES, key->bytes);
    explain_number (self, FIELD_KEYS, count);
}

//  ---------------------------------------------------------------------------------
//  Pauses

//  Completes a sentence with who paused or drained something, when and why, and writes the
//  reason. The caller then writes further values.

static void
s_explain_stopped (explain_t *self, const char *gate, const group_note_t *note)
{
    uint64_t since = query_span (note->at, self->now);
    stint_cause_stopped (&self->words, note->by, since, note->reason);
    explain_gate (self, gate);
    explain_text (self, FIELD_BY, note->by);
    explain_text (self, FIELD_REASON, note->reason);
    explain_number (self, FIELD_SINCE, since);
}

//  s_explain_batch_paused reports that the batch of a task is paused. s_explain_aside
//  reports how many tasks of a group wait because their batch is paused.

static void
s_explain_batch_paused (explain_t *self)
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
    s_explain_stopped (self, "batch_paused", &batch->pause.note);
    explain_number (self, FIELD_BATCH, batch->id);
    explain_text (self, FIELD_NAME, batch->name);
}

//  Reports only the number of tasks whose batch is paused; stint explain TASK names the
//  batch.

static void
s_explain_aside (explain_t *self)
{
    uint32_t count = self->group->aside;
    if (self->task || count == 0)
        return;
    stint_words_count (&self->words, count, "ready task");
    explain_add (self,
                 count == 1 ? " belongs to a paused batch" : " belong to paused batches");
    explain_gate (self, "batch_paused");
    explain_number (self, FIELD_TASKS, count);
}

//  ---------------------------------------------------------------------------------
//  Preferred workers

//  Returns true when a free worker that a task prefers can take the task now.

static bool
s_has_worker (const explain_t *self)
{
    const core_t *core = self->core;
    const prefers_t *prefers = &core->groups.prefers;
    const prefer_offer_t *offers = prefers->offers.pool;
    uint32_t need = core->groups.kinds.kinds.pool [self->task->kind].need;
    uint32_t link = prefers->tasks.pool [self->task->holder].first;
    for (int looks = 0; link; link = prefers->links.pool [link].next) {
        const prefer_word_t *word = &prefers->words.pool [prefers->links.pool [link].word];
        uint32_t offer = word->free.head;
        for (; offer && looks < EXPLAIN_LOOKS_MAX; looks++) {
            uint32_t session = offers [offer].subscription / STINT_GROUPS_MAX;
            if (sessions_need_room (&core->sessions, &core->groups, session, need, false))
                return true;
            offer = offers [offer].node.next;
        }
    }
    return false;
}

static void
s_task (explain_t *self)
{
    const groups_t *groups = &self->core->groups;
    const task_t *tasks = self->core->tasks.tasks.pool;
    uint32_t slot = (uint32_t) (self->task - tasks);
    int64_t until = groups_prefers_until (groups, tasks, slot, self->now);
    char text [STINT_PREFERS_TEXT_MAX + 1] = "";
    if (!until || s_has_worker (self))
        return;
    stint_bytes_t words = kinds_terms (&groups->kinds, self->task->kind)->prefers;
    memcpy (text, words.data, words.size);
    explain_add (self, "it waits for a worker that offers ");
    explain_add (self, text);
    explain_add (self, ", and none of them is free; any worker gets it in ");
    stint_words_span (&self->words, query_span (self->now, until));
    explain_gate (self, "prefers");
    explain_text (self, FIELD_PREFERS, text);
    explain_number (self, FIELD_UNTIL, query_span (self->now, until));
}

//  Reports that a task waits for a worker that it prefers; for a group, how many tasks do.

static void
s_explain_prefers (explain_t *self)
{
    uint32_t aside = self->group->prefers.aside;
    if (self->task)
        s_task (self);
    if (self->task || aside == 0)
        return;
    stint_words_count (&self->words, aside, "task");
    explain_add (self, aside == 1 ? " waits for a worker that it prefers"
                                  : " wait for workers that they prefer");
    explain_gate (self, "prefers");
    explain_number (self, FIELD_TASKS, aside);
}

//  ---------------------------------------------------------------------------------
//  Deferred tasks

//  s_explain_function reports that a task waits for a worker that has its function.
//  s_explain_all_functions reports the first such task of a group.

static void
s_function_gate (explain_t *self, const task_past_row_t *past)
{
    explain_add (self, "task ");
    stint_words_number (&self->words, past->id);
    explain_add (self, " waits for a worker that has the function ");
    explain_add (self, past->function);
    explain_add (self, "; start one, or cancel the task if the name is wrong");
    explain_add (self, " (STINT_UNKNOWN_FUNCTION=fail at the workers makes it dead)");
    explain_gate (self, "function");
    explain_text (self, FIELD_FUNCTION, past->function);
    explain_number (self, FIELD_TASK, past->id);
}

static void
s_explain_function (explain_t *self)
{
    const task_past_row_t *past = task_past_find (&self->core->past, self->task->id);
    if (query_lacks (self->core, past, self->now))
        s_function_gate (self, past);
}

static void
s_explain_all_functions (explain_t *self)
{
    const task_past_row_t *past =
        self->task ? NULL
                   : query_first_lacking (self->core, self->asker, self->slot, self->now);
    if (past)
        s_function_gate (self, past);
}

//  s_explain_put_off reports that the program of a task puts it off again and again.
//  s_explain_all_put_off reports how many tasks of a group are put off so.

static void
s_explain_put_off (explain_t *self)
{
    const task_t *task = self->task;
    const task_past_row_t *past =
        task->tried ? task_past_find (&self->core->past, task->id) : NULL;
    if (task->state != STINT_DELAYED || task->until <= self->now || !past
        || past->put_off == 0)
        return;
    explain_add (self, "it has been deferred repeatedly, for ");
    stint_words_span (&self->words, past->put_off);
    explain_say_application (self);
    explain_gate (self, "put_off");
    explain_number (self, FIELD_FOR, past->put_off);
    explain_number (self, FIELD_TASK, task->id);
}

static void
s_explain_all_put_off (explain_t *self)
{
    query_put_off_t found = query_put_off (self->core, self->asker, self->slot, self->now);
    if (self->task || found.count == 0)
        return;
    stint_cause_put_off (&self->words, found.count, NULL, found.longest);
    explain_say_application (self);
    explain_gate (self, "put_off");
    explain_number (self, FIELD_FOR, found.longest);
    explain_number (self, FIELD_TASK, found.task);
    explain_number (self, FIELD_TASKS, found.count);
}

//  ---------------------------------------------------------------------------------
//  Gates of a task

static void
s_ended (explain_t *self)
{
    const task_t *task = self->task;
    if (!task_ended (task->state))
        return;
    int64_t at = core_ended_at (self->core, task);
    at = at < task->at ? task->at : at > self->now ? self->now : at;
    uint64_t left = query_span (self->now, core_kept_until (self->core, task));
    const char *state = stint_state_name ((stint_state_t) task->state);
    explain_add (self, "it ended ");
    stint_words_span (&self->words, query_span (at, self->now));
    explain_add (self, " ago, ");
    explain_add (self, state);
    explain_add (self, " after ");
    uint32_t resumes = query_count_resumes (self->core, task);
    stint_words_count (&self->words, task->attempts - resumes, "attempt");
    if (resumes > 0) {
        explain_add (self, "; with its waits it took ");
        stint_words_span (&self->words, query_span (task->at, at));
    }
    else
        query_say_run (self->core, task, &self->words);
    if (undecided_is (self->core, task))
        explain_add (self, "; the broker keeps it until you retry or drop it");
    else {
        explain_add (self, "; the broker keeps it for ");
        stint_words_span (&self->words, left);
    }
    explain_gate (self, "ended");
    explain_text (self, FIELD_STATE, state);
    explain_number (self, FIELD_ATTEMPTS, task->attempts);
    explain_number (self, FIELD_SINCE, query_span (at, self->now));
    explain_number (self, FIELD_KEPT, left);
}

//  `until` is 0 when an older version copied the record of the task forward; the start of
//  the attempt is then unknown.

static void
s_running (explain_t *self)
{
    const task_t *task = self->task;
    if (task->state != STINT_RUNNING)
        return;
    const char *worker = hold_name (self->core, task);
    uint64_t since = task->until > 0 ? query_span (task->until, self->now) : 0;
    explain_add (self, "attempt ");
    stint_words_number (&self->words, task->attempts);
    if (worker) {
        explain_add (self, task->timed ? " was taken through " : " is at worker ");
        explain_add (self, *worker ? worker : "?");
    }
    else
        explain_add (self,
                     " is at a worker that has not returned since the broker's restart");
    if (task->until > 0) {
        explain_add (self, ", for ");
        stint_words_span (&self->words, since);
    }
    if (task->timed) {
        explain_add (self, "; its lease ends in ");
        stint_words_span (
            &self->words,
            query_span (self->now, leases_find (&self->core->leases, task->id)->until));
    }
    explain_gate (self, "running");
    explain_text (self, FIELD_WORKER, worker ? worker : "");
    explain_number (self, FIELD_ATTEMPT, task->attempts);
    explain_number (self, FIELD_SINCE, since);
}

static void
s_delayed (explain_t *self)
{
    const task_t *task = self->task;
    if (task->state != STINT_DELAYED || task->until <= self->now)
        return;
    if (explain_waits (self))  //  explain_steps says more
        return;
    explain_add (self,
                 task->attempts > 0 ? "it backs off after attempt " : "it is delayed");
    if (task->attempts > 0)
        stint_words_number (&self->words, task->attempts);
    explain_add (self, ", for ");
    stint_words_span (&self->words, query_span (self->now, task->until));
    explain_add (self, " more");
    explain_gate (self, task->attempts > 0 ? "backoff" : "delayed");
    explain_until (self, task->until);
}

//  Reports a program of the task, or of a child, that runs after the end of its attempt. It
//  does not keep a task from starting that is ready, or will be in the next run.

static void
s_old_program (explain_t *self)
{
    const core_t *core = self->core;
    const revoked_attempt_t *attempt = revoke_find (core, self->task->id);
    const depends_t *depends = &core->depends;
    bool is_released = self->task->state == STINT_BLOCKED
                       && depends_met (depends, depends_find (depends, self->task->id));
    if (!attempt || self->task->state == STINT_READY || is_released || explain_is_due (self)
        || (task_ended (self->task->state) && !core->depends.held.head))
        return;
    uint32_t slot = tasks_find (&core->tasks, revoke_task (attempt));
    uint64_t since = query_span (attempt->since, self->now);
    explain_add (self, "its steps and clean-up tasks wait for an old program");
    explain_add (self, revoke_task (attempt) == self->task->id ? "" : " of a child");
    explain_add (self, ", for ");
    stint_words_span (&self->words, since);
    explain_add (self, " so far");
    if (attempt->session && slot && scope_task (core, self->asker, slot)
        && permission_sees (core, self->asker, row_task (core, slot)->group)) {
        explain_add (self, "; if that hangs, stop worker ");
        explain_add (self, row_session (core, attempt->session)->name);
    }
    explain_gate (self, "old_program");
    explain_number (self, FIELD_SINCE, since);
}

//  Reports that failed tasks wait for the retry budget of their group.

static void
s_budget (explain_t *self)
{
    const group_t *group = self->group;
    if ((self->task && (self->task->state != STINT_DELAYED || !self->task->apart))
        || group->retries.count == 0
        || !budget_is_spent (self->core, self->now, self->slot))
        return;
    uint64_t percent = groups_settings (&self->core->groups, self->slot).retry_budget;
    explain_add (self, "retry_budget is spent: ");
    stint_words_count (&self->words, group->retries.count, "task");
    explain_add (self, group->retries.count == 1 ? " that has failed waits; "
                                                 : " that have failed wait; ");
    stint_words_number (&self->words, percent);
    explain_add (self, " are retried for each hundred that succeed, and one per second");
    explain_gate (self, "retry_budget");
    explain_number (self, FIELD_WAITING, group->retries.count);
    explain_number (self, FIELD_PERCENT, percent);
}

static void
s_group_budget (explain_t *self)
{
    if (!self->task)
        s_budget (self);
}

//  Names the earlier task of the same order that has not ended, unless the client that asks
//  may not see that task.

static void
s_order (explain_t *self)
{
    const task_t *task = self->task;
    const order_t *order = groups_order (&self->core->groups, task);
    const task_t *pool = self->core->tasks.tasks.pool;
    if (task->state != STINT_BLOCKED || !task_list_linked (pool, (uint32_t) (task - pool)))
        return;
    uint32_t slot = order->current ? order->current : order->running.head;
    const task_t *before = &pool [slot];
    const key_string_t name = groups_order_text (&self->core->groups, order);
    bool named = scope_task (self->core, self->asker, slot);
    explain_add (self, named ? "task " : "another task");
    if (named)
        stint_words_number (&self->words, before->id);
    explain_add (self, " of its order \"");
    explain_add (self, name.text);
    explain_add (self, "\" has not ended: it is ");
    explain_add (self, stint_state_name ((stint_state_t) before->state));
    explain_gate (self, "order");
    explain_text (self, FIELD_ORDER, name.text);
    explain_number (self, FIELD_TASK, named ? before->id : 0);
}

static void
s_key (explain_t *self)
{
    const groups_t *groups = &self->core->groups;
    uint32_t slot = groups_task_key (groups, self->task);
    const lane_key_t *key = &groups->lanes.keys.pool [slot];
    uint64_t most = groups_settings (groups, self->slot).key_running;
    if (self->task->state != STINT_READY || !slot || most == 0 || key->running < most)
        return;
    const key_string_t name = key_table_string (&groups->lanes.keys.table, slot);
    explain_add (self, "key_running is reached: ");
    stint_words_count (&self->words, key->running, "task");
    explain_add (self, " of key \"");
    explain_add (self, name.text);
    explain_add (self, key->running == 1 ? "\" runs" : "\" run");
    explain_gate (self, "key_running");
    explain_text (self, FIELD_KEY, name.text);
    explain_number (self, FIELD_RUNNING, key->running);
}

//  Adds to the sentence when the token bucket gets its next token, and writes the reason.

static void
s_next_token (explain_t *self, const char *gate, int64_t wake)
{
    explain_add (self, ": the next token comes in ");
    stint_words_span (&self->words, query_span (self->now, wake));
    explain_gate (self, gate);
    explain_until (self, wake);
}

static void
s_key_rate (explain_t *self)
{
    const groups_t *groups = &self->core->groups;
    uint32_t slot = groups_task_key (groups, self->task);
    const rate_t *bucket = lanes_bucket (&groups->lanes, slot);
    if (self->task->state != STINT_READY || !bucket->dry || bucket->wake <= self->now)
        return;
    const key_string_t name = key_table_string (&groups->lanes.keys.table, slot);
    explain_add (self, "key_rate of key \"");
    explain_add (self, name.text);
    explain_add (self, "\"");
    s_next_token (self, FIELD_KEY_RATE, bucket->wake);
}

//  ---------------------------------------------------------------------------------
//  Gates of all waiting tasks of a group

static void
s_paused (explain_t *self)
{
    if (!self->group->settings.paused)
        return;
    explain_add (self, "the group ");
    explain_say (self, STINT_CAUSE_PAUSED);
    s_explain_stopped (self, "paused", &self->group->note);
}

//  A draining group only refuses new tasks, so draining never holds up an existing task.

static void
s_draining (explain_t *self)
{
    if (self->task || !self->group->settings.draining)
        return;
    explain_add (self, "the group ");
    explain_say (self, STINT_CAUSE_DRAINING);
    s_explain_stopped (self, "draining", &self->group->note);
}

static void
s_max_running (explain_t *self)
{
    uint32_t running = self->group->counts [STINT_RUNNING];
    uint64_t most = groups_settings (&self->core->groups, self->slot).max_running;
    if (most == 0 || running < most)
        return;
    explain_add (self, "max_running is reached: ");
    stint_words_number (&self->words, running);
    explain_add (self, " of ");
    stint_words_number (&self->words, most);
    explain_add (self, " run");
    explain_gate (self, "max_running");
    explain_number (self, FIELD_RUNNING, running);
    explain_number (self, FIELD_MOST, most);
}

static void
s_rate (explain_t *self)
{
    const rate_t *bucket = &self->group->bucket;
    if (!bucket->dry || bucket->wake <= self->now)
        return;
    explain_add (self, "rate");
    s_next_token (self, FIELD_RATE, bucket->wake);
}

//  Returns when the first key of a group with ready tasks gets a token to start a task; 0
//  when a key has a token now and is held up by key_running.

static int64_t
s_first_token (const explain_t *self)
{
    const lanes_t *lanes = &self->core->groups.lanes;
    int64_t first = INT64_MAX;
    uint32_t lane = self->group->lanes.all.head;
    for (int looks = 0; lane && looks < EXPLAIN_LOOKS_MAX; looks++) {
        const lane_t *row = &lanes->lanes.pool [lane];
        const rate_t *bucket = lanes_bucket (lanes, row->key);
        int64_t next = bucket->dry ? bucket->wake : 0;
        if (lane_first (row) && next < first)
            first = next;
        lane = row->group_node.next;
    }
    return first;
}

//  For a whole group: reports that no key with ready tasks may start a task.

static void
s_keys (explain_t *self)
{
    const group_t *group = self->group;
    if (self->task || group_in_line (group) == group->suspects.count + group->prefers.aside
        || groups_levels (&self->core->groups, self->slot) != 0)
        return;
    int64_t first = s_first_token (self);
    if (first == 0) {
        explain_add (self, "key_running is reached by each key that has tasks ready");
        explain_gate (self, "key_running");
    }
    else if (first > self->now) {
        explain_add (self, "key_rate of each key that has tasks ready");
        s_next_token (self, FIELD_KEY_RATE, first);
    }
}

static void
s_awaiting (explain_t *self)
{
    const core_t *core = self->core;
    if (!core->awaiting)
        return;
    int64_t until = core_patience (core, core->orphans_until);
    explain_add (self, "after its restart the broker waits for ");
    stint_words_count (&self->words, core->roster.awaited, "worker");
    explain_add (self, " that it knew, for ");
    stint_words_span (&self->words, query_span (self->now, until));
    explain_add (self, " more at most");
    explain_gate (self, "awaiting");
    explain_number (self, FIELD_WORKERS, core->roster.awaited);
    explain_number (self, FIELD_UNTIL, query_span (self->now, until));
}

static void
s_disk (explain_t *self)
{
    uint64_t behind = journal_behind (self->core->journal);
    if (behind <= self->core->limits.waiting_max / 4)
        return;
    explain_say (self, STINT_CAUSE_SLOW_DISK);
    explain_add (self, ": ");
    stint_words_count (&self->words, behind, "byte");
    explain_add (self, " wait to be written");
    explain_gate (self, "disk");
    explain_number (self, FIELD_BYTES, behind);
}

static void
s_disk_stalled (explain_t *self)
{
    if (!disk_is_stalled (self->core))
        return;
    explain_say (self, STINT_CAUSE_DISK_STALLED);
    explain_gate (self, "disk_stalled");
    explain_number (self, FIELD_SINCE, self->core->disk.stalled_ms);
}

static void
s_stopping (explain_t *self)
{
    if (!self->core->draining)
        return;
    explain_add (self, "the broker is stopping");
    explain_gate (self, "stopping");
}

//  For a whole group: reports that ended tasks were deleted early to make room. Deleted
//  tasks hold up no other task, but explain missing results.

static void
s_evicted (explain_t *self)
{
    if (self->task || self->group->evicted == 0)
        return;
    const gone_cut_t *cuts = self->group->cuts;
    const char *limit = gone_setting (cuts [cuts [0].at == 0].cause);
    stint_words_count (&self->words, self->group->evicted, "ended task");
    explain_add (self, self->group->evicted == 1 ? " was" : " were");
    explain_add (self, " evicted, because there was no room for new ones");
    if (*limit) {
        explain_add (self, ": raise ");
        explain_add (self, limit);
        explain_add (self, ", or set a shorter keep_results");
    }
    explain_gate (self, "evicted");
    explain_number (self, FIELD_TASKS, self->group->evicted);
}

//  ---------------------------------------------------------------------------------
//  The tables of gates (reasons why a task does not run). A new reason takes one line.

typedef void (s_gate_fn) (explain_t *self);

static s_gate_fn *const s_of_task [] = {s_ended,
                                        s_old_program,
                                        s_running,
                                        s_explain_function,
                                        s_explain_put_off,
                                        s_delayed,
                                        explain_steps,
                                        s_explain_after,
                                        s_order,
                                        s_explain_batch_paused,
                                        s_key,
                                        s_key_rate,
                                        explain_suspect,
                                        s_budget,
                                        explain_doubts};

static s_gate_fn *const s_of_group [] = {s_disk_stalled,
                                         s_paused,
                                         s_draining,
                                         explain_no_worker,
                                         explain_full,
                                         explain_occupied,
                                         explain_held_back,
                                         explain_needs,
                                         s_explain_prefers,
                                         s_max_running,
                                         s_rate,
                                         s_keys,
                                         s_awaiting,
                                         s_disk,
                                         s_stopping,
                                         s_group_budget,
                                         s_explain_keys,
                                         s_explain_aside,
                                         s_explain_all_functions,
                                         s_explain_all_put_off,
                                         s_evicted,
                                         explain_all_steps};

static void
s_gates (explain_t *self)
{
    stint_writer_t *out = &self->core->state;
    bool waits = !self->task
                 || (self->task->state != STINT_RUNNING && !task_ended (self->task->state));
    stint_write_text (out, FIELD_GATES);
    size_t where = stint_write_array_open (out);
    for (size_t at = 0; self->task && at < sizeof s_of_task / sizeof *s_of_task; at++)
        s_of_task [at](self);
    for (size_t at = 0; waits && at < sizeof s_of_group / sizeof *s_of_group; at++)
        s_of_group [at](self);
    explain_close_gate (self);
    stint_write_array_close (out, where, self->gates);
    explain_number (self, FIELD_START, self->start);
}

//  Returns how many tasks with the same key and priority are before a ready task in their
//  queue.

static uint32_t
s_ahead_in_lane (const explain_t *self, const lane_t *lane)
{
    const task_t *pool = self->core->tasks.tasks.pool;
    uint32_t slot = (uint32_t) (self->task - pool);
    lane_again_t again = lanes_again (&self->core->groups.lanes, lane);
    bool first_time = task_list_linked (pool, slot);
    uint32_t ahead = first_time ? again.count : 0;
    for (uint32_t at = 0; !first_time && at < again.count && at < EXPLAIN_LOOKS_MAX; at++)
        ahead += pool [again.slots [at]].id < self->task->id;
    if (!first_time && again.count > EXPLAIN_LOOKS_MAX)
        return EXPLAIN_LOOKS_MAX;
    while (first_time && ahead < EXPLAIN_LOOKS_MAX
           && (slot = task_list_before (pool, slot)) != 0)
        ahead++;
    return ahead;
}

//  Returns how many ready tasks of the group start before a ready task: tasks with a higher
//  priority, and earlier tasks in the same queue, up to EXPLAIN_LOOKS_MAX.

static uint32_t
s_ahead (const explain_t *self)
{
    const lane_t *pool = self->core->groups.lanes.lanes.pool;
    const lane_t *own = &pool [groups_lane (&self->core->groups, self->task)];
    uint64_t ahead = s_ahead_in_lane (self, own);
    uint32_t lane = self->group->lanes.all.head;
    for (int looks = 0; lane && looks < EXPLAIN_LOOKS_MAX; looks++) {
        if (pool [lane].priority > own->priority)
            ahead += lanes_length (&self->core->groups.lanes, &pool [lane]);
        lane = pool [lane].group_node.next;
    }
    return lane || ahead > EXPLAIN_LOOKS_MAX ? EXPLAIN_LOOKS_MAX : (uint32_t) ahead;
}

static explain_t
s_begin (core_t *core, const right_t *asker, int64_t now, uint32_t group)
{
    core->state.size = 0;
    return (explain_t){.core = core,
                       .asker = asker,
                       .now = now,
                       .slot = group,
                       .group = row_group (core, group)};
}

uint32_t
explain_task (core_t *core, const right_t *asker, int64_t now, uint32_t slot)
{
    const task_t *task = row_task (core, slot);
    explain_t self = s_begin (core, asker, now, task->group);
    self.task = task;
    record_settings_t settings = groups_settings (&core->groups, task->group);
    size_t map = stint_write_map_open (&core->state);
    explain_number (&self, FIELD_TASK, task->id);
    explain_text (&self, FIELD_GROUP, self.group->name);
    explain_text (&self, FIELD_STATE, stint_state_name ((stint_state_t) task->state));
    explain_number (&self, FIELD_ATTEMPTS, task->attempts);
    explain_number (&self, FIELD_FAILURES, task->failures);
    query_last_error (core, slot);
    uint64_t own = kinds_terms (&core->groups.kinds, task->kind)->max_attempts;
    explain_number (&self, FIELD_MAX_ATTEMPTS, own ? own : settings.max_attempts);
    explain_number (&self, FIELD_PUSHED, query_span (task->at, now));
    bool in_line =
        task->state == STINT_READY && !task->apart && !pause_has_aside (core, slot);
    uint32_t ahead = in_line ? s_ahead (&self) : 0;
    explain_number (&self, FIELD_AHEAD, ahead);
    explain_number (&self, FIELD_AHEAD_MOST, EXPLAIN_LOOKS_MAX);
    explain_number (&self, FIELD_RUNNING, self.group->counts [STINT_RUNNING]);
    explain_number (&self, FIELD_MAX_RUNNING, settings.max_running);
    s_gates (&self);
    stint_write_map_close (&core->state, map);
    return self.gates;
}

static void
s_explain_group (core_t *core, const right_t *asker, int64_t now, uint32_t slot)
{
    explain_t self = s_begin (core, asker, now, slot);
    size_t map = stint_write_map_open (&core->state);
    explain_text (&self, FIELD_GROUP, self.group->name);
    explain_number (&self, FIELD_DELAYED, self.group->counts [STINT_DELAYED]);
    explain_number (&self, FIELD_WAITS, query_waits (core, asker, slot, now).count);
    explain_number (&self, FIELD_RETRYING, core->retrying.groups [slot].waiting);
    query_retries (core, asker, slot, now);
    explain_number (&self, FIELD_BLOCKED, self.group->counts [STINT_BLOCKED]);
    explain_number (&self, FIELD_READY, self.group->counts [STINT_READY]);
    explain_number (&self, FIELD_RUNNING, self.group->counts [STINT_RUNNING]);
    explain_number (&self, FIELD_MAX_RUNNING,
                    groups_settings (&core->groups, slot).max_running);
    s_gates (&self);
    stint_write_map_close (&core->state, map);
}

bool
explain_answer (core_t *core, const right_t *asker, int64_t now, uint64_t id,
                uint32_t group)
{
    uint32_t slot = tasks_find (&core->tasks, id);
    if (slot)
        explain_task (core, asker, now, slot);
    else if (id == 0 && group)
        s_explain_group (core, asker, now, group);
    return slot || (id == 0 && group);
}
