//  test_core_move: a schedule from another broker repeats and misses no run
//  SPDX-License-Identifier: MPL-2.0

#include "client/shared/print/answer.h"
#include "tests/sim/core_audit.h"
#include "tests/support/rig_query.h"

#include <criterion/criterion.h>

static rig_t *s_rig;

static void
s_begin (void)
{
    s_rig = rig_new (NULL);
}

static void
s_end (void)
{
    core_audit (s_rig->core);
    rig_destroy (&s_rig);
}

TestSuite (core_move, .init = s_begin, .fini = s_end);

//  Creates the schedule "rolls", which runs next at a time, and returns the answer.

static stp_command_t
s_move (const char *line, int64_t next)
{
    uint32_t client = rig_open (s_rig);
    rig_begin (s_rig, STP_SCHEDULE);
    rig_number (s_rig, 'r', 5);
    rig_text (s_rig, 'o', "set");
    rig_text (s_rig, 'n', "rolls");
    rig_text (s_rig, 'g', "bread");
    stint_wire_field (&s_rig->header, 'f');
    stint_write_map (&s_rig->header, 2);
    stint_write_text (&s_rig->header, "line");
    stint_write_text (&s_rig->header, line);
    stint_write_text (&s_rig->header, "next");
    stint_write_number (&s_rig->header, (uint64_t) next);
    rig_list (s_rig);
    rig_item (s_rig, STP_SCHEDULE, &(stint_item_t){.body = stint_bytes_of ("a roll")});
    rig_send (s_rig, client);
    rig_turn (s_rig);
    const rig_said_t *said;
    do {
        said = rig_hear (s_rig, client, 0);
        cr_assert (said);
    } while (said->reply.request != 5);
    return (stp_command_t) said->reply.command;
}

static const timetable_row_t *
s_row (void)
{
    return &s_rig->core->timetable.rows.pool [1];
}

//  Expects the number of runs so far, and the time of the next one.

static void
s_expect (uint64_t runs, int64_t next)
{
    cr_assert_eq (s_row ()->state.runs, runs);
    cr_assert_eq (s_row ()->next, next);
}

#define HOUR ((int64_t) 3600000)
#define DAY (24 * HOUR)

Test (core_move, a_run_that_the_other_broker_has_served_is_not_repeated)
{
    int64_t day = s_rig->now - s_rig->now % DAY + DAY;
    cr_assert_eq (s_move ("0 12 * * *", day + DAY * 3 / 2), STP_ACCEPTED);
    s_expect (0, day + DAY * 3 / 2);
    rig_pass (s_rig, day + DAY * 3 / 2 - 1 - s_rig->now);
    s_expect (0, day + DAY * 3 / 2);
    rig_crash (s_rig, s_rig->durable);
    s_expect (0, day + DAY * 3 / 2);
    rig_pass (s_rig, 1);
    s_expect (1, day + DAY * 5 / 2);
}

Test (core_move, a_run_that_no_broker_has_served_is_made_up_for)
{
    int64_t minute = s_rig->now - s_rig->now % 60000 + 60000;
    rig_pass (s_rig, minute + 500 - s_rig->now);
    cr_assert_eq (s_move ("* * * * *", minute), STP_ACCEPTED);
    s_expect (1, minute + 60000);
}

Test (core_move, an_interval_continues_in_its_rhythm)
{
    int64_t next = s_rig->now + 3000;
    cr_assert_eq (s_move ("@every 10s", next), STP_ACCEPTED);
    s_expect (0, next);
    rig_pass (s_rig, 3000);
    s_expect (1, next + 10000);
    rig_pass (s_rig, 10000);
    s_expect (2, next + 20000);
    //  The schedule exists, so its next run stays
    cr_assert_eq (s_move ("@every 10s", next + 5000), STP_ACCEPTED);
    s_expect (2, next + 20000);
}

Test (core_move, a_schedule_can_begin_paused)
{
    cr_assert_eq (s_move ("@every 10s", 0), STP_ACCEPTED);
    cr_assert_eq (s_row ()->state.paused, 1);
    rig_pass (s_rig, 60000);
    cr_assert_eq (s_row ()->state.runs, 0);
}

Test (core_move, a_time_that_no_schedule_can_have_is_refused_whatever_the_clock_shows)
{
    timetable_follow (&s_rig->core->timetable, -60000);
    cr_assert_eq (s_move ("@every 10s", INT64_MAX / 4), STP_ERROR);
    cr_assert_eq (s_move ("@every 10s", 1798165800000000), STP_ERROR);
}

//  A machine without a battery for its clock shows 1970 until its clock is set. The core's
//  time continues from there.

Test (core_move, a_schedule_moves_to_a_broker_that_began_before_its_clock_was_set)
{
    const int64_t born = 1798165800000 - s_rig->now;
    timetable_follow (&s_rig->core->timetable, born);
    cr_assert_eq (s_move ("@every 9h", born + 8 * HOUR), STP_ACCEPTED);
    s_expect (0, 8 * HOUR);
    rig_pass (s_rig, 8 * HOUR - s_rig->now);
    s_expect (1, 17 * HOUR);
    rig_crash (s_rig, s_rig->durable);
    s_expect (1, 17 * HOUR);
}

Test (core_move, a_run_from_before_the_time_of_the_new_broker_was_missed)
{
    timetable_follow (&s_rig->core->timetable, 1798165800000);
    cr_assert_eq (s_move ("@every 9h", 1798165800000 - HOUR), STP_ACCEPTED);
    s_expect (0, 9 * HOUR + 1);
    cr_assert_eq (s_row ()->state.passed, 1);
}

Test (core_move, only_the_answer_about_one_schedule_has_its_task)
{
    s_move ("@every 10s", 0);
    stint_bytes_t rows = answer_elements (
        rig_query (s_rig, rig_open (s_rig), "schedules", "", NULL, NULL), "schedules");
    cr_assert_eq (answer_value (answer_take (&rows), "push").size, 0);
}
