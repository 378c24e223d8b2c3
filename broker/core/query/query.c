//  query: writes the answers to QUERY
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/query/query.h"

#include "broker/core/history/query.h"
#include "broker/core/journal/word.h"
#include "broker/core/policy/disk_reserve.h"
#include "broker/core/policy/permission.h"
#include "broker/core/policy/room.h"
#include "broker/core/policy/scale.h"
#include "broker/core/policy/scope.h"
#include "broker/core/query/explain.h"
#include "broker/core/query/fields_lists.h"
#include "broker/core/query/fields_status.h"
#include "broker/core/query/query_inside.h"
#include "broker/core/state/task_meta.h"

#define LANES_MAX 256   //  Most lanes of a group checked
#define AGAIN_MAX 1024  //  Most retried or delayed tasks of a group compared

#define WRITE_OF_GROUP(name, ...) query_number (out, #name, group->name);
#define WRITE_OF_BROKER(member, name, ...) query_number (out, #name, core->totals.member);

//  ---------------------------------------------------------------------------------
//  Groups

//  Returns the earlier of a time and the time from which a task has waited to begin: its
//  push, the end of its delay, its retry, or the loss of its worker. Slot 0 is no task.

static int64_t
s_earlier (const core_t *core, uint32_t slot, int64_t at)
{
    const task_t *task = row_task (core, slot);
    int64_t since = task->until > task->at ? task->until : task->at;
    return slot && since < at ? since : at;
}

//  Returns the earliest time from which a task of a lane has waited, or `at`. Tasks that
//  were retried or delayed are in the order of their numbers, so looks at `looks` of them.

static int64_t
s_earliest (const core_t *core, const lane_t *lane, int64_t at, uint32_t *looks)
{
    for (uint32_t row = 0; row<lane->again.count && * looks> 0; row++, (*looks)--)
        at = s_earlier (core, lane->again.slots [row], at);
    return s_earlier (core, lane->ready.head, at);
}

//  Returns how long the first task of a group has waited to begin. Looks at the first
//  LANES_MAX lanes, at AGAIN_MAX tasks that were retried or delayed, and at as many tasks
//  that wait elsewhere: for preferred workers, or for a worker of their own.

static uint64_t
s_oldest (const core_t *core, uint32_t slot, int64_t now)
{
    const group_t *group = row_group (core, slot);
    const task_t *tasks = core->tasks.tasks.pool;
    const lane_t *lanes = core->groups.lanes.lanes.pool;
    const prefers_t *prefers = &core->groups.prefers;
    int64_t at = now;
    uint32_t lane = group->lanes.all.head;
    uint32_t looks = AGAIN_MAX;
    for (int count = 0; lane && count < LANES_MAX; count++) {
        at = s_earliest (core, &lanes [lane], at, &looks);
        lane = lanes [lane].group_node.next;
    }
    for (uint32_t row = 0; row < prefers->waits.count && row < LANES_MAX; row++) {
        uint32_t task = prefers->tasks.pool [prefers->waits.slots [row]].task;
        at = tasks [task].group == slot ? s_earlier (core, task, at) : at;
    }
    uint32_t suspect = group->suspects.head;
    for (int count = 0; suspect && count < LANES_MAX; count++) {
        at = s_earlier (core, suspect, at);
        suspect = tasks [suspect].node.next;
    }
    return query_span (at, now);
}

//  Returns how many ready tasks of a group need something that no free worker offers.

static uint64_t
s_unmet (const core_t *core, uint32_t slot)
{
    const need_row_t *rows = core->groups.needs.rows.pool;
    uint64_t tasks = 0;
    for (uint32_t need = core->groups.needs.lists [slot].head; need;
         need = rows [need].group_node.next)
        tasks += rows [need].workers == 0 ? rows [need].ready : 0;
    return tasks;
}

//  Writes who has paused a group or a batch, when, and why.

static void
s_paused (stint_writer_t *out, const group_note_t *note, int64_t now)
{
    QUERY_WRITE (FIELDS_OF_PAUSE)
}

