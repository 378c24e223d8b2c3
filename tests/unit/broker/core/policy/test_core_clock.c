//  test_core_clock: the core's time continues after restarts, independent of the wall clock
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/policy/own_clock.h"
#include "tests/sim/core_audit.h"
#include "tests/support/core_fixture.h"

#include <criterion/criterion.h>

#define HOUR ((int64_t) 3600 * 1000)

static rig_t *s_rig;
static stint_clocks_t s_clocks;

static void
s_begin (void)
{
    s_rig = rig_new (NULL);
    s_clocks = (stint_clocks_t){.boot = 7, .up = 5000, .wall = s_rig->now};
    own_clock_tell (s_rig->core, s_rig->now, &s_clocks);
}

static void
s_end (void)
{
    core_audit (s_rig->core);
    rig_destroy (&s_rig);
}

TestSuite (core_clock, .init = s_begin, .fini = s_end);

//  Kills the broker when its last journal block is durable, and restarts it after the
//  given time. Returns the time on the clock of the new broker.

static int64_t
s_resume (int64_t down_ms, int64_t wall_step, bool new_boot)
{
    rig_turn (s_rig);
    rig_seal (s_rig);
    rig_commit (s_rig, s_rig->sealed);
    rig_crash (s_rig, s_rig->sealed);
    s_clocks.wall += down_ms + wall_step;
    s_clocks.up = new_boot ? 100 : s_clocks.up + down_ms;
    s_clocks.boot += new_boot;
    return own_clock_resume (s_rig->core, &s_clocks, 0);
}

Test (core_clock, downtime_is_known_exactly_until_the_machine_starts_anew)
{
    int64_t now = s_rig->now;
    cr_assert_eq (s_resume (5000, 0, false), now + 5000);
    cr_assert_eq (s_resume (5000, 72 * HOUR, false), now + 10000);
    cr_assert_eq (s_resume (5000, -99 * HOUR, false), now + 15000);
}

Test (core_clock, downtime_is_taken_from_the_wall_clock_after_a_new_start_of_the_machine)
{
    int64_t now = s_rig->now;
    cr_assert_eq (s_resume (2 * HOUR, 0, true), now + 2 * HOUR);
}

Test (core_clock, a_wall_clock_that_was_always_wrong_tells_the_same_downtime)
{
    int64_t now = s_rig->now;
    s_clocks.wall += 5 * HOUR;
    own_clock_tell (s_rig->core, now, &s_clocks);
    cr_assert_eq (s_resume (2 * HOUR, 0, true), now + 2 * HOUR);
}

Test (core_clock, time_never_goes_behind_the_journal)
{
    int64_t now = s_rig->now;
    rig_pass (s_rig, 4000);
    cr_assert_eq (s_resume (0, -9 * HOUR, true), now + 4001);
}

Test (core_clock, a_journal_of_an_older_version_goes_on_by_the_wall_clock)
{
    rig_destroy (&s_rig);
    s_rig = rig_new (NULL);
    int64_t now = s_rig->now;
    rig_push (s_rig, rig_open (s_rig), "bread", 1, 1, "a roll");
    cr_assert_eq (s_resume (HOUR, 0, false), now + HOUR);
}

Test (core_clock, readings_are_written_only_when_a_clock_was_set)
{
    uint64_t live = journal_totals (core_journal (s_rig->core)).waiting;
    for (int turn = 0; turn < 100; turn++) {
        s_clocks.wall += 1000 + turn % 3;
        s_clocks.up += 1000;
        s_rig->now += 1000;
        own_clock_tell (s_rig->core, s_rig->now, &s_clocks);
    }
    cr_assert_eq (journal_totals (core_journal (s_rig->core)).waiting, live);
    s_clocks.wall -= HOUR;
    own_clock_tell (s_rig->core, s_rig->now, &s_clocks);
    cr_assert_gt (journal_totals (core_journal (s_rig->core)).waiting, live);
}

Test (core_clock, readings_survive_what_is_copied_forward)
{
    int64_t now = s_rig->now;
    uint32_t client = rig_open (s_rig);
    rig_seal (s_rig);
    uint64_t block = s_rig->sealed;
    s_rig->slack = 0;
    journal_set_slack (core_journal (s_rig->core), 0);
    for (uint64_t count = 0; count < 100 && s_rig->trimmed < block; count++)
        rig_set (s_rig, client, "bread", "backoff", count + 1);
    cr_assert_geq (s_rig->trimmed, block);
    cr_assert_eq (s_resume (5000, 72 * HOUR, false), now + 5000);
}
