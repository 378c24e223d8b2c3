//  test_group_counts: the counters of a group survive restarts
//  SPDX-License-Identifier: MPL-2.0

#include "tests/support/after_fixture.h"

#include <criterion/criterion.h>

static after_client_t s_me;
static uint32_t s_worker;

static void
s_begin (void)
{
    after_begin (&s_me, NULL);
    s_worker = rig_worker (s_me.rig, 5, 8);
}

static void
s_end (void)
{
    after_end (&s_me);
}

TestSuite (group_counts, .init = s_begin, .fini = s_end);

static const group_t *
s_group (void)
{
    const groups_t *groups = &s_me.rig->core->groups;
    uint32_t slot = groups_find (groups, stint_bytes_of ("bread"));
    cr_assert (slot);
    return &groups->groups.pool [slot];
}

static void
s_finish (uint64_t id, uint32_t verdict)
{
    rig_result (s_me.rig, s_worker, id, rig_task (s_me.rig, id)->fence, verdict, "a loaf",
                0);
}

//  Checks the counters of a group now, again after a crash, and once more after the first
//  journal blocks were deleted.

static void
s_check (const uint64_t counts [6])
{
    for (int round = 0; round < 4; round++) {
        const group_t *group = s_group ();
        const uint64_t now [] = {group->pushed,  group->finished,      group->failed,
                                 group->retried, group->cancellations, group->reactivated};
        for (size_t at = 0; at < 6; at++)
            cr_assert_eq (now [at], counts [at], "count %zu in round %d", at, round);
        if (round % 2 == 0)
            after_crash (&s_me);
        else
            after_move_on (&s_me);
    }
    s_worker = rig_worker (s_me.rig, 5, 8);
}

Test (group_counts, pushes_and_ends_are_counted_over_crashes_and_trimmed_blocks)
{
    uint64_t first = after_push (&s_me, &(after_push_wish_t){.count = 3});
    s_finish (first, 0);
    s_check ((const uint64_t []){3, 1, 0, 0, 0, 0});
    after_push (&s_me, &(after_push_wish_t){.count = 2});
    s_finish (first + 1, 0);
    after_ask (&s_me, STP_DROP, first);
    after_ask (&s_me, STP_CANCEL, first + 2);
    s_check ((const uint64_t []){5, 2, 0, 0, 1, 0});
}

Test (group_counts, a_setting_leaves_them_and_a_new_group_begins_at_zero)
{
    uint64_t first = after_push (&s_me, &(after_push_wish_t){.count = 1});
    s_finish (first, 0);
    rig_set (s_me.rig, s_me.client, "bread", "max_attempts", 7);
    s_check ((const uint64_t []){1, 1, 0, 0, 0, 0});

    after_ask (&s_me, STP_DROP, first);
    session_end (s_me.rig->core, s_worker);
    rig_begin (s_me.rig, STP_GROUP);
    rig_number (s_me.rig, 'r', 1);
    rig_text (s_me.rig, 'g', "bread");
    rig_text (s_me.rig, 'o', "remove");
    rig_send (s_me.rig, s_me.client);
    rig_turn (s_me.rig);
    cr_assert_eq (groups_find (&s_me.rig->core->groups, stint_bytes_of ("bread")), 0);
    after_push (&s_me, &(after_push_wish_t){.count = 1});
    s_check ((const uint64_t []){1, 0, 0, 0, 0, 0});
}

Test (group_counts, failures_are_counted_when_their_task_is_forgotten_too)
{
    uint64_t first = after_push (&s_me, &(after_push_wish_t){.count = 3});
    s_finish (first, 3);
    s_finish (first + 1, 1);
    s_check ((const uint64_t []){3, 0, 1, 1, 0, 0});
    after_ask (&s_me, STP_DROP, first);
    s_check ((const uint64_t []){3, 0, 1, 1, 0, 0});
}

Test (group_counts, attempts_that_were_lost_are_counted_over_restarts)
{
    after_push (&s_me, &(after_push_wish_t){.count = 3});
    uint64_t before = s_group ()->lost;
    session_end (s_me.rig->core, s_worker);
    rig_pass (s_me.rig, 10000);
    cr_assert_eq (s_group ()->lost, before + 3);
    after_crash (&s_me);
    cr_assert_eq (s_group ()->lost, before + 3);
    after_move_on (&s_me);
    after_crash (&s_me);
    cr_assert_eq (s_group ()->lost, before + 3);
}

Test (group_counts, cancelled_and_retried_tasks_are_counted_when_they_are_gone_too)
{
    uint64_t first = after_push (&s_me, &(after_push_wish_t){.count = 3});
    s_finish (first, 3);
    after_ask (&s_me, STP_CANCEL, first + 1);
    after_ask (&s_me, STP_RETRY, first);
    after_ask (&s_me, STP_RETRY, first + 1);
    s_check ((const uint64_t []){3, 0, 1, 0, 1, 2});
    s_finish (first, 0);
    after_ask (&s_me, STP_CANCEL, first + 1);
    after_ask (&s_me, STP_DROP, first);
    after_ask (&s_me, STP_DROP, first + 1);
    s_check ((const uint64_t []){3, 1, 1, 0, 2, 2});
}
