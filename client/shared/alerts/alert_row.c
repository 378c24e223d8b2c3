//  alert_row: finds alerts in the broker's descriptions of schedules, batches and workers
//  SPDX-License-Identifier: MPL-2.0

#include "client/shared/alerts/alert_row.h"

#include <inttypes.h>
#include <string.h>

#include "client/shared/print/answer.h"
#include "client/shared/print/text.h"
#include "common/proto/stint_cause.h"
#include "common/proto/stint_pack.h"

#define NAME_SIZE 80    //  Size of a name, with its final null
#define OPEN_MS 600000  //  Pause between two tasks of a batch that is not sealed

//  Returns the alert about dead tasks of a group that is sure to include this task, or
//  null.

static alert_t *
s_find_dead (alerts_t *self, const char *group, uint64_t task)
{
    size_t count, found = 0;
    alert_t *alerts = alerts_of_group (self, group, &count), *only = NULL;
    for (size_t at = 0; at < count; at++) {
        if (strcmp (alerts [at].kind, "dead") != 0)
            continue;
        only = &alerts [at];
        found++;
        if (task > 0 && only->task == task)
            return only;
    }
    return found == 1 ? only : NULL;
}

//  Makes the alert of a schedule a part of that about its dead task, which has the reason,
//  and lasts while the next task of the schedule runs.

static void
s_join_dead (alerts_t *self, alert_t *alert)
{
    alert_t *dead = s_find_dead (self, alert->group, alert->task);
    if (!dead)
        return;
    alert_set (&alert->cause, dead->id);
    dead->extra = dead->count == 1;
    if (strncmp (dead->text, "schedule ", 9) != 0)
        alert_say (dead, "schedule \"%s\" fails: %s", alert->subject, dead->text);
}

//  Reports the last run of a schedule that has failed.

static void
s_take_run (alerts_t *self, stint_bytes_t row, const char *name)
{
    char span [TEXT_NUMBER_SIZE];
    uint64_t task = answer_number (row, FIELD_TASK);
    bool dead = answer_is (row, FIELD_STATE, "dead");
    char group [NAME_SIZE];
    alert_t *alert = alert_add (self, "schedule", dead ? ALERT_FAILS : ALERT_WAITS, name);
    alert->count = 1;
    alert->task = task;
    alert->since_ms = answer_number (row, FIELD_RAN);
    alert_say (alert,
               "the last task of schedule \"%s\", %" PRIu64 ", is %s; it was pushed "
               "%s ago",
               name, task, dead ? "dead" : "cancelled",
               text_span ((int64_t) alert->since_ms, span));
    alert_advise (alert, "retry", "stint retry %" PRIu64, task);
    alert_set (&alert->group, answer_text (row, FIELD_GROUP, group, sizeof group));
    if (dead)
        s_join_dead (self, alert);
}

void
alert_schedule (alerts_t *self, stint_bytes_t row)
{
    char name [NAME_SIZE];
    char span [TEXT_NUMBER_SIZE];
    uint64_t missed = answer_number (row, FIELD_MISSED_AT);
    bool paused = answer_number (row, FIELD_PAUSED) > 0;
    answer_text (row, FIELD_SCHEDULE, name, sizeof name);
    if (!paused
        && (answer_is (row, FIELD_STATE, "dead")
            || answer_is (row, FIELD_STATE, "cancelled")))
        s_take_run (self, row, name);
    else if (paused || missed > 0) {
        alert_t *alert = alert_add (self, paused ? "schedule_paused" : "schedule",
                                    paused ? ALERT_STOPPED : ALERT_WAITS, name);
        alert->since_ms = paused ? 0 : missed;
        alert_say (alert, "schedule \"%s\" %s%s%s", name,
                   paused ? "is paused and pushes no tasks"
                          : "has missed a run and pushed no task for it, ",
                   paused ? "" : text_span ((int64_t) missed, span),
                   paused ? "" : " ago; to dismiss this, resume it");
        alert_advise (alert, paused ? "" : "resume", "stint schedule resume %s", name);
    }
}

