//  Tests of the replies that stint-door keeps for clients that do not read
//  SPDX-License-Identifier: MPL-2.0

#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/door/zguide/door_outbox.h"
#include "client/door/zguide/door_socket.h"
#include "tests/support/check.h"
#include "tests/support/idle_clock.h"

#define REPLIES 24u
#define SIZE ((size_t) 1 << 20)

static void *s_context, *s_router, *s_client;
static char s_folder [48];
static char s_endpoint [64];

//  Connects a client, whose routing id is "client", to a ROUTER.

static void
s_open (void)
{
    idle_clock_start ();
    char error [100];
    const int one = 1, none = 0;
    snprintf (s_folder, sizeof s_folder, "%s/XXXXXX", check_folder ());
    cr_assert (mkdtemp (s_folder));
    snprintf (s_endpoint, sizeof s_endpoint, "ipc://%s/s", s_folder);
    s_context = door_socket_context (1);
    s_router = door_socket_open (s_context, s_endpoint, error, sizeof error);
    cr_assert (s_router, "%s", error);
    s_client = zmq_socket (s_context, ZMQ_DEALER);
    zmq_setsockopt (s_client, ZMQ_RCVHWM, &one, sizeof one);
    zmq_setsockopt (s_client, ZMQ_LINGER, &none, sizeof none);
    zmq_setsockopt (s_client, ZMQ_ROUTING_ID, "client", 6);
    cr_assert_eq (zmq_connect (s_client, s_endpoint), 0);
    cr_assert_eq (zmq_send (s_client, "", 0, 0), 0);
    zmq_pollitem_t item = {s_router, 0, ZMQ_POLLIN, 0};
    cr_assert_eq (zmq_poll (&item, 1, PATIENCE_MS), 1);
}

static void
s_close (void)
{
    zmq_close (s_client);
    zmq_close (s_router);
    zmq_ctx_term (s_context);
    unlink (s_endpoint + 6);
    rmdir (s_folder);
}

//  Answers a request with the frames "N" and SIZE bytes.

static void
s_answer (door_outbox_t *outbox, unsigned number)
{
    stint_bytes_t head [] = {stint_bytes_of ("client"), stint_bytes_of ("")};
    door_request_t *request = door_request_new (0, head, 2, NULL, 0);
    char *body = malloc (SIZE + 100);
    cr_assert (body);
    int size = snprintf (body, 100, "zmq-frames 1 %zu\n%c", SIZE, (char) ('a' + number));
    memset (body + size, (int) ('a' + number), SIZE);
    door_request_answer (request, (stint_bytes_t){(uint8_t *) body, SIZE + (size_t) size});
    free (body);
    door_outbox_put (outbox, &request);
    cr_assert_null (request);
}

//  Receives a frame, and checks its size and its first and last byte.

static void
s_expect (door_outbox_t *outbox, size_t size, int byte)
{
    zmq_msg_t frame;
    zmq_pollitem_t item = {s_client, 0, ZMQ_POLLIN, 0};
    int64_t now = 0;
    while (zmq_poll (&item, 1, 1) == 0 && now < 10000)
        door_outbox_turn (outbox, now += 5);
    zmq_msg_init (&frame);
    cr_assert_geq (zmq_msg_recv (&frame, s_client, ZMQ_DONTWAIT), 0);
    cr_assert_eq (zmq_msg_size (&frame), size);
    const char *bytes = zmq_msg_data (&frame);
    cr_assert (size == 0 || (bytes [0] == byte && bytes [size - 1] == byte));
    zmq_msg_close (&frame);
}

Test (door_outbox, large_replies_wait_in_order_and_not_in_the_socket)
{
    s_open ();
    door_outbox_t *outbox = door_outbox_new ((void *[2]){s_router, NULL});
    for (unsigned number = 0; number < REPLIES; number++)
        s_answer (outbox, number);
    cr_assert_neq (door_outbox_turn (outbox, 1), INT64_MAX, "the socket has taken all");
    for (unsigned number = 0; number < REPLIES; number++) {
        s_expect (outbox, 0, 0);
        s_expect (outbox, 1, (int) ('a' + number));
        s_expect (outbox, SIZE, (int) ('a' + number));
    }
    s_answer (outbox, 0);
    door_outbox_destroy (&outbox);  //  Before libzmq frees the last reply
    s_close ();
}
