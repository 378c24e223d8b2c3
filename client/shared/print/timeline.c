//  timeline: prints events, and between them how many tasks have ended
//  SPDX-License-Identifier: MPL-2.0

#include "client/shared/print/timeline.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "client/shared/json/json.h"
#include "client/shared/print/answer.h"
#include "client/shared/print/text.h"

#define TIME_SIZE 32  //  Bytes of a date or a time of day

//  The counts of periods. Events have their cost under the same names.

static const struct {
    const char *name, *noun, *nouns, *verb;
} s_counts [TIMELINE_COUNTS] = {
    {FIELD_DONE, "task", "tasks", "done"},
    {FIELD_DEAD, "task", "tasks", "dead"},
    {FIELD_RETRIED, "attempt", "attempts", "failed and repeated"},
    {FIELD_LOST, "attempt", "attempts", "lost"},
    {FIELD_REFUSED, "push", "pushes", "refused"},
};

static char *
s_time (int64_t at_ms, const char *format, char text [TIME_SIZE])
{
    time_t seconds = at_ms / 1000;
    struct tm local;
    *text = '\0';
    if (localtime_r (&seconds, &local))
        strftime (text, TIME_SIZE, format, &local);
    return text;
}

static void
s_begin_day (timeline_t *self, int64_t at_ms)
{
    char day [TIME_SIZE];
    if (strcmp (s_time (at_ms, "%a %Y-%m-%d, %Z", day), self->day) == 0)
        return;
    memcpy (self->day, day, sizeof self->day);
    puts (day);
}

static void
s_add_counts (uint64_t *counts, stint_bytes_t map)
{
    for (size_t index = 0; index < TIMELINE_COUNTS; index++)
        counts [index] += answer_number (map, s_counts [index].name);
}

//  Prints the counts that are not 0, the first one after `before`. Returns false if there
//  are none.

static bool
s_put_counts (const char *before, const uint64_t *counts)
{
    bool any = false;
    for (size_t index = 0; index < TIMELINE_COUNTS; index++) {
        if (counts [index] == 0)
            continue;
        printf ("%s%" PRIu64 " %s %s", any ? ", " : before, counts [index],
                counts [index] == 1 ? s_counts [index].noun : s_counts [index].nouns,
                s_counts [index].verb);
        any = true;
    }
    return any;
}

//  Prints the periods that begin before a time: as one line, or each as a line of JSON.

static void
s_put_periods (timeline_t *self, int64_t before_ms)
{
    static const json_name_t names [] = {{FIELD_AT, "at_ms"}, {NULL, NULL}};
    uint64_t counts [TIMELINE_COUNTS] = {0};
    int64_t first = 0, end = 0;
    stint_bytes_t rest = self->periods;
    for (stint_bytes_t period; answer_next (&rest, &period); self->periods = rest) {
        int64_t at = (int64_t) answer_number (period, FIELD_AT);
        if (at >= before_ms)
            break;
        first = end ? first : at;
        end = at + self->span_ms;
        s_add_counts (counts, period);
        s_add_counts (self->sums, period);
        if (!self->json)
            continue;
        stint_json_t json = stint_json_begin (stdout);
        stint_json_text (&json, "kind", "rates");
        stint_json_signed (&json, "span_ms", self->span_ms);
        json_entries (&json, period, names);
        stint_json_end_line (&json);
    }
    if (self->json || !end)
        return;
    char from [TIME_SIZE], to [TIME_SIZE];
    s_begin_day (self, first);
    printf ("-- %s to %s", s_time (first, "%H:%M", from),
            s_time (end, end - first < 86400000 ? "%H:%M" : "%Y-%m-%d %H:%M", to));
    s_put_counts (": ", counts);
    putchar ('\n');
    self->lines++;
}

static void
s_put_json (stint_bytes_t event)
{
    static const json_name_t names [] = {
        {FIELD_AT, "at_ms"}, {FIELD_LAST, "last_ms"}, {FIELD_WORKER, NULL}, {NULL, NULL}};
    stint_json_t json = stint_json_begin (stdout);
    json_entries (&json, event, names);
    if (answer_has_number (event, FIELD_WORKER))
        json_long (&json, "worker", answer_number (event, FIELD_WORKER));
    stint_json_end_line (&json);
}

//  Prints a text of an event between two others, unless it is empty.

static bool
s_put_text (const char *before, stint_bytes_t event, const char *name, const char *after)
{
    char text [512], line [512];
    answer_text (event, name, text, sizeof text);
    if (*text)
        printf ("%s%s%s", before,
                text_first_line (stint_bytes_of (text), sizeof line, line, sizeof line),
                after);
    return *text;
}

static void
s_put_line (timeline_t *self, stint_bytes_t event, int64_t at)
{
    char when [TIME_SIZE];
    uint64_t cost [TIMELINE_COUNTS] = {0};
    uint64_t count = answer_number (event, FIELD_COUNT);
    s_begin_day (self, at);
    printf ("   %s  ", s_time (at, "%H:%M:%S", when));
    if (!s_put_text ("", event, FIELD_GROUPS, ": "))
        s_put_text ("", event, FIELD_GROUP, ": ");
    s_put_text ("", event, FIELD_TEXT, "");
    s_put_text (", by ", event, FIELD_BY, "");
    if (count > 1)
        printf ("; %" PRIu64 " more like it until %s", count - 1,
                s_time ((int64_t) answer_number (event, FIELD_LAST), "%H:%M:%S", when));
    s_add_counts (cost, event);
    bool obvious = count == 1 && answer_is (event, FIELD_KIND, "task_dead");
    puts (!obvious && s_put_counts (" (", cost) ? ")" : "");
}

void
timeline_event (timeline_t *self, stint_bytes_t event)
{
    int64_t at = (int64_t) answer_number (event, FIELD_AT);
    s_put_periods (self, at - self->span_ms + 1);
    s_put_periods (self, at + 1);
    if (self->json)
        s_put_json (event);
    else
        s_put_line (self, event, at);
}

void
timeline_end (timeline_t *self)
{
    s_put_periods (self, INT64_MAX);
    if (self->lines > 1 && s_put_counts ("In all: ", self->sums))
        putchar ('\n');
}
