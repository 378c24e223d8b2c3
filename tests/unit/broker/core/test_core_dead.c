//  test_core_dead: a group keeps a limited number of dead tasks, the most recent ones
//  SPDX-License-Identifier: MPL-2.0

#include "tests/support/core_fixture.h"

#include <criterion/criterion.h>
#include <string.h>

static rig_t *s_rig;
static uint32_t s_client;
static uint32_t s_worker;

static void
s_begin (void)
{
    state_limits_t limits = rig_limits ();
    limits.tasks = 2000;
    limits.defaults.max_tasks = 2000;
    limits.defaults.max_dead = 3;
    s_rig = rig_new (&limits);
    s_client = rig_open (s_rig);
    s_worker = rig_worker (s_rig, 1, 1000);
}

static void
s_end (void)
{
    core_audit (s_rig->core);
    rig_destroy (&s_rig);
}

TestSuite (core_dead, .init = s_begin, .fini = s_end);

//  Ends a running task, which either succeeds or fails permanently.

static void
s_end_task (uint64_t id, bool well)
{
    rig_result (s_rig, s_worker, id, rig_task (s_rig, id)->fence, well ? 0 : 3, "burnt", 0);
}

//  Lets the core check for surplus dead tasks, which it does once a second.

static void
s_look (void)
{
    rig_pass (s_rig, 1000);
}

static uint32_t
s_held (void)
{
    return s_rig->core->groups.groups.pool [1].ends.single_dead;
}

Test (core_dead, the_oldest_go_and_others_that_have_ended_stay)
{
    rig_push (s_rig, s_client, "bread", 1, 8, "flour");
    s_end_task (1, true);
    for (uint64_t id = 8; id > 2; id--)
        s_end_task (id, false);
    s_look ();
    for (uint64_t id = 1; id <= 8; id++)
        cr_assert_eq (rig_task (s_rig, id) != NULL, id <= 5, "%lu", (unsigned long) id);
    cr_assert_eq (core_totals (s_rig->core).forgotten, 3);
    cr_assert_eq (s_rig->core->groups.groups.pool [1].forgotten, 3);
    rig_crash (s_rig, s_rig->durable);
    cr_assert_eq (s_held (), 3);
    cr_assert_null (rig_task (s_rig, 8));
}

Test (core_dead, a_setting_that_becomes_smaller_is_kept_a_part_at_a_time)
{
    rig_set (s_rig, s_client, "bread", "max_dead", 1000);
    rig_push (s_rig, s_client, "bread", 1, 900, "flour");
    for (uint64_t id = 1; id <= 900; id++)
        s_end_task (id, false);
    s_look ();
    cr_assert_eq (s_held (), 900);
    rig_set (s_rig, s_client, "bread", "max_dead", 10);
    s_rig->now += 1000;
    cr_assert (core_run (s_rig->core, s_rig->now, s_rig->effects));
    cr_assert_eq (s_held (), 900 - 256);
    rig_turn (s_rig);
    cr_assert_eq (s_held (), 10);
    cr_assert (rig_task (s_rig, 891) && !rig_task (s_rig, 890));
}

Test (core_dead, those_of_a_batch_are_kept_until_it_has_them)
{
    rig_begin (s_rig, STP_BATCH);
    rig_number (s_rig, 'r', 1);
    rig_text (s_rig, 'g', "bread");
    rig_text (s_rig, 'n', "rolls");
    rig_send (s_rig, s_client);
    rig_turn (s_rig);
    rig_begin (s_rig, STP_PUSH);
    rig_number (s_rig, 'r', 2);
    rig_text (s_rig, 'g', "bread");
    rig_number (s_rig, 'p', 77);
    rig_number (s_rig, 's', 1);
    rig_number (s_rig, 'b', 1);
    rig_list (s_rig);
    for (int count = 0; count < 6; count++)
        rig_item (s_rig, STP_PUSH, &(stint_item_t){.body = stint_bytes_of ("flour")});
    rig_send (s_rig, s_client);
    rig_turn (s_rig);
    for (uint64_t id = 1; id <= 6; id++)
        s_end_task (id, false);
    s_look ();
    cr_assert_eq (s_held (), 0);
    for (uint64_t id = 1; id <= 6; id++)
        cr_assert (rig_task (s_rig, id));
}

Test (core_dead, somebody_who_waits_for_the_end_of_one_is_told_before_it_goes)
{
    rig_set (s_rig, s_client, "bread", "max_dead", 1);
    rig_push (s_rig, s_client, "bread", 1, 4, "flour");
    rig_ask (s_rig, s_client, STP_COLLECT, "i", 1, 0, 0);
    rig_deaf (s_rig);
    for (uint64_t id = 1; id <= 4; id++) {
        //  All tasks end before the core runs, at the time of its check
        s_rig->now += id == 1 ? 1000 : 0;
        stint_item_t item = {.id = id, .fence = rig_task (s_rig, id)->fence, .verdict = 3};
        rig_begin (s_rig, STP_RESULT);
        rig_number (s_rig, 'r', id);
        rig_list (s_rig);
        rig_item (s_rig, STP_RESULT, &item);
        rig_send (s_rig, s_worker);
    }
    rig_turn (s_rig);
    const rig_said_t *said = rig_hear (s_rig, s_client, STP_OUTCOME);
    cr_assert (said && said->reply.id == 1 && said->reply.state == STINT_DEAD);
    cr_assert_eq (s_held (), 1);
}
