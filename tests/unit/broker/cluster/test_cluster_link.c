//  test_cluster_link: messages between the brokers of a cluster
//  SPDX-License-Identifier: MPL-2.0

#include "broker/cluster/cluster_link.h"
#include "broker/cluster/cluster_search.h"
#include "common/net/stint_shm_pass.h"
#include "common/os/stint_clock.h"
#include "tests/support/check.h"
#include "tests/support/idle_clock.h"

#include <arpa/inet.h>
#include <criterion/criterion.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <zmq.h>

#define SILENCE_MS 300  //  How long a message must not arrive
#define ROUNDS 300      //  Messages of each kind

static char s_folder [64];
static char s_names [3][128];  //  Addresses
static int s_ports [3];        //  Sockets that reserve their TCP ports
static cluster_link_t *s_links [3];
static stint_key_t s_key;

static void
s_begin (void)
{
    idle_clock_start ();
    snprintf (s_folder, sizeof s_folder, "%s/XXXXXX", check_folder ());
    cr_assert (mkdtemp (s_folder));
    for (int index = 0; index < 3; index++)
        snprintf (s_names [index], sizeof s_names [0], "ipc://%s/%d", s_folder, index);
    stint_key_renew (&s_key);
}

static void
s_end (void)
{
    for (int index = 0; index < 3; index++)
        cluster_link_destroy (&s_links [index]);
    cr_expect_eq (rmdir (s_folder), 0, "libzmq removes its sockets");
}

TestSuite (cluster_link, .init = s_begin, .fini = s_end);

//  Gives the brokers addresses with free TCP ports on the loopback interface. The sockets
//  stay bound without listening, so that the kernel gives their ports to no other process.

static void
s_use_tcp (void)
{
    const int one = 1;
    for (int index = 0; index < 3; index++) {
        struct sockaddr_in name = {.sin_family = AF_INET,
                                   .sin_addr.s_addr = htonl (INADDR_LOOPBACK)};
        socklen_t size = sizeof name;
        int file = socket (AF_INET, SOCK_STREAM, 0);
        setsockopt (file, SOL_SOCKET, SO_REUSEADDR, &one, sizeof one);
        cr_assert_eq (bind (file, (struct sockaddr *) &name, size), 0);
        getsockname (file, (struct sockaddr *) &name, &size);
        snprintf (s_names [index], sizeof s_names [0], "tcp://127.0.0.1:%u",
                  ntohs (name.sin_port));
        s_ports [index] = file;
    }
}

static void
s_open (int index, const stint_key_t *key)
{
    char error [512] = "";
    int code = 0;
    s_links [index] = cluster_link_new (s_names [index], key, error, sizeof error, &code);
    cr_assert (s_links [index], "%d: %s", code, error);
}

static bool
s_send (int from, int to, bool bulk, const char *text)
{
    stint_bytes_t frames [] = {stint_bytes_of (text), stint_bytes_of ("")};
    return cluster_link_send (s_links [from], s_names [to], bulk, frames, 2);
}

//  Waits a limited time for the next message. Returns the text of the message, or "" if
//  no message arrives.

static const char *
s_receive (int at, int patience_ms)
{
    static char text [64];
    const stint_bytes_t *frames;
    struct pollfd item = {cluster_link_fd (s_links [at]), POLLIN, 0};
    size_t count;
    //  The descriptor may be readable without a message
    while ((count = cluster_link_receive (s_links [at], &frames)) == 0
           && poll (&item, 1, patience_ms) == 1) {
    }
    snprintf (text, sizeof text, "%.*s", count ? (int) frames [0].size : 0,
              count ? (const char *) frames [0].data : "");
    cr_assert (count == 0 || (count == 2 && frames [1].size == 0));
    return text;
}

//  Waits until the connection for blocks is established, and drops all earlier messages.

