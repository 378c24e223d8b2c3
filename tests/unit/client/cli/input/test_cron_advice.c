//  Tests of cron_advice: lines of schedules that may surprise
//  SPDX-License-Identifier: MPL-2.0

#include "client/cli/input/cron_advice.h"

#include <criterion/criterion.h>
#include <string.h>

//  Lines, a part of what is said about them (null: nothing), the line instead, and whether
//  the line is refused.

static const struct {
    const char *line;
    const char *what;
    const char *instead;
    bool refused;
} s_lines [] = {
    {"*/45 * * * *", "not every 45 minutes: each hour restarts the count", "@every 45m",
     false},
    {"*/7 9-17 * * *", "not every 7 minutes", "", false},
    {"0 */5 * * *", "not every 5 hours: each day restarts the count", "@every 5h", false},
    {"0 0 */2 * *", "not every 2 days", "@every 2d", false},
    {"*/90 * * * *", "matches only minute 0 of each hour", "@every 90m", false},
    {"0 */48 * * *", "matches only hour 0 of each day", "@every 48h", false},
    {"5/90 * * * *", "not every 90 minutes: each hour restarts", "@every 90m", false},
    {"0 24 * * *", "midnight is 0 in the second field", "0 0 * * *", true},
    {"* 2 * * *", "runs 60 times, each minute from 2:00", "0 2 * * *", false},
    {"0 0 13 * fri", "each day \"13\" of the month, and on each weekday \"fri\"", "",
     false},
    {"0 0 31 * *", "leaves out months without a day 31", "0 0 1 * *", false},
    {"0 0 12 * * ?", "five fields, without seconds", "0 12 * * *", true},
    {"*/15 * * * *", NULL, "", false},
    {"*/60 * * * *", NULL, "", false},
    {"0 */24 * * *", NULL, "", false},
    {"0 */6 * * mon-fri", NULL, "", false},
    {"30 7 31 dec *", NULL, "", false},
    {"* * * * *", NULL, "", false},
    {"5,35 0 1,15 * *", NULL, "", false},
    {"@every 90m", NULL, "", false},
    {"@daily", NULL, "", false},
    {"nonsense", NULL, "", false},
    {"0 0 1/x * *", NULL, "", false},
};

Test (cron_advice, it_tells_what_a_line_does_and_which_one_was_meant)
{
    for (size_t at = 0; at < sizeof s_lines / sizeof s_lines [0]; at++) {
        cron_advice_t advice;
        cron_advice_read (&advice, s_lines [at].line);
        if (s_lines [at].what)
            cr_expect (strstr (advice.what, s_lines [at].what), "%s: %s", s_lines [at].line,
                       advice.what);
        else
            cr_expect_str_eq (advice.what, "", "%s: %s", s_lines [at].line, advice.what);
        cr_expect_str_eq (advice.instead, s_lines [at].instead, "%s", s_lines [at].line);
        cr_expect_eq (advice.refused, s_lines [at].refused, "%s", s_lines [at].line);
    }
}

Test (cron_advice, lines_with_hours_depend_on_the_time_zone)
{
    cr_expect (cron_advice_needs_zone ("30 2 * * *"));
    cr_expect (cron_advice_needs_zone (" @daily"));
    cr_expect_not (cron_advice_needs_zone ("*/5 * * * *"));
    cr_expect_not (cron_advice_needs_zone ("@every 5h"));
}
