//  test_cron: schedules in cron format, and the times of their runs
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/schedules/cron.h"
#include "tests/support/check.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define COUNT(array) (sizeof array / sizeof array [0])

//  Parses a time in UTC such as "2024-02-28 23:59".

static int64_t
s_at (const char *text)
{
    struct tm parts = {0};
    cr_assert (strptime (text, "%Y-%m-%d %H:%M", &parts), "%s", text);
    return (int64_t) timegm (&parts) * 1000;
}

static cron_t
s_cron (const char *line, const char *zone)
{
    cron_t cron;
    const char *fault = cron_parse (&cron, stint_bytes_of (line));
    cr_assert_null (fault, "%s: %s", line, fault);
    fault = stint_zone_parse (&cron.zone, stint_bytes_of (zone));
    cr_assert_null (fault, "%s: %s", zone, fault);
    return cron;
}

//  Checks at which time a schedule runs next after a given time.

static void
s_next (const char *line, const char *zone, const char *after, const char *expected)
{
    cron_t cron = s_cron (line, zone);
    int64_t next = cron_next (&cron, s_at (after));
    time_t seconds = next / 1000;
    char text [32];
    struct tm parts;
    strftime (text, sizeof text, "%Y-%m-%d %H:%M", gmtime_r (&seconds, &parts));
    cr_assert_str_eq (text, expected, "%s after %s: %s, not %s", line, after, text,
                      expected);
    cr_assert_eq (next % CRON_MINUTE_MS, 0);
}

Test (cron, known_lines_run_when_a_calendar_says)
{
    s_next ("* * * * *", "", "2024-02-28 23:59", "2024-02-29 00:00");
    s_next ("0 0 * * *", "", "2023-12-31 00:00", "2024-01-01 00:00");
    s_next ("*/15 * * * *", "", "2026-05-01 10:45", "2026-05-01 11:00");
    s_next ("10-30/7 9-10 * * *", "", "2026-05-01 09:24", "2026-05-01 10:10");
    s_next ("50/4 * * * *", "", "2026-05-01 09:54", "2026-05-01 09:58");
    s_next ("0,30 6,18 * * *", "", "2026-05-01 06:30", "2026-05-01 18:00");
    s_next ("0 12 31 * *", "", "2026-04-01 00:00", "2026-05-31 12:00");
    s_next ("0 0 29 2 *", "", "2024-02-29 00:00", "2028-02-29 00:00");
    s_next ("0 0 29 feb *", "", "2096-03-01 00:00", "2104-02-29 00:00");
    s_next ("0 7 * * mon-fri", "", "2026-05-01 07:00", "2026-05-04 07:00");
    s_next ("0 7 * * 5-7", "", "2026-05-02 07:00", "2026-05-03 07:00");
    s_next ("0 7 * * 0", "", "2026-05-02 07:00", "2026-05-03 07:00");
    s_next ("0 7 * * Sun", "", "2026-05-02 07:00", "2026-05-03 07:00");
    s_next ("0 0 1 jan,JUL *", "", "2026-01-01 00:00", "2026-07-01 00:00");
    s_next ("59 23 31 12 *", "", "2025-12-31 23:59", "2026-12-31 23:59");
}

Test (cron, of_two_day_fields_that_are_restricted_either_suffices)
{
    //  The 13th, and every Friday; 1 May 2026 is a Friday
    s_next ("0 0 13 * 5", "", "2026-05-01 00:00", "2026-05-08 00:00");
    s_next ("0 0 13 * 5", "", "2026-05-08 00:00", "2026-05-13 00:00");
    s_next ("0 0 13 * *", "", "2026-05-01 00:00", "2026-05-13 00:00");
    //  A day that begins with "*" is no alternative: both must match, an odd day and a
    //  Friday
    s_next ("0 0 */2 * 5", "", "2026-05-02 00:00", "2026-05-15 00:00");
}

Test (cron, a_zone_moves_the_clock_and_the_day_with_it)
{
    s_next ("0 0 * * *", "+02:00", "2026-05-01 10:00", "2026-05-01 22:00");
    s_next ("0 0 1 * *", "+02:00", "2026-05-01 10:00", "2026-05-31 22:00");
    s_next ("30 23 28 2 *", "-05:00", "2026-03-01 04:29", "2026-03-01 04:30");
    s_next ("0 9 * * 1", "+14:00", "2026-05-01 00:00", "2026-05-03 19:00");
}

//  In Berlin the clock jumps from 01:59 to 03:00 on 29 March 2026 at 01:00 UTC, and from
//  02:59 back to 02:00 on 25 October at 01:00 UTC.