static void
s_connect (int from, int to)
{
    int tries = 0;
    while (!s_send (from, to, true, "hello") && ++tries < PATIENCE_MS / 5)
        s_receive (to, 5);
    const char *text;
    while (*(text = s_receive (to, PATIENCE_MS)) && strcmp (text, "hello") != 0) {
    }
    cr_assert_str_eq (text, "hello");
}

//  Sends votes and blocks until both arrive. Each turn reads all messages: votes have
//  priority, so one reading for each vote would never reach a block.

static void
s_await_both_kinds (void)
{
    bool votes = false, blocks = false;
    int64_t until = stint_clock_ms () + PATIENCE_MS;
    while (!(votes && blocks) && idle_clock_nap (until)) {
        s_send (0, 1, false, "vote");
        s_send (0, 1, true, "block");
        for (const char *text; *(text = s_receive (1, 0));) {
            votes = votes || strcmp (text, "vote") == 0;
            blocks = blocks || strcmp (text, "block") == 0;
        }
    }
    cr_expect (votes && blocks, "votes: %d, blocks: %d", votes, blocks);
}

//  Sends numbered messages with journal blocks and urgent messages, and compares all
//  messages that arrive.

static void
s_expect_order (void)
{
    int next [2] = {0, 0};
    s_connect (0, 1);
    for (int number = 0; number < ROUNDS; number++) {
        char text [32];
        for (int bulk = 0; bulk < 2; bulk++) {
            snprintf (text, sizeof text, "%d %d", bulk, number);
            cr_assert (s_send (0, 1, bulk, text), "%s", text);
        }
        while (next [0] + next [1] < 2 * number) {
            char *rest;
            long kind = strtol (s_receive (1, PATIENCE_MS), &rest, 10);
            long got = strtol (rest, NULL, 10);
            cr_assert (kind == 0 || kind == 1);
            cr_assert_eq (got, next [kind]++);
        }
    }
}

Test (cluster_link, messages_arrive_in_the_order_of_their_kind)
{
    s_open (0, NULL);
    s_open (1, NULL);
    s_expect_order ();
}

//  Only clients and workers share memory with a broker.

Test (cluster_link, brokers_have_no_second_socket)
{
    char second [160];
    s_open (0, NULL);
    snprintf (second, sizeof second, "%s/0", s_folder);
    cr_assert_eq (access (second, F_OK), 0);
    snprintf (second, sizeof second, "%s/0" STINT_SHM_PASS_END, s_folder);
    cr_assert_neq (access (second, F_OK), 0);
}

Test (cluster_link, messages_arrive_over_tcp_with_the_same_key)
{
    s_use_tcp ();
    s_open (0, &s_key);
    s_open (1, &s_key);
    s_expect_order ();
}

//  Without priorities, blocks and urgent messages would arrive in turns.

Test (cluster_link, urgent_messages_overtake_waiting_blocks)
{
    s_open (0, NULL);
    s_open (1, NULL);
    s_connect (0, 1);
    bool first = false;
    for (int wait_ms = 1; !first && wait_ms < PATIENCE_MS / 2; wait_ms *= 2) {
        for (int count = 0; count < 8; count++)
            cr_assert (s_send (0, 1, true, "block"));
        for (int count = 0; count < 4; count++)
            cr_assert (s_send (0, 1, false, "vote"));
        poll (NULL, 0, wait_ms);
        first = true;
        for (int count = 0; count < 12; count++) {
            bool vote = strcmp (s_receive (1, PATIENCE_MS), "vote") == 0;
            first = first && vote == (count < 4);
        }
    }
    cr_expect (first);
}

Test (cluster_link, a_broker_that_was_away_gets_later_messages)
{
    int taken = 0, old = 0, tries = 0;
    s_open (0, NULL);
    for (int count = 0; count < 1000; count++) {
        taken += s_send (0, 1, false, "old");
        cr_assert_not (s_send (0, 1, true, "old"));
    }
    cr_expect_leq (taken, CLUSTER_LINK_URGENT_MAX);
    s_open (1, NULL);
    const char *text;
    do {
        s_send (0, 1, false, "new");
        text = s_receive (1, 5);
        old += strcmp (text, "old") == 0;
    } while (strcmp (text, "new") != 0 && ++tries < PATIENCE_MS / 5);
    cr_expect_str_eq (text, "new");
    cr_expect_leq (old, taken);
    s_connect (0, 1);

    //  The same after a restart of the other broker
    cluster_link_destroy (&s_links [1]);
    s_open (1, NULL);
    s_await_both_kinds ();  //  A single message may be lost with the old connection
}

