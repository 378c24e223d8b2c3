//  cron: computes when a schedule runs, from its line or interval, and its time zone
//  SPDX-License-Identifier: MPL-2.0
//
//  The calendar repeats after 400 years, so a schedule without a run in that time never
//  runs.

#include "broker/core/schedules/cron.h"
#include "common/text/stint_calendar.h"

#include <stddef.h>
#include <string.h>

#define CYCLE_MONTHS (400 * 12 + 1)
#define EVERY_MAX (366 * STINT_DAY_MS)
#define EVERY_HOUR 0xffffff

//  ---------------------------------------------------------------------------------
//  Fields

static const char s_months [] = "janfebmaraprmayjunjulaugsepoctnovdec";
static const char s_weekdays [] = "sunmontuewedthufrisat";

static const struct {
    uint32_t least;
    uint32_t most;
    const char *names;  //  Three letters for each value from `least` on; null: no names
    const char *fault;
} s_fields [] = {
    {0, 59, NULL,
     "the first field of a line, the minute, is 0 to 59: a number, a range as 10-30, a "
     "step "
     "as */15, a list of these as 0,30, or *"},
    {0, 23, NULL,
     "the second field of a line, the hour, is 0 to 23: a number, a range as 9-17, a step "
     "as */6, a list of these as 6,18, or *"},
    {1, 31, NULL,
     "the third field of a line, the day of the month, is 1 to 31: a number, a range as "
     "1-7, a step as */2, a list of these as 1,15, or *"},
    {1, 12, s_months,
     "the fourth field of a line, the month, is 1 to 12 or jan to dec: a number, a range "
     "as jun-aug, a step as */3, a list of these as 1,7, or *"},
    {0, 7, s_weekdays,
     "the fifth field of a line, the day of the week, is 0 to 7 or sun to sat, 0 and 7 are "
     "Sunday: a number, a range as mon-fri, a list of these as 1,3, or *"},
};

#define FIELDS (sizeof s_fields / sizeof s_fields [0])
#define WEEKDAY (FIELDS - 1)

typedef struct {
    const uint8_t *at;   //  Next octet
    const uint8_t *end;  //  End of the text
} s_text_t;

static bool
s_take (s_text_t *text, char letter)
{
    if (text->at == text->end || *text->at != (uint8_t) letter)
        return false;
    text->at++;
    return true;
}

static bool
s_is_digit (const s_text_t *text)
{
    return text->at < text->end && *text->at >= '0' && *text->at <= '9';
}

//  Reads a number of at most eight digits.

static bool
s_take_number (s_text_t *text, uint32_t *number)
{
    const uint8_t *begin = text->at;
    *number = 0;
    while (s_is_digit (text) && text->at - begin < 8)
        *number = *number * 10 + (uint32_t) (*text->at++ - '0');
    return text->at > begin && !s_is_digit (text);
}

static bool
s_is_name (const s_text_t *text, const char *name)
{
    if (text->end - text->at < 3)
        return false;
    for (size_t index = 0; index < 3; index++) {
        if ((text->at [index] | 0x20) != (uint8_t) name [index])
            return false;
    }
    return true;
}

//  Reads a number or a name, such as "mon", that is valid for a field.

static bool
s_take_value (s_text_t *text, size_t field, uint32_t *value)
{
    const char *names = s_fields [field].names;
    for (uint32_t index = 0; names && names [index * 3]; index++) {
        if (s_is_name (text, names + (size_t) index * 3)) {
            text->at += 3;
            *value = s_fields [field].least + index;
            return true;
        }
    }
    return s_take_number (text, value) && *value >= s_fields [field].least
           && *value <= s_fields [field].most;
}

//  Reads one element of a list: "*", "5" or "1-5", with or without a step. A range whose
//  end is less than its beginning wraps around: "sat-sun", "nov-feb", "22-2".

