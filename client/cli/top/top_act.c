//  top_act: what a user of stint top can do with a row, after a confirmation
//  SPDX-License-Identifier: MPL-2.0

#include "client/cli/top/top_act.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "client/library/stint_client_admin.h"
#include "client/library/stint_client_lock.h"
#include "client/library/stint_client_marks.h"
#include "client/library/stint_client_schedule.h"
#include "client/library/stint_client_sets.h"
#include "client/library/stint_client_sweep.h"
#include "client/shared/alerts/alert_action.h"
#include "client/shared/alerts/alert_marks.h"
#include "client/shared/alerts/failed.h"
#include "client/shared/print/answer.h"

static const struct {
    const char *verb;
    int key;
} s_verbs [] = {[TOP_RETRY] = {"retry", 'r'}, [TOP_PAUSE] = {"pause", 'p'},
                [TOP_DRAIN] = {"drain", 'd'}, [TOP_RESUME] = {"resume", 'u'},
                [TOP_DROP] = {"drop", 0},     [TOP_CANCEL] = {"cancel", 0},
                [TOP_RAISE] = {"raise", 0},   [TOP_BREAK] = {"break", 0},
                [TOP_SEE] = {"seen", 0}};

//  ---------------------------------------------------------------------------------
//  Questions

//  Copies GROUP/NAME into the group and the batch.

static void
s_name_batch (top_act_t *act, const char *word)
{
    size_t size = strcspn (word, "/");
    snprintf (act->group, sizeof act->group, "%.*s", (int) size, word);
    snprintf (act->batch, sizeof act->batch, "%s", word + size + (word [size] != 0));
}

//  Prepares an action of an alert, or says that it is one for a shell.

static top_act_t
s_of_action (top_state_t *state, const alert_t *alert, const alert_action_t *action)
{
    char question [ALERT_TEXT_SIZE];
    top_act_t act = {.number = alert->number};
    for (top_verb_t verb = TOP_RETRY; verb < TOP_SEE; verb++) {
        if (strcmp (action->name, s_verbs [verb].verb) == 0)
            act.verb = verb;
    }
    if (strncmp (alert->kind, "batch_", 6) == 0)
        s_name_batch (&act, alert->subject);
    else if (strncmp (alert->kind, "schedule", 8) == 0)
        snprintf (act.schedule, sizeof act.schedule, "%s", alert->subject);
    else if (act.verb != TOP_CANCEL)
        snprintf (act.group, sizeof act.group, "%s", alert->group);
    if (*act.schedule || act.verb == TOP_CANCEL)
        act.number = alert->task;
    snprintf (act.name, sizeof act.name, "%s", alert->subject);
    if (strcmp (alert->kind, "dead") == 0 || act.verb == TOP_RAISE)
        snprintf (act.reason, sizeof act.reason, "%s", alert->reason);
    if (act.verb == TOP_NO_ACT)
        snprintf (state->message, sizeof state->message, "in a shell: %.300s",
                  action->command);
    else
        snprintf (state->question, sizeof state->question, "%.300s",
                  alert_question (alert, action, question));
    return act;
}

static top_act_t
s_of_seeing (top_state_t *state, const alert_t *alert)
{
    char until [32];
    top_act_t act = {.verb = state->alerts.marked ? TOP_SEE : TOP_NO_ACT,
                     .number = (uint64_t) (alerts_now (&state->alerts) + ALERT_SEEN_MS)};
    alert_key (alert->id, act.name);
    snprintf (act.group, sizeof act.group, "%s", alert->group);
    if (act.verb == TOP_NO_ACT)
        snprintf (state->message, sizeof state->message, ALERT_UNMARKED);
    else
        snprintf (state->question, sizeof state->question, "acknowledge %.200s until %s?",
                  act.name, alert_moment ((int64_t) act.number, until));
    return act;
}

//  Returns the action of a key for an alert: a digit selects one, and x the advised one.

static top_act_t
s_of_alert (top_state_t *state, const alert_t *alert, int key)
{
    if (key == 'o')
        return s_of_seeing (state, alert);
    for (size_t at = 0; at < alert->action_count; at++) {
        const alert_action_t *action = &alert->actions [at];
        if (key == 'x' ? strcmp (action->command, alert->advice) == 0
                       : key == '1' + (int) at)
            return s_of_action (state, alert, action);
    }
    if (key == 'x')
        snprintf (state->message, sizeof state->message, "no action is available");
    return (top_act_t){.verb = TOP_NO_ACT};
}

//  Returns the value of a row in the column with this head, or 0.

static uint64_t
s_value (const top_table_t *table, const top_row_t *row, const char *head)
{
    for (size_t at = 0; table->columns [at].head; at++) {
        if (strcmp (table->columns [at].head, head) == 0)
            return row->values [at];
    }
    return 0;
}

//  Returns the action of a key for a row of a table, without a question.

static top_act_t
s_of_row (top_view_t view, const top_row_t *row, int key)
{
    top_act_t act = {.number = row->number};
    for (top_verb_t verb = TOP_RETRY; verb <= TOP_RESUME; verb++) {
        bool fits = view == TOP_GROUPS    ? true
                    : view == TOP_WORKERS ? verb == TOP_DRAIN
                                          : verb != TOP_DRAIN;
        if (s_verbs [verb].key == key && fits)
            act.verb = verb;
    }
    if (view == TOP_GROUPS)
        snprintf (act.group, sizeof act.group, "%.79s", row->name);
    if (view == TOP_BATCHES)
        s_name_batch (&act, row->name);
    return act;
}

