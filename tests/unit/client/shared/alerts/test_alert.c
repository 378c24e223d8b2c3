//  Tests of alerts: sentences, quoted commands, and the alerts of a group
//  SPDX-License-Identifier: MPL-2.0

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "client/shared/alerts/alert_dead.h"
#include "client/shared/alerts/alert_group.h"
#include "client/shared/alerts/alert_order.h"
#include "client/shared/alerts/alert_row.h"
#include "common/proto/stint_pack.h"

static alerts_t s_alerts;
static stint_writer_t s_writer;

static void
s_end (void)
{
    alerts_clear (&s_alerts);
    stint_writer_clear (&s_writer);
}

TestSuite (alert, .fini = s_end);

Test (alert, words_are_quoted_for_a_shell)
{
    static const char *const words [][2] = {{"mail", "mail"},
                                            {"exit #: no", "'exit #: no'"},
                                            {"", "''"},
                                            {"it's", "'it'\\''s'"},
                                            {"$(x) `y` \\", "'$(x) `y` \\'"},
                                            {"a\n'b\\", "$'a\\012\\'b\\\\'"}};
    char text [ALERT_TEXT_SIZE];
    for (size_t at = 0; at < sizeof words / sizeof words [0]; at++)
        cr_expect_str_eq (alert_quote (words [at][0], text), words [at][1]);
}

Test (alert, a_word_that_has_no_room_is_never_cut)
{
    char text [ALERT_TEXT_SIZE];
    char word [2 * ALERT_TEXT_SIZE];
    memset (word, '\'', sizeof word);
    word [sizeof word - 1] = 0;
    cr_expect_str_eq (alert_quote (word, text), "");
    word [250] = 0;
    cr_expect_eq (strlen (alert_quote (word, text)), 250 * 4 + 2);
}

Test (alert, text_of_users_cannot_control_a_terminal)
{
    alert_t *alert = alert_add (&s_alerts, "held_back", ALERT_WAITS, "a\033[2Jb");
    alert_say (alert, "worker %s fails", "a\033[2J\tb");
    cr_expect_str_eq (alert->id, "held_back:a?[2Jb");
    cr_expect_str_eq (alert->text, "worker a?[2J?b fails");
}

Test (alert, the_worst_come_first_and_deleted_ones_are_gone)
{
    alert_add (&s_alerts, "full", ALERT_WAITS, "b");
    alert_add (&s_alerts, "full", ALERT_NONE, "c");
    alert_add (&s_alerts, "full", ALERT_WAITS, "a");
    alert_add (&s_alerts, "dead", ALERT_FAILS, "z");
    alerts_sort (&s_alerts);
    cr_assert_eq (s_alerts.count, 3);
    cr_expect_str_eq (s_alerts.list [0].id, "dead:z");
    cr_expect_str_eq (s_alerts.list [1].id, "full:a");
    cr_expect_str_eq (s_alerts.list [2].id, "full:b");
}

//  The fields of a group that the broker reports; all others are 0.

typedef struct {
    const char *name;
    uint64_t value;
} s_field_t;

//  Writes a row of an answer, with two names and these fields.

static stint_bytes_t
s_row (const char *name, const char *value, const s_field_t *fields)
{
    uint32_t count = 0;
    while (fields [count].name)
        count++;
    s_writer.size = 0;
    stint_write_map (&s_writer, count + 2);
    stint_write_text (&s_writer, "group");
    stint_write_text (&s_writer, "g");
    stint_write_text (&s_writer, name);
    stint_write_text (&s_writer, value);
    for (uint32_t at = 0; at < count; at++) {
        stint_write_text (&s_writer, fields [at].name);
        stint_write_number (&s_writer, fields [at].value);
    }
    return stint_writer_bytes (&s_writer);
}

//  Returns the alerts of a group as text: "1 no_worker:g, 2 dead:g".

static const char *
s_look (const s_field_t *fields, uint64_t uptime)
{
    static char text [400];
    alerts_begin (&s_alerts);
    alert_group (&s_alerts, s_row ("paused_by", "", fields), uptime);
    alerts_sort (&s_alerts);
    text [0] = 0;
    for (size_t at = 0; at < s_alerts.count; at++)
        snprintf (text + strlen (text), sizeof text - strlen (text), "%s%d %s",
                  at > 0 ? ", " : "", s_alerts.list [at].severity, s_alerts.list [at].id);
    return text;
}

#define LOOK(uptime, ...) s_look ((s_field_t []){__VA_ARGS__, {NULL, 0}}, uptime)

