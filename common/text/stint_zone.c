//  stint_zone: local time in a time zone, computed from its POSIX rule
//  SPDX-License-Identifier: MPL-2.0

#include "common/text/stint_zone.h"
#include "common/text/stint_calendar.h"

#include <string.h>

#define SECOND_MS 1000
#define HOUR_MS (3600 * SECOND_MS)
#define FIXED_MAX (14 * HOUR_MS)  //  Largest fixed offset from UTC
#define LEAP_MAX (12 * HOUR_MS)   //  Largest clock change

typedef struct {
    const uint8_t *at;   //  Next byte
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

//  Reads a number of up to three digits, which must be within a range.

static bool
s_take_number (s_text_t *text, int32_t least, int32_t most, int32_t *number)
{
    const uint8_t *begin = text->at;
    *number = 0;
    while (text->at < text->end && *text->at >= '0' && *text->at <= '9'
           && text->at - begin < 3)
        *number = *number * 10 + *text->at++ - '0';
    return text->at > begin && *number >= least && *number <= most;
}

//  Reads an offset or time such as "2", "-3:30" or "1:02:03".

static bool
s_take_span (s_text_t *text, int32_t hours_max, int32_t *span_ms)
{
    bool behind = s_take (text, '-');
    if (!behind)
        s_take (text, '+');
    int32_t hours, minutes = 0, seconds = 0;
    if (!s_take_number (text, 0, hours_max, &hours)
        || (s_take (text, ':')
            && (!s_take_number (text, 0, 59, &minutes)
                || (s_take (text, ':') && !s_take_number (text, 0, 59, &seconds)))))
        return false;
    *span_ms = (behind ? -1 : 1) * (hours * HOUR_MS + (minutes * 60 + seconds) * SECOND_MS);
    return true;
}

//  ---------------------------------------------------------------------------------
//  Rules

//  Skips a zone name of at least three letters. A zone name in <> may also have digits and
//  signs.

static bool
s_take_name (s_text_t *text)
{
    bool quoted = s_take (text, '<');
    const uint8_t *begin = text->at;
    for (; text->at < text->end; text->at++) {
        uint8_t letter = *text->at | 0x20;
        bool other =
            (*text->at >= '0' && *text->at <= '9') || *text->at == '+' || *text->at == '-';
        if (!(letter >= 'a' && letter <= 'z') && !(quoted && other))
            break;
    }
    return text->at - begin >= 3 && (!quoted || s_take (text, '>'));
}

//  Reads the date and time of a clock change.

static bool
s_take_change (s_text_t *text, stint_zone_change_t *change)
{
    int32_t month = 0, week = 0, day;
    change->kind = s_take (text, 'M') ? 'M' : s_take (text, 'J') ? 'J' : 'n';
    bool good = change->kind != 'M'
                || (s_take_number (text, 1, 12, &month) && s_take (text, '.')
                    && s_take_number (text, 1, 5, &week) && s_take (text, '.'));
    if (!good
        || !s_take_number (text, change->kind == 'J', change->kind == 'M' ? 6 : 365, &day))
        return false;
    change->month = (uint8_t) month;
    change->week = (uint8_t) week;
    change->day = (uint16_t) day;
    change->time_ms = 2 * HOUR_MS;
    return !s_take (text, '/') || s_take_span (text, 167, &change->time_ms);
}

static bool
s_take_rule (s_text_t *text, stint_zone_t *self)
{
    if (!s_take_name (text) || !s_take_span (text, 24, &self->ahead_ms [0]))
        return false;
    self->ahead_ms [0] = -self->ahead_ms [0];
    if (text->at == text->end)
        return true;
    self->changes = true;
    self->ahead_ms [1] = self->ahead_ms [0] + HOUR_MS;
    if (!s_take_name (text))
        return false;
    if (text->at < text->end && *text->at != ',') {
        if (!s_take_span (text, 24, &self->ahead_ms [1]))
            return false;
        self->ahead_ms [1] = -self->ahead_ms [1];
    }
    int32_t leap = self->ahead_ms [1] - self->ahead_ms [0];
    return s_take (text, ',') && s_take_change (text, &self->change [0])
           && s_take (text, ',') && s_take_change (text, &self->change [1])
           && text->at == text->end && leap <= LEAP_MAX && leap >= -LEAP_MAX;
}

const char *
stint_zone_parse (stint_zone_t *self, stint_bytes_t text)
{
    *self = (stint_zone_t){.changes = false};
    if (text.size == 0 || (text.size == 3 && memcmp (text.data, "UTC", 3) == 0))
        return NULL;
    if (text.size > STINT_ZONE_MAX)
        return "a zone has at most 64 bytes";
    s_text_t rest = {text.data, text.data + text.size};
    if (text.data [0] != '+' && text.data [0] != '-')
        return s_take_rule (&rest, self) ? NULL
                                         : "the zone is UTC, a fixed offset such as "
                                           "+02:00, or a rule as POSIX has "
                                           "it, such as CET-1CEST,M3.5.0,M10.5.0/3";
    if (text.size != 6 || text.data [3] != ':' || !s_take_span (&rest, 99, self->ahead_ms)
        || rest.at < rest.end)
        return "the offset of a zone is as +02:00 or -03:30";
    if (self->ahead_ms [0] > FIXED_MAX || self->ahead_ms [0] < -FIXED_MAX)
        return "the offset of a zone is from -14:00 to +14:00";
    return NULL;
}

bool
stint_zone_is_name (stint_bytes_t text)
{
    for (size_t index = 0; index < text.size; index++) {
        uint8_t letter = text.data [index];
        bool plain = (letter | 0x20) >= 'a' && (letter | 0x20) <= 'z';
        bool other = (letter >= '0' && letter <= '9') || letter == '/' || letter == '_'
                     || letter == '+' || letter == '-';
        if (!plain && (!other || index == 0))
            return false;
    }
    return text.size > 0 && text.size <= STINT_ZONE_MAX;
}

//  ---------------------------------------------------------------------------------
//  Changes of the clock

//  Returns the day of a clock change in a year.

static int64_t
s_change_day (const stint_zone_change_t *change, int64_t year)
{
    int64_t begin = stint_month_begin (year * 12);
    if (change->kind == 'n')
        return begin + change->day;
    if (change->kind == 'J') {
        bool leap = stint_month_begin (year * 12 + 2) - begin == 60;
        return begin + change->day - 1 + (leap && change->day >= 60);
    }
    begin = stint_month_begin (year * 12 + change->month - 1);
    int64_t day = begin + (change->day - stint_weekday (begin) + 7) % 7;
    day += (change->week - 1) * 7;
    return day < stint_month_begin (year * 12 + change->month) ? day : day - 7;
}

typedef struct {
    int64_t at;     //  Time of the change
    int64_t ahead;  //  Offset from UTC after the change
} s_change_t;

//  Computes the two clock changes of a year, the earlier one first.

static void
s_changes (const stint_zone_t *self, int64_t year, s_change_t changes [2])
{
    int64_t at [2];
    for (int into = 0; into < 2; into++) {
        const stint_zone_change_t *change = &self->change [into];
        at [into] = s_change_day (change, year) * STINT_DAY_MS + change->time_ms
                    - self->ahead_ms [into];
    }
    bool south = at [1] < at [0];  //  On the southern hemisphere the year begins in summer
                                   //  time
    changes [south] = (s_change_t){at [0], self->ahead_ms [1]};
    changes [!south] = (s_change_t){at [1], self->ahead_ms [0]};
}

//  A clock change may lie up to eight days outside the year that it is computed for. The
//  search therefore starts one year before the year of nine days before `at`: all changes
//  of still earlier years have happened.

stint_zone_span_t
stint_zone_at (const stint_zone_t *self, int64_t at)
{
    int64_t ahead = self->ahead_ms [0];
    stint_zone_span_t span = {-STINT_ZONE_EVER, STINT_ZONE_EVER, ahead, ahead};
    if (!self->changes)
        return span;
    for (int64_t year = stint_month_of (stint_day_of (at) - 9) / 12 - 1;; year++) {
        s_change_t changes [2];
        s_changes (self, year, changes);
        for (int index = 0; index < 2; index++) {
            if (changes [index].at > at) {
                span.until = changes [index].at;
                return span;
            }
            if (changes [index].at > span.from) {
                span.from = changes [index].at;
                span.before = span.ahead;
            }
            span.ahead = changes [index].ahead;
        }
    }
}