Test (cron, a_time_of_day_comes_once_a_day_whatever_the_clock_does)
{
    static const char berlin [] = "CET-1CEST,M3.5.0,M10.5.0/3";
    s_next ("30 2 * * *", berlin, "2026-03-28 01:30", "2026-03-29 01:00");
    s_next ("30 2 * * *", berlin, "2026-03-29 01:00", "2026-03-30 00:30");
    s_next ("0 2,3 * * *", berlin, "2026-03-28 02:00", "2026-03-29 01:00");
    s_next ("0 2,3 * * *", berlin, "2026-03-29 01:00", "2026-03-30 00:00");
    s_next ("30 2 * * *", berlin, "2026-10-24 00:30", "2026-10-25 00:30");
    s_next ("30 2 * * *", berlin, "2026-10-25 00:30", "2026-10-26 01:30");
    s_next ("0 */2 * * *", berlin, "2026-10-25 00:00", "2026-10-25 03:00");
    s_next ("30 2 * * *", berlin, "2026-10-25 01:10", "2026-10-26 01:30");
}

Test (cron, a_line_of_every_hour_runs_by_what_the_clock_shows)
{
    static const char berlin [] = "CET-1CEST,M3.5.0,M10.5.0/3";
    s_next ("30 * * * *", berlin, "2026-03-29 00:30", "2026-03-29 01:30");
    s_next ("*/15 * * * *", berlin, "2026-03-29 00:45", "2026-03-29 01:00");
    s_next ("30 * * * *", berlin, "2026-10-25 00:30", "2026-10-25 01:30");
    s_next ("30 * * * *", berlin, "2026-10-25 01:30", "2026-10-25 02:30");
}

Test (cron, the_runs_of_the_oddest_zone_go_on)
{
    static const char *const zones [] = {"AAA0BBB,0/-167,1/-167",
                                         "AAA0BBB,J1/-167,J365/167",
                                         "AAA24BBB12,J100/0,J100/0", "AAA-24BBB-13,J9,J8"};
    static const char *const lines [] = {"30 * * * *", "30 2 * * *", "59 23 * * sat",
                                         "0 * 29 2 */7"};
    for (size_t at = 0; at < COUNT (zones) * COUNT (lines); at++) {
        cron_t cron = s_cron (lines [at / 4], zones [at % 4]);
        int64_t run = s_at ("2026-01-01 00:00");
        for (int count = 0; count < 3000; count++) {
            int64_t next = cron_next (&cron, run);
            cr_assert (next > run, "\"%s\" in %s at %ld", lines [at / 4], zones [at % 4],
                       (long) run);
            run = next;
        }
    }
}

Test (cron, names_stand_for_lines)
{
    s_next ("@hourly", "", "2026-05-01 10:00", "2026-05-01 11:00");
    s_next ("@daily", "", "2026-05-01 10:00", "2026-05-02 00:00");
    s_next ("@midnight", "", "2026-05-01 10:00", "2026-05-02 00:00");
    s_next ("@weekly", "", "2026-05-01 10:00", "2026-05-03 00:00");
    s_next ("@monthly", "", "2026-05-01 10:00", "2026-06-01 00:00");
    s_next ("@yearly", "", "2026-05-01 10:00", "2027-01-01 00:00");
    s_next ("@annually", "", "2026-05-01 10:00", "2027-01-01 00:00");
}

Test (cron, a_span_counts_from_when_it_was_set)
{
    cron_t cron = s_cron ("@every 1h30m", "");
    cr_assert_eq (cron.every_ms, 5400000);
    cron = s_cron ("@every 90s", "");
    cron.begin = 1000;
    cr_assert_eq (cron_next (&cron, 0), 1000);
    cr_assert_eq (cron_next (&cron, 1000), 91000);
    cr_assert_eq (cron_next (&cron, 90999), 91000);
    cr_assert_eq (cron_next (&cron, 91000), 181000);
    cr_assert_eq (cron_next (&cron, 1000 + 90000 * 100 + 1), 1000 + 90000 * 101);
}

//  ---------------------------------------------------------------------------------
//  Errors

static void
s_refused (const char *line, const char *why)
{
    cron_t cron;
    const char *fault = cron_parse (&cron, stint_bytes_of (line));
    cr_assert (fault && strstr (fault, why), "%s: %s", line, fault ? fault : "taken");
}

