//  Tests of reach: when a worker reports that its broker does not answer
//  SPDX-License-Identifier: MPL-2.0

#include "tests/support/check.h"
#include "worker/exec/reach.h"
#include "worker/library/stint_worker_key.h"
#include <criterion/criterion.h>

//  A script may start the worker first.

Test (reach, a_broker_that_is_being_started_is_not_reported)
{
    stint_worker_t *worker = stint_worker_new ("ipc:///nonesuch/broker");
    cr_assert_eq (stint_worker_serve (worker, "g"), STINT_OK);
    reach_t reach = reach_new ();
    for (int count = 0; !*stint_worker_hint (worker); count++) {
        cr_assert_lt (count, PATIENCE_MS, "there is no advice");
        stint_worker_next (worker, 1);
    }
    reach_turn (&reach, worker, 5000);
    cr_expect_not (reach.lost);
    cr_expect_eq (reach.deadline, 6000);
    reach_turn (&reach, worker, 6000);
    cr_expect (reach.lost && reach.advised);
    cr_expect_eq (reach.deadline, 66000);
    stint_worker_destroy (&worker);
}
