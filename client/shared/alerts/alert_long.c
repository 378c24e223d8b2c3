//  alert_long: finds tasks that run, and locks that are held, far longer than usual
//  SPDX-License-Identifier: MPL-2.0

#include "client/shared/alerts/alert_long.h"

#include <inttypes.h>
#include <string.h>

#include "client/shared/print/answer.h"
#include "client/shared/print/text.h"

#define NAME_SIZE 280       //  Size of a name, with its final null
#define HISTORY 5           //  Fewest durations that show what is usual
#define TIMES_USUAL 10      //  Far longer is so many times the usual duration,
#define TIMES_MOST 2        //  and so many times the longest recent one
#define PROGRESS_MS 300000  //  A task that has reported progress within this time is alive

//  Returns true if a duration is far longer than those that a row describes.

static bool
s_is_long (stint_bytes_t row, uint64_t ms)
{
    return answer_number (row, FIELD_USUAL_COUNT) >= HISTORY && ms >= ALERT_WAIT_MS
           && ms / TIMES_USUAL > answer_number (row, FIELD_USUAL)
           && ms / TIMES_MOST > answer_number (row, FIELD_USUAL_MOST);
}

//  Begins the sentence with its end: how long it has lasted, and what is usual.

static void
s_say_times (alert_t *alert, stint_bytes_t row)
{
    char span [TEXT_NUMBER_SIZE];
    char usual [TEXT_NUMBER_SIZE];
    uint64_t ms = answer_number (row, FIELD_USUAL);
    alert_say (alert, "for %s; typical duration: %s",
               text_span ((int64_t) alert->since_ms, span),
               ms > 0 ? text_span ((int64_t) ms, usual) : "less than 1 ms");
}

void
alert_slow (alerts_t *self, stint_bytes_t group, const char *name)
{
    uint64_t ran = answer_number (group, FIELD_LONGEST_RAN);
    if (answer_number (group, FIELD_LONGEST_TASK) == 0 || !s_is_long (group, ran))
        return;
    alert_t *alert = alert_add (self, "slow", ALERT_WAITS, name);
    alert->count = 1;
    alert->task = answer_number (group, FIELD_LONGEST_TASK);
    alert->since_ms = ran;
    if (answer_number (group, FIELD_OLDEST) >= ALERT_WAIT_MS)
        alert->waiters = answer_number (group, FIELD_READY);
    s_say_times (alert, group);
    alert_advise (alert, "", "stint show %" PRIu64, alert->task);
}

void
alert_complete_slow (alert_t *alert, stint_bytes_t task)
{
    char worker [NAME_SIZE];
    char clean [NAME_SIZE];
    if (!answer_is (task, FIELD_STATE, "running")
        || (answer_has_number (task, FIELD_NOTED)
            && answer_number (task, FIELD_NOTED) < PROGRESS_MS)) {
        alert->severity = ALERT_NONE;
        return;
    }
    answer_text (task, FIELD_WORKER, worker, sizeof worker);
    alert_set (&alert->worker, text_first_line (stint_bytes_of (worker), sizeof clean,
                                                clean, sizeof clean));
    alert_say (alert, "task %" PRIu64 " of \"%s\" may be stuck: worker %s has had it %s",
               alert->task, alert->subject, alert->worker, alert->text);
}

void
alert_lock (alerts_t *self, stint_bytes_t lock)
{
    char name [NAME_SIZE];
    uint64_t held = answer_number (lock, FIELD_LONGEST);
    if (!s_is_long (lock, held))
        return;
    alert_t *alert = alert_add (self, "lock", ALERT_WAITS,
                                answer_text (lock, FIELD_LOCK, name, sizeof name));
    alert->since_ms = held;
    alert->waiters = answer_number (lock, FIELD_WAITING);
    s_say_times (alert, lock);
}

//  A holder that has written the value of its lock is a leader, which means to stay.

void
alert_complete_lock (alert_t *alert, stint_bytes_t lock)
{
    char by [NAME_SIZE];
    char word [ALERT_TEXT_SIZE];
    char waiters [64] = "";
    stint_bytes_t holder = answer_find (lock, FIELD_HOLDERS, FIELD_STATE, "holds");
    alert->number = answer_number (holder, FIELD_TOKEN);
    if (alert->number == 0 || alert->number == answer_number (lock, FIELD_WRITER)
        || !s_is_long (lock, answer_number (holder, FIELD_SINCE))) {
        alert->severity = ALERT_NONE;
        return;
    }
    answer_text (holder, FIELD_BY, word, sizeof word);
    text_first_line (stint_bytes_of (word), sizeof by, by, sizeof by);
    alert_set (&alert->reason, *by ? by : "a client");
    if (alert->waiters > 0)
        snprintf (waiters, sizeof waiters, "; %" PRIu64 " client%s", alert->waiters,
                  alert->waiters == 1 ? " waits" : "s wait");
    alert_say (alert, "lock \"%s\" has been held by %s %s%s", alert->subject, alert->reason,
               alert->text, waiters);
    alert_advise (alert, "", "stint lock break %s %" PRIu64,
                  alert_quote (alert->subject, word), alert->number);
}

stint_status_t
alerts_examine_long (alerts_t *self, stint_client_t *client)
{
    uint32_t examined = 0;
    for (size_t at = 0; at < self->count; at++) {
        alert_t *alert = &self->list [at];
        bool slow = strcmp (alert->kind, "slow") == 0;
        if (!slow && strcmp (alert->kind, "lock") != 0)
            continue;
        stint_bytes_t map;
        stint_query_t query =
            slow ? (stint_query_t){.what = "task", .task = alert->task}
                 : (stint_query_t){.what = "locks", .name = alert->subject};
        stint_status_t status = STINT_ERR_NOT_FOUND;
        if (examined++ < ALERT_EXAMINED)
            status = stint_client_query (client, &query, &map);
        else
            self->unread = slow ? "groups" : "locks";
        if (status == STINT_ERR_TIMEOUT || status == STINT_ERR_UNREACHABLE)
            return status;
        if (status != STINT_OK)
            alert->severity = ALERT_NONE;
        else if (slow)
            alert_complete_slow (alert, map);
        else
            alert_complete_lock (alert, answer_first (map, FIELD_LOCKS));
    }
    return STINT_OK;
}
