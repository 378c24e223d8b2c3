//  Tests of told: which changes of alerts people are told of
//  SPDX-License-Identifier: MPL-2.0

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "client/shared/alerts/alert_list.h"
#include "client/shared/alerts/told_message.h"

#define HOLD 10
#define AHEAD 1000000  //  Time of day less the time of the other functions

static told_t s_told;
static alerts_t s_alerts;

static void
s_begin (void)
{
    s_told = (told_t){.hold_ms = HOLD, .least = ALERT_WAITS};
    s_alerts = (alerts_t){.count = 0};
}

static void
s_end (void)
{
    told_clear (&s_told);
    alerts_clear (&s_alerts);
}

TestSuite (told, .init = s_begin, .fini = s_end);

//  Adds an alert to the list that the broker shows next.

static void
s_show (const char *kind, int severity, const char *subject, uint64_t count)
{
    alert_t *alert = alert_add (&s_alerts, kind, severity, subject);
    alert->count = count;
    alert_say (alert, "%s %s", kind, subject);
    alert_advise (alert, "", "help %s", subject);
}

//  Takes the list, and returns the changes as text: "began no_worker:a, ended full:b".

static const char *
s_take (int64_t now)
{
    static char text [400];
    told_take (&s_told, &s_alerts, now);
    told_collect (&s_told, now);
    text [0] = 0;
    for (size_t at = 0; at < s_told.count; at++) {
        const told_row_t *row = &s_told.rows [at];
        size_t size = strlen (text);
        if (row->event != TOLD_NOTHING)
            snprintf (text + size, sizeof text - size, "%s%s %s", size > 0 ? ", " : "",
                      told_event_name (row->event), row->alert.id);
    }
    return text;
}

Test (told, a_change_is_told_once_and_only_when_it_has_lasted)
{
    s_show ("no_worker", ALERT_WAITS, "a", 1);
    cr_expect_str_eq (s_take (0), "");
    s_show ("no_worker", ALERT_WAITS, "a", 1);
    cr_expect_str_eq (s_take (HOLD), "began no_worker:a");
    told_confirm (&s_told, HOLD);
    s_show ("no_worker", ALERT_WAITS, "a", 1);
    cr_expect_str_eq (s_take (1000), "");
    cr_expect_str_eq (s_take (1001), "");
    cr_expect_str_eq (s_take (1001 + HOLD), "ended no_worker:a");
    told_confirm (&s_told, 1001 + HOLD);
    cr_expect_str_eq (s_take (2000), "");
    cr_expect_eq (s_told.count, 0);
}

Test (told, what_comes_and_goes_quickly_is_not_told)
{
    for (int64_t now = 0; now < 100; now += HOLD) {
        s_show ("no_worker", ALERT_WAITS, "a", 1);
        cr_expect_str_eq (s_take (now), "");
        cr_expect_str_eq (s_take (now + 1), "");
    }
}

Test (told, a_message_that_was_not_received_is_replaced_by_the_present_state)
{
    for (int64_t now = 0; now <= HOLD; now += HOLD) {
        s_show ("no_worker", ALERT_WAITS, "a", 1);
        s_show ("full", ALERT_WAITS, "b", 1);
        s_take (now);
    }
    //  The command has failed. Meanwhile one alert is gone, and another has come
    s_show ("no_worker", ALERT_WAITS, "a", 1);
    s_show ("dead", ALERT_FAILS, "c", 1);
    cr_expect_str_eq (s_take (HOLD + 1), "began no_worker:a");
    s_show ("no_worker", ALERT_WAITS, "a", 1);
    s_show ("dead", ALERT_FAILS, "c", 1);
    cr_expect_str_eq (s_take (2 * HOLD + 1), "began dead:c, began no_worker:a");
    told_confirm (&s_told, 2 * HOLD + 1);
    s_show ("no_worker", ALERT_WAITS, "a", 1);
    s_show ("dead", ALERT_FAILS, "c", 1);
    cr_expect_str_eq (s_take (3 * HOLD), "");
}

Test (told, an_alert_that_ends_while_the_command_runs_is_told_to_have_ended)
{
    for (int64_t now = 0; now <= HOLD; now += HOLD) {
        s_show ("no_worker", ALERT_WAITS, "a", 1);
        s_take (now);
    }
    told_take (&s_told, &s_alerts, HOLD + 1);
    told_confirm (&s_told, HOLD + 2);
    cr_expect_str_eq (s_take (3 * HOLD), "ended no_worker:a");
}

