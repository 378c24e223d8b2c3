//  told: compares the present alerts with those that people have been told of
//  SPDX-License-Identifier: MPL-2.0

#include "client/shared/alerts/told.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "client/shared/alerts/alert_dead.h"
#include "client/shared/alerts/alert_order.h"
#include "common/containers/stint_memory.h"

#define UNKNOWN -1                 //  Severity of an alert that nobody was told of
#define WORSE 10                   //  An alert with so many times more tasks is worse
#define HEAD "stint-notify 2\n"    //  First line of a saved file
#define FORMER "stint-notify 1\n"  //  The same of version 0.1.0

static const char *const s_events [] = {"", "began", "worse", "still", "ended"};

const char *
told_event_name (told_event_t event)
{
    return s_events [event];
}

static int
s_compare (const void *left, const void *right)
{
    return strcmp (((const alert_t *) left)->id, ((const alert_t *) right)->id);
}

//  Updates a row whose alert is in the list, or adds one for a new alert. Moves the texts
//  of the alert into the row. The broker may know less about the beginning than people do,
//  for example after its restart.

static void
s_meet (told_row_t *row, const told_row_t *old, alert_t *alert, int64_t now)
{
    *row = old ? *old : (told_row_t){.seen = now, .severity = UNKNOWN};
    //  An alert that was told to have ended begins anew
    if (row->missed && row->severity == UNKNOWN)
        row->seen = now;
    row->missed = 0;
    row->listed = true;
    if (row->severity == UNKNOWN || row->began == 0)
        row->began = alert->since_ms > 0 ? now - (int64_t) alert->since_ms : row->seen;
    else if (alert->since_ms > 0)
        alert_last (alert, (uint64_t) (now - row->began));
    alert_t before = row->alert;
    row->alert = *alert;
    *alert = before;
}

//  Updates a row whose alert is not in the list. Returns false if nobody needs it any more.

static bool
s_miss (told_row_t *row, const told_row_t *old, int64_t now)
{
    *row = *old;
    row->missed = row->missed ? row->missed : now;
    return row->severity != UNKNOWN || row->event != TOLD_NOTHING;
}

//  Returns true if the list does not show whether an alert that people know of has ended:
//  no broker has answered, or it has just started.

static bool
s_may_last (const told_row_t *row, bool gone, bool young)
{
    bool known = row->severity != UNKNOWN || row->event != TOLD_NOTHING;
    return known && !row->missed && (gone || (young && !alert_is_durable (&row->alert)));
}

//  Returns true if two lines tell of the same trouble, at least in a part.

static bool
s_overlap (const alert_t *one, const alert_t *other)
{
    for (size_t at = 0; at < one->part_count; at++) {
        if (alert_includes (other, one->parts [at].id))
            return true;
    }
    return alert_includes (other, one->id) || strcmp (other->cause, one->id) == 0;
}

//  Passes on what people know of a line that has just left the list to the lines that have
//  taken over its parts, so that it neither ends nor begins again.

static void
s_hand_over (told_row_t *rows, size_t count, told_row_t *old, int64_t now)
{
    if (old->listed || (old->missed && old->missed != now))
        return;
    bool replaced = false;
    for (size_t at = 0; at < count; at++) {
        told_row_t *row = &rows [at];
        if (!row->listed || !s_overlap (&old->alert, &row->alert))
            continue;
        replaced = true;
        if (row->severity != UNKNOWN || row->event != TOLD_NOTHING) {
            row->count += old->count;
            continue;
        }
        alert_t alert = row->alert;
        *row = *old;
        row->alert = alert;
        row->missed = 0;
        row->listed = true;
    }
    if (!replaced)
        return;
    old->missed = now;
    old->severity = UNKNOWN;
    old->event = TOLD_NOTHING;
}

//  Keeps alerts about dead tasks that are in the list in another form: the reasons of a
//  group are one alert if there are many.

