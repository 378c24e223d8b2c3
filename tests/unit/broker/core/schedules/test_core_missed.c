//  test_core_missed: schedules over restarts, new leaders and brokers that were cut off
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/policy/own_clock.h"
#include "tests/sim/core_audit.h"
#include "tests/support/core_fixture.h"

#include <criterion/criterion.h>

#define MINUTE ((int64_t) 60 * 1000)
#define HOUR (60 * MINUTE)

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

TestSuite (core_missed, .init = s_begin, .fini = s_end);

//  Creates a schedule that pushes tasks to the group "bread".

static void
s_set (const char *line, const char *missed)
{
    uint32_t client = rig_open (s_rig);
    rig_begin (s_rig, STP_SCHEDULE);
    rig_number (s_rig, 'r', 5);
    rig_text (s_rig, 'o', "set");
    rig_text (s_rig, 'n', line [0] == '@' ? "spans" : "lines");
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

//  Tells the core what the clocks of a machine show: its wall clock is `skew` ahead.

static void
s_tell_clocks (uint64_t boot, int64_t skew)
{
    stint_clocks_t clocks = {.boot = boot, .up = s_rig->now, .wall = s_rig->now + skew};
    own_clock_tell (s_rig->core, s_rig->now, &clocks);
}

//  Lets another machine lead after the given time, whose wall clock differs.

static void
s_change_leader (int64_t gap, uint64_t boot, int64_t skew)
{
    rig_turn (s_rig);
    s_rig->now += gap;
    rig_crash (s_rig, s_rig->sealed);
    s_tell_clocks (boot, skew);
    rig_turn (s_rig);
}

static uint64_t
s_tasks (void)
{
    return core_totals (s_rig->core).tasks;
}

//  Advances the time to some milliseconds before the next full hour.

static void
s_until_before_the_hour (int64_t span)
{
    int64_t shown = (s_rig->now + s_rig->core->timetable.offset) % HOUR;
    rig_pass (s_rig, (2 * HOUR - span - shown) % HOUR);
}

Test (core_missed, a_new_leader_omits_no_run_that_is_a_little_late)
{
    static const char *const ways [] = {"skip", "once", "all"};
    s_tell_clocks (1, 0);
    for (uint64_t way = 0; way < 3; way++) {
        s_set ("0 * * * *", ways [way]);
        s_until_before_the_hour (1000);
        uint64_t tasks = s_tasks ();
        s_change_leader (4000, way + 2, 0);
        cr_assert_eq (s_tasks (), tasks + 1, "%s", ways [way]);
        s_change_leader (4000, way + 3, 0);
        cr_assert_eq (s_tasks (), tasks + 1, "%s", ways [way]);
    }
}

Test (core_missed, a_long_time_without_a_leader_counts_as_missed)
{
    static const char *const ways [] = {"skip", "once", "all"};
    static const uint64_t made_up [] = {0, 1, 3};
    s_tell_clocks (1, 0);
    for (uint64_t way = 0; way < 3; way++) {
        s_set ("0 * * * *", ways [way]);
        s_until_before_the_hour (1000);
        uint64_t tasks = s_tasks ();
        s_change_leader (2 * HOUR + 5 * MINUTE, way + 2, 0);
        cr_assert_eq (s_tasks (), tasks + made_up [way], "%s", ways [way]);
    }
}

//  A restored store does not know which of these runs have had a task.

Test (core_missed, the_time_since_a_backup_counts_as_missed_after_its_restore)
{
    static const char *const ways [] = {"skip", "once", "all"};
    static const uint64_t made_up [] = {0, 1, 3};
    s_tell_clocks (1, 0);
    for (uint64_t way = 0; way < 3; way++) {
        s_set ("0 * * * *", ways [way]);
        s_until_before_the_hour (1000);
        uint64_t tasks = s_tasks ();
        s_rig->now += 2 * HOUR + 5 * MINUTE;
        rig_crash (s_rig, s_rig->sealed);
        core_begin_life (s_rig->core, s_rig->now, s_rig->now, CORE_RESTORED);
        core_stop (s_rig->core, s_rig->now, s_rig->effects);
        s_rig->effects->count = 0;
        rig_seal (s_rig);
        rig_commit (s_rig, s_rig->sealed);
        cr_assert_eq (s_tasks (), tasks);
        s_change_leader (MINUTE, way + 2, 0);
        cr_assert_eq (s_tasks (), tasks + made_up [way], "%s", ways [way]);
    }
}

//  The wall clocks of two machines are never quite the same. Each time still has one run,
//  whichever machine leads when it comes.

Test (core_missed, clocks_that_differ_neither_omit_nor_repeat_a_run)
{
    static const int64_t skews [] = {0, 1500, -2500, 30000, -29000, 200, 0};
    s_tell_clocks (1, 0);
    s_set ("0 * * * *", "skip");
    s_until_before_the_hour (HOUR / 2);
    uint64_t tasks = s_tasks ();
    for (uint64_t round = 0; round < 2 * sizeof skews / sizeof *skews; round++) {
        int64_t skew = skews [round % (sizeof skews / sizeof *skews)];
        s_until_before_the_hour (round % 2 ? 100 : 2000);
        s_change_leader (1400, round + 2, skew);
        rig_pass (s_rig, HOUR / 2);
        cr_assert_eq (s_tasks (), tasks + round + 1, "round %lu", round);
    }
}

//  The next broker does not know such a task, and pushes another one for the same time.

Test (core_missed, a_worker_gets_the_task_of_a_schedule_when_the_disk_has_it)
{
    s_set ("@every 10s", "all");
    uint32_t worker = rig_worker (s_rig, 1, 4);
    rig_pass (s_rig, 1);
    s_rig->keeps_up = false;
    for (int64_t passed = 0; passed < 10000; passed += 1000) {
        rig_beat (s_rig, worker);
        rig_pass (s_rig, 1000);
    }
    cr_assert_eq (s_tasks (), 1);
    rig_given_nothing (s_rig, worker);
    rig_seal (s_rig);
    rig_commit (s_rig, s_rig->sealed);
    rig_given (s_rig, worker, s_rig->core->timetable.rows.pool [1].state.task);
    s_rig->keeps_up = true;
}