Test (told, more_tasks_or_a_higher_severity_are_worse)
{
    static const struct {
        uint64_t count;
        int severity;
        const char *change;
    } steps [] = {{3, ALERT_WAITS, "began standby:a"},
                  {29, ALERT_WAITS, ""},
                  {30, ALERT_WAITS, "worse standby:a"},
                  {299, ALERT_WAITS, ""},
                  {300, ALERT_WAITS, "worse standby:a"},
                  {3, ALERT_FAILS, "worse standby:a"},
                  {3, ALERT_WAITS, ""},
                  {3, ALERT_FAILS, ""}};
    s_show ("standby", ALERT_WAITS, "a", 3);
    s_take (0);
    for (size_t at = 0; at < sizeof steps / sizeof steps [0]; at++) {
        int64_t now = HOLD + (int64_t) at;
        s_show ("standby", steps [at].severity, "a", steps [at].count);
        cr_expect_str_eq (s_take (now), steps [at].change, "step %zu", at);
        told_confirm (&s_told, now);
    }
}

Test (told, persisting_alerts_are_repeated_only_on_request)
{
    s_told.repeat_ms = 100;
    s_show ("full", ALERT_WAITS, "a", 1);
    s_take (0);
    s_show ("full", ALERT_WAITS, "a", 1);
    cr_expect_str_eq (s_take (HOLD), "began full:a");
    told_confirm (&s_told, HOLD);
    s_show ("full", ALERT_WAITS, "a", 1);
    cr_expect_str_eq (s_take (HOLD + 99), "");
    s_show ("full", ALERT_WAITS, "a", 1);
    cr_expect_str_eq (s_take (HOLD + 100), "still full:a");
}

Test (told, without_a_broker_the_other_alerts_remain)
{
    s_show ("full", ALERT_WAITS, "a", 1);
    s_take (0);
    s_show ("full", ALERT_WAITS, "a", 1);
    s_take (HOLD);
    told_confirm (&s_told, HOLD);
    for (int64_t now = 100; now <= 200; now += 100) {
        s_show ("broker_gone", ALERT_FAILS, "", 0);
        cr_expect_str_eq (s_take (now), now == 200 ? "began broker_gone" : "");
    }
    told_confirm (&s_told, 200);
    s_show ("full", ALERT_WAITS, "a", 1);
    s_take (300);
    s_show ("full", ALERT_WAITS, "a", 1);
    cr_expect_str_eq (s_take (400), "ended broker_gone");
}

//  Saves what people know of, and loads it into an empty list.

static bool
s_reload (int64_t now)
{
    FILE *file = tmpfile ();
    told_save (&s_told, file, AHEAD);
    told_clear (&s_told);
    rewind (file);
    bool valid = told_load (&s_told, file, now, AHEAD);
    fclose (file);
    return valid;
}

//  Shows an alert until people know of it.

static void
s_tell (const char *kind, const char *subject)
{
    for (int64_t now = 0; now <= HOLD; now += HOLD) {
        s_show (kind, ALERT_WAITS, subject, 1);
        s_take (now);
    }
    told_confirm (&s_told, HOLD);
}

Test (told, after_its_start_a_broker_does_not_know_what_has_ended)
{
    for (int64_t now = 0; now <= HOLD; now += HOLD) {
        s_show ("no_worker", ALERT_WAITS, "a", 1);
        s_show ("paused", ALERT_WAITS, "b", 1);
        s_take (now);
    }
    told_confirm (&s_told, HOLD);
    for (int64_t now = 100; now <= 200; now += 100) {
        s_alerts.young = true;
        cr_expect_str_eq (s_take (now), now == 200 ? "ended paused:b" : "");
    }
    told_confirm (&s_told, 200);
    cr_expect_str_eq (s_take (300), "");
    cr_expect_str_eq (s_take (400), "ended no_worker:a");
}

Test (told, an_alert_keeps_its_beginning)
{
    for (int64_t now = 50000; now <= 50100; now += 100) {
        s_show ("unable", ALERT_WAITS, "a", 1);
        s_alerts.list [0].since_ms = 40000;
        alert_say (&s_alerts.list [0], "a is unable for 40.0 s");
        s_take (now);
        told_confirm (&s_told, now);
    }
    for (int round = 0; round < 2; round++) {
        s_show ("unable", ALERT_WAITS, "a", 1);
        s_alerts.list [0].since_ms = round == 0 ? 5000 : 90000;
        alert_say (&s_alerts.list [0],
                   round == 0 ? "a is unable for 5.0 s" : "a is unable for 1 min 30 s");
        s_take (70100);
        cr_expect_eq (s_told.rows [0].alert.since_ms, 60000);
        cr_expect_str_eq (s_told.rows [0].alert.text, "a is unable for 1 min 0 s");
        cr_expect (s_reload (70100));
    }
}

