//  Tests of the lines of alerts: causes, urgency, actions, marks, and changes for the
//  history SPDX-License-Identifier: MPL-2.0

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "client/cli/input/typed.h"
#include "client/shared/alerts/alert_action.h"
#include "client/shared/alerts/alert_fold.h"
#include "client/shared/alerts/alert_marks.h"
#include "client/shared/alerts/alert_order.h"
#include "client/shared/alerts/alert_report.h"
#include "client/shared/alerts/told.h"
#include "common/containers/stint_memory.h"

#define NOW 1000000000  //  Time of day

static alerts_t s_alerts;

static void
s_end (void)
{
    alerts_clear (&s_alerts);
}

TestSuite (alert_line, .fini = s_end);

static alert_t *
s_add (const char *kind, const char *subject, uint64_t count)
{
    int severity = strcmp (kind, "dead") == 0     ? ALERT_FAILS
                   : strcmp (kind, "paused") == 0 ? ALERT_STOPPED
                                                  : ALERT_WAITS;
    alert_t *alert = alert_add (&s_alerts, kind, severity, subject);
    alert->count = count;
    alert_say (alert, "%s %s", kind, subject);
    return alert;
}

//  Adds a group that has lost its last worker, whose machine is the first letter of its
//  name.

static void
s_lose (const char *group, const char *worker)
{
    alert_t *alert = s_add ("no_worker", group, 10);
    alert_set (&alert->worker, worker);
    alert_blame (alert, "worker_gone", (char []){*worker, 0});
}

static void
s_kill (const char *group, const char *reason)
{
    alert_t *alert = s_add ("dead", group, 2);
    alert->task = 7;
    alert_set (&alert->reason, reason);
    alert_advise (alert, "retry", "stint retry");
}

static void
s_mark (alert_mark_t mark)
{
    s_alerts.marked = true;
    s_alerts.marks = stint_grow (s_alerts.marks, s_alerts.mark_count, sizeof mark);
    mark.from = mark.from ? mark.from : NOW - 60000;
    mark.until = mark.until ? mark.until : NOW + 1;
    s_alerts.marks [s_alerts.mark_count++] = mark;
}

//  Completes the list, and returns its lines as text. A line has its number of parts, and a
//  star if it is quiet: "worker_gone:a+2 paused:g*".

static const char *
s_lines (void)
{
    static char text [1000];
    alerts_fold (&s_alerts);
    alerts_mark (&s_alerts, NOW);
    alerts_sort (&s_alerts);
    alerts_offer (&s_alerts);
    FILE *file = fmemopen (text, sizeof text, "w");
    for (size_t at = 0; at < s_alerts.count; at++) {
        const alert_t *line = &s_alerts.list [at];
        fprintf (file, "%s%s", at > 0 ? " " : "", *line->subject ? line->id : line->kind);
        if (line->part_count > 0)
            fprintf (file, "+%zu", line->part_count);
        fputs (alert_is_quiet (line) ? "*" : "", file);
    }
    fclose (file);
    return text;
}

Test (alert_line, the_workers_of_one_machine_are_one_cause)
{
    s_lose ("x", "a/1");
    s_lose ("y", "a/2");
    s_lose ("z", "b/1");
    alert_blame (s_add ("full", "x", 0), "no_worker", "x");
    cr_assert_str_eq (s_lines (), "worker_gone:a+3 no_worker:z");
    cr_expect_str_eq (
        s_alerts.list [0].text,
        "the workers on a are gone: 20 tasks of 2 groups wait, for up to 0 ms: x, y");
    const alert_t **single = alerts_single (&s_alerts);
    cr_expect_str_eq (single [0]->id, "no_worker:x");
    cr_expect_str_eq (single [0]->text, "no_worker x; further tasks are refused");
    cr_expect_str_eq (single [3]->id, "no_worker:z");
    cr_expect_null (single [4]);
    free (single);
}

Test (alert_line, one_reason_in_many_groups_is_one_line_if_it_has_words)
{
    for (char name [] = "a"; *name <= 'c'; ++*name) {
        s_kill (name, "exit 1: no database");
        s_kill ((char []){*name, '2', 0}, "exit 1");
        alert_set (&s_add ("paused", name, 0)->reason, "moving");
        alert_set (&s_add ("unable", name, 0)->reason, "not found");
    }
    cr_assert_str_eq (s_lines (), "dead+3 dead:a2 dead:b2 dead:c2 unable+3 paused+3");
    cr_expect_str_eq (s_alerts.list [0].text,
                      "6 tasks of 3 groups are dead: exit 1: no database (a, b, c)");
    cr_expect_str_eq (s_alerts.list [4].text,
                      "3 workers can run no task: not found (a, b, c)");
    cr_expect_str_eq (s_alerts.list [5].text, "3 groups are paused: \"moving\" (a, b, c)");
    cr_expect_eq (s_alerts.list [0].action_count, 1);
    cr_expect_str_eq (s_alerts.list [0].actions [0].name, "open");
}