//  ---------------------------------------------------------------------------------
//  Keys

//  Sends a message as another broker would, from a socket with the given key. Returns the
//  text that the receiving broker gets, or "" if it gets no message.

static const char *
s_intrude (const stint_key_t *key)
{
    const int none = 0;
    void *context = zmq_ctx_new ();
    void *socket = zmq_socket (context, ZMQ_PUSH);
    zmq_setsockopt (socket, ZMQ_LINGER, &none, sizeof none);
    cr_assert (!key || stint_key_use (key, socket));
    cr_assert_eq (zmq_connect (socket, s_names [0]), 0);
    zmq_send (socket, "STC\1U", 5, ZMQ_SNDMORE);
    zmq_send (socket, "intruder", 8, ZMQ_SNDMORE);
    zmq_send (socket, "", 0, 0);
    const char *text = s_receive (0, key == &s_key ? PATIENCE_MS : SILENCE_MS);
    zmq_close (socket);
    zmq_ctx_term (context);
    return text;
}

//  A broker must not accept another broker that proves only that it knows the public key
//  of the cluster, because each client knows this key.

Test (cluster_link, only_peers_with_the_same_secret_key_get_through)
{
    stint_key_t client = {.name = "client"};
    stint_key_renew (&client);
    memcpy (client.broker_key, s_key.public_key, STINT_KEY_SIZE);
    memcpy (s_key.broker_key, s_key.public_key, STINT_KEY_SIZE);
    s_use_tcp ();
    s_open (0, &s_key);
    cr_expect_str_eq (s_intrude (&client), "");
    cr_expect_str_eq (s_intrude (NULL), "");
    cr_expect_str_eq (s_intrude (&s_key), "intruder", "the same with the right key");

    stint_key_t other = {.name = "other"};
    stint_key_renew (&other);
    s_open (1, &other);
    s_open (2, NULL);
    s_send (1, 0, false, "other key");
    s_send (2, 0, false, "no key");
    s_send (0, 1, false, "other key");
    s_send (0, 2, false, "no key");
    for (int at = 0; at < 3; at++)
        cr_expect_str_eq (s_receive (at, SILENCE_MS), "");
}

//  The kernel of a frozen broker accepts connections, and each handshake times out. A link
//  has two connections to a broker, so ten in all include more than three failures of each.

Test (cluster_link, a_frozen_broker_is_not_reported_to_have_another_key,
      .description = CHECK_LONG)
{
    s_use_tcp ();
    s_open (0, &s_key);
    cr_assert_eq (listen (s_ports [1], 16), 0);
    struct pollfd item = {s_ports [1], POLLIN, 0};
    for (int accepted = 0; accepted < 10; accepted++) {
        s_send (0, 1, false, "vote");
        cr_assert (!cluster_link_has_other_key (s_links [0], s_names [1]));
        cr_assert_eq (poll (&item, 1, PATIENCE_MS), 1);
        cr_assert_geq (accept (s_ports [1], NULL, NULL), 0);
    }

    stint_key_t other = {.name = "other"};
    stint_key_renew (&other);
    s_open (2, &other);
    int64_t until = stint_clock_ms () + PATIENCE_MS;
    while (!cluster_link_has_other_key (s_links [0], s_names [2]) && idle_clock_nap (until))
        s_send (0, 2, false, "vote");
    cr_expect (cluster_link_has_other_key (s_links [0], s_names [2]));
}

//  libzmq itself does not reconnect after a failed handshake.

