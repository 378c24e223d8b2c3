//  test_demand: the number of slots that a backlog needs to be completed in time
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/state/demand.h"

#include <criterion/criterion.h>

#define GOAL 10000

//  Returns the statistics that the core has after the given number of attempts, which had
//  equal durations, ran one after another, and have just ended.

static demand_t
s_known (uint32_t count, int64_t ran_ms, int64_t now)
{
    demand_t demand = {0};
    demand_begin (&demand, now - count * ran_ms);
    while (count > 0) {
        demand_end (&demand, now - count * ran_ms, now - (count - 1) * ran_ms);
        count--;
    }
    return demand;
}

Test (demand, tasks_that_nobody_knows_ask_for_a_slot_each)
{
    demand_t demand = {0};
    cr_assert_eq (demand_slots (&demand, 0, 0, GOAL, 5000), 0);
    cr_assert_eq (demand_slots (&demand, 1, 0, GOAL, 5000), 1);
    cr_assert_eq (demand_slots (&demand, 4000000, 0, GOAL, 5000), 4000000);
}

Test (demand, tasks_ask_for_their_time_divided_by_the_goal)
{
    demand_t demand = s_known (5, 100, 5000);
    cr_assert_eq (demand_slots (&demand, 0, 0, GOAL, 5000), 0);
    cr_assert_eq (demand_slots (&demand, 1, 0, GOAL, 5000), 1);
    cr_assert_eq (demand_slots (&demand, 100, 0, GOAL, 5000), 1);
    cr_assert_eq (demand_slots (&demand, 101, 0, GOAL, 5000), 2);
    cr_assert_eq (demand_slots (&demand, 4000000, 0, GOAL, 5000), 40000);
}

Test (demand, a_few_long_tasks_do_not_ask_for_many_slots)
{
    demand_t demand = s_known (5, 3600000, 90000000);
    cr_assert_eq (demand_slots (&demand, 3, 0, GOAL, 90000000), 3);
    demand = s_known (5, 0, 5000);
    cr_assert_eq (demand_slots (&demand, 4000000, 0, GOAL, 5000), 1, "they take no time");
}

Test (demand, tasks_that_take_longer_than_they_did_are_noticed_before_they_end)
{
    demand_t demand = s_known (40, 10, 5000);
    demand_begin (&demand, 5000);
    cr_assert_eq (demand_slots (&demand, 100, 1, GOAL, 5000), 1);
    cr_assert_eq (demand_slots (&demand, 100, 1, GOAL, 6000), 10);
    cr_assert_eq (demand_slots (&demand, 100, 1, GOAL, 15000), 100);
    cr_assert_eq (demand_slots (&demand, 100, 0, GOAL, 15000), 1, "nothing runs");
}

Test (demand, the_mean_follows_the_last_attempts)
{
    demand_t demand = s_known (1000, 1000, 9000000);
    cr_assert_float_eq (demand.mean_ms, 1000, 1e-6);
    for (int count = 0; count < 5 * DEMAND_KNOWN; count++)
        demand_end (&demand, 9000000, 9000010);
    cr_assert (demand.mean_ms > 10 && demand.mean_ms < 20);
}

//  Starts tasks ten times a second for some seconds, and returns the time after that. The
//  backlog changes by `growth` each time.

static int64_t
s_run (demand_t *demand, int64_t now, int seconds, uint32_t count, int32_t growth)
{
    for (int64_t until = now + seconds * 1000; now < until; now += 100)
        demand_start (demand, count, demand->flow.ready + (uint32_t) growth, 100, GOAL,
                      now);
    return now;
}

Test (demand, a_steady_flow_needs_its_rate_times_its_duration_plus_its_backlog)
{
    demand_t demand = s_known (5, 500, 5000);
    int64_t now = s_run (&demand, 5000, 3, 4, 0);
    cr_assert_eq (demand_with_flow (&demand, 0, 0, GOAL, now), 20);
    cr_assert_eq (demand_with_flow (&demand, 60, 0, GOAL, now), 23);
}

Test (demand, the_flow_outlasts_a_short_gap_but_not_a_long_one)
{
    demand_t demand = s_known (5, 500, 5000);
    int64_t now = s_run (&demand, 5000, 5, 4, 0);
    cr_assert_eq (demand_with_flow (&demand, 0, 0, GOAL, now + 2999), 20);
    cr_assert_eq (demand_with_flow (&demand, 0, 0, GOAL, now + 3000), 0);
    now = s_run (&demand, now + 86400000, 2, 4, 0);
    cr_assert_eq (demand_with_flow (&demand, 0, 0, GOAL, now), 0);
}

Test (demand, a_burst_that_is_worked_off_is_no_flow)
{
    demand_t demand = s_known (5, 500, 5000);
    demand_start (&demand, 1, 1000, 1, GOAL, 5000);
    int64_t now = s_run (&demand, 5000, 10, 4, -4);
    cr_assert_eq (demand_with_flow (&demand, 600, 0, GOAL, now), 30);
}

Test (demand, the_flow_is_at_most_the_slots_that_were_in_use)
{
    demand_t demand = s_known (5, 3600000, 90000000);
    int64_t now = s_run (&demand, 90000000, 30, 1, 0);
    cr_assert_eq (demand_with_flow (&demand, 0, 0, GOAL, now), 100);
}