static void
s_group (core_t *core, uint32_t slot, const task_t *longest, int64_t now)
{
    stint_writer_t *out = &core->state;
    const group_t *group = row_group (core, slot);
    record_settings_t settings = groups_settings (&core->groups, slot);
    query_put_off_t put_off = query_put_off (core, slot);
    query_waits_t waits = query_waits (core, slot, now);
    bool stopped = settings.paused || settings.draining;
    stint_write_map (
        out, TASK_STATES + QUERY_COUNT (FIELDS_OF_GROUP) METRICS_OF_GROUP (METRIC_COUNT)
                 + RECORD_SETTINGS + (stopped ? QUERY_COUNT (FIELDS_OF_PAUSE) : 0)
                 + (longest ? QUERY_COUNT (FIELDS_OF_LONGEST) : 0)
                 + (group->full.at ? QUERY_COUNT (FIELDS_OF_FULL) : 0)
                 + query_write_put_off (&put_off, NULL) + query_write_waits (&waits, NULL));
    query_text (out, "group", group->name);
    for (size_t state = STINT_DELAYED; state < TASK_STATES; state++)
        query_number (out, stint_state_name ((stint_state_t) state), group->counts [state]);
    QUERY_WRITE (FIELDS_OF_GROUP)
    METRICS_OF_GROUP (WRITE_OF_GROUP)
    for (size_t index = 0; index < RECORD_SETTINGS; index++)
        query_number (out, record_setting_table [index].name, settings.list [index]);
    if (group->full.at) {
        QUERY_WRITE (FIELDS_OF_FULL)
    }
    if (longest)
        query_write_longest (core, longest, now);
    query_write_put_off (&put_off, out);
    query_write_waits (&waits, out);
    if (stopped)
        s_paused (out, &group->note, now);
}

//  Lists groups in the order of their slots, from the one after `after` on, or only one
//  group.

static void
s_groups (core_t *core, uint32_t only, uint64_t after, int64_t now)
{
    query_rows_t rows =
        query_open (&core->state, "groups", after, core->groups.groups.used);
    if (only)
        query_only (&rows, only);
    bool searched = false;
    for (uint32_t slot; (slot = query_next (&rows));) {
        if (!row_group (core, slot)->used || !permission_sees (core, slot))
            continue;
        s_group (core, slot, query_longest (core, slot, &searched), now);
        rows.count++;
    }
    query_close (&rows);
}

//  ---------------------------------------------------------------------------------
//  Workers and batches

//  Returns how many groups hold a worker back. Sets *until to the milliseconds until the
//  first of them gives it a trial.

static uint32_t
s_held_back (const core_t *core, uint32_t slot, int64_t now, uint64_t *until)
{
    const session_t *session = row_session (core, slot);
    uint32_t count = 0;
    int64_t first = INT64_MAX;
    for (uint32_t index = 0; index < session->groups; index++) {
        uint32_t own = slot * STINT_GROUPS_MAX + index;
        const breaker_t *breaker = &core->sessions.breakers.pool [own];
        count += core->sessions.subscriptions [own].held_back;
        if (breaker->state == BREAKER_OPEN && breaker->until < first)
            first = breaker->until;
    }
    *until = first == INT64_MAX ? 0 : query_span (now, first);
    return count;
}

//  Returns true when the asker may see a worker: all of its groups must be visible.

static bool
s_sees_worker (const core_t *core, uint32_t slot)
{
    const subscription_t *own = sessions_subscriptions (&core->sessions, slot);
    for (uint32_t index = 0; index < row_session (core, slot)->groups; index++) {
        if (!permission_sees (core, own [index].group))
            return false;
    }
    return true;
}

const char *
query_unable (const core_t *core, uint32_t slot)
{
    const session_t *session = row_session (core, slot);
    const subscription_t *own = sessions_subscriptions (&core->sessions, slot);
    for (uint32_t index = 0; index < session->groups; index++) {
        if (!permission_sees (core, own [index].group)
            || !scope_group (core, core->asker, own [index].group))
            return "";
    }
    return session->unable.text;
}

