//  test_victim: a limit of the broker costs the group that uses most its ended tasks
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/policy/evictable.h"
#include "broker/core/policy/needed.h"
#include "tests/support/core_fixture.h"

#include <criterion/criterion.h>
#include <stdio.h>

#define TASKS 300     //  The limit of the broker
#define BATCHES 4608  //  Many more than a search for a batch looks at

static rig_t *s_rig;
static uint32_t s_client;
static uint64_t s_pushed;

static void
s_begin (void)
{
    state_limits_t limits = rig_limits ();
    limits.tasks = TASKS;
    limits.groups = 200;
    limits.batches = BATCHES;
    limits.liveness = 100000;
    s_rig = rig_new (&limits);
    s_rig->never_crashes = true;
    s_client = rig_open (s_rig);
}

static void
s_end (void)
{
    core_audit (s_rig->core);
    rig_destroy (&s_rig);
}

TestSuite (victim, .init = s_begin, .fini = s_end);

static void
s_push (const char *group, uint32_t count)
{
    rig_deaf (s_rig);
    rig_push (s_rig, s_client, group, s_pushed + 1, count, "flour");
    cr_assert (rig_hear (s_rig, s_client, STP_ACCEPTED));
    s_pushed += count;
}

static void
s_end_tasks (const char *group, uint32_t count)
{
    s_push (group, count);
    for (uint64_t id = s_pushed - count + 1; id <= s_pushed; id++)
        rig_ask (s_rig, s_client, STP_CANCEL, "i", id, 0, 0);
    rig_pass (s_rig, EVICTABLE_FRESH_MS);
}

static uint32_t
s_count_ended (const char *group)
{
    uint32_t slot = groups_find (&s_rig->core->groups, stint_bytes_of (group));
    return group_ended (row_group (s_rig->core, slot));
}

Test (victim, a_busy_group_leaves_a_hundred_quiet_ones_their_only_tasks)
{
    for (int index = 0; index < 100; index++) {
        char name [16];
        snprintf (name, sizeof name, "shop-%d", index);
        s_end_tasks (name, 1);
    }
    for (int round = 0; round < 30; round++)
        s_end_tasks ("busy", 20);
    for (uint64_t id = 1; id <= 100; id++)
        cr_assert (rig_task (s_rig, id));
    cr_assert_eq (s_count_ended ("busy"), TASKS - 100);
    cr_assert (rig_task (s_rig, s_pushed - 199) && !rig_task (s_rig, s_pushed - 200));
}

Test (victim, the_largest_groups_shrink_to_the_same_size)
{
    s_end_tasks ("small", 40);
    s_end_tasks ("medium", 100);
    s_end_tasks ("large", 160);
    s_push ("backlog", 100);
    cr_assert_eq (s_count_ended ("small"), 40);
    cr_assert_eq (s_count_ended ("medium"), 80);
    cr_assert_eq (s_count_ended ("large"), 80);
}

Test (victim, dead_tasks_go_last_even_in_the_largest_group)
{
    uint32_t worker = rig_worker (s_rig, 1, TASKS);
    rig_set (s_rig, s_client, "bread", "max_attempts", 1);
    s_push ("bread", 200);
    for (uint64_t id = 1; id <= 200; id++)
        rig_result (s_rig, worker, id, rig_task (s_rig, id)->fence, 1, "burnt", 0);
    cr_assert_eq (rig_task (s_rig, 1)->state, STINT_DEAD);
    s_end_tasks ("cake", 100);
    s_push ("backlog", 101);
    cr_assert_eq (s_count_ended ("cake"), 0);
    cr_assert (!rig_task (s_rig, 1) && rig_task (s_rig, 2));
}

Test (victim, the_results_of_a_batch_are_found_behind_thousands_of_empty_batches)
{
    char name [16];
    for (int index = 1; index <= BATCHES; index++) {
        snprintf (name, sizeof name, "map-%d", index);
        rig_begin (s_rig, STP_BATCH);
        rig_number (s_rig, 'r', 1);
        rig_text (s_rig, 'g', "bread");
        rig_text (s_rig, 'n', name);
        rig_send (s_rig, s_client);
        rig_turn (s_rig);
        rig_deaf (s_rig);
    }
    rig_begin (s_rig, STP_PUSH);
    rig_number (s_rig, 'r', 2);
    rig_text (s_rig, 'g', "bread");
    rig_number (s_rig, 'p', 12345);
    rig_number (s_rig, 's', 1);
    rig_number (s_rig, 'b', BATCHES);
    rig_list (s_rig);
    for (int index = 0; index < TASKS; index++)
        rig_item (s_rig, STP_PUSH, &(stint_item_t){.body = stint_bytes_of ("flour")});
    rig_send (s_rig, s_client);
    for (uint64_t id = 1; id <= TASKS; id++)
        rig_ask (s_rig, s_client, STP_CANCEL, "i", id, 0, 0);
    rig_set (s_rig, s_client, "bread", "keep_results", 2 * (uint64_t) NEEDED_BATCH_MS);
    rig_pass (s_rig, NEEDED_BATCH_MS);
    s_push ("cake", 10);
    cr_assert_eq (s_count_ended ("bread"), TASKS - 10);
}