Test (cluster_link, a_broker_that_had_no_key_at_first_gets_messages_once_it_has,
      .description = CHECK_LONG)
{
    s_open (0, &s_key);
    s_open (1, NULL);
    for (int count = 0; count < 20; count++) {
        s_send (0, 1, false, "secret");
        s_send (0, 1, true, "secret");
        cr_assert_str_eq (s_receive (1, 10), "");
    }
    cluster_link_destroy (&s_links [1]);
    s_open (1, &s_key);
    s_await_both_kinds ();
}

//  ---------------------------------------------------------------------------------
//  Addresses

static void
s_expect_refusal (const char *address, int expected, const char *why)
{
    char error [512] = "";
    int code = 0;
    cr_expect_null (cluster_link_new (address, NULL, error, sizeof error, &code));
    cr_expect_eq (code, expected, "%s: %d", address, code);
    cr_expect (strstr (error, why) && strstr (error, address), "%s", error);
}

Test (cluster_link, an_address_that_cannot_be_used_is_refused_with_a_reason)
{
    s_open (0, NULL);
    s_expect_refusal (s_names [0], 69, "another program listens there");
    cluster_link_destroy (&s_links [0]);
    s_use_tcp ();
    s_open (0, NULL);
    s_expect_refusal (s_names [0], 69, "another program listens there");
    s_expect_refusal ("tcp://*:5571", 78, "tcp://HOST:PORT");
    s_expect_refusal ("tcp://0.0.0.0:5571", 78, "tcp://HOST:PORT");
    s_expect_refusal ("tcp://127.0.0.1", 78, "tcp://HOST:PORT");
    s_expect_refusal ("tcp://192.0.2.1:5571", 78, "without a key");

    char error [512] = "";
    int code = 0;
    cr_expect_null (
        cluster_link_new ("tcp://192.0.2.1:5571", &s_key, error, sizeof error, &code));
    cr_expect_eq (code, 69);
    cr_expect (strstr (error, "not an address of this machine"), "%s", error);
}

Test (cluster_link, a_host_name_can_be_bound)
{
    s_use_tcp ();
    char number [16];
    snprintf (number, sizeof number, "%s", strrchr (s_names [0], ':'));
    snprintf (s_names [0], sizeof s_names [0], "tcp://localhost%s", number);
    s_open (0, NULL);
    s_open (1, NULL);
    s_connect (1, 0);
}

static int
s_find (cluster_search_t *search)
{
    cluster_search_run (search);
    cr_expect (!search->pending);
    return search->own;
}

static void
s_expect_places (void)
{
    cluster_search_t search = {.count = 3};
    for (int index = 0; index < 3; index++)
        snprintf (search.list [index], MEMBERS_ADDRESS, "%.127s", s_names [index]);
    for (int index = 0; index < 3; index++) {
        cr_assert_eq (s_find (&search), index);
        s_open (index, NULL);
    }
    cr_expect_eq (s_find (&search), -1);
    cr_expect (strstr (search.error, s_names [2]), "%s", search.error);
    cluster_link_destroy (&s_links [1]);
    cr_expect_eq (s_find (&search), 1);
    cluster_link_destroy (&s_links [0]);
    cr_expect_eq (s_find (&search), 0);
    cluster_link_destroy (&s_links [2]);
}

Test (cluster_link, brokers_on_one_machine_each_find_an_address)
{
    s_expect_places ();
    s_use_tcp ();
    s_expect_places ();
}

//  ---------------------------------------------------------------------------------
//  Limits

