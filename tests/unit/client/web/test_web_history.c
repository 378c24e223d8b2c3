//  Tests of web_history: steps, rates, and counters for Prometheus
//  SPDX-License-Identifier: MPL-2.0

#include <criterion/criterion.h>
#include <stdlib.h>
#include <string.h>

#include "tests/support/web_fixture.h"

#define START 300000000  //  Begins a step

static web_history_t *s_history;

static void
s_end (void)
{
    web_history_destroy (&s_history);
}

TestSuite (web_history, .fini = s_end);

static void
s_add (int64_t at, uint64_t epoch, const web_fixture_group_t *groups)
{
    web_snapshot_t *snapshot = web_fixture_snapshot (at, epoch, groups);
    web_history_add (s_history, snapshot);
    web_snapshot_destroy (&snapshot);
}

//  Adds a snapshot with one group that has so many pushed tasks.

static void
s_add_one (int64_t at, uint64_t epoch, uint64_t pushed)
{
    s_add (at, epoch, (web_fixture_group_t []){{.name = "mail", .pushed = pushed}, {0}});
}

static uint64_t
s_pushed (uint32_t group)
{
    const uint64_t *counters = web_history_counters (s_history, group);
    cr_assert (counters, "no counters yet");
    return counters [WEB_COUNTER_pushed];
}

//  Checks the end of the text that web_history_print writes for the group 0.

static void
s_expect_printed (uint32_t points, const char *name, const char *end)
{
    char *text, wanted [128];
    size_t size;
    FILE *file = open_memstream (&text, &size);
    web_history_print (s_history, 0, points, &(stint_json_t){.file = file}, NULL);
    fclose (file);
    snprintf (wanted, sizeof wanted, "\"%s\":[", name);
    char *list = strstr (text, wanted);
    cr_assert (list, "no %s in %s", name, text);
    *strchr (list, ']') = 0;
    size_t length = strlen (end);
    cr_expect (strlen (list) >= length && strcmp (list + strlen (list) - length, end) == 0,
               "%s does not end in %s", list, end);
    free (text);
}

Test (web_history, a_rate_is_the_mean_of_at_least_ten_seconds)
{
    s_history = web_history_new (10);
    s_add_one (START, 1, 1000);
    cr_expect_eq (web_history_rate (s_history, 0, WEB_COUNTER_pushed), 0);
    for (int64_t second = 1; second <= 60; second++)
        s_add_one (START + second * 1000, 1, 1000 + (uint64_t) second * 5);
    cr_expect_eq (web_history_rate (s_history, 0, WEB_COUNTER_pushed), 5000);
    cr_expect_eq (web_history_rate (s_history, WEB_ALL, WEB_COUNTER_pushed), 5000);
    for (int64_t second = 61; second <= 81; second++)
        s_add_one (START + second * 1000, 1, 1300);
    cr_expect_eq (web_history_rate (s_history, 0, WEB_COUNTER_pushed), 0);
}

Test (web_history, counts_go_into_the_steps_in_which_they_happened)
{
    s_history = web_history_new (10);
    s_add_one (START, 1, 100);
    s_add_one (START + 20000, 1, 120);
    //  From second 20 to second 60: a quarter belongs to the first step
    s_add_one (START + 60000, 1, 160);
    s_expect_printed (120, "pushed", "null,30,30,0");
    s_expect_printed (60, "pushed", "null,30,30");
}

Test (web_history, counts_of_a_long_silence_do_not_leave_the_hour)
{
    s_history = web_history_new (10);
    s_add_one (START, 1, 0);
    s_add_one (START + 2 * 3600000, 1, 7200);
    s_expect_printed (1, "pushed", "[3570");
}

Test (web_history, a_counter_is_reported_when_it_is_durable)
{
    s_history = web_history_new (10);
    s_add_one (START, 1, 1000);
    cr_expect_null (web_history_counters (s_history, 0));
    s_add_one (START + 1000, 1, 1010);
    cr_expect_eq (s_pushed (0), 1000);
    s_add_one (START + 2000, 1, 1020);
    cr_expect_eq (s_pushed (0), 1010);
    //  The broker was killed, and has lost 15 pushes that it had not acknowledged
    s_add_one (START + 9000, 2, 1005);
    cr_expect_eq (s_pushed (0), 1010);
}

Test (web_history, a_killed_broker_never_makes_a_counter_fall)
{
    s_history = web_history_new (10);
    uint64_t epoch = 1, durable = 500, pushed = 500, last = 0;
    srand48 (4);
    for (int64_t at = 1; at < 2000; at++) {
        if (lrand48 () % 5 == 0) {
            epoch++;
            pushed = durable;
        }
        durable = pushed;  //  What a snapshot has seen is durable at the next one
        pushed += (uint64_t) lrand48 () % 40;
        s_add_one (START + at * 1000, epoch, pushed);
        if (!web_history_counters (s_history, 0))
            continue;
        cr_assert_geq (s_pushed (0), last, "fell from %llu to %llu",
                       (unsigned long long) last, (unsigned long long) s_pushed (0));
        last = s_pushed (0);
    }
    cr_expect_gt (last, 10000);
}

Test (web_history, a_new_group_starts_at_zero)
{
    s_history = web_history_new (10);
    s_add_one (START, 1, 1000);
    web_fixture_group_t both [] = {
        {.name = "mail", .pushed = 1000}, {.name = "new", .pushed = 3}, {0}};
    s_add (START + 1000, 1, both);
    cr_expect_eq (s_pushed (1), 0);
    s_add (START + 2000, 1, both);
    cr_expect_eq (s_pushed (1), 3);
}

//  Its series would be there twice as soon as other groups are summed under this name.

Test (web_history, a_group_with_the_name_of_the_sum_is_part_of_the_sum)
{
    s_history = web_history_new (1);
    s_add (START, 1, (web_fixture_group_t []){{.name = "_other"}, {.name = "a"}, {0}});
    cr_expect_not (web_history_labelled (s_history, 0));
    cr_expect (web_history_labelled (s_history, 1));
}

Test (web_history, groups_above_the_limit_are_one_counter_that_never_falls)
{
    s_history = web_history_new (1);
    web_fixture_group_t three [] = {{.name = "a", .pushed = 1000},
                                    {.name = "b", .pushed = 2000},
                                    {.name = "c", .pushed = 3000},
                                    {0}};
    s_add (START, 1, three);
    s_add (START + 1000, 1, three);
    cr_expect (web_history_labelled (s_history, 0));
    cr_expect_not (web_history_labelled (s_history, 1));
    cr_expect_eq (s_pushed (WEB_ALL), 0, "what was before this program does not count");
    three [1].pushed += 5;
    three [2].pushed += 7;
    s_add (START + 2000, 1, three);
    s_add (START + 3000, 1, three);
    cr_expect_eq (s_pushed (WEB_ALL), 12);
    //  Both of them are removed, and the first group, too
    s_add (START + 4000, 1, (web_fixture_group_t []){{0}});
    cr_expect_eq (s_pushed (WEB_ALL), 12);
    s_add (START + 5000, 1, (web_fixture_group_t []){{.name = "d", .pushed = 1}, {0}});
    cr_expect (web_history_labelled (s_history, 0), "there is room for it again");
}