Test (cron, a_range_may_go_on_behind_the_last_value)
{
    s_next ("0 7 * * sat-sun", "", "2026-05-01 10:00", "2026-05-02 07:00");
    s_next ("0 7 * * sat-sun", "", "2026-05-02 07:00", "2026-05-03 07:00");
    s_next ("0 7 * * sat-sun", "", "2026-05-03 07:00", "2026-05-09 07:00");
    s_next ("0 7 * * fri-mon", "", "2026-05-04 07:00", "2026-05-08 07:00");
    s_next ("0 7 * * mon-sun", "", "2026-05-03 07:00", "2026-05-04 07:00");
    s_next ("0 22-2 * * *", "", "2026-05-01 02:00", "2026-05-01 22:00");
    s_next ("0 0 1 nov-feb *", "", "2026-02-01 00:00", "2026-11-01 00:00");
}

//  Existing stores may contain a schedule such as "@every 1h30", and must open.

Test (cron, a_last_number_without_a_unit_is_read_as_it_always_was)
{
    cron_t cron = s_cron ("@every 1h30", "");
    cr_assert_eq (cron.every_ms, 3600000);
}

Test (cron, what_is_no_line_is_refused_with_the_field_that_is_wrong)
{
    static const char *const five [] = {"",      " ",      "*",     "* * * *",
                                        "hello", "@never", "@every"};
    for (size_t at = 0; at < COUNT (five); at++)
        s_refused (five [at], at == 4 ? "the first field" : "");
    s_refused ("* * * *", "five fields");
    s_refused ("* * * * * *", "more behind");
    s_refused ("60 * * * *", "the first field");
    s_refused ("*/0 * * * *", "the first field");
    s_refused ("5- * * * *", "the first field");
    s_refused ("1,,2 * * * *", "the first field");
    s_refused ("* 24 * * *", "the second field");
    s_refused ("* * 0 * *", "the third field");
    s_refused ("* * 32 * *", "the third field");
    s_refused ("* * * 13 *", "the fourth field");
    s_refused ("* * * jam *", "the fourth field");
    s_refused ("* * * * 8", "the fifth field");
    s_refused ("* * * * fri-", "the fifth field");
    s_refused ("99999999999 * * * *", "the first field");
    s_refused ("@every 0s", "span");
    s_refused ("@every 500ms", "span");
    s_refused ("@every 90", "span");
    s_refused ("@every 99999999d", "span");
    char longer [CRON_LINE_MAX + 2];
    memset (longer, '1', sizeof longer);
    longer [sizeof longer - 1] = '\0';
    s_refused (longer, "128 bytes");
}

Test (cron, a_line_that_never_runs_is_refused)
{
    s_refused ("0 0 30 2 *", "never runs");
    s_refused ("0 0 31 2,4,6,9,11 *", "never runs");
    s_cron ("0 0 30 2 1", "");    //  Mondays of February
    s_cron ("0 0 29 2 */7", "");  //  A Sunday: once in 28 years
}

//  ---------------------------------------------------------------------------------
//  Random schedules, compared with a search minute by minute with the calendar of libc

static uint64_t s_state;

static uint32_t
s_random (uint32_t limit)
{
    s_state = s_state * 6364136223846793005u + 1442695040888963407u;
    return (uint32_t) ((s_state >> 33) % limit);
}

typedef struct {
    char text [64];  //  Text of the field
    bool set [64];   //  Values that match
    bool open;       //  The field begins with "*"
} field_t;

//  Writes a random field of a cron expression, with one to three elements.

static field_t
s_draw (uint32_t least, uint32_t most)
{
    field_t field = {.open = false};
    uint32_t count = s_random (3) ? 1 : 1 + s_random (3);
    for (uint32_t element = 0; element < count; element++) {
        uint32_t from = least, to = most, step = 1;
        size_t end = strlen (field.text);
        size_t room = sizeof field.text - end;
        char *at = field.text + end;
        const char *comma = element > 0 ? "," : "";
        uint32_t kind = s_random (4);
        if (kind == 0)
            snprintf (at, room, "%s*", comma);
        else if (kind == 1) {
            from = to = least + s_random (most - least + 1);
            snprintf (at, room, "%s%u", comma, from);
        }
        else {
            from = least + s_random (most - least + 1);
            to = least + s_random (most - least + 1);
            snprintf (at, room, "%s%u-%u", comma, from, to);
        }
        //  0 and 7 both mean Sunday
        uint32_t values = most - least + (most == 7 ? 0 : 1);
        to += to < from ? values : 0;
        if (kind != 1 && s_random (2)) {
            step = 1 + s_random (9);
            end = strlen (field.text);
            snprintf (field.text + end, sizeof field.text - end, "/%u", step);
        }
        for (uint32_t value = from; value <= to; value += step)
            field.set [value > most ? value - values : value] = true;
    }
    field.open = field.text [0] == '*';
    return field;
}

