//  test_core_late: bytes that still arrive from a late peer
//  SPDX-License-Identifier: MPL-2.0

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

TestSuite (core_late, .init = s_begin, .fini = s_end);

//  The heartbeat interval is one second, and three heartbeats may be missed.

Test (core_late, bytes_that_arrive_keep_a_worker_and_its_task)
{
    uint32_t worker = rig_worker (s_rig, 1, 1), client = rig_open (s_rig);
    rig_push (s_rig, client, "bread", 1, 1, "flour");
    rig_given (s_rig, worker, 1);
    cr_assert_eq (core_late (s_rig->core, s_rig->now, 0), 0);
    for (int span = 0; span < 10; span++) {
        s_rig->now += 3000;
        cr_assert_eq (core_late (s_rig->core, s_rig->now, 0), worker);
        core_arrives (s_rig->core, worker, s_rig->now - 1);
        cr_assert_eq (core_late (s_rig->core, s_rig->now, 0), client);
        core_arrives (s_rig->core, client, s_rig->now);
        rig_turn (s_rig);
        cr_assert (!core_has_left (s_rig->core, worker), "after %d s", span * 3);
    }
    cr_assert_eq (rig_task (s_rig, 1)->state, STINT_RUNNING);

    //  The sender stops in the middle of its message, and is lost three seconds after the
    //  last byte
    rig_pass (s_rig, 2998);
    cr_assert_null (rig_hear (s_rig, worker, STP_BYE));
    rig_pass (s_rig, 1);
    cr_assert (rig_hear (s_rig, worker, STP_BYE));
    cr_assert_eq (rig_task (s_rig, 1)->lost, 1);
}

Test (core_late, all_that_are_late_are_named_and_only_the_silent_ones_missed)
{
    uint32_t workers [] = {rig_worker (s_rig, 1, 1), rig_worker (s_rig, 2, 1),
                           rig_worker (s_rig, 3, 1)};
    rig_deaf (s_rig);
    s_rig->now += 3000;
    uint32_t late = 0;
    for (int index = 0; index < 3; index++) {
        late = core_late (s_rig->core, s_rig->now, late);
        cr_assert_eq (late, workers [index]);
    }
    cr_assert_eq (core_late (s_rig->core, s_rig->now, late), 0);
    core_arrives (s_rig->core, workers [1], s_rig->now - 100);
    rig_turn (s_rig);
    for (int index = 0; index < 3; index++)
        cr_expect_eq (rig_hear (s_rig, workers [index], STP_BYE) == NULL, index == 1);
}

Test (core_late, a_peer_is_late_though_messages_of_others_are_unread)
{
    uint32_t worker = rig_worker (s_rig, 1, 1);
    s_rig->now += 1000;
    core_listened (s_rig->core, s_rig->now, false);
    s_rig->now += 2000;
    cr_assert_eq (core_late (s_rig->core, s_rig->now, 0), worker);
    core_arrives (s_rig->core, worker, s_rig->now);
    core_listened (s_rig->core, s_rig->now, true);
    rig_turn (s_rig);
    cr_assert_null (rig_hear (s_rig, worker, STP_BYE));
}
