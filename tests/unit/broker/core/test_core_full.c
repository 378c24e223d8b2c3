//  test_core_full: what the broker reports of refused pushes and missed runs
//  SPDX-License-Identifier: MPL-2.0

#include "client/shared/print/answer.h"
#include "tests/support/rig_query.h"

#include <criterion/criterion.h>

static rig_t *s_rig;
static uint32_t s_client;
static char s_text [80];

static void
s_begin (void)
{
    s_rig = rig_new (NULL);
    s_client = rig_open (s_rig);
}

static void
s_end (void)
{
    core_audit (s_rig->core);
    rig_destroy (&s_rig);
}

TestSuite (core_full, .init = s_begin, .fini = s_end);

//  Returns the first row of a query. A new client asks, because a silent one may be lost.

static stint_bytes_t
s_row (const char *what)
{
    s_client = rig_open (s_rig);
    stint_bytes_t rows =
        answer_elements (rig_query (s_rig, s_client, what, "", NULL, NULL), what);
    return answer_take (&rows);
}

Test (core_full, a_refused_push_is_reported_until_one_is_accepted)
{
    rig_push (s_rig, s_client, "bread", 1, 1, "flour");
    cr_assert_not (answer_has_number (s_row ("groups"), "full"));
    rig_set (s_rig, s_client, "bread", "max_tasks", 1);
    rig_push (s_rig, s_client, "bread", 2, 1, "flour");
    rig_pass (s_rig, 2000);
    cr_assert_geq (answer_number (s_row ("groups"), "full"), 2000);
    cr_assert_str_eq (answer_text (s_row ("groups"), "full_of", s_text, sizeof s_text),
                      "max_tasks");
    rig_set (s_rig, s_client, "bread", "max_tasks", 9);
    cr_assert_not (answer_has_number (s_row ("groups"), "full"));
    rig_set (s_rig, s_client, "bread", "max_bytes", 9);
    rig_push (s_rig, s_client, "bread", 2, 1, "flour");
    cr_assert_str_eq (answer_text (s_row ("groups"), "full_of", s_text, sizeof s_text),
                      "max_bytes");
    rig_set (s_rig, s_client, "bread", "max_bytes", 600);
    rig_push (s_rig, s_client, "bread", 2, 1, "flour");
    cr_assert_not (answer_has_number (s_row ("groups"), "full"));
}

//  Sends a SCHEDULE without a task: a line for `set`, otherwise null.

static void
s_schedule (const char *operation, const char *line)
{
    rig_begin (s_rig, STP_SCHEDULE);
    rig_number (s_rig, 'r', 5);
    rig_text (s_rig, 'o', operation);
    rig_text (s_rig, 'n', "rolls");
    rig_text (s_rig, 'g', "bread");
    stint_wire_field (&s_rig->header, 'f');
    stint_write_map (&s_rig->header, line ? 1 : 0);
    if (line) {
        stint_write_text (&s_rig->header, "line");
        stint_write_text (&s_rig->header, line);
    }
    rig_send (s_rig, s_client);
    rig_turn (s_rig);
}

Test (core_full, a_schedule_that_waits_for_room_is_reported_until_it_has_pushed_its_task)
{
    rig_push (s_rig, s_client, "bread", 1, 1, "flour");
    rig_set (s_rig, s_client, "bread", "max_tasks", 1);
    s_schedule ("set", "@every 25s");
    rig_pass (s_rig, 20000);
    cr_assert_not (answer_has_number (s_row ("groups"), "full"));
    rig_pass (s_rig, 10000);
    cr_assert_lt (answer_number (s_row ("groups"), "full"), 2000);
    cr_assert_str_eq (answer_text (s_row ("groups"), "full_of", s_text, sizeof s_text),
                      "max_tasks");
    rig_ask (s_rig, s_client, STP_CANCEL, "i", 1, 0, 0);
    rig_pass (s_rig, 2000);
    cr_assert_eq (answer_number (s_row ("schedules"), "runs"), 1);
    cr_assert_not (answer_has_number (s_row ("groups"), "full"));
}

//  Stops the broker for a minute, and lets it run for two seconds.

static void
s_miss (void)
{
    s_rig->now += 60000;
    rig_crash (s_rig, s_rig->sealed);
    s_client = rig_open (s_rig);
    rig_pass (s_rig, 2000);
}

Test (core_full, a_missed_run_is_reported_until_the_next_one_or_until_somebody_knows)
{
    s_schedule ("set", "@every 25s");
    cr_assert_eq (answer_number (s_row ("schedules"), "missed_at"), 0);
    s_miss ();
    cr_assert_eq (answer_number (s_row ("schedules"), "passed"), 2);
    cr_assert_gt (answer_number (s_row ("schedules"), "missed_at"), 0);
    rig_pass (s_rig, 25000);
    cr_assert_eq (answer_number (s_row ("schedules"), "missed_at"), 0);
    s_miss ();
    cr_assert_gt (answer_number (s_row ("schedules"), "missed_at"), 0);
    s_schedule ("resume", NULL);
    cr_assert_eq (answer_number (s_row ("schedules"), "missed_at"), 0);
}