static bool
s_take_range (s_text_t *text, size_t field, uint64_t *bits)
{
    uint32_t from = s_fields [field].least;
    uint32_t to = s_fields [field].most;
    uint32_t step = 1;
    if (!s_take (text, '*')) {
        if (!s_take_value (text, field, &from))
            return false;
        bool range = s_take (text, '-');
        if (range && !s_take_value (text, field, &to))
            return false;
        if (!range && (text->at == text->end || *text->at != '/'))
            to = from;
    }
    if (s_take (text, '/') && (!s_take_number (text, &step) || step == 0))
        return false;
    uint32_t count = s_fields [field].most - s_fields [field].least + 1;
    count -= field == WEEKDAY;  //  0 and 7 are the same day
    uint32_t end = from <= to ? to : to + count;
    for (uint32_t value = from; value <= end; value += step)
        *bits |= (uint64_t) 1 << (value <= s_fields [field].most ? value : value - count);
    return true;
}

//  Reads a field. Returns false when the field is malformed.

static bool
s_take_field (s_text_t *text, size_t field, uint64_t *bits)
{
    *bits = 0;
    do {
        if (!s_take_range (text, field, bits))
            return false;
    } while (s_take (text, ','));
    return true;
}

static bool
s_take_blanks (s_text_t *text)
{
    bool any = false;
    while (s_take (text, ' ') || s_take (text, '\t'))
        any = true;
    return any;
}

static const char s_usage [] =
    "a line has five fields, \"minute hour day month weekday\", as in \"30 7 * * mon-fri\","
    " or is \"@every 90s\", \"@hourly\", \"@daily\", \"@weekly\", \"@monthly\" or "
    "\"@yearly\"";

//  Reads the five fields of a schedule's line. Refuses any text after the fifth field.

static const char *
s_parse_fields (cron_t *self, s_text_t text)
{
    uint64_t bits [FIELDS];
    bool open [FIELDS];  //  The field begins with "*"
    for (size_t field = 0; field < FIELDS; field++) {
        if ((field > 0 && !s_take_blanks (&text)) || text.at == text.end)
            return s_usage;
        open [field] = *text.at == '*';
        if (!s_take_field (&text, field, &bits [field])
            || (text.at < text.end && *text.at != ' ' && *text.at != '\t'))
            return s_fields [field].fault;
    }
    s_take_blanks (&text);
    if (text.at < text.end)
        return "a line has five fields, and this one has more behind them";
    self->minutes = bits [0];
    self->hours = (uint32_t) bits [1];
    self->days = (uint32_t) bits [2];
    self->months = (uint32_t) bits [3];
    self->weekdays = (uint32_t) (bits [4] | bits [4] >> 7) & 0x7f;
    self->either = !open [2] && !open [4];
    return NULL;
}

//  ---------------------------------------------------------------------------------
//  Days

static bool
s_has (uint64_t bits, int64_t index)
{
    return (bits >> index & 1) != 0;
}

static bool
s_is_day (const cron_t *self, int64_t day, int64_t of_month)
{
    bool month = s_has (self->days, of_month);
    bool week = s_has (self->weekdays, stint_weekday (day));
    return self->either ? month || week : month && week;
}

//  Returns the first day, from `day` on, on which a schedule runs; -1: never.

static int64_t
s_next_day (const cron_t *self, int64_t day)
{
    int64_t month = stint_month_of (day);
    for (int count = 0; count < CYCLE_MONTHS; count++, month++) {
        if (!s_has (self->months, month % 12 + 1))
            continue;
        int64_t begin = stint_month_begin (month);
        int64_t end = stint_month_begin (month + 1);
        for (int64_t at = day > begin ? day : begin; at < end; at++) {
            if (s_is_day (self, at, at - begin + 1))
                return at;
        }
    }
    return -1;
}

//  Returns the first minute of a day, from `minute` on, at which a schedule runs; -1: none.

static int64_t
s_next_minute (const cron_t *self, int64_t minute)
{
    for (; minute < 24 * 60; minute++) {
        if (!s_has (self->hours, minute / 60))
            minute += 59 - minute % 60;
        else if (s_has (self->minutes, minute % 60))
            return minute;
    }
    return -1;
}

//  Returns the first run of a schedule after a time, both by the clock of its time zone.

