//  test_zone: local times compared with libc, and invalid rules
//  SPDX-License-Identifier: MPL-2.0

#include "common/text/stint_calendar.h"
#include "common/text/stint_zone.h"

#include <criterion/criterion.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define COUNT(array) (sizeof array / sizeof array [0])
#define HOUR_MS ((int64_t) 3600000)

//  The rules of Berlin, Chatham, Lord Howe, Santiago, Dublin, Nuuk, Havana, Gaza, Troll,
//  New York, St. John's, Kathmandu and the Marquesas, and rules with days of the year.

static const char *const s_rules [] = {
    "CET-1CEST,M3.5.0,M10.5.0/3",
    "<+1245>-12:45<+1345>,M9.5.0/2:45,M4.1.0/3:45",
    "<+1030>-10:30<+11>-11,M10.1.0,M4.1.0",
    "<-04>4<-03>,M9.1.6/24,M4.1.6/24",
    "IST-1GMT0,M10.5.0,M3.5.0/1",
    "<-02>2<-01>,M3.5.0/-1,M10.5.0/0",
    "CST5CDT,M3.2.0/0,M11.1.0/1",
    "EET-2EEST,M3.4.4/50,M10.4.4/50",
    "<+00>0<+02>-2,M3.5.0/1,M10.5.0/3",
    "EST5EDT,M3.2.0,M11.1.0",
    "NST3:30NDT,M3.2.0,M11.1.0",
    "<+0545>-5:45",
    "<-0930>9:30",
    "AAA3BBB,J60,J300/1:02:03",
    "AAA-3BBB,59/0,299",
};

static stint_zone_t
s_zone (const char *text)
{
    stint_zone_t zone;
    const char *fault = stint_zone_parse (&zone, stint_bytes_of (text));
    cr_assert_null (fault, "%s: %s", text, fault);
    return zone;
}

//  Returns the offset from UTC that the C library gives for the time zone $TZ at a point
//  in time.

static int64_t
s_libc_ahead (int64_t at)
{
    time_t seconds = at / 1000;
    struct tm parts;
    cr_assert (localtime_r (&seconds, &parts));
    return (int64_t) parts.tm_gmtoff * 1000;
}

//  Compares the local time of stint with that of the C library for every half hour of
//  twenty years, and for the second before each.

Test (zone, each_clock_is_that_of_libc_over_twenty_years)
{
    const int64_t begin = stint_month_begin (2024 * 12) * STINT_DAY_MS;
    const int64_t end = stint_month_begin (2044 * 12) * STINT_DAY_MS;
    for (size_t index = 0; index < COUNT (s_rules); index++) {
        stint_zone_t zone = s_zone (s_rules [index]);
        setenv ("TZ", s_rules [index], 1);
        tzset ();
        int changes = 0;
        stint_zone_span_t span = stint_zone_at (&zone, begin);
        for (int64_t at = begin; at < end; at += HOUR_MS / 4) {
            if (at >= span.until) {
                stint_zone_span_t next = stint_zone_at (&zone, span.until);
                cr_assert_eq (next.from, span.until);
                cr_assert_eq (next.before, span.ahead, "%s", s_rules [index]);
                changes += next.ahead != span.ahead;
                span = next;
            }
            cr_assert_eq (span.ahead, s_libc_ahead (at), "%s at %ld: %ld, not %ld",
                          s_rules [index], (long) (at / 1000), (long) (span.ahead / 1000),
                          (long) (s_libc_ahead (at) / 1000));
        }
        bool still = !zone.changes;
        cr_assert_eq (changes, still ? 0 : 40, "%s: %d changes", s_rules [index], changes);
    }
}

//  RFC 9636, 3.3.2: summer time that ends when the next one begins lasts forever. libc
//  inserts an hour of standard time.

Test (zone, a_summer_may_have_no_end)
{
    stint_zone_t zone = s_zone ("EST5EDT,0/0,J365/25");
    int64_t begin = stint_month_begin (2026 * 12) * STINT_DAY_MS;
    for (int64_t at = begin; at < begin + 800 * STINT_DAY_MS; at += HOUR_MS)
        cr_assert_eq (stint_zone_at (&zone, at).ahead, -4 * HOUR_MS);
}