Test (cluster_link, a_broker_that_does_not_read_costs_limited_memory_and_no_time)
{
    const size_t size = (size_t) 1 << 20;
    uint8_t *bytes = malloc (size);
    memset (bytes, 'x', size);
    stint_bytes_t frames [] = {{bytes, size}, stint_bytes_of ("")};
    size_t taken = 0;
    s_use_tcp ();
    s_open (0, NULL);
    s_open (1, NULL);
    s_connect (0, 1);
    //  Send more than the buffers of the receiver and the kernel can hold
    for (int refused = 0; refused < 1000;) {
        bool sent = cluster_link_send (s_links [0], s_names [1], true, frames, 2);
        taken += sent;
        refused = sent ? 0 : refused + 1;
        cr_assert_lt (taken, 100, "there is no limit");
    }
    cr_expect_geq (taken, CLUSTER_LINK_WAITING_MAX / size);
    cr_expect (s_send (0, 1, false, "vote"), "urgent messages have their own limit");
    //  TCP may have closed the connections meanwhile, with the messages that waited
    s_await_both_kinds ();
    free (bytes);
}

//  The receiver holds 64 messages. Without the lower limit, 256 more would wait.

Test (cluster_link, a_lower_limit_lets_fewer_bytes_wait)
{
    static const uint8_t bytes [CLUSTER_LINK_WAITING_MAX / 256];
    stint_bytes_t frame = {bytes, sizeof bytes};
    size_t taken = 0;
    s_open (0, NULL);
    s_open (1, NULL);
    s_connect (0, 1);
    cluster_link_limit (s_links [0], 4 * sizeof bytes);
    for (int refused = 0; refused < 1000;) {
        bool sent = cluster_link_send (s_links [0], s_names [1], true, &frame, 1);
        taken += sent;
        refused = sent ? 0 : refused + 1;
    }
    cr_expect_geq (taken, 3);
    cr_expect_lt (taken, 200);
}

Test (cluster_link, a_frame_may_be_larger_than_what_may_wait)
{
    const size_t size = CLUSTER_LINK_WAITING_MAX + 12345;
    uint8_t *bytes = malloc (size);
    memset (bytes, 'x', size);
    stint_bytes_t frame = {bytes, size};
    const stint_bytes_t *frames;
    s_open (0, &s_key);
    s_open (1, &s_key);
    s_connect (0, 1);
    struct pollfd item = {cluster_link_fd (s_links [1]), POLLIN, 0};
    cr_assert (cluster_link_send (s_links [0], s_names [1], true, &frame, 1));
    size_t count;
    while ((count = cluster_link_receive (s_links [1], &frames)) == 0
           && poll (&item, 1, PATIENCE_MS) == 1) {
    }
    cr_assert_eq (count, 1);
    cr_assert_eq (frames [0].size, size);
    cr_expect_eq (memcmp (frames [0].data, bytes, size), 0);
    free (bytes);
}

Test (cluster_link, messages_that_no_broker_sends_are_dropped)
{
    const int none = 0;
    s_open (0, NULL);
    s_open (1, NULL);
    void *context = zmq_ctx_new ();
    void *socket = zmq_socket (context, ZMQ_PUSH);
    zmq_setsockopt (socket, ZMQ_LINGER, &none, sizeof none);
    cr_assert_eq (zmq_connect (socket, s_names [0]), 0);
    zmq_send (socket, "", 0, 0);
    zmq_send (socket, "GET / HTTP/1.1", 14, 0);
    zmq_send (socket, "STC\1U", 5, 0);
    zmq_send (socket, "STC\2U", 5, ZMQ_SNDMORE);
    zmq_send (socket, "of a later version", 18, 0);
    zmq_send (socket, "STC\1U", 5, ZMQ_SNDMORE);
    for (int count = 0; count < CLUSTER_LINK_FRAMES; count++)
        zmq_send (socket, "many", 4, ZMQ_SNDMORE);
    zmq_send (socket, "too many", 8, 0);
    zmq_send (socket, "STC\1U", 5, ZMQ_SNDMORE);
    zmq_send (socket, "sound", 5, ZMQ_SNDMORE);
    zmq_send (socket, "", 0, 0);
    cr_expect_str_eq (s_receive (0, PATIENCE_MS), "sound");
    zmq_close (socket);
    zmq_ctx_term (context);
    cr_expect_not (cluster_link_send (s_links [0], "inproc://else", false,
                                      &(stint_bytes_t){NULL, 0}, 1));
    s_connect (1, 0);
}
