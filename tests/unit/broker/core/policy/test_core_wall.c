//  test_core_wall: schedules follow the wall clock, even if it is changed
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/policy/own_clock.h"
#include "tests/sim/core_audit.h"
#include "tests/support/core_fixture.h"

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

TestSuite (core_wall, .init = s_begin, .fini = s_end);

//  Creates or changes a schedule that pushes tasks to the group "bread".

static void
s_set (const char *line, const char *missed)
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
    stint_write_text (&s_rig->header, "missed");
    stint_write_text (&s_rig->header, missed);
    rig_send (s_rig, client);
    rig_turn (s_rig);
    cr_assert (rig_hear (s_rig, client, STP_ACCEPTED));
}

static const timetable_row_t *
s_row (void)
{
    return &s_rig->core->timetable.rows.pool [1];
}

static uint64_t
s_tasks (void)
{
    return core_totals (s_rig->core).tasks;
}

//  Kills the broker when all journal blocks are durable, and restarts it after the given
//  time.

static void
s_down (int64_t span_ms)
{
    s_rig->now += span_ms;
    rig_crash (s_rig, s_rig->sealed);
    rig_turn (s_rig);
}

#define MINUTE ((int64_t) 60 * 1000)
#define HOUR (60 * MINUTE)

//  Tells the core the difference between the wall clock and its own time.

static void
s_tell_wall (int64_t ahead)
{
    stint_clocks_t clocks = {.boot = 7, .up = s_rig->now, .wall = s_rig->now + ahead};
    own_clock_tell (s_rig->core, s_rig->now, &clocks);
}

//  Sets the difference between the wall clock and the core's time.

static void
s_set_wall (int64_t ahead)
{
    s_tell_wall (ahead);
    rig_turn (s_rig);
}

//  Restarts the broker after the given time, and sets the wall clock before any schedule
//  can run.

static void
s_down_and_set (int64_t span_ms, int64_t ahead)
{
    s_rig->now += span_ms;
    rig_crash (s_rig, s_rig->sealed);
    s_tell_wall (0);
    s_set_wall (ahead);
}

//  Advances the time until the wall clock shows a time of day, in milliseconds.

static void
s_until (int64_t time_of_day)
{
    int64_t shown = (s_rig->now + s_rig->core->timetable.offset) % (24 * HOUR);
    rig_pass (s_rig, (time_of_day - shown + 24 * HOUR) % (24 * HOUR));
}

Test (core_wall, a_line_follows_the_wall_clock_when_that_is_set)
{
    static const int64_t steps [] = {5 * HOUR, -7 * HOUR, 30 * 24 * HOUR, 0};
    s_set ("30 7 * * *", "skip");
    s_until (9 * HOUR);
    uint64_t tasks = s_tasks ();
    for (size_t index = 0; index < sizeof steps / sizeof steps [0]; index++) {
        s_set_wall (steps [index]);
        s_until (7 * HOUR + 30 * MINUTE - 1);
        cr_assert_eq (s_tasks (), tasks);
        rig_pass (s_rig, 1);
        cr_assert_eq (s_tasks (), ++tasks, "step %zu", index);
        s_until (12 * HOUR);
    }
}

Test (core_wall, a_span_does_not_care_for_the_wall_clock)
{
    s_set ("@every 10s", "skip");
    for (int64_t run = 1; run < 6; run++) {
        s_set_wall (run % 2 ? run * HOUR : -run * HOUR);
        rig_pass (s_rig, 9999);
        cr_assert_eq (s_tasks (), (uint64_t) run - 1);
        rig_pass (s_rig, 1);
        cr_assert_eq (s_tasks (), (uint64_t) run);
    }
}

Test (core_wall, a_small_correction_of_the_clock_neither_repeats_nor_omits_a_run)
{
    s_set ("0 10 * * *", "skip");
    s_until (10 * HOUR);
    cr_assert_eq (s_tasks (), 1);
    s_set_wall (-2000);
    rig_pass (s_rig, 2000);
    cr_assert_eq (s_tasks (), 1);
    s_until (9 * HOUR + 59 * MINUTE);
    s_set_wall (HOUR);
    cr_assert_eq (s_tasks (), 2);
    s_set_wall (0);
    s_until (10 * HOUR);
    cr_assert_eq (s_tasks (), 2);
}

Test (core_wall, a_line_of_each_minute_goes_on_at_once_when_the_clock_is_set_back)
{
    s_set ("* * * * *", "skip");
    s_until (10 * HOUR);
    uint64_t before = s_row ()->state.runs + s_row ()->state.passed;
    s_set_wall (-2 * HOUR);
    rig_pass (s_rig, MINUTE);
    cr_assert_eq (s_row ()->state.runs + s_row ()->state.passed, before + 1);
}

Test (core_wall, a_start_with_a_wrong_clock_shifts_nothing)
{
    s_set_wall (0);
    s_set ("0 10 * * *", "once");
    s_until (8 * HOUR);
    uint64_t tasks = s_tasks ();
    s_down (MINUTE);
    s_set_wall (24 * 365 * HOUR);
    rig_pass (s_rig, MINUTE);
    s_down (MINUTE);
    s_set_wall (0);
    cr_assert_eq (s_tasks (), tasks);
    s_until (10 * HOUR - 1);
    cr_assert_eq (s_tasks (), tasks);
    rig_pass (s_rig, 1);
    cr_assert_eq (s_tasks (), tasks + 1);
}

Test (core_wall, a_line_does_not_run_before_the_wall_clock_shows_its_time)
{
    s_set ("0 0 * * *", "skip");
    s_until (12 * HOUR);
    uint64_t tasks = s_tasks ();
    s_set_wall (-60);
    s_until (24 * HOUR - 1);
    cr_assert_eq (s_tasks (), tasks);
    rig_pass (s_rig, 1);
    cr_assert_eq (s_tasks (), tasks + 1);
}

//  The wall clock was corrected after the restart. By the corrected time, the broker was
//  still down when the schedule was due for the last time.

Test (core_wall, a_run_that_was_missed_by_the_new_clock_is_skipped)
{
    s_set_wall (0);
    s_set ("* * * * *", "skip");
    s_until (10 * HOUR + MINUTE / 2);
    uint64_t runs = s_row ()->state.runs;
    s_down_and_set (5 * MINUTE, 2 * HOUR);
    cr_assert_eq (s_row ()->state.runs, runs);
    rig_pass (s_rig, MINUTE / 2 - 1);
    cr_assert_eq (s_row ()->state.runs, runs);
    rig_pass (s_rig, 1);
    cr_assert_eq (s_row ()->state.runs, runs + 1);
}

//  Shortly after the start of the broker, the wall clock is set forward past a time at
//  which a schedule was due. The schedule must then run immediately.

Test (core_wall, a_run_that_a_small_step_leaps_over_was_not_missed)
{
    s_set_wall (0);
    s_set ("0 10 * * *", "skip");
    s_until (9 * HOUR + 58 * MINUTE);
    uint64_t runs = s_row ()->state.runs;
    s_down_and_set (MINUTE, 5 * MINUTE);
    cr_assert_eq (s_row ()->state.runs, runs + 1);
}