static void
s_groups_of (core_t *core, uint32_t slot)
{
    const subscription_t *own = sessions_subscriptions (&core->sessions, slot);
    uint32_t count = row_session (core, slot)->groups;
    stint_write_array (&core->state, count);
    for (uint32_t index = 0; index < count; index++)
        stint_write_text (&core->state, row_group (core, own [index].group)->name);
}

static uint32_t
s_worker (core_t *core, uint32_t slot, int64_t now)
{
    const session_t *session = row_session (core, slot);
    if (!session->worker || !s_sees_worker (core, slot))
        return 0;
    stint_writer_t *out = &core->state;
    uint64_t until;
    uint32_t held_back = s_held_back (core, slot, now, &until);
    stint_write_map (out, QUERY_COUNT (FIELDS_OF_WORKER)
                              + (session->unable.at ? QUERY_COUNT (FIELDS_OF_UNABLE) : 0));
    if (session->unable.at) {
        QUERY_WRITE (FIELDS_OF_UNABLE)
    }
    QUERY_WRITE (FIELDS_OF_WORKER)
    return 1;
}

static void
s_workers (core_t *core, uint64_t after, int64_t now)
{
    const session_pool_t *sessions = &core->sessions.sessions;
    stint_write_map (&core->state, 3);
    query_rows_t rows = query_open (&core->state, "workers", after, sessions->used);
    for (uint32_t slot; (slot = query_next (&rows));) {
        if (sessions->pool [slot].used && !sessions->pool [slot].gone)
            rows.count += s_worker (core, slot, now);
    }
    query_close (&rows);
}

//  Returns when the last of a batch's tasks has ended, or when the batch was opened.

static int64_t
s_last_end (const core_t *core, const batch_t *batch)
{
    const task_t *tasks = core->tasks.tasks.pool;
    uint32_t last [] = {batch->outcomes.tail, batch->passed.tail};
    int64_t at = batch->opened;
    for (size_t index = 0; index < 2; index++) {
        int64_t end = last [index] ? room_ended_at (core, &tasks [last [index]]) : at;
        at = end > at ? end : at;
    }
    return at;
}

static void
s_batch (core_t *core, const batch_t *batch, int64_t now)
{
    stint_writer_t *out = &core->state;
    bool paused = batch->flags & BATCH_PAUSED;
    uint32_t source = depends_source (&core->depends, after_key (batch->id, true));
    stint_write_map (out, QUERY_COUNT (FIELDS_OF_BATCH)
                              + (paused ? QUERY_COUNT (FIELDS_OF_PAUSE) : 0));
    QUERY_WRITE (FIELDS_OF_BATCH)
    if (paused)
        s_paused (out, &batch->pause.note, now);
}

static bool
s_wants_batch (const core_t *core, const stint_message_t *message, uint32_t group,
               uint32_t slot)
{
    const batch_t *batch = row_batch (core, slot);
    return batch->id && (!group || batch->group == group)
           && permission_sees (core, batch->group) && scope_batch (core, core->asker, slot)
           && (!message->batch || batch->id == message->batch)
           && (message->name.size == 0 || word_is (message->name, batch->name));
}

//  Lists batches, newest first: all, or only those of a group, with a name or with a
//  number. A single possible batch is looked up directly. The rows are counted from
//  UINT32_MAX down: so a list can be continued when batches were added in the meantime.

static void
s_batches (core_t *core, uint32_t group, const stint_message_t *message, int64_t now)
{
    const batches_t *batches = &core->batches;
    uint32_t only = batches_find (batches, message->batch);
    if (group && message->name.size > 0)
        only = batches_find_name (batches, group, message->name);
    uint64_t first = UINT32_MAX - 1 - batches->batches.used;
    stint_write_map (&core->state, 3);
    query_rows_t rows =
        query_open (&core->state, "batches",
                    message->after > first ? message->after : first, UINT32_MAX - 1);
    if (only)
        query_only (&rows, UINT32_MAX - only);
    for (uint32_t row; (row = query_next (&rows));) {
        if (!s_wants_batch (core, message, group, UINT32_MAX - row))
            continue;
        s_batch (core, &batches->batches.pool [UINT32_MAX - row], now);
        rows.count++;
    }
    query_close (&rows);
}

