//  test_clock: the broker's clock, and the detection of stalls
//  SPDX-License-Identifier: MPL-2.0

#include "common/os/stint_clock.h"

#include <criterion/criterion.h>

Test (clock, begins_with_the_clocks_of_the_machine_and_runs_with_its_offset)
{
    stint_clock_t clock;
    stint_clocks_t clocks = stint_clock_begin (&clock);
    cr_assert_neq (clocks.boot, 0);
    cr_assert_gt (clocks.up, 0);
    cr_assert_gt (clocks.wall, clocks.up);
    clock.offset = 1000000;
    stint_clocks_t later;
    int64_t now = stint_clock_read (&clock, &later);
    cr_assert_eq (now, later.up + 1000000);
    cr_assert_eq (later.boot, clocks.boot);
    cr_assert_geq (stint_clock_now (&clock), now);
}

Test (clock, a_turn_that_begins_in_time_is_no_stall)
{
    cr_assert_eq (stint_clock_stalled (100, 110, 9000, 8999), 0);
    cr_assert_eq (stint_clock_stalled (100, 110, 9000, 9400), 0);
    cr_assert_eq (stint_clock_stalled (100, 600, 9000, 700), 0);
}

Test (clock, a_turn_that_took_long_is_a_stall)
{
    cr_assert_eq (stint_clock_stalled (100, 3100, 9000, 8000), 3000);
}

//  A worker's lease ends at 3000, and the broker is suspended from 2300 to 5000. A
//  message that the worker sent at 2500 may still wait, behind more messages than the
//  broker handles in one turn. If the broker ignored only the time after 3000, the lease
//  would end at 5000, and the worker would count as lost.

Test (clock, who_wakes_too_late_may_have_stood_still_all_the_time)
{
    int64_t lease_until = 3000;
    lease_until += stint_clock_stalled (2290, 2300, lease_until, 5000);
    cr_assert_gt (lease_until, 5000);
    cr_assert_eq (lease_until - 5000, 3000 - 2290);
}
