//  cron_advice: finds lines of schedules that run at other times than most people expect
//  SPDX-License-Identifier: MPL-2.0

#include "client/cli/input/cron_advice.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define FIELDS 5
#define FIELD_SIZE 40  //  Size of a field that this file examines

enum {
    MINUTE,
    HOUR,
    DAY,
    MONTH,
    WEEKDAY
};

//  The fields that count something, and begin anew with each unit of the next larger one.

static const struct {
    long count;         //  Values of the field
    const char *name;   //  As in "every 45 minutes"
    const char *unit;   //  Unit after which the steps begin anew
    char letter;        //  Unit after @every; 0: none
    const char *first;  //  The value at which the steps begin
} s_units [] = {{60, "minutes", "hour", 'm', "minute 0"},
                {24, "hours", "day", 'h', "hour 0"},
                {31, "days", "month", 'd', "day 1"},
                {12, "months", "year", 0, "January"}};

typedef struct {
    char list [FIELDS + 1][FIELD_SIZE];  //  The fields, and one that is too many
    int count;
} s_fields_t;

//  Splits a line at its blanks. Returns false if a field is too long to be examined.

static bool
s_split (s_fields_t *self, const char *line)
{
    for (line += strspn (line, " \t"); *line && self->count <= FIELDS;
         line += strspn (line, " \t")) {
        size_t size = strcspn (line, " \t");
        if (size >= FIELD_SIZE)
            return false;
        snprintf (self->list [self->count++], FIELD_SIZE, "%.*s", (int) size, line);
        line += size;
    }
    return true;
}

//  Writes the line with another text in one of its fields.

static void
s_replace (const s_fields_t *fields, int index, const char *text,
           char line [CRON_ADVICE_SIZE])
{
    int size = 0;
    for (int at = 0; at < FIELDS; at++)
        size += snprintf (line + size, CRON_ADVICE_SIZE - (size_t) size, "%s%s",
                          at ? " " : "", at == index ? text : fields->list [at]);
}

static bool
s_is (const s_fields_t *fields, int index, const char *text)
{
    return strcmp (fields->list [index], text) == 0;
}

//  Returns true if all fields from `index` on are "*".

static bool
s_is_open (const s_fields_t *fields, int index)
{
    while (index < FIELDS && s_is (fields, index, "*"))
        index++;
    return index == FIELDS;
}

//  Returns a field as a number, or -1.

static long
s_number (const s_fields_t *fields, int index)
{
    char *end;
    long number = strtol (fields->list [index], &end, 10);
    return *end || end == fields->list [index] ? -1 : number;
}

//  Describes a step that does not divide its field, so that the last interval is shorter. A
//  step as long as the field, as in "0 */24 * * *", is what it says.

static bool
s_step (cron_advice_t *self, const s_fields_t *fields, int index)
{
    const char *slash = strchr (fields->list [index], '/');
    char *end;
    long step = slash ? strtol (slash + 1, &end, 10) : 0;
    long count = s_units [index].count;
    bool whole = slash && strncmp (fields->list [index], "*/", 2) == 0;
    if (!slash || *end || step < 1 || (step <= count && (!whole || count % step == 0)))
        return false;
    if (step > count && whole)
        snprintf (self->what, sizeof self->what,
                  "\"%s\" is not every %ld %s: it matches only %s of each %s",
                  fields->list [index], step, s_units [index].name, s_units [index].first,
                  s_units [index].unit);
    else
        snprintf (self->what, sizeof self->what,
                  "\"%s\" is not every %ld %s: each %s restarts the count",
                  fields->list [index], step, s_units [index].name, s_units [index].unit);
    if (s_units [index].letter && s_is_open (fields, index + 1))
        snprintf (self->instead, sizeof self->instead, "@every %ld%c", step,
                  s_units [index].letter);
    return true;
}

//  Describes hours and minutes that are out of their range by one, and "each minute" where
//  one run is usual.

static bool
s_time (cron_advice_t *self, const s_fields_t *fields)
{
    if (s_number (fields, HOUR) == 24) {
        self->refused = true;
        snprintf (self->what, sizeof self->what,
                  "midnight is 0 in the second field, not 24");
        s_replace (fields, HOUR, "0", self->instead);
    }
    else if (s_is (fields, MINUTE, "*") && s_number (fields, HOUR) >= 0) {
        snprintf (self->what, sizeof self->what,
                  "this runs 60 times, each minute from %s:00", fields->list [HOUR]);
        s_replace (fields, MINUTE, "0", self->instead);
    }
    return *self->what;
}

static bool
s_days (cron_advice_t *self, const s_fields_t *fields)
{
    bool days = fields->list [DAY][0] != '*';
    if (days && fields->list [WEEKDAY][0] != '*')
        snprintf (
            self->what, sizeof self->what,
            "this runs on each day \"%s\" of the month, and on each weekday \"%s\", too",
            fields->list [DAY], fields->list [WEEKDAY]);
    else if (s_number (fields, DAY) > 28 && s_is (fields, MONTH, "*")) {
        snprintf (self->what, sizeof self->what, "this leaves out months without a day %s",
                  fields->list [DAY]);
        s_replace (fields, DAY, "1", self->instead);
    }
    return *self->what;
}

//  Describes a line with six fields, of which the first one has the seconds in other
//  programs.

static void
s_seconds (cron_advice_t *self, const s_fields_t *fields)
{
    self->refused = true;
    snprintf (self->what, sizeof self->what,
              "a cron expression has five fields, without seconds");
    for (int at = 1, size = 0; at <= FIELDS; at++)
        size +=
            snprintf (self->instead + size, sizeof self->instead - (size_t) size, "%s%s",
                      at > 1 ? " " : "", s_is (fields, at, "?") ? "*" : fields->list [at]);
}

void
cron_advice_read (cron_advice_t *self, const char *line)
{
    s_fields_t fields = {.count = 0};
    *self = (cron_advice_t){.refused = false};
    if (line [strspn (line, " \t")] == '@' || !s_split (&fields, line)
        || fields.count < FIELDS)
        return;
    if (fields.count > FIELDS) {
        s_seconds (self, &fields);
        return;
    }
    for (int index = MINUTE; index <= MONTH; index++) {
        if (s_step (self, &fields, index))
            return;
    }
    if (!s_time (self, &fields))
        s_days (self, &fields);
}

bool
cron_advice_needs_zone (const char *line)
{
    s_fields_t fields = {.count = 0};
    line += strspn (line, " \t");
    if (*line == '@')
        return strncmp (line, "@every", 6) != 0 && strcmp (line, "@hourly") != 0;
    return s_split (&fields, line) && fields.count > HOUR && !s_is_open (&fields, HOUR);
}
