//  test_client_brokers: a client with a list of brokers, some of them dead or standbys
//  SPDX-License-Identifier: MPL-2.0

#include "client/library/stint_client_key.h"
#include "tests/support/fake_broker.h"
#include "tests/support/idle_clock.h"

#include <arpa/inet.h>
#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>

static char s_dead [64];  //  Two endpoints of this test, on which nothing listens

//  Binds two ports without listening on them, so that connections are refused.

static void
s_set_up (void)
{
    idle_clock_start ();
    int port [2];
    for (int index = 0; index < 2; index++) {
        struct sockaddr_in name = {.sin_family = AF_INET,
                                   .sin_addr.s_addr = htonl (INADDR_LOOPBACK)};
        socklen_t size = sizeof name;
        int handle = socket (AF_INET, SOCK_STREAM, 0);
        cr_assert (bind (handle, (struct sockaddr *) &name, size) == 0);
        cr_assert (getsockname (handle, (struct sockaddr *) &name, &size) == 0);
        port [index] = ntohs (name.sin_port);
    }
    snprintf (s_dead, sizeof s_dead, "tcp://127.0.0.1:%d,tcp://127.0.0.1:%d", port [0],
              port [1]);
}

TestSuite (client_brokers, .init = s_set_up);

static int64_t
s_now (void)
{
    struct timespec now;
    clock_gettime (CLOCK_MONOTONIC, &now);
    return (int64_t) now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

//  Creates a client with a list of up to three broker endpoints; empty endpoints are left
//  out.

static stint_client_t *
s_client (const char *one, const char *two, const char *three, int timeout_ms)
{
    char list [600];
    snprintf (list, sizeof list, "%s%s%s%s%s", one, *two ? "," : "", two, *three ? "," : "",
              three);
    stint_client_t *client = stint_client_new (list);
    stint_client_set_timeout (client, timeout_ms);
    return client;
}

static void
s_standby (fake_t *fake, const char *leader)
{
    stint_wire_begin (&fake->out, STP_BYE);
    stint_wire_text (&fake->out, 'o', "standby");
    stint_wire_text (&fake->out, 'm', "no majority answers");
    stint_wire_text (&fake->out, 'n', leader);
    fake_send_out (fake);
}

static bool
s_says (const stint_client_t *client, const char *text)
{
    return strstr (stint_client_error (client), text) != NULL;
}

static void
s_script_pong (fake_t *fake)
{
    fake_expect (fake, STP_QUERY);
    fake_pong (fake);
}

Test (client_brokers, two_dead_ones_cost_a_ping_well_under_a_second)
{
    fake_t fake;
    fake_start (&fake, s_script_pong);
    stint_client_t *client = s_client (s_dead, fake.endpoint, "", 5000);
    int64_t began = s_now ();
    cr_assert_eq (stint_client_ping (client, NULL), STINT_OK, "%s",
                  stint_client_error (client));
    cr_assert (s_now () - began < 700, "%lld ms", (long long) (s_now () - began));
    cr_assert_str_eq (stint_client_broker (client), fake.endpoint);
    fake_join (&fake);
    stint_client_destroy (&client);
    fake_stop (&fake);
}

Test (client_brokers, when_all_are_dead_the_error_says_how_many_were_tried)
{
    stint_client_t *client = s_client (s_dead, "", "", 400);
    cr_assert_eq (stint_client_ping (client, NULL), STINT_ERR_UNREACHABLE);
    cr_assert (s_says (client, "cannot reach the broker at "));
    cr_assert (s_says (client, ", tried 2 brokers for "), "%s",
               stint_client_error (client));
    stint_client_destroy (&client);
}

Test (client_brokers, an_invalid_endpoint_of_a_list_is_named)
{
    stint_client_t *client = s_client (s_dead, "tcp://host", "", 400);
    cr_assert_eq (stint_client_ping (client, NULL), STINT_ERR_INVALID);
    cr_assert_str_eq (stint_client_error (client),
                      "cannot connect to \"tcp://host\": it is not an endpoint");
    stint_client_destroy (&client);
}

//  ---------------------------------------------------------------------------------
//  A change of the leader

static uint64_t s_producer;  //  Producer number of the first push

static void
s_script_dies (fake_t *fake)
{
    fake_expect (fake, STP_PUSH);
    fake_accept (fake, fake->last.request, 5, 1);
    fake_expect (fake, STP_PUSH);
    s_producer = fake->last.producer;
    fake_die (fake);
}

static void
s_script_takes_over (fake_t *fake)
{
    stint_item_t item;
    fake_expect (fake, STP_PUSH);
    fake_assert (fake->last.sequence == 2 && fake->last.producer == s_producer);
    fake_assert (stint_wire_next (&fake->last, &item) && fake_is (item.body, "two"));
    fake_accept (fake, fake->last.request, 6, 1);
}

Test (client_brokers, an_unanswered_push_is_repeated_to_the_next_one_as_the_same_task)
{
    fake_t first;
    fake_t second;
    fake_start (&first, s_script_dies);
    fake_start (&second, s_script_takes_over);
    stint_client_t *client = s_client (first.endpoint, second.endpoint, "", 5000);
    uint64_t id = 0;
    cr_assert_eq (stint_client_push (client, "group", stint_bytes_of ("one"), &id),
                  STINT_OK);
    int64_t began = s_now ();
    cr_assert_eq (stint_client_push (client, "group", stint_bytes_of ("two"), &id),
                  STINT_OK);
    cr_assert_eq (id, 6);
    cr_assert (s_now () - began < 700, "%lld ms", (long long) (s_now () - began));
    fake_join (&first);
    fake_join (&second);
    stint_client_destroy (&client);
    fake_stop (&first);
    fake_stop (&second);
}

static fake_t s_leader;

static void
s_script_standby (fake_t *fake)
{
    fake_expect (fake, STP_QUERY);
    s_standby (fake, s_leader.endpoint);
}

Test (client_brokers, a_standby_sends_the_client_to_the_leader)
{
    fake_t standby;
    fake_start (&s_leader, s_script_pong);
    fake_start (&standby, s_script_standby);
    stint_client_t *client = s_client (standby.endpoint, s_dead, s_leader.endpoint, 5000);
    cr_assert_eq (stint_client_ping (client, NULL), STINT_OK);
    cr_assert_str_eq (stint_client_broker (client), s_leader.endpoint);
    fake_join (&standby);
    fake_join (&s_leader);
    stint_client_destroy (&client);
    fake_stop (&standby);
    fake_stop (&s_leader);
}

static void
s_script_only_standby (fake_t *fake)
{
    fake_expect (fake, STP_QUERY);
    s_standby (fake, "tcp://b:5570");
    fake_expect (fake, STP_QUERY);
    s_standby (fake, "tcp://b:5570");
}

Test (client_brokers, a_leader_that_is_not_on_the_list_is_named_and_not_used)
{
    fake_t fake;
    char expected [200];
    fake_start (&fake, s_script_only_standby);
    stint_client_t *client = s_client (fake.endpoint, "", "", 450);
    snprintf (expected, sizeof expected,
              "%s is a standby; the leader is tcp://b:5570, tried for ", fake.endpoint);
    cr_assert_eq (stint_client_ping (client, NULL), STINT_ERR_UNREACHABLE);
    cr_assert (s_says (client, expected), "%s", stint_client_error (client));
    cr_assert (strstr (stint_client_hint (client), "name all brokers of the cluster"));
    fake_join (&fake);
    stint_client_destroy (&client);
    fake_stop (&fake);
}