static bool
s_matches (const field_t fields [5], int64_t shown)
{
    time_t seconds = shown / 1000;
    struct tm now;
    gmtime_r (&seconds, &now);
    bool day = fields [2].set [now.tm_mday];
    bool week = fields [4].set [now.tm_wday] || (now.tm_wday == 0 && fields [4].set [7]);
    bool right = fields [2].open || fields [4].open ? day && week : day || week;
    return right && fields [0].set [now.tm_min] && fields [1].set [now.tm_hour]
           && fields [3].set [now.tm_mon + 1];
}

//  Returns the local time in the time zone $TZ as a number of seconds, as if this local
//  time were UTC.

static int64_t
s_shown (int64_t at)
{
    time_t seconds = at / 1000;
    struct tm parts;
    localtime_r (&seconds, &parts);
    return at + parts.tm_gmtoff * 1000;
}

//  Finds the next run of a schedule by trying every minute, for at most a week. A
//  schedule for every hour runs whenever the local clock shows a matching time. Any other
//  schedule runs when the clock shows a matching time for the first time, or has just
//  skipped it.

static int64_t
s_walk (const field_t fields [5], int64_t from)
{
    int64_t at = from / CRON_MINUTE_MS * CRON_MINUTE_MS;
    int64_t end = from + (int64_t) 10000 * CRON_MINUTE_MS;
    int64_t passed = INT64_MIN;
    bool hourly = true;
    for (int hour = 0; hour < 24; hour++)
        hourly = hourly && fields [1].set [hour];
    for (int64_t before = at - 24 * 60 * CRON_MINUTE_MS; before <= at;
         before += CRON_MINUTE_MS)
        passed = s_shown (before) > passed ? s_shown (before) : passed;
    while (at < end) {
        at += CRON_MINUTE_MS;
        int64_t shown = s_shown (at);
        if (hourly && s_matches (fields, shown))
            return at;
        for (; !hourly && passed < shown; passed += CRON_MINUTE_MS) {
            if (s_matches (fields, passed + CRON_MINUTE_MS))
                return at;
        }
    }
    return end;
}

//  Chooses a random time zone for the schedule and for libc. Returns its text.

static const char *
s_draw_zone (cron_t *cron)
{
    static const char *const rules [] = {
        "CET-1CEST,M3.5.0,M10.5.0/3",       "<+1030>-10:30<+11>-11,M10.1.0,M4.1.0",
        "<-04>4<-03>,M9.1.6/24,M4.1.6/24",  "IST-1GMT0,M10.5.0,M3.5.0/1",
        "<-02>2<-01>,M3.5.0/-1,M10.5.0/0",  "CST5CDT,M3.2.0/0,M11.1.0/1",
        "<+00>0<+02>-2,M3.5.0/1,M10.5.0/3", "NST3:30NDT,M3.2.0,M11.1.0",
        "<-01>1<+00>,M3.5.0/0,M10.5.0/1",   "<+0545>-5:45"};
    static char text [32];
    const char *zone = text;
    uint32_t index = s_random (2 * COUNT (rules));
    if (index < COUNT (rules))
        zone = rules [index];
    else
        snprintf (text, sizeof text, "<xyz>%d:%02u", (int) s_random (28) - 14,
                  s_random (60));
    cr_assert_null (stint_zone_parse (&cron->zone, stint_bytes_of (zone)), "%s", zone);
    setenv ("TZ", zone, 1);
    tzset ();
    return zone;
}

Test (cron, random_lines_run_when_a_walk_of_minutes_says)
{
    s_state = check_seed ();
    for (int count = 0; count < 600; count++) {
        const field_t fields [] = {s_draw (0, 59), s_draw (0, 23), s_draw (1, 31),
                                   s_draw (1, 12), s_draw (0, 7)};
        char line [512];
        snprintf (line, sizeof line, "%s %s %s %s %s", fields [0].text, fields [1].text,
                  fields [2].text, fields [3].text, fields [4].text);
        cron_t cron;
        if (cron_parse (&cron, stint_bytes_of (line)))
            continue;  //  The schedule never runs, or the text is too long
        const char *zone = s_draw_zone (&cron);
        int64_t from = (int64_t) s_random (2000000000) * 1000 + s_random (1000);
        if (cron.zone.changes && s_random (4))
            from = stint_zone_at (&cron.zone, from).until - 7200000 + s_random (10000000);
        int64_t next = cron_next (&cron, from);
        int64_t end = from + (int64_t) 10000 * CRON_MINUTE_MS;
        int64_t at = s_walk (fields, from);
        cr_assert (at == next || (at >= end && next >= end),
                   "\"%s\" in %s after %ld: %ld, not %ld", line, zone, (long) from,
                   (long) next, (long) at);
    }
}