static void
s_take_paused_batch (alerts_t *self, stint_bytes_t row, const char *word)
{
    char by [NAME_SIZE];
    char reason [280];
    answer_text (row, FIELD_PAUSED_BY, by, sizeof by);
    answer_text (row, FIELD_PAUSED_REASON, reason, sizeof reason);
    alert_t *alert = alert_add (self, "batch_paused", ALERT_STOPPED, word);
    alert->number = answer_number (row, FIELD_BATCH);
    alert->since_ms = answer_number (row, FIELD_PAUSED_AT);
    alert_set (&alert->reason, reason);
    stint_words_t words = {.size = 0};
    stint_cause_stopped (&words, by, alert->since_ms, reason);
    alert_say (alert, "batch \"%s\" %s%s", word,
               stint_cause_words (STINT_CAUSE_BATCH_PAUSED), words.text);
    alert_advise_against (alert, "resume", "batch_paused", word);
}

//  Reports a batch for whose end other tasks wait, although all of its tasks have ended: it
//  is not sealed, so it ends only when somebody says that no more tasks come.

static void
s_take_open_batch (alerts_t *self, stint_bytes_t row, const char *word)
{
    char tasks [48];
    char span [TEXT_NUMBER_SIZE];
    alert_t *alert = alert_add (self, "batch_open", ALERT_WAITS, word);
    alert->count = answer_number (row, FIELD_WAITERS);
    alert->number = answer_number (row, FIELD_BATCH);
    alert->since_ms = answer_number (row, FIELD_QUIET);
    alert_say (
        alert,
        "%s wait%s for the end of batch \"%s\", which is not sealed: for %s, none of "
        "its tasks has ended and none is left",
        alert_tasks (alert->count, tasks), alert->count == 1 ? "s" : "", word,
        text_span ((int64_t) alert->since_ms, span));
    alert_advise (alert, "", "stint batch seal %s", word);
}

//  Counts the tasks that wait for a batch at the alerts of its group.

static void
s_add_waiters (alerts_t *self, const char *group, uint64_t waiters)
{
    size_t count;
    alert_t *alerts = alerts_of_group (self, group, &count);
    for (size_t at = 0; at < count; at++)
        alerts [at].waiters += waiters;
}

//  Makes the alert about dead tasks a part of that about the batch that they have aborted,
//  if all of them belong to it.

static void
s_join_batch (alerts_t *self, alert_t *alert, uint64_t count)
{
    alert_t *dead = s_find_dead (self, alert->group, 0);
    if (!dead || dead->count != count)
        return;
    alert_set (&dead->cause, alert->id);
    if (*dead->reason)
        alert_say (alert, "%s: %s", alert->text, dead->reason);
}

//  Reports batches that are paused or were left open, and batches that were aborted because
//  too many of their tasks had failed, until these tasks are retried, or past keep_results.

void
alert_batch (alerts_t *self, stint_bytes_t row)
{
    char word [2 * NAME_SIZE];
    char group [NAME_SIZE];
    char name [NAME_SIZE];
    uint64_t dead = answer_number (row, FIELD_DEAD);
    uint64_t cancelled = answer_number (row, FIELD_CANCELLED);
    uint64_t ended = answer_number (row, FIELD_DONE) + dead + cancelled;
    snprintf (word, sizeof word, "%s/%s",
              answer_text (row, FIELD_GROUP, group, sizeof group),
              answer_text (row, FIELD_NAME, name, sizeof name));
    if (ended < answer_number (row, FIELD_PUSHED))
        s_add_waiters (self, group, answer_number (row, FIELD_WAITERS));
    if (answer_number (row, FIELD_PAUSED) > 0 && ended < answer_number (row, FIELD_PUSHED))
        s_take_paused_batch (self, row, word);
    if (answer_number (row, FIELD_SEALED) == 0 && ended == answer_number (row, FIELD_PUSHED)
        && answer_number (row, FIELD_WAITERS) > 0
        && answer_number (row, FIELD_QUIET) >= OPEN_MS)
        s_take_open_batch (self, row, word);
    //  A batch that allows any number of failures is aborted only by the step that owns it
    if (answer_number (row, FIELD_ABORTED) == 0 || dead + cancelled == 0
        || answer_number (row, FIELD_OLD) > 0
        || answer_number (row, FIELD_MAX_FAILURES) == UINT32_MAX)
        return;
    alert_t *alert = alert_add (self, "batch_aborted", ALERT_FAILS, word);
    alert->count = dead + cancelled;
    alert->number = answer_number (row, FIELD_BATCH);
    alert_say (alert,
               "batch \"%s\" was aborted: %" PRIu64 " of its tasks are dead, and %" PRIu64
               " were cancelled",
               word, dead, cancelled);
    alert_advise (alert, "retry", "stint batch retry %s", word);
    s_join_batch (self, alert, dead);
}