Test (told, many_reasons_that_become_one_alert_have_not_ended)
{
    s_tell ("dead", "a");
    for (int round = 0; round < 2; round++) {
        for (int64_t now = 1000; now <= 2000; now += 1000) {
            s_show ("dead", ALERT_FAILS, "a", 1);
            alert_tell_apart (&s_alerts.list [0], "x");
            cr_expect_null (strstr (s_take (now), "ended"));
        }
        told_confirm (&s_told, 2000);
        s_show ("dead", ALERT_FAILS, "a", 1);
        cr_expect_null (strstr (s_take (3000), "ended"));
    }
    s_take (4000);
    cr_expect_str_eq (s_take (5000), "ended dead:a, ended dead:a:fd0c5087");
}

Test (told, a_pause_is_told_only_on_request)
{
    s_show ("paused", ALERT_STOPPED, "a", 1);
    told_take (&s_told, &s_alerts, 0);
    cr_expect_eq (s_told.count, 0);
    s_told.least = ALERT_STOPPED;
    s_show ("paused", ALERT_STOPPED, "a", 1);
    told_take (&s_told, &s_alerts, 0);
    cr_expect_eq (s_told.count, 1);
}

Test (told, the_next_start_knows_what_was_told)
{
    for (int64_t now = 0; now <= HOLD; now += HOLD) {
        s_show ("held_back", ALERT_WAITS, "a worker", 4);
        s_show ("dead", ALERT_FAILS, "b", 2);
        s_take (now);
    }
    told_confirm (&s_told, HOLD);
    s_show ("held_back", ALERT_WAITS, "a worker", 4);
    s_show ("dead", ALERT_FAILS, "b", 2);
    s_show ("full", ALERT_WAITS, "untold", 2);
    s_take (HOLD + 1);
    cr_expect (s_reload (0));
    cr_expect_eq (s_told.count, 2);
    s_show ("dead", ALERT_FAILS, "b", 19);
    cr_expect_str_eq (s_take (1), "");
    s_show ("dead", ALERT_FAILS, "b", 20);
    cr_expect_str_eq (s_take (100), "worse dead:b, ended held_back:a worker");
    cr_expect_str_eq (s_told.rows [1].alert.text, "held_back a worker");
}

Test (told, the_file_of_a_former_version_is_read)
{
    FILE *file = tmpfile ();
    fputs ("stint-notify 1\n2\t1\tdead:a:12345678\ta\tb\n1\t1\tfull:c\tc\td\n", file);
    rewind (file);
    cr_expect (told_load (&s_told, file, 0, AHEAD));
    fclose (file);
    //  The reasons of dead tasks were others then
    for (int64_t now = 1; now <= 1 + HOLD; now += HOLD) {
        s_show ("dead", ALERT_FAILS, "a", 1);
        alert_tell_apart (&s_alerts.list [0], "x");
        cr_expect_str_eq (s_take (now),
                          now == 1 ? "" : "began dead:a:fd0c5087, ended full:c");
    }
}

Test (told, a_damaged_file_is_no_harm)
{
    static const char *const texts [] = {"",
                                         "x\n",
                                         "stint-notify 2\n2\t1\tdead:a\ta\tb\n",
                                         "stint-notify 1\n2\t1\tdead:a\ta\n",
                                         "stint-notify 1\n2\t1\tdead:a\ta\tb",
                                         "stint-notify 1\n9\t1\tdead:a\ta\tb\n",
                                         "stint-notify 1\n2\t1\tnothing:a\ta\tb\n",
                                         "stint-notify 1\n2\t1\tdead:a\ta\tb\tc\n"};
    for (size_t at = 0; at < sizeof texts / sizeof texts [0]; at++) {
        FILE *file = tmpfile ();
        fputs (texts [at], file);
        rewind (file);
        cr_expect_not (told_load (&s_told, file, 0, AHEAD), "text %zu", at);
        cr_expect_eq (s_told.count, 0, "text %zu", at);
        fclose (file);
    }
}

Test (told, a_storm_is_one_message_with_the_worst_first)
{
    told_message_t message;
    for (int64_t now = 0; now <= HOLD; now += HOLD) {
        for (int at = 0; at < 5000; at++) {
            char name [20];
            snprintf (name, sizeof name, "g%d", at);
            s_show ("no_worker", ALERT_WAITS, name, 1);
        }
        s_show ("disk_full", ALERT_FAILS, "", 0);
        told_take (&s_told, &s_alerts, now);
    }
    cr_expect_eq (told_collect (&s_told, HOLD), 5001);
    told_message_init (&message, &s_told);
    cr_expect_str_eq (message.text, "disk_full; and 5000 more");
    cr_expect_eq (message.severity, ALERT_FAILS);
    cr_expect (strstr (message.details, "\n         try: help g0\n"));
    cr_expect (strstr (message.details, "and 4901 more\n"));
    cr_expect (strlen (message.details) < TOLD_DETAILS_SIZE);
    told_message_clear (&message);
}
