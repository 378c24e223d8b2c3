//  alert_marks: adds to alerts what people have said: seen, notes, maintenance
//  SPDX-License-Identifier: MPL-2.0

#include "client/shared/alerts/alert_marks.h"

#include <string.h>
#include <time.h>

#include "client/library/stint_client_marks.h"
#include "client/shared/alerts/alert_fold.h"
#include "client/shared/print/answer.h"
#include "client/shared/print/text.h"
#include "common/containers/stint_memory.h"
#include "common/os/stint_clock.h"

#define EARLY_MS 10000  //  Trouble may begin so long before its maintenance
#define HALF_DAY_S (12 * 3600)

static void
s_read_text (stint_bytes_t row, const char *name, char *text, size_t size)
{
    char raw [ALERT_TEXT_SIZE];
    text_first_line (stint_bytes_of (answer_text (row, name, raw, sizeof raw)), size, text,
                     size);
}

void
alerts_take_marks (alerts_t *self, stint_bytes_t answer)
{
    stint_bytes_t rows = answer_elements (answer, FIELD_MARKS);
    self->marked = true;
    self->mark_count = 0;
    self->ahead_ms = (int64_t) answer_number (answer, FIELD_NOW) - stint_clock_ms ();
    for (stint_bytes_t row; answer_next (&rows, &row);) {
        self->marks = stint_grow (self->marks, self->mark_count, sizeof *self->marks);
        alert_mark_t *mark = &self->marks [self->mark_count++];
        answer_text (row, FIELD_KIND, mark->kind, sizeof mark->kind);
        answer_text (row, FIELD_ALERT, mark->alert, sizeof mark->alert);
        answer_text (row, FIELD_GROUP, mark->group, sizeof mark->group);
        s_read_text (row, FIELD_BY, mark->by, sizeof mark->by);
        s_read_text (row, FIELD_TEXT, mark->text, sizeof mark->text);
        mark->from = (int64_t) answer_number (row, FIELD_FROM);
        mark->until = (int64_t) answer_number (row, FIELD_UNTIL);
    }
}

stint_status_t
alerts_read_marks (alerts_t *self, stint_client_t *client)
{
    stint_bytes_t answer;
    stint_status_t status = stint_client_marks (client, NULL, &answer);
    if (status == STINT_OK)
        alerts_take_marks (self, answer);
    if (status != STINT_ERR_INVALID)
        return status;
    self->marked = false;
    self->mark_count = 0;
    return STINT_OK;
}

int64_t
alerts_now (const alerts_t *self)
{
    return stint_clock_ms () + self->ahead_ms;
}

const alert_mark_t *
alerts_find_mark (const alerts_t *self, const char *kind, const char *key)
{
    for (size_t at = 0; at < self->mark_count; at++) {
        const alert_mark_t *mark = &self->marks [at];
        if (strcmp (mark->alert, key) == 0 && strcmp (mark->kind, kind) == 0)
            return mark;
    }
    return NULL;
}

stint_status_t
alert_mark_remove (stint_client_t *client, const alert_mark_t *mark)
{
    stint_mark_t same = {.kind = mark->kind,
                         .alert = *mark->alert ? mark->alert : NULL,
                         .group = *mark->group ? mark->group : NULL};
    return stint_client_mark_remove (client, &same);
}

//  ---------------------------------------------------------------------------------
//  Which marks apply

static bool
s_is_among (const char *kind, const char *const *kinds)
{
    while (*kinds && strcmp (*kinds, kind) != 0)
        kinds++;
    return *kinds != NULL;
}

//  Returns true if a name is that of the worker or of its machine.

static bool
s_names_worker (const char *name, const char *worker)
{
    size_t size = alert_machine (worker);
    return *worker
           && (strcmp (name, worker) == 0
               || (strlen (name) == size && strncmp (name, worker, size) == 0));
}

//  Maintenance explains that work waits, or is tried again, where it takes place. It
//  explains no dead task and no full disk, which remain afterwards, and nothing that began
//  earlier.

