//  Tests of typed: times as users enter them
//  SPDX-License-Identifier: MPL-2.0

#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/input/typed.h"
#include "client/library/stint_client_zone.h"

//  Copies the text to the heap, where AddressSanitizer detects reads beyond its end.

static void
s_expect_zone (const char *typed, const char *expected)
{
    char zone [STINT_ZONE_OFFSET_SIZE];
    char *text = strdup (typed);
    const char *found = stint_client_zone_normalize (text, zone);
    cr_expect_null (typed_zone_warning (text, INT64_C (1800000000000)), "%s", text);
    cr_expect_str_eq (found, expected, "%s is %s", text, found);
    free (text);
}

Test (typed, an_offset_of_utc_is_ahead_of_it)
{
    s_expect_zone ("UTC+2", "+02:00");
    s_expect_zone ("utc-3:30", "-03:30");
    s_expect_zone ("GMT +05:30", "+05:30");
    s_expect_zone ("UTC+0530", "+05:30");
    s_expect_zone ("+2", "+02:00");
    s_expect_zone ("+10", "+10:00");
    s_expect_zone ("-330", "-03:30");
    s_expect_zone ("+02:00", "+02:00");
    s_expect_zone ("gmt", "UTC");
    s_expect_zone ("Z", "UTC");
}

Test (typed, names_and_rules_stay)
{
    static const char *const texts [] = {"Europe/Berlin",
                                         "Etc/GMT+2",
                                         "CET-1",
                                         "EST5EDT",
                                         "EST5",
                                         "CET-1CEST,M3.5.0,M10.5.0/3",
                                         "",
                                         "+",
                                         "+2:3",
                                         "+12345",
                                         "UTC+2x",
                                         "<+03>-3"};
    for (size_t at = 0; at < sizeof texts / sizeof texts [0]; at++)
        s_expect_zone (texts [at], texts [at]);
}

Test (typed, a_zone_that_looks_ahead_but_is_behind_gets_a_warning)
{
    cr_expect_not_null (typed_zone_warning ("CET+1", 0));
    cr_expect_not_null (typed_zone_warning ("MSK+3", 0));
    cr_expect_not_null (typed_zone_warning ("UTC2", 0));
    cr_expect_null (typed_zone_warning ("UTC0", 0));
}

Test (typed, a_zone_whose_rule_misses_clock_changes_gets_a_warning)
{
    //  The rule of today does not describe 1970
    cr_expect_not_null (typed_zone_warning ("Europe/Berlin", 0));
    cr_expect_null (typed_zone_warning ("Europe/Nowhere", 0));
}

Test (typed, each_number_of_a_span_has_a_unit)
{
    cr_expect_str_eq (typed_bad_span ("@every 1h30"), "1h30");
    cr_expect_str_eq (typed_bad_span ("@every  90"), "90");
    cr_expect_null (typed_bad_span ("@every 1h30m"));
    cr_expect_null (typed_bad_span ("30 7 * * mon-fri"));
    cr_expect_null (typed_bad_span ("@everyday"));
}

//  Checks which tasks are selected by a command line with two arguments. The expected
//  tasks are written with "|" after each.

static void
s_expect_tasks (char *first, char *second, const char *expected)
{
    char all [100] = "";
    char *words [] = {first, second};
    int count = second ? 2 : 1;
    char **tasks = typed_tasks (words, &count);
    for (int at = 0; at < count; at++)
        snprintf (all + strlen (all), sizeof all - strlen (all), "%s|", tasks [at]);
    cr_expect_str_eq (all, expected);
    cr_expect_null (tasks [count]);
    free (tasks);
}

Test (typed, tasks_stand_in_lists_and_ranges)
{
    s_expect_tasks ("17", NULL, "17|");
    s_expect_tasks ("17, 18", "20-22", "17|18|20|21|22|");
    s_expect_tasks (" 17,", "8", "17|8|");
    s_expect_tasks ("17,x", "", "17|x||");
    s_expect_tasks ("x-3", "3-1", "x-3|3-1|");
    s_expect_tasks ("1-9000000", NULL, "1-9000000|");
}