static void
s_keep_covered (told_row_t *rows, size_t count, int64_t now)
{
    for (size_t at = 0; at < count; at++) {
        for (size_t by = 0;
             by < count && rows [at].missed == now && rows [at].severity != UNKNOWN; by++) {
            if (!rows [by].missed && alert_covers (&rows [by].alert, &rows [at].alert))
                rows [at].missed = 0;
        }
    }
}

//  Takes alerts that count out of the list, in the order of their ids. Returns their
//  number.

static size_t
s_select (const told_t *self, alerts_t *alerts)
{
    size_t count = 0;
    for (size_t at = 0; at < alerts->count; at++) {
        alert_t alert = alerts->list [at];
        if (alert.severity < self->least)
            continue;
        alerts->list [at] = alerts->list [count];
        alerts->list [count++] = alert;
    }
    if (count > 1)
        qsort (alerts->list, count, sizeof *alerts->list, s_compare);
    return count;
}

void
told_take (told_t *self, alerts_t *alerts, int64_t now)
{
    size_t count = s_select (self, alerts);
    told_row_t *rows = stint_make (self->count + count + 1, sizeof *rows);
    bool young = alerts->young;
    bool gone = count > 0 && strcmp (alerts->list [0].kind, "broker_gone") == 0;
    size_t old = 0, new = 0, kept = 0;
    while (old < self->count || new < count) {
        told_row_t *row = &self->rows [old];
        if (old < self->count)
            row->listed = false;
        int order = old == self->count ? 1
                    : new == count     ? -1
                                       : strcmp (row->alert.id, alerts->list [new].id);
        if (order >= 0)
            s_meet (&rows [kept++], order == 0 ? row : NULL, &alerts->list [new], now);
        else if (s_may_last (row, gone, young))
            rows [kept++] = *row;
        else if (s_miss (&rows [kept], row, now))
            kept++;
        else
            alert_free (&row->alert);
        old += order <= 0;
        new += order >= 0;
    }
    for (size_t at = 0; at < kept; at++)
        s_hand_over (rows, kept, &rows [at], now);
    s_keep_covered (rows, kept, now);
    free (self->rows);
    self->rows = rows;
    self->count = kept;
    alerts_begin (alerts);
}

//  ---------------------------------------------------------------------------------
//  Messages

//  Returns what people do not know yet about an alert.

static told_event_t
s_event (const told_t *self, const told_row_t *row, int64_t now)
{
    bool known = row->severity != UNKNOWN;
    if (row->missed)
        return known && now - row->missed >= self->hold_ms ? TOLD_ENDED : TOLD_NOTHING;
    if (row->alert.maintenance)
        return TOLD_NOTHING;
    if (!known)
        return now - row->seen >= self->hold_ms ? TOLD_BEGAN : TOLD_NOTHING;
    if (row->alert.severity > row->severity
        || (row->count > 0 && row->alert.count / WORSE >= row->count))
        return TOLD_WORSE;
    bool due = row->hushed || (self->repeat_ms > 0 && now - row->told >= self->repeat_ms);
    return due && !row->alert.seen ? TOLD_STILL : TOLD_NOTHING;
}

size_t
told_collect (told_t *self, int64_t now)
{
    size_t count = 0;
    for (size_t at = 0; at < self->count; at++) {
        told_row_t *row = &self->rows [at];
        //  A person who has seen an alert knows of it
        if (row->alert.seen && !row->missed && row->severity == UNKNOWN) {
            row->severity = row->alert.severity;
            row->count = row->alert.count;
        }
        row->hushed |= alert_is_quiet (&row->alert);
        row->event = s_event (self, row, now);
        row->said_severity = row->alert.severity;
        row->said_count = row->alert.count;
        count += row->event != TOLD_NOTHING;
    }
    return count;
}