static bool
s_explains (const alert_mark_t *mark, const alert_t *alert, int64_t now)
{
    static const char *const of_group [] = {
        "no_worker", "needs",   "late",         "full",    "paused",
        "draining",  "put_off", "batch_paused", "failing", NULL};
    static const char *const of_worker [] = {"no_worker", "unable", "held_back", NULL};
    static const char *const of_broker [] = {"broker_gone", "standby", NULL};
    if (now - (int64_t) alert->since_ms < mark->from - EARLY_MS)
        return false;
    if (*mark->group)
        return strcmp (mark->group, alert->group) == 0
               && s_is_among (alert->kind, of_group);
    if (strncmp (mark->alert, ALERT_WORKER, strlen (ALERT_WORKER)) == 0)
        return s_names_worker (mark->alert + strlen (ALERT_WORKER), alert->worker)
               && s_is_among (alert->kind, of_worker);
    return s_is_among (alert->kind, of_broker);
}

//  A person who has seen a line has seen its parts, also the last one that is left. Dead
//  tasks and pauses that are all newer than the mark are other trouble with the same key.

static bool
s_has_seen (const alert_mark_t *mark, const alert_t *alert, int64_t now)
{
    char key [ALERT_KEY_SIZE];
    //  The author of the mark may have no right to manage another group
    if (*mark->group && strcmp (mark->group, alert->group) != 0)
        return false;
    if (alert_is_durable (alert) && alert->since_ms > 0
        && now - (int64_t) alert->since_ms > mark->from + EARLY_MS)
        return false;
    return strcmp (mark->alert, alert_key (alert->id, key)) == 0
           || (*alert->cause && strcmp (mark->alert, alert_key (alert->cause, key)) == 0);
}

static void
s_attach (alert_mark_t **member, const alert_mark_t *mark)
{
    if (*member || !mark)
        return;
    *member = stint_make (1, sizeof *mark);
    **member = *mark;
}

static void
s_mark (const alerts_t *self, alert_t *alert, int64_t now)
{
    for (size_t at = 0; at < self->mark_count; at++) {
        const alert_mark_t *mark = &self->marks [at];
        if (now >= mark->until)
            continue;
        if (strcmp (mark->kind, "seen") == 0 && s_has_seen (mark, alert, now))
            s_attach (&alert->seen, mark);
        else if (strcmp (mark->kind, "maintenance") == 0 && now >= mark->from
                 && s_explains (mark, alert, now))
            s_attach (&alert->maintenance, mark);
        else if (strcmp (mark->kind, "note") == 0 && *mark->group
                 && strcmp (mark->group, alert->group) == 0)
            s_attach (&alert->note, mark);
    }
}

//  The consequences of an explained cause are explained. A line that only stands for its
//  parts is quiet if all of them are.

static void
s_mark_line (const alerts_t *self, alert_t *line, int64_t now)
{
    const alert_mark_t *seen = NULL, *maintenance = NULL;
    bool quiet = line->extra;
    s_mark (self, line, now);
    for (size_t at = 0; at < line->part_count; at++) {
        alert_t *part = &line->parts [at];
        s_mark (self, part, now);
        s_attach (&part->maintenance, line->maintenance);
        //  A group is full because it has no worker
        if (at > 0 && strcmp (part->group, part [-1].group) == 0
            && strcmp (part->kind, "full") == 0)
            s_attach (&part->maintenance, part [-1].maintenance);
        quiet &= part->seen || part->maintenance;
        seen = part->maintenance ? seen : part->seen;
        maintenance = part->maintenance ? part->maintenance : maintenance;
    }
    if (quiet)
        s_attach (seen ? &line->seen : &line->maintenance, seen ? seen : maintenance);
}

void
alerts_mark (alerts_t *self, int64_t now)
{
    for (size_t at = 0; at < self->count; at++)
        s_mark_line (self, &self->list [at], now);
}

//  ---------------------------------------------------------------------------------
//  Words

char *
alert_moment (int64_t at, char text [32])
{
    struct timespec now;
    struct tm parts = {0};
    time_t seconds = (time_t) (at / 1000);
    clock_gettime (CLOCK_REALTIME, &now);
    localtime_r (&seconds, &parts);
    if (llabs (seconds - now.tv_sec) < HALF_DAY_S)
        strftime (text, 32, "%H:%M", &parts);
    else
        strftime (text, 32, "%Y-%m-%d %H:%M", &parts);
    return text;
}

char *
alert_mark_text (const alert_mark_t *mark, char text [ALERT_TEXT_SIZE])
{
    char until [32];
    const char *quote = *mark->text ? "\"" : "";
    snprintf (text, ALERT_TEXT_SIZE, "%s%s%s, until %s%s%s%s%s", mark->kind,
              *mark->by ? " by " : "", mark->by, alert_moment (mark->until, until),
              *quote ? ": " : "", quote, mark->text, quote);
    return text;
}