Test (zone, a_clock_changes_to_the_second)
{
    stint_zone_t zone = s_zone ("CET-1CEST,M3.5.0,M10.5.0/3");
    const int64_t change = 1774746000000;  //  2026-03-29 01:00 UTC
    stint_zone_span_t span = stint_zone_at (&zone, change - 1);
    cr_assert (span.until == change && span.ahead == HOUR_MS);
    span = stint_zone_at (&zone, change);
    cr_assert (span.from == change && span.ahead == 2 * HOUR_MS && span.before == HOUR_MS);
    zone = s_zone ("-03:30");
    span = stint_zone_at (&zone, change);
    cr_assert (span.from == -STINT_ZONE_EVER && span.until == STINT_ZONE_EVER);
    cr_assert (span.ahead == -7 * HOUR_MS / 2 && span.before == span.ahead);
}

Test (zone, offsets_have_hours_and_minutes)
{
    static const struct {
        const char *text;
        int32_t minutes;
    } samples [] = {{"", 0},          {"UTC", 0},      {"+00:00", 0},    {"+02:00", 120},
                    {"-03:30", -210}, {"+14:00", 840}, {"-14:00", -840}, {"+05:45", 345}};
    for (size_t at = 0; at < COUNT (samples); at++) {
        stint_zone_t zone = s_zone (samples [at].text);
        cr_assert (!zone.changes && zone.ahead_ms [0] == samples [at].minutes * 60000);
    }
}

Test (zone, what_is_no_zone_is_refused)
{
    static const char *const bad [] = {"utc",
                                       "Europe/Berlin",
                                       "02:00",
                                       "+2:00",
                                       "+14:01",
                                       "+02:60",
                                       "+0a:00",
                                       "-99:00",
                                       "+02:00:00",
                                       "CE-1",
                                       "CET",
                                       "CET-25",
                                       "CET-1:60",
                                       "<CET-1",
                                       "<C!T>-1",
                                       "CET-1 ",
                                       "CET-1CEST",
                                       "CET-1CEST,M3.5.0",
                                       "CET-1CEST,M3.5.0,",
                                       "CET-1CEST,M3.5.0,M13.5.0",
                                       "CET-1CEST,M3.5.0,M10.6.0",
                                       "CET-1CEST,M3.5.0,M10.5.7",
                                       "CET-1CEST,M3.5.0,M10.5.0/168",
                                       "CET-1CEST,M3.5.0,M10.5.0/3x",
                                       "CET-1CEST,J0,J365",
                                       "CET-1CEST,0,366",
                                       "CET-1CEST-14,M3.5.0,M10.5.0"};
    stint_zone_t zone;
    for (size_t at = 0; at < COUNT (bad); at++)
        cr_assert_not_null (stint_zone_parse (&zone, stint_bytes_of (bad [at])), "%s",
                            bad [at]);
    char longer [STINT_ZONE_MAX + 2];
    memset (longer, 'A', sizeof longer);
    memcpy (longer + STINT_ZONE_MAX - 1, "-1", 3);
    cr_assert_not_null (stint_zone_parse (&zone, stint_bytes_of (longer)));
    cr_assert_null (stint_zone_parse (&zone, stint_bytes_of (longer + 1)));
}

Test (zone, names_are_those_of_files_below_a_folder)
{
    static const char *const good [] = {"Europe/Berlin", "Etc/GMT+5", "EST",
                                        "America/Port-au-Prince", "America/New_York"};
    static const char *const bad [] = {
        "", "/etc/passwd", "../passwd", "Europe/../x", "+1", "CET-1CEST,M3.5.0,M10.5.0/3"};
    for (size_t at = 0; at < COUNT (good); at++)
        cr_assert (stint_zone_is_name (stint_bytes_of (good [at])), "%s", good [at]);
    for (size_t at = 0; at < COUNT (bad); at++)
        cr_assert_not (stint_zone_is_name (stint_bytes_of (bad [at])), "%s", bad [at]);
}