//  Advises to drain a worker, whose name a shell may have to quote.

static void
s_advise_drain (alert_t *alert, const char *name)
{
    char word [ALERT_TEXT_SIZE];
    alert_set (&alert->worker, alert->subject);
    if (*name && *name != '-')
        alert_advise (alert, "drain", "stint worker drain %s", alert_quote (name, word));
    else
        alert_advise (alert, "drain", "stint worker drain %" PRIu64, alert->number);
}

//  Names a worker as the cause why no worker takes the tasks of its groups.

static void
s_blame_worker (alerts_t *self, stint_bytes_t row, const char *name)
{
    stint_bytes_t groups = answer_elements (row, FIELD_GROUPS);
    for (stint_bytes_t packed; answer_next (&groups, &packed);) {
        char group [NAME_SIZE];
        size_t count;
        stint_reader_t reader = stint_reader_of (packed);
        stint_bytes_t text = stint_read_bytes (&reader);
        snprintf (group, sizeof group, "%.*s", (int) text.size, (const char *) text.data);
        alert_t *alerts = alerts_of_group (self, group, &count);
        for (size_t at = 0; at < count; at++) {
            if (strcmp (alerts [at].kind, "no_worker") == 0)
                alert_blame (&alerts [at], "unable", name);
        }
    }
}

//  Reports a worker whose program cannot be run, for example because it is missing on that
//  machine, a worker whose application is down, or a pool that cannot start workers. They
//  try again by themselves.

static void
s_take_unable (alerts_t *self, stint_bytes_t row, const char *name)
{
    char why [280];
    char span [TEXT_NUMBER_SIZE];
    uint64_t since = answer_number (row, FIELD_UNABLE_FOR);
    if (since < ALERT_WAIT_MS || answer_number (row, FIELD_DRAINING) > 0)
        return;
    alert_t *alert = alert_add (self, "unable", ALERT_WAITS, name);
    alert->number = answer_number (row, FIELD_WORKER);
    alert->since_ms = since;
    alert_set (&alert->reason, answer_text (row, FIELD_UNABLE, why, sizeof why));
    text_span ((int64_t) since, span);
    if (answer_number (row, FIELD_POOL) > 0)
        alert_say (alert, "pool %s has not been able to start workers for %s%s%s", name,
                   span, *why ? ": " : "", why);
    else if (stint_cause_is_application (why))
        alert_say (alert, "worker %s has been paused for %s: %s", name, span, why);
    else
        alert_say (alert, "worker %s %s, for %s%s%s", name,
                   stint_cause_words (STINT_CAUSE_UNABLE), span, *why ? ": " : "", why);
    s_advise_drain (alert, name);
    if (stint_cause_is_application (why))
        alert_advise (alert, "", "%s", "");
    s_blame_worker (self, row, name);
}

void
alert_worker (alerts_t *self, stint_bytes_t row)
{
    char name [280];
    char span [TEXT_NUMBER_SIZE];
    uint64_t groups = answer_number (row, FIELD_HELD_BACK);
    answer_text (row, FIELD_NAME, name, sizeof name);
    s_take_unable (self, row, name);
    if (groups == 0)
        return;
    uint64_t until = answer_number (row, FIELD_UNTIL);
    alert_t *alert = alert_add (self, "held_back", ALERT_WAITS, name);
    alert->number = answer_number (row, FIELD_WORKER);
    alert_say (alert, "worker %s is %s, in %" PRIu64 " group%s; it is tried again %s%s",
               name, stint_cause_words (STINT_CAUSE_HELD_BACK), groups,
               groups == 1 ? "" : "s", until > 0 ? "in " : "now",
               until > 0 ? text_span ((int64_t) until, span) : "");
    s_advise_drain (alert, name);
}