Test (alert_line, many_groups_without_a_known_worker_are_one_line)
{
    for (char name [] = "a"; *name <= 'e'; ++*name)
        s_add ("no_worker", name, (uint64_t) *name - 'a' + 1);
    cr_assert_str_eq (s_lines (), "no_worker+5");
    cr_expect_str_eq (s_alerts.list [0].text,
                      "5 groups have no worker, and 15 tasks wait: e, d, c and 2 more");
}

Test (alert_line, number_growth_and_waiters_each_make_a_line_more_urgent)
{
    s_add ("needs", "a", 10);
    s_add ("needs", "b", 20);
    s_add ("needs", "c", 20)->growth = 5;
    s_add ("needs", "d", 20)->waiters = 5;
    s_add ("no_worker", "e", 100000);
    s_add ("dead", "f", 1);
    s_add ("dead", "g", 20);
    s_add ("paused", "h", 1000000);
    cr_expect_str_eq (s_lines (),
                      "no_worker:e needs:d dead:g needs:c needs:b dead:f needs:a "
                      "paused:h");
}

Test (alert_line, a_wrong_input_is_shown_or_deleted_before_it_is_tried_again)
{
    char text [ALERT_TEXT_SIZE];
    s_kill ("a", "exit 65: it's bad");
    s_kill ("b", "exit 1: no route");
    s_alerts.options = " -b x";
    s_lines ();
    const alert_t *wrong = &s_alerts.list [0];
    cr_assert_eq (wrong->action_count, 3);
    cr_expect_str_eq (wrong->actions [0].command, "stint -b x show 7");
    cr_expect_str_eq (wrong->actions [1].command,
                      "stint -b x drop --group a --reason 'exit 65: it'\\''s bad'");
    cr_expect_str_eq (alert_question (wrong, &wrong->actions [1], text),
                      "delete 2 tasks of \"a\" permanently?");
    cr_expect_str_eq (wrong->advice, "stint -b x retry", "scripts must not delete tasks");
    cr_expect_eq (s_alerts.list [1].action_count, 1);
}

Test (alert_line, a_key_is_short_and_tells_long_ids_apart)
{
    char id [300] = "batch_open:", one [ALERT_KEY_SIZE], other [ALERT_KEY_SIZE];
    cr_expect_str_eq (alert_key ("full:a", one), "full:a");
    for (size_t at = 11; at < 280; at += 2)
        memcpy (id + at, "\xc3\xa4", 3);
    alert_key (id, one);
    id [279] = 0;
    cr_expect_str_neq (one, alert_key (id, other));
    cr_expect_eq ((uint8_t) strrchr (one, ':') [-1], 0xa4);
}

Test (alert_line, maintenance_explains_only_waits_at_its_place_and_in_its_time)
{
    s_mark ((alert_mark_t){.kind = "maintenance", .group = "g"});
    s_mark ((alert_mark_t){.kind = "maintenance", .group = "soon", .from = NOW + 1});
    s_mark ((alert_mark_t){.kind = "maintenance", .group = "over", .until = NOW});
    s_mark ((alert_mark_t){.kind = "maintenance", .alert = "worker:a"});
    s_add ("full", "g", 0);
    s_add ("dead", "g", 0);
    s_add ("put_off", "g", 0)->since_ms = 600000;
    s_add ("full", "soon", 0);
    s_add ("full", "over", 0);
    s_lose ("x", "a/1");
    s_lose ("y", "a/2");
    s_lose ("z", "b");
    cr_expect_str_eq (s_lines (), "no_worker:z dead:g full:over full:soon put_off:g "
                                  "worker_gone:a+2* full:g*");
}

Test (alert_line, a_line_is_not_silenced_by_the_maintenance_of_one_of_its_groups)
{
    s_mark ((alert_mark_t){.kind = "maintenance", .group = "x"});
    s_lose ("x", "a");
    s_lose ("y", "a");
    cr_expect_str_eq (s_lines (), "worker_gone:a+2");
}

Test (alert_line, seen_holds_for_the_last_part_but_not_for_new_trouble_or_other_groups)
{
    s_mark ((alert_mark_t){.kind = "seen", .alert = "worker_gone:a"});
    s_mark ((alert_mark_t){.kind = "seen", .alert = "dead:old", .group = "old"});
    s_mark ((alert_mark_t){.kind = "seen", .alert = "dead:new", .group = "new"});
    s_mark ((alert_mark_t){.kind = "seen", .alert = "full:theirs", .group = "mine"});
    s_lose ("x", "a");
    s_add ("dead", "old", 0)->since_ms = 70000;
    s_add ("dead", "new", 0)->since_ms = 1000;
    s_add ("full", "theirs", 0);
    cr_expect_str_eq (s_lines (), "dead:new full:theirs no_worker:x* dead:old*");
}

