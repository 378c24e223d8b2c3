//  test_worker_brokers: a worker with a list of brokers, some of them dead or standbys
//  SPDX-License-Identifier: MPL-2.0

#include "tests/support/check.h"
#include "tests/support/idle_clock.h"
#include "tests/support/puppet.h"
#include "worker/library/stint_worker_key.h"

#include <criterion/criterion.h>
#include <czmq.h>
#include <stdio.h>

static stint_worker_t *
s_worker (const char *one, const char *two, const char *three)
{
    char list [600];
    snprintf (list, sizeof list, "%s,%s%s%s", one, two, *three ? "," : "", three);
    stint_worker_t *worker = stint_worker_new (list);
    cr_assert_eq (stint_worker_serve (worker, "work"), STINT_OK);
    stint_worker_set_capacity (worker, 4);
    stint_worker_start (worker);
    return worker;
}

static void
s_standby (puppet_t *broker, const char *leader)
{
    stint_writer_t out = {.size = 0};
    stint_wire_begin (&out, STP_BYE);
    stint_wire_text (&out, 'o', "standby");
    stint_wire_text (&out, 'n', leader);
    stint_bytes_t frame = stint_writer_bytes (&out);
    puppet_send (broker, &frame, 1);
    stint_writer_clear (&out);
}

static void
s_wait_for_error (stint_worker_t *worker, const char *words)
{
    int64_t until = zclock_mono () + PATIENCE_MS;
    while (!strstr (stint_worker_error (worker), words))
        cr_assert (idle_clock_nap (until), "\"%s\" instead of \"%s\"",
                   stint_worker_error (worker), words);
}

Test (worker_brokers, the_next_broker_hears_which_tasks_it_holds_when_one_is_lost)
{
    puppet_t *first = puppet_new ();
    puppet_t *second = puppet_new ();
    stint_worker_t *worker = s_worker (puppet_endpoint (first), "ipc:///nonesuch/broker",
                                       puppet_endpoint (second));
    puppet_welcome (first, 1000, 1000);
    puppet_tasks (first, 1, 2);
    stint_attempt_t *attempt = stint_worker_next (worker, PATIENCE_MS);
    cr_assert (attempt);
    puppet_close (first);
    stint_message_t *ready = puppet_expect (second, STP_READY);
    cr_assert_eq (ready->list_count, 2);
    puppet_accept (second, ready->request, 1000, 1000);
    stint_attempt_done (&attempt, stint_bytes_of ("one"));
    cr_assert (stint_worker_next (worker, 0));
    puppet_accept (second, puppet_expect (second, STP_RESULT)->request, 0, 0);
    int64_t until = zclock_mono () + PATIENCE_MS;
    while (!stint_worker_connected (worker))
        cr_assert (idle_clock_nap (until), "%s", stint_worker_error (worker));
    cr_assert_str_eq (stint_worker_broker (worker), puppet_endpoint (second));
    stint_worker_destroy (&worker);
    puppet_destroy (&first);
    puppet_destroy (&second);
}

Test (worker_brokers, a_standby_sends_the_worker_to_the_leader)
{
    puppet_t *standby = puppet_new ();
    puppet_t *other = puppet_new ();
    puppet_t *leader = puppet_new ();
    stint_worker_t *worker = s_worker (puppet_endpoint (standby), puppet_endpoint (other),
                                       puppet_endpoint (leader));
    puppet_expect (standby, STP_READY);
    s_standby (standby, puppet_endpoint (leader));
    puppet_welcome (leader, 1000, 1000);
    cr_assert_not (puppet_heard (other, STP_READY, 0));
    stint_worker_destroy (&worker);
    puppet_destroy (&standby);
    puppet_destroy (&other);
    puppet_destroy (&leader);
}

Test (worker_brokers, a_leader_that_is_not_on_the_list_is_named_while_others_are_dead)
{
    puppet_t *standby = puppet_new ();
    stint_worker_t *worker =
        s_worker (puppet_endpoint (standby), "ipc:///nonesuch/broker", "");
    for (int count = 0; count < 2; count++) {
        puppet_expect (standby, STP_READY);
        s_standby (standby, "tcp://b:5570");
        s_wait_for_error (worker, " is a standby; the leader is tcp://b:5570");
        cr_assert (strstr (stint_worker_hint (worker), "name all brokers"));
    }
    stint_worker_destroy (&worker);
    puppet_destroy (&standby);
}

//  Answers as a standby without a leader. Returns the time until the worker asks again.

static int64_t
s_round_ms (puppet_t *standby)
{
    int64_t began = zclock_mono ();
    s_standby (standby, "");
    puppet_expect (standby, STP_READY);
    return zclock_mono () - began;
}

Test (worker_brokers, only_a_time_out_lengthens_the_wait_for_a_silent_broker)
{
    puppet_t *standby = puppet_new ();
    struct sockaddr_in name = {.sin_family = AF_INET,
                               .sin_addr.s_addr = htonl (INADDR_LOOPBACK)};
    socklen_t size = sizeof name;
    int handle = socket (AF_INET, SOCK_STREAM, 0);
    cr_assert (bind (handle, (struct sockaddr *) &name, size) == 0);
    cr_assert (getsockname (handle, (struct sockaddr *) &name, &size) == 0);
    char other [32];
    snprintf (other, sizeof other, "tcp://127.0.0.1:%d", ntohs (name.sin_port));
    stint_worker_t *worker = s_worker (puppet_endpoint (standby), other, "");
    puppet_expect (standby, STP_READY);
    for (int round = 0; round < 4; round++)
        s_round_ms (standby);

    //  The other broker has refused so far, and is silent from now on
    cr_assert (listen (handle, 8) == 0);
    int64_t first_ms = s_round_ms (standby);
    cr_expect_lt (first_ms, 2300, "the round took %lld ms", (long long) first_ms);
    cr_expect_gt (s_round_ms (standby), 2300);
    stint_worker_destroy (&worker);
    puppet_destroy (&standby);
    close (handle);
}

Test (worker_brokers, an_invalid_endpoint_of_a_list_is_named)
{
    stint_worker_t *worker = s_worker ("ipc:///nonesuch/broker", "tcp://b", "");
    s_wait_for_error (worker, "tcp://b is not an endpoint");
    stint_worker_destroy (&worker);
}