Test (alert, a_group_is_quiet_while_its_worker_restarts)
{
    cr_expect_str_eq (LOOK (UINT64_MAX, {"ready", 5}, {"oldest", ALERT_WAIT_MS - 1}), "");
    cr_expect_str_eq (LOOK (ALERT_WAIT_MS - 1, {"ready", 5}, {"oldest", 9000000}), "");
    cr_expect_str_eq (LOOK (UINT64_MAX, {"ready", 5}, {"oldest", ALERT_WAIT_MS}),
                      "1 no_worker:g");
}

Test (alert, a_backlog_at_busy_workers_is_an_alert_only_on_request)
{
    s_field_t busy [] = {{"ready", 9}, {"oldest", 60000}, {"workers", 1},
                         {"slots", 2}, {"running", 2},    {NULL, 0}};
    cr_expect_str_eq (s_look (busy, UINT64_MAX), "");
    s_alerts.late_ms = 60000;
    cr_expect_str_eq (s_look (busy, UINT64_MAX), "1 late:g");
}

Test (alert, a_paused_group_is_one_alert)
{
    cr_expect_str_eq (LOOK (UINT64_MAX, {"ready", 5}, {"oldest", 9000000}, {"paused", 1}),
                      "0 paused:g");
    cr_expect_str_eq (LOOK (UINT64_MAX, {"draining", 1}), "0 draining:g");
}

Test (alert, attempts_that_keep_failing_are_an_alert_after_half_a_minute)
{
    cr_expect_str_eq (LOOK (UINT64_MAX, {"retrying", 20}), "");
    cr_expect_str_eq (LOOK (UINT64_MAX, {"failing", 300}, {"failing_for", 29999}), "");
    cr_expect_str_eq (
        LOOK (UINT64_MAX, {"failing", 300}, {"failing_done", 2}, {"failing_for", 30000}),
        "2 failing:g");
    cr_expect_str_eq (
        s_alerts.list [0].text,
        "tasks of \"g\" keep failing (300 attempts failed and 2 succeeded in 30 s)");
    cr_expect_str_eq (LOOK (UINT64_MAX, {"failing_for", 30000}, {"paused", 1}),
                      "0 paused:g");
}

Test (alert, tasks_that_are_put_off_are_an_alert_after_the_time_that_the_group_allows)
{
    cr_expect_str_eq (LOOK (UINT64_MAX, {"put_off", 2}, {"put_off_for", 60000}), "");
    cr_expect_str_eq (LOOK (UINT64_MAX, {"put_off", 2}, {"put_off_for", 60000},
                            {"put_off_over", 1}, {"put_off_task", 7}),
                      "1 put_off:g");
    cr_expect_str_eq (
        s_alerts.list [0].text,
        "2 tasks of \"g\" have been deferred repeatedly, the first one for 1 min");
    cr_expect_str_eq (s_alerts.list [0].advice, "stint show 7");
    cr_expect_str_eq (LOOK (UINT64_MAX, {"put_off_over", 1}, {"paused", 1}), "0 paused:g");
}

Test (alert, a_message_that_does_not_come_is_an_alert_after_that_time_too)
{
    cr_expect_str_eq (LOOK (UINT64_MAX, {"unanswered", 2}, {"unanswered_for", 60000}), "");
    cr_expect_str_eq (LOOK (UINT64_MAX, {"unanswered", 2}, {"unanswered_for", 5000},
                            {"unanswered_over", 1}),
                      "1 unanswered:g");
    cr_expect_str_eq (s_alerts.list [0].text,
                      "2 tasks of \"g\" wait for a message without a "
                      "limit, the first one for 5.0 s");
    cr_expect_str_eq (s_alerts.list [0].advice, "stint explain g");
}

//  Returns the alerts of a group whose longest task has run for so long.

static const char *
s_look_slow (uint64_t ran, uint64_t usual, uint64_t most, uint64_t count)
{
    return LOOK (UINT64_MAX, {"longest_task", 7}, {"longest_ran", ran}, {"usual", usual},
                 {"usual_most", most}, {"usual_count", count});
}

Test (alert, a_task_is_slow_only_far_beyond_all_that_its_group_knows)
{
    cr_expect_str_eq (s_look_slow (60000, 1000, 2000, 5), "1 slow:g");
    cr_expect_str_eq (s_look_slow (60000, 1000, 2000, 4), "");
    cr_expect_str_eq (s_look_slow (60000, 6000, 6000, 5), "");
    cr_expect_str_eq (s_look_slow (60000, 1000, 30000, 5), "");
    cr_expect_str_eq (s_look_slow (ALERT_WAIT_MS - 1, 1, 1, 5), "");
}