void
told_confirm (told_t *self, int64_t now)
{
    for (size_t at = 0; at < self->count; at++) {
        told_row_t *row = &self->rows [at];
        if (row->event == TOLD_NOTHING)
            continue;
        bool ended = row->event == TOLD_ENDED;
        row->severity = ended ? UNKNOWN : row->said_severity;
        row->count = row->said_count;
        row->told = now;
        row->hushed = false;
        row->seen = ended ? now : row->seen;
        row->event = TOLD_NOTHING;
    }
}

//  ---------------------------------------------------------------------------------
//  The file. Each line has a severity, a number of tasks, the time of day in ms when the
//  alert began, an id, a subject and a text, separated by tabs, which no text contains.
//  Version 0.1.0 has written no times.

#define WORDS 6      //  Words of a line
#define TIME_WORD 2  //  Place of the time

void
told_save (const told_t *self, FILE *file, int64_t ahead)
{
    fputs (HEAD, file);
    for (size_t at = 0; at < self->count; at++) {
        const told_row_t *row = &self->rows [at];
        if (row->severity != UNKNOWN)
            fprintf (file, "%d\t%" PRIu64 "\t%" PRId64 "\t%s\t%s\t%s\n", row->severity,
                     row->count, row->began + ahead, row->alert.id, row->alert.subject,
                     row->alert.text);
    }
}

//  Splits a line into its words. Returns false if it has more or fewer.

static bool
s_split (char *line, bool former, char *words [WORDS])
{
    static char none [] = "0";
    char *end = strchr (line, '\n');
    if (!end)
        return false;
    *end = 0;
    for (size_t at = 0; at < WORDS; at++) {
        words [at] = former && at == TIME_WORD ? none : strsep (&line, "\t");
        if (!words [at])
            return false;
    }
    return !line;
}

//  Reads a line. Returns false if it is not valid. Former versions have found other reasons
//  of dead tasks, so their alerts stand for all dead tasks of the group.

static bool
s_load_row (told_t *self, alerts_t *alerts, char *words [WORDS], int64_t now, int64_t ahead)
{
    const char *kind = alert_kind (words [3]);
    int severity = words [0][0] - '0';
    int64_t began = strtoll (words [TIME_WORD], NULL, 10);
    if (!*kind || strlen (words [0]) != 1 || severity < ALERT_STOPPED
        || severity > ALERT_FAILS)
        return false;
    told_row_t *rows = stint_resize (self->rows, (self->count + 1) * sizeof *rows);
    self->rows = rows;
    alert_t *alert = alert_add (alerts, kind, severity, words [4]);
    if (began > 0 || strcmp (kind, "dead") != 0)
        alert_set (&alert->id, words [3]);
    alert_say (alert, "%s", words [5]);
    alert->count = strtoull (words [1], NULL, 10);
    rows [self->count++] = (told_row_t){.alert = *alert,
                                        .seen = now,
                                        .began = began > 0 ? began - ahead : 0,
                                        .severity = severity,
                                        .count = alert->count,
                                        .told = now};
    alerts->count = 0;
    return true;
}

static int
s_compare_rows (const void *left, const void *right)
{
    return s_compare (&((const told_row_t *) left)->alert,
                      &((const told_row_t *) right)->alert);
}

bool
told_load (told_t *self, FILE *file, int64_t now, int64_t ahead)
{
    char *line = NULL;
    char *words [WORDS];
    size_t size = 0;
    alerts_t alerts = {.count = 0};
    bool valid = getline (&line, &size, file) > 0;
    bool former = valid && strcmp (line, FORMER) == 0;
    valid = former || (valid && strcmp (line, HEAD) == 0);
    while (valid && getline (&line, &size, file) > 0)
        valid =
            s_split (line, former, words) && s_load_row (self, &alerts, words, now, ahead);
    free (line);
    alerts_clear (&alerts);
    if (self->count > 1)
        qsort (self->rows, self->count, sizeof *self->rows, s_compare_rows);
    return valid;
}

void
told_clear (told_t *self)
{
    for (size_t at = 0; at < self->count; at++)
        alert_free (&self->rows [at].alert);
    free (self->rows);
    self->rows = NULL;
    self->count = 0;
}
