//  test_tally: tasks that wait are counted by step, and the first one is known
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/steps/tally.h"

#include <criterion/criterion.h>

static stint_slots_t s_slots;
static tallies_t s_it;

static void
s_begin (void)
{
    stint_slots_init (&s_slots, 1000, 1);
    stint_slots_reach (&s_slots, 1000);
    tallies_init (&s_it, &s_slots, 2);
}

static void
s_end (void)
{
    tallies_clear (&s_it);
    stint_slots_clear (&s_slots);
}

TestSuite (tally, .init = s_begin, .fini = s_end);

Test (tally, the_first_task_is_known_in_whatever_order_they_come)
{
    tallies_put (&s_it, 1, 1, TALLY_ENDLESS, 7, 300);
    tallies_put (&s_it, 1, 2, TALLY_ENDLESS, 7, 100);
    tallies_put (&s_it, 1, 3, TALLY_ENDLESS, 7, 200);
    tallies_put (&s_it, 1, 4, TALLY_MESSAGE, 7, 50);
    tallies_put (&s_it, 2, 5, TALLY_ENDLESS, 7, 50);
    const tally_t *tally = tallies_of (&s_it, 1);
    cr_expect_eq (tally->tasks.count, 3);
    cr_expect_eq (tallies_since (&s_it, tally), 100);
    tallies_take (&s_it, 1, 2);
    tallies_take (&s_it, 1, 2);
    cr_expect_null (tallies_of (&s_it, 2));
    cr_expect_eq (tallies_since (&s_it, tally), 200);
}

Test (tally, any_number_of_names_needs_few_tallies)
{
    uint32_t tasks = 0, tallies = 0;
    for (uint32_t task = 1; task <= 1000; task++)
        tallies_put (&s_it, 1, task, task % 2 ? TALLY_TIME : TALLY_ENDLESS, task, task);
    for (const tally_t *tally = NULL; (tally = tallies_next (&s_it, 1, tally)); tallies++)
        tasks += tally->tasks.count;
    cr_expect_eq (tasks, 1000);
    cr_expect_eq (tallies, TALLIES_OF_GROUP + 2);
    cr_expect_eq (tallies_of (&s_it, 1000)->kind, TALLY_ENDLESS);
    for (uint32_t task = 1; task <= 1000; task++)
        tallies_take (&s_it, 1, task);
    cr_expect_null (tallies_next (&s_it, 1, NULL));
}