Test (alert, ended_tasks_do_not_fill_a_group)
{
    cr_expect_str_eq (LOOK (UINT64_MAX, {"max_tasks", 5}, {"delayed", 4}, {"done", 9}), "");
    cr_expect_str_eq (LOOK (UINT64_MAX, {"max_tasks", 5}, {"delayed", 4}, {"running", 1}),
                      "1 full:g");
    cr_expect_str_eq (s_alerts.list [0].advice, "stint group set g max_tasks=10");
}

//  Expects that a row is an alert with this sentence and this command.

static void
s_expect (void (*take) (alerts_t *self, stint_bytes_t row), stint_bytes_t row,
          const char *text, const char *advice)
{
    alerts_begin (&s_alerts);
    take (&s_alerts, row);
    cr_assert_eq (s_alerts.count, *text != 0, "%s", text);
    if (!*text)
        return;
    cr_expect_str_eq (s_alerts.list [0].text, text);
    cr_expect_str_eq (s_alerts.list [0].advice, advice);
}

#define ROW(name, value, ...) s_row (name, value, (s_field_t []){__VA_ARGS__, {NULL, 0}})

Test (alert, a_schedule_that_is_paused_or_has_missed_a_run_is_an_alert)
{
    s_expect (alert_schedule, ROW ("schedule", "s", {"paused", 0}), "", "");
    s_expect (alert_schedule, ROW ("schedule", "s", {"paused", 1}, {"missed_at", 5000}),
              "schedule \"s\" is paused and pushes no tasks", "stint schedule resume s");
    s_expect (alert_schedule, ROW ("schedule", "s", {"missed_at", 5000}),
              "schedule \"s\" has missed a run and pushed no task for it, 5.0 s ago; to "
              "dismiss this, resume it",
              "stint schedule resume s");
}

Test (alert, a_batch_for_whose_end_tasks_wait_must_be_sealed)
{
    s_expect (alert_batch, ROW ("name", "b", {"waiters", 2}, {"quiet", 599999}), "", "");
    s_expect (alert_batch, ROW ("name", "b", {"waiters", 0}, {"quiet", 600000}), "", "");
    s_expect (alert_batch,
              ROW ("name", "b", {"waiters", 2}, {"quiet", 600000}, {"sealed", 1}), "", "");
    s_expect (alert_batch,
              ROW ("name", "b", {"waiters", 2}, {"quiet", 600000}, {"pushed", 1}), "", "");
    s_expect (
        alert_batch, ROW ("name", "b", {"waiters", 2}, {"quiet", 600000}),
        "2 tasks wait for the end of batch \"g/b\", which is not sealed: for 10 min 0 s, "
        "none of its tasks has ended and none is left",
        "stint batch seal g/b");
}

Test (alert, a_kind_with_many_alerts_does_not_hide_others)
{
    for (int count = 0; count < 500; count++) {
        char name [8];
        snprintf (name, sizeof name, "g%d", count);
        alert_dead (&s_alerts, name, 1);
    }
    alert_add (&s_alerts, "disk_full", ALERT_FAILS, "");
    alert_add (&s_alerts, "full", ALERT_WAITS, "a");
    alerts_sort (&s_alerts);
    cr_expect_str_eq (s_alerts.list [0].kind, "disk_full");
    cr_expect_str_eq (s_alerts.list [ALERT_TURN].kind, "dead");
    cr_expect_str_eq (s_alerts.list [ALERT_TURN + 1].kind, "full");
}

Test (alert, an_all_clear_says_what_it_is_about)
{
    cr_expect_str_eq (alerts_all_clear (&s_alerts), "no active alerts");
    s_alerts.young = true;
    cr_expect_str_eq (alerts_all_clear (&s_alerts),
                      "no active alerts so far; the broker has just started");
    s_alerts.hides = true;
    cr_expect_str_eq (alerts_all_clear (&s_alerts),
                      "no active alerts among the tasks that this key may see");
    s_alerts.unread = "batches";
    cr_expect_str_eq (alerts_all_clear (&s_alerts),
                      "no alerts found, but the broker holds too much to check everything");
    alerts_begin (&s_alerts);
    cr_expect_str_eq (alerts_all_clear (&s_alerts), "no active alerts");
}
