//  test_client_key: each cause of a failed connection is reported
//  SPDX-License-Identifier: MPL-2.0

#include "client/library/stint_client_key.h"
#include "tests/support/gate.h"
#include "tests/support/idle_clock.h"

#include <arpa/inet.h>
#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#define TIMEOUT_MS 8000  //  Timeout of each call
#define SOON_MS 2000     //  Limit for reporting a definite cause, on the idle clock

TestSuite (client_key, .init = idle_clock_start);

static int64_t
s_now (void)
{
    struct timespec now;
    clock_gettime (CLOCK_MONOTONIC, &now);
    return (int64_t) now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

static void
s_answer (fake_t *fake)
{
    fake_expect (fake, STP_QUERY);
    fake_pong (fake);
}

static stint_client_t *
s_client (const char *endpoint, const char *file)
{
    stint_client_t *client = stint_client_new (endpoint);
    stint_client_set_timeout (client, TIMEOUT_MS);
    cr_assert_eq (stint_client_set_key (client, file), STINT_OK, "%s",
                  stint_client_error (client));
    return client;
}

//  Expects the client's next call to fail soon, with the given status and with an error
//  message that contains the given words and advice.

static void
s_expect (stint_client_t *client, stint_status_t status, const char *words,
          const char *hint)
{
    int64_t begun = s_now ();
    int64_t took_us;
    cr_expect_eq (stint_client_ping (client, &took_us), status, "%s",
                  stint_client_error (client));
    cr_expect (s_now () - begun < SOON_MS, "after %lld ms", (long long) (s_now () - begun));
    cr_expect (strstr (stint_client_error (client), words), "\"%s\" lacks \"%s\"",
               stint_client_error (client), words);
    cr_expect (strstr (stint_client_hint (client), hint), "\"%s\" lacks \"%s\"",
               stint_client_hint (client), hint);
}

static void
s_expect_answer (stint_client_t *client)
{
    s_expect (client, STINT_OK, "", "");
    cr_expect_str_eq (stint_client_error (client), "");
    cr_expect_str_eq (stint_client_hint (client), "");
}

Test (client_key, who_has_a_key_comes_in)
{
    gate_t gate;
    gate_start (&gate, s_answer);
    stint_client_t *client = s_client (gate.fake.endpoint, gate.file);
    s_expect_answer (client);
    stint_client_destroy (&client);
    gate_stop (&gate);
}

Test (client_key, a_key_that_is_not_known_is_said_at_once_and_counts_when_it_was_added)
{
    gate_t gate;
    gate_start (&gate, s_answer);
    atomic_store (&gate.knows, false);
    stint_client_t *client = s_client (gate.fake.endpoint, gate.file);
    char print [STINT_KEY_PRINT_SIZE];
    char words [80];
    snprintf (words, sizeof words, "does not know this key (beta, %s)",
              stint_key_print (gate.beta.public_key, print));
    s_expect (client, STINT_ERR_DENIED, words, "stint key new beta");
    s_expect (client, STINT_ERR_DENIED, words, "stint key list");
    atomic_store (&gate.knows, true);
    s_expect_answer (client);
    stint_client_destroy (&client);
    gate_stop (&gate);
}

Test (client_key, a_key_file_that_was_replaced_counts_from_the_next_connection)
{
    gate_t gate;
    gate_start (&gate, s_answer);
    stint_key_t known = gate.beta;
    stint_key_renew (&gate.beta);
    gate_write (&gate);
    stint_client_t *client = s_client (gate.fake.endpoint, gate.file);
    s_expect (client, STINT_ERR_DENIED, "does not know this key", "");
    gate.beta = known;
    gate_write (&gate);
    s_expect_answer (client);
    stint_client_destroy (&client);
    gate_stop (&gate);
}

Test (client_key, another_broker_than_the_key_file_names_is_told)
{
    gate_t gate;
    gate_start (&gate, s_answer);
    stint_key_t right = gate.beta;
    memcpy (gate.beta.broker_key, gate.beta.public_key, STINT_KEY_SIZE);
    gate_write (&gate);
    stint_client_t *client = s_client (gate.fake.endpoint, gate.file);
    s_expect (client, STINT_ERR_DENIED, "is not the one that this key file names",
              "stint key rotate beta");
    gate.beta = right;
    gate_write (&gate);
    s_expect_answer (client);
    stint_client_destroy (&client);
    gate_stop (&gate);
}

Test (client_key, a_broker_that_wants_a_key_says_so_and_gets_one)
{
    gate_t gate;
    gate_start (&gate, s_answer);
    stint_client_t *client = s_client (gate.fake.endpoint, NULL);
    s_expect (client, STINT_ERR_DENIED, "accepts only connections with a key",
              "$STINT_KEY_FILE");
    cr_assert_eq (stint_client_set_key (client, gate.file), STINT_OK);
    s_expect_answer (client);
    stint_client_destroy (&client);
    gate_stop (&gate);
}

//  Checks that the client sends nothing unencrypted to the given broker.

static void
s_hear_nothing (fake_t *fake)
{
    int patience = 300;
    char byte;
    zmq_setsockopt (fake->socket, ZMQ_RCVTIMEO, &patience, sizeof patience);
    fake_assert (zmq_recv (fake->socket, &byte, 1, 0) < 0);
}

Test (client_key, a_broker_without_keys_hears_nothing_from_who_has_one)
{
    gate_t gate;
    gate_start (&gate, NULL);
    fake_bind (&gate.fake);
    size_t size = sizeof gate.fake.endpoint;
    zmq_getsockopt (gate.fake.socket, ZMQ_LAST_ENDPOINT, gate.fake.endpoint, &size);
    gate_write (&gate);
    fake_run (&gate.fake, s_hear_nothing);
    stint_client_t *client = s_client (gate.fake.endpoint, gate.file);
    s_expect (client, STINT_ERR_DENIED, "uses no keys", "stint key init");
    stint_client_destroy (&client);
    gate_stop (&gate);
}

static void
s_deny (fake_t *fake)
{
    fake_expect (fake, STP_QUERY);
    fake_error (fake, fake->last.request, "denied", "this key may not manage \"etl\"");
}

Test (client_key, a_right_that_is_missing_is_told_with_the_brokers_words)
{
    gate_t gate;
    gate_start (&gate, s_deny);
    stint_client_t *client = s_client (gate.fake.endpoint, gate.file);
    s_expect (client, STINT_ERR_DENIED, "this key may not manage \"etl\"",
              "stint key show beta");
    stint_client_destroy (&client);
    gate_stop (&gate);
}

Test (client_key, over_ipc_no_key_is_used)
{
    gate_t gate;
    fake_t fake;
    gate_start (&gate, NULL);
    gate_write (&gate);
    fake_start (&fake, s_answer);
    stint_client_t *client = s_client (fake.endpoint, gate.file);
    s_expect_answer (client);
    stint_client_destroy (&client);
    fake_stop (&fake);
    gate_stop (&gate);
}

Test (client_key, a_file_that_is_no_key_changes_nothing)
{
    gate_t gate;
    gate_start (&gate, s_answer);
    stint_client_t *client = s_client (gate.fake.endpoint, gate.file);
    cr_expect_eq (stint_client_set_key (client, "/nonesuch/beta.key"), STINT_ERR_NOT_FOUND);
    cr_expect (strstr (stint_client_error (client), "/nonesuch/beta.key: No such file"));
    s_expect_answer (client);
    stint_client_destroy (&client);
    gate_stop (&gate);
}

Test (client_key, the_file_that_the_broker_keeps_is_none_to_connect_with)
{
    gate_t gate;
    gate_start (&gate, NULL);
    gate_open (&gate);
    gate.beta.secret_key [0] = 0;
    gate_write (&gate);
    stint_client_t *client = s_client (gate.fake.endpoint, gate.file);
    s_expect (client, STINT_ERR_INVALID, "has no secret-key", "");
    stint_client_destroy (&client);
    gate_stop (&gate);
}

Test (client_key, without_descriptors_a_call_ends_in_time_and_says_so)
{
    struct rlimit limit;
    getrlimit (RLIMIT_NOFILE, &limit);
    int64_t begun = s_now ();
    int calls = 0;
    bool said = true;
    for (limit.rlim_cur = 1; said; limit.rlim_cur++, calls++) {
        int64_t took_us;
        stint_client_t *client = stint_client_new ("tcp://127.0.0.1:9");
        stint_client_set_timeout (client, 10);
        cr_assert_eq (setrlimit (RLIMIT_NOFILE, &limit), 0);
        stint_client_ping (client, &took_us);
        said = strstr (stint_client_error (client), "no free file descriptor") != NULL;
        cr_assert (!said || strstr (stint_client_hint (client), "ulimit -n"));
        stint_client_destroy (&client);
    }
    cr_expect (calls > 10);
    cr_expect (s_now () - begun < SOON_MS);
}

//  ---------------------------------------------------------------------------------
//  Another server at the endpoint

typedef struct {
    int listener;          //  Listening socket
    const char *greeting;  //  Bytes sent after a connection; null: none
    const char *answer;    //  Answer to the first bytes from the client; null: none
    char endpoint [64];    //  Endpoint of the server
    pthread_t thread;      //  Thread of the server
} s_stranger_t;

static void *
s_be_strange (void *argument)
{
    const s_stranger_t *self = argument;
    int peer;
    while ((peer = accept (self->listener, NULL, NULL)) >= 0) {
        char bytes [64];
        if (self->greeting)
            send (peer, self->greeting, strlen (self->greeting), MSG_NOSIGNAL);
        if (recv (peer, bytes, sizeof bytes, 0) > 0)
            send (peer, self->answer, strlen (self->answer), MSG_NOSIGNAL);
        shutdown (peer, SHUT_WR);
        while (recv (peer, bytes, sizeof bytes, 0) > 0) {
            //  Wait until the peer has closed the connection, too
        }
        close (peer);
    }
    return NULL;
}

static void
s_expect_stranger (const char *greeting, const char *answer, const char *file)
{
    s_stranger_t self = {.greeting = greeting, .answer = answer};
    struct sockaddr_in address = {.sin_family = AF_INET};
    address.sin_addr.s_addr = htonl (INADDR_LOOPBACK);
    socklen_t size = sizeof address;
    self.listener = socket (AF_INET, SOCK_STREAM, 0);
    cr_assert_eq (bind (self.listener, (struct sockaddr *) &address, size), 0);
    cr_assert_eq (listen (self.listener, 8), 0);
    getsockname (self.listener, (struct sockaddr *) &address, &size);
    snprintf (self.endpoint, sizeof self.endpoint, "tcp://127.0.0.1:%u",
              ntohs (address.sin_port));
    pthread_create (&self.thread, NULL, s_be_strange, &self);
    stint_client_t *client = s_client (self.endpoint, file);
    if (*answer)
        s_expect (client, STINT_ERR_PROTOCOL, "is not a stint broker", "check the port");
    else {
        int64_t took_us;
        stint_client_set_timeout (client, 500);
        cr_expect_eq (stint_client_ping (client, &took_us), STINT_ERR_UNREACHABLE, "%s",
                      stint_client_error (client));
    }
    stint_client_destroy (&client);
    shutdown (self.listener, SHUT_RDWR);
    pthread_join (self.thread, NULL);
    close (self.listener);
}

Test (client_key, what_is_no_broker_is_named_so)
{
    gate_t gate;
    gate_start (&gate, NULL);
    gate_write (&gate);
    static const char http [] = "HTTP/1.1 400 Bad Request\r\nContent-Type: text/html; "
                                "charset=utf-8\r\nConnection: close\r\n\r\n400\n";
    static const char ssh [] = "SSH-2.0-OpenSSH_9.2p1 Debian-2+deb12u3\r\n";
    s_expect_stranger (NULL, http, NULL);
    s_expect_stranger (NULL, http, gate.file);
    s_expect_stranger (ssh, "Invalid SSH identification string.\r\n", NULL);
    s_expect_stranger (ssh, "Invalid SSH identification string.\r\n", gate.file);
    s_expect_stranger (NULL, "-ERR unknown command\r\n", NULL);
    s_expect_stranger (NULL, "-ERR unknown command\r\n", gate.file);
    gate_stop (&gate);
}

//  A proxy whose broker is still starting closes each connection.

Test (client_key, who_closes_each_connection_is_tried_again)
{
    s_expect_stranger (NULL, "", NULL);
}
