//  test_worker_key: a worker whose key is unknown at first, or lacks a right
//  SPDX-License-Identifier: MPL-2.0

#include "tests/support/check.h"
#include "tests/support/gate.h"
#include "tests/support/idle_clock.h"
#include "worker/library/stint_worker_key.h"

#include <criterion/criterion.h>
#include <czmq.h>

static stint_worker_t *
s_worker (const gate_t *gate)
{
    stint_worker_t *worker = stint_worker_new (gate->fake.endpoint);
    cr_assert_eq (stint_worker_set_key (worker, gate->file), STINT_OK);
    cr_assert_eq (stint_worker_serve (worker, "work"), STINT_OK);
    stint_worker_start (worker);
    return worker;
}

static void
s_wait_for_error (stint_worker_t *worker, const char *words)
{
    int64_t until = zclock_mono () + PATIENCE_MS;
    while (!strstr (stint_worker_error (worker), words))
        cr_assert (idle_clock_nap (until), "\"%s\" instead of \"%s\"",
                   stint_worker_error (worker), words);
}

static void
s_accept (fake_t *fake)
{
    fake_expect (fake, STP_READY);
    fake_accept (fake, fake->last.request, 0, 0);
    fake_wait (fake);
}

Test (worker_key, a_key_that_is_not_known_is_told_and_lets_in_once_it_was_added)
{
    gate_t gate;
    gate_start (&gate, s_accept);
    atomic_store (&gate.knows, false);
    stint_worker_t *worker = s_worker (&gate);
    s_wait_for_error (worker, "does not know this key (beta, ");
    cr_expect (strstr (stint_worker_hint (worker), "stint key new beta"));
    cr_expect (!stint_worker_denied (worker), "the key may come");
    atomic_store (&gate.knows, true);
    int64_t until = zclock_mono () + PATIENCE_MS;
    while (!stint_worker_connected (worker))
        cr_assert (idle_clock_nap (until), "%s", stint_worker_error (worker));
    cr_expect_str_eq (stint_worker_hint (worker), "");
    fake_go (&gate.fake);
    stint_worker_destroy (&worker);
    gate_stop (&gate);
}

static void
s_deny (fake_t *fake)
{
    fake_expect (fake, STP_READY);
    fake_error (fake, fake->last.request, "denied", "this key may not serve \"work\"");
    fake_wait (fake);
}

Test (worker_key, who_may_not_serve_a_group_hears_of_it)
{
    gate_t gate;
    gate_start (&gate, s_deny);
    stint_worker_t *worker = s_worker (&gate);
    s_wait_for_error (worker, "this key may not serve \"work\"");
    cr_expect (stint_worker_denied (worker));
    cr_expect (strstr (stint_worker_hint (worker), "stint key show beta"), "%s",
               stint_worker_hint (worker));
    fake_go (&gate.fake);
    stint_worker_destroy (&worker);
    gate_stop (&gate);
}

static void
s_revoke (fake_t *fake)
{
    fake_expect (fake, STP_READY);
    fake_accept (fake, fake->last.request, 0, 0);
    fake_wait (fake);
    fake_error (fake, 0, "denied", "the key was revoked");
    fake_wait (fake);
}

Test (worker_key, a_key_that_is_revoked_later_is_told_and_tried_again)
{
    gate_t gate;
    gate_start (&gate, s_revoke);
    stint_worker_t *worker = s_worker (&gate);
    int64_t until = zclock_mono () + PATIENCE_MS;
    while (!stint_worker_connected (worker))
        cr_assert (idle_clock_nap (until), "%s", stint_worker_error (worker));
    atomic_store (&gate.knows, false);
    fake_go (&gate.fake);
    s_wait_for_error (worker, "the key was revoked");
    cr_expect (!stint_worker_denied (worker), "it may be let in again");
    s_wait_for_error (worker, "does not know this key");
    fake_go (&gate.fake);
    stint_worker_destroy (&worker);
    gate_stop (&gate);
}

Test (worker_key, a_file_that_is_no_key_is_refused)
{
    stint_worker_t *worker = stint_worker_new ("tcp://127.0.0.1:9");
    cr_expect_eq (stint_worker_set_key (worker, "/nonesuch/beta.key"), STINT_ERR_NOT_FOUND);
    cr_expect (strstr (stint_worker_error (worker), "/nonesuch/beta.key"));
    stint_worker_destroy (&worker);
}