top_act_t
top_act_ask (top_state_t *state, int key)
{
    static const char *const effects [][4] = {
        [TOP_PAUSE] = {"start no more tasks of", "", "start no more tasks of"},
        [TOP_DRAIN] = {"accept no more tasks for", "finish the running tasks and end"},
        [TOP_RESUME] = {"resume", "", "resume"}};
    const alert_t *alert = top_state_alert (state);
    const top_row_t *row = top_state_row (state);
    if (alert)
        return s_of_alert (state, alert, key);
    if (!row)
        return (top_act_t){.verb = TOP_NO_ACT};
    top_act_t act = s_of_row (state->view, row, key);
    uint64_t dead = s_value (&state->tables [state->view], row, "DEAD");
    if (act.verb == TOP_RETRY && state->view == TOP_GROUPS)
        snprintf (state->question, sizeof state->question,
                  "retry %" PRIu64 " dead task%s of %s?", dead, dead == 1 ? "" : "s",
                  row->name);
    else if (act.verb == TOP_RETRY)
        snprintf (state->question, sizeof state->question,
                  "retry the %" PRIu64 " dead and the cancelled tasks of %s?", dead,
                  row->name);
    else if (act.verb != TOP_NO_ACT)
        snprintf (state->question, sizeof state->question, "%s %s?",
                  effects [act.verb][state->view], row->name);
    return act;
}

//  ---------------------------------------------------------------------------------
//  Actions

//  Retries, deletes or cancels a task, or the dead tasks of a group, of a batch or with a
//  reason.

static stint_status_t
s_change_tasks (const top_act_t *act, stint_client_t *client, uint64_t *count)
{
    stint_sweep_t sweep = {.selection = {.task = act->number}};
    sweep.change = act->verb == TOP_RETRY  ? STINT_CHANGE_RETRY
                   : act->verb == TOP_DROP ? STINT_CHANGE_DROP
                                           : STINT_CHANGE_CANCEL;
    if (*act->group)
        sweep.selection = (stint_selection_t){.group = act->group};
    if (*act->group && *act->reason)
        sweep.reason = act->reason;
    else if (*act->group && act->number)
        sweep.selection.batch = act->number;
    else if (*act->group)
        sweep.selection.state = STINT_DEAD;
    stint_status_t status =
        sweep.reason ? failed_find (client, act->group, sweep.reason) : STINT_OK;
    if (status == STINT_OK)
        status = stint_sweep_all (&sweep, client);
    *count = sweep.count;
    return status;
}

static stint_status_t
s_change_group (const top_act_t *act, stint_client_t *client, const char *by)
{
    static const stint_setting_t resumed [] = {{"paused", 0}, {"draining", 0}};
    const stint_setting_t stopped = {act->verb == TOP_PAUSE ? "paused" : "draining", 1};
    return act->verb == TOP_RESUME
               ? stint_client_group_set_by (client, act->group, resumed, 2, by, NULL)
               : stint_client_group_set_by (client, act->group, &stopped, 1, by, NULL);
}

static bool
s_changes_tasks (const top_act_t *act)
{
    return act->verb == TOP_RETRY || act->verb == TOP_DROP || act->verb == TOP_CANCEL;
}

static stint_status_t
s_do (const top_act_t *act, stint_client_t *client, const char *by, uint64_t *count)
{
    const stint_setting_t limit = {act->reason, (int64_t) act->number};
    const stint_mark_t seen = {.kind = "seen",
                               .alert = act->name,
                               .group = *act->group ? act->group : NULL,
                               .by = by,
                               .until = (int64_t) act->number};
    if (s_changes_tasks (act))
        return s_change_tasks (act, client, count);
    if (act->verb == TOP_SEE)
        return stint_client_mark_set (client, &seen);
    if (act->verb == TOP_BREAK)
        return stint_client_break (client, act->name, act->number, count);
    if (act->verb == TOP_RAISE)
        return stint_client_group_set_by (client, act->group, &limit, 1, by, NULL);
    if (*act->batch && act->verb == TOP_PAUSE)
        return stint_client_pause_batch (client, act->group, act->batch, by, NULL);
    if (*act->batch)
        return stint_client_resume_batch (client, act->group, act->batch);
    if (*act->group)
        return s_change_group (act, client, by);
    if (*act->schedule)
        return stint_client_schedule_do (client, act->schedule, "resume");
    return stint_client_worker_drain (client, NULL, act->number, count);
}

void
top_act_do (top_state_t *state, const top_act_t *act, stint_client_t *client,
            const char *by)
{
    uint64_t count = 0;
    stint_status_t status = s_do (act, client, by, &count);
    const char *const what = *act->batch              ? act->batch
                             : *act->schedule         ? act->schedule
                             : *act->group            ? act->group
                             : act->verb == TOP_DRAIN ? "the worker is draining"
                                                      : act->name;
    if (status != STINT_OK) {
        const char *why = stint_client_error (client);
        snprintf (state->message, sizeof state->message, "that failed: %.300s",
                  *why ? why : stint_strerror (status));
    }
    else if (s_changes_tasks (act))
        snprintf (state->message, sizeof state->message, "%s %" PRIu64 " task%s",
                  act->verb == TOP_RETRY  ? "retried"
                  : act->verb == TOP_DROP ? "deleted"
                                          : "cancelled",
                  count, count == 1 ? "" : "s");
    else
        snprintf (state->message, sizeof state->message, "%s: %s", s_verbs [act->verb].verb,
                  what);
}