//  ---------------------------------------------------------------------------------
//  The broker

static void
s_ping (core_t *core, int64_t now)
{
    stint_write_map (&core->state, 5);
    query_text (&core->state, "version", STINT_VERSION);
    query_number (&core->state, "meta", task_meta_may (core));
    query_number (&core->state, "epoch", core->epoch);
    query_number (&core->state, "uptime", query_span (core->started_at, now));
    query_number (&core->state, "stalled", core->disk.stalled_ms);
}

//  Copies the description of the cluster, which has no members if the broker runs alone.

static void
s_cluster (core_t *core)
{
    if (core->cluster.size > 0) {
        stint_write_raw (&core->state, core->cluster);
        return;
    }
    stint_write_map (&core->state, 1);
    stint_write_text (&core->state, "members");
    stint_write_array (&core->state, 0);
}

//  Returns true if there is a group of which the asker may not see all tasks.

static bool
s_hides (const core_t *core)
{
    const group_pool_t *groups = &core->groups.groups;
    for (uint32_t slot = 1; core->asker && slot <= groups->used; slot++) {
        if (groups->pool [slot].used
            && (!permission_sees (core, slot) || !scope_group (core, core->asker, slot)))
            return true;
    }
    return false;
}

static void
s_store (core_t *core)
{
    stint_writer_t *out = &core->state;
    journal_totals_t journal = journal_totals (core->journal);
    stint_write_map (out, QUERY_COUNT (FIELDS_OF_STORE));
    QUERY_WRITE (FIELDS_OF_STORE)
}

static void
s_status (core_t *core, uint64_t after, int64_t now)
{
    stint_writer_t *out = &core->state;
    bool shared = core->cluster.size > 0;
    stint_write_map (
        out, 3 + shared + QUERY_COUNT (FIELDS_OF_BROKER) METRICS_OF_BROKER (METRIC_COUNT));
    QUERY_WRITE (FIELDS_OF_BROKER)
    METRICS_OF_BROKER (WRITE_OF_BROKER)
    if (shared) {
        stint_write_text (out, "cluster");
        s_cluster (core);
    }
    s_groups (core, 0, after, now);
}

const char *
query_answer (core_t *core, int64_t now, const stint_message_t *message)
{
    uint32_t group = 0;
    core->state.size = 0;
    if (query_history (core, now, message))
        return NULL;
    if (message->group.size > 0 && !(group = groups_find (&core->groups, message->group)))
        return "unknown";
    if (word_is (message->operation, "ping"))
        s_ping (core, now);
    else if (word_is (message->operation, "status"))
        s_status (core, message->after, now);
    else if (word_is (message->operation, "groups")) {
        stint_write_map (&core->state, 3);
        s_groups (core, group, message->after, now);
    }
    else if (word_is (message->operation, "workers"))
        s_workers (core, message->after, now);
    else if (word_is (message->operation, "batches"))
        s_batches (core, group, message, now);
    else if (word_is (message->operation, "tasks"))
        query_tasks (core, group, message, now);
    else if (word_is (message->operation, "explain"))
        return explain_answer (core, now, message->id, group) ? NULL : "unknown";
    else if (word_is (message->operation, "schedules"))
        query_schedules (core, group, message, now);
    else if (word_is (message->operation, "failures"))
        query_failures (core, group, message, now);
    else if (word_is (message->operation, "histograms"))
        query_histograms (core, group, message);
    else if (word_is (message->operation, "locks"))
        query_locks (core, message, now);
    else if (word_is (message->operation, "steps"))
        return query_steps (core, message, now) ? NULL : "unknown";
    else if (word_is (message->operation, "runs"))
        return query_runs (core, message, now);
    else if (word_is (message->operation, "cluster"))
        s_cluster (core);
    else if (word_is (message->operation, "sums"))
        return query_sums (core, message);
    else if (!word_is (message->operation, "task"))
        return "invalid";
    else if (tasks_find (&core->tasks, message->id))
        query_task (core, tasks_find (&core->tasks, message->id),
                    task_past_find (&core->past, message->id), now);
    else
        return "unknown";
    return NULL;
}