static int64_t
s_next_shown (const cron_t *self, int64_t after)
{
    int64_t day = stint_day_of (after);
    int64_t minute =
        s_next_minute (self, (after - day * STINT_DAY_MS) / CRON_MINUTE_MS + 1);
    if (s_next_day (self, day) != day || minute < 0) {
        day = s_next_day (self, day + 1);
        minute = s_next_minute (self, 0);
    }
    return day * STINT_DAY_MS + minute * CRON_MINUTE_MS;
}

//  When the clock is set forward or back for summer time, a schedule that runs every hour
//  follows the clock. A schedule that does not run every hour runs once for each of its
//  times: when the clock first shows the time, or skips it.

int64_t
cron_next (const cron_t *self, int64_t after)
{
    if (self->every_ms > 0) {
        if (after < self->begin)
            return self->begin;
        return after + self->every_ms - (after - self->begin) % self->every_ms;
    }
    bool hourly = self->hours == EVERY_HOUR;
    stint_zone_span_t span = stint_zone_at (&self->zone, after);
    int64_t shown = after + span.ahead;
    if (!hourly && shown < span.from + span.before)
        shown = span.from + span.before - 1;
    int64_t next = s_next_shown (self, shown);
    while (next - span.ahead >= span.until) {
        span = stint_zone_at (&self->zone, span.until);
        if (hourly)
            next = s_next_shown (self, span.from + span.ahead - 1);
    }
    return next - span.ahead > span.from ? next - span.ahead : span.from;
}

//  ---------------------------------------------------------------------------------
//  Lines

static bool
s_begins (stint_bytes_t line, const char *text)
{
    size_t size = strlen (text);
    return line.size >= size && memcmp (line.data, text, size) == 0;
}

//  Reads an interval such as "90s" or "1h30m".

static const char *
s_parse_every (cron_t *self, s_text_t text)
{
    static const char units [] = "smhd";
    static const int64_t spans [] = {1000, 60000, 3600000, STINT_DAY_MS};
    s_take_blanks (&text);
    while (text.at < text.end) {
        uint32_t number;
        size_t unit = 0;
        if (!s_take_number (&text, &number))
            break;
        while (units [unit] && !s_take (&text, units [unit]))
            unit++;
        if (!units [unit])
            break;
        self->every_ms += number * spans [unit];
    }
    if (text.at < text.end || self->every_ms < 1000 || self->every_ms > EVERY_MAX)
        return "@every is followed by a span from 1s to 366d, of s, m, h and d, as in "
               "\"@every 90s\" or \"@every 1h30m\"";
    return NULL;
}

static const struct {
    const char *name;
    const char *line;  //  Line of five fields with the same meaning
} s_names [] = {
    {"@hourly", "0 * * * *"},   {"@daily", "0 0 * * *"},   {"@midnight", "0 0 * * *"},
    {"@weekly", "0 0 * * 0"},   {"@monthly", "0 0 1 * *"}, {"@yearly", "0 0 1 1 *"},
    {"@annually", "0 0 1 1 *"},
};

const char *
cron_parse (cron_t *self, stint_bytes_t line)
{
    *self = (cron_t){.every_ms = 0};
    if (line.size == 0)
        return "a schedule needs a line that says when it runs, as in \"30 7 * * mon-fri\" "
               "or \"@every 90s\"";
    if (line.size > CRON_LINE_MAX)
        return "a line of times has at most 128 bytes: use ranges and steps, such as "
               "0-30/5";
    for (size_t index = 0; index < sizeof s_names / sizeof s_names [0]; index++) {
        if (s_begins (line, s_names [index].name)
            && line.size == strlen (s_names [index].name))
            return cron_parse (self, stint_bytes_of (s_names [index].line));
    }
    s_text_t text = {line.data, line.data + line.size};
    if (s_begins (line, "@every ")) {
        text.at += strlen ("@every ");
        return s_parse_every (self, text);
    }
    if (*line.data == '@')
        return s_usage;
    s_take_blanks (&text);
    const char *fault = s_parse_fields (self, text);
    if (!fault && s_next_day (self, 0) < 0)
        return "this line never runs: none of its months has such a day, as 30 February";
    return fault;
}