//  Returns the changes for the history as text: "-full:a +dead:b".

static const char *
s_changes (void)
{
    static char text [400];
    alert_change_t changes [ALERT_REPORTS];
    size_t count = alerts_changes (&s_alerts, changes), size = 0;
    text [0] = 0;
    for (size_t at = 0; at < count; at++)
        size += (size_t) snprintf (text + size, sizeof text - size, "%s%c%s", at ? " " : "",
                                   changes [at].began ? '+' : '-', changes [at].key);
    return text;
}

Test (alert_line, the_history_gets_only_changes_that_the_list_is_sure_of)
{
    s_mark ((alert_mark_t){.kind = "alert", .alert = "full:gone"});
    s_mark ((alert_mark_t){.kind = "alert", .alert = "worker_gone:a"});
    s_mark ((alert_mark_t){.kind = "alert", .alert = "of_a_later_version:x"});
    s_lose ("x", "a");
    s_add ("dead", "new", 1);
    s_add ("late", "g", 1);
    s_add ("paused", "g", 1);
    s_lines ();
    cr_expect_str_eq (s_changes (), "-full:gone +dead:new");
    s_alerts.young = true;
    cr_expect_str_eq (s_changes (), "+dead:new");
    s_alerts.hides = true;
    cr_expect_str_eq (s_changes (), "");
}

//  Shows groups that have lost one worker, and returns the changes that people are told of.

static const char *
s_tell (told_t *told, const char *groups, int64_t now)
{
    static char text [200];
    for (; *groups; groups++)
        s_lose ((char []){*groups, 0}, "w");
    s_lines ();
    told_take (told, &s_alerts, now);
    told_collect (told, now);
    text [0] = 0;
    for (size_t at = 0; at < told->count; at++) {
        if (told->rows [at].event != TOLD_NOTHING)
            snprintf (text + strlen (text), sizeof text - strlen (text), "%s %s;",
                      told_event_name (told->rows [at].event), told->rows [at].alert.id);
    }
    told_confirm (told, now);
    return text;
}

Test (alert_line, a_cause_is_told_once_while_its_line_grows_and_shrinks)
{
    told_t told = {.least = ALERT_WAITS};
    cr_expect_str_eq (s_tell (&told, "a", 1), "began no_worker:a;");
    cr_expect_str_eq (s_tell (&told, "abc", 2), "");
    cr_expect_str_eq (s_tell (&told, "abcdefghij", 3), "worse worker_gone:w;");
    cr_expect_str_eq (s_tell (&told, "j", 4), "");
    cr_expect_str_eq (s_tell (&told, "", 5), "ended no_worker:j;");
    told_clear (&told);
}

Test (alert_line, a_broker_that_has_forgotten_the_worker_tells_nothing_new)
{
    told_t told = {.least = ALERT_WAITS};
    cr_expect_str_eq (s_tell (&told, "ab", 1), "began worker_gone:w;");
    s_add ("no_worker", "a", 10);
    s_add ("no_worker", "b", 10);
    s_alerts.young = true;
    cr_expect_str_eq (s_tell (&told, "", 2), "");
    cr_expect_str_eq (s_tell (&told, "", 3), "ended no_worker:a;ended no_worker:b;");
    told_clear (&told);
}

Test (alert_line, an_alert_that_was_seen_is_told_if_it_gets_worse_or_the_mark_is_gone)
{
    told_t told = {.least = ALERT_WAITS};
    s_mark ((alert_mark_t){.kind = "seen", .alert = "worker_gone:w"});
    cr_expect_str_eq (s_tell (&told, "ab", 1), "");
    cr_expect_str_eq (s_tell (&told, "abcdefghijklmnopqrst", 2), "worse worker_gone:w;");
    cr_expect_str_eq (s_tell (&told, "ab", 3), "");
    s_alerts.mark_count = 0;
    cr_expect_str_eq (s_tell (&told, "ab", 4), "still worker_gone:w;");
    cr_expect_str_eq (s_tell (&told, "ab", 5), "");
    told_clear (&told);
}

Test (alert_line, a_time_of_day_is_the_next_one_also_when_clocks_change)
{
    int64_t at = 0, evening = 1774728000000;  //  2026-03-28 21:00 in central Europe
    setenv ("TZ", "CET-1CEST,M3.5.0,M10.5.0/3", 1);
    tzset ();
    cr_expect (typed_moment ("22:00", evening, &at) && at == evening + 3600000);
    cr_expect (typed_moment ("9:00", evening, &at) && at == evening + 11 * 3600000LL);
    cr_expect (typed_moment ("2026-03-28T21:01", 0, &at) && at == evening + 60000);
    cr_expect (typed_moment ("90m", evening, &at) && at == evening + 5400000);
    cr_expect_not (typed_moment ("9", evening, &at)
                   || typed_moment ("9:00x", evening, &at));
}
