//  test_core_proxy: what a server that waits for others needs of the core
//  SPDX-License-Identifier: MPL-2.0

#include <criterion/criterion.h>

#include "tests/support/core_fixture.h"

static void
s_collect (rig_t *rig, uint32_t session, uint64_t request, bool forgets)
{
    rig_begin (rig, STP_COLLECT);
    rig_number (rig, 'r', request);
    if (forgets)
        rig_text (rig, 'o', "forget");
    else
        rig_number (rig, 'i', 1);
    rig_send (rig, session);
}

Test (core_proxy, a_client_withdraws_only_its_own_wait_with_this_number)
{
    rig_t *rig = rig_new (NULL);
    uint32_t client = rig_open (rig), other = rig_open (rig),
             worker = rig_worker (rig, 5, 1);
    rig_push (rig, client, "bread", 1, 1, "dough");
    s_collect (rig, other, 8, false);
    s_collect (rig, client, 7, false);
    s_collect (rig, client, 8, false);
    for (int count = 0; count < 2; count++) {
        s_collect (rig, client, 8, true);
        cr_assert_eq (rig->core->watches.rows.count, 2);
    }
    rig_result (rig, worker, 1, rig_given (rig, worker, 1), 0, "", 0);
    cr_assert (rig_hear (rig, other, STP_OUTCOME));
    cr_assert_eq (rig_hear (rig, client, STP_OUTCOME)->reply.request, 7);
    cr_assert_not (rig_hear (rig, client, STP_OUTCOME));
    cr_assert_not (rig_hear (rig, client, STP_ERROR));
    rig_destroy (&rig);
}

Test (core_proxy, the_answer_to_a_result_is_not_delayed_if_the_worker_waits_for_it)
{
    rig_t *rig = rig_new (NULL);
    uint32_t worker = rig_worker (rig, 5, 1);
    for (uint64_t waits = 0; waits < 2; waits++) {
        rig_deaf (rig);
        rig_begin (rig, STP_RESULT);
        rig_number (rig, 'r', 1);
        rig_number (rig, 'x', waits);
        rig_list (rig);
        rig_send (rig, worker);
        rig_turn (rig);
        cr_assert_eq (rig_hear (rig, worker, STP_ACCEPTED)->reply.patient, !waits);
    }
    rig_destroy (&rig);
}
