//  test_zmtp: a plain connection works with libzmq's ROUTER, and with no other peer
//  SPDX-License-Identifier: MPL-2.0

#include "common/net/stint_zmtp.h"
#include "common/proto/stint_stp.h"

#include <criterion/criterion.h>
#include <poll.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#define HOUR_MS 3600000  //  A wait that only an answer ends

static void *s_context, *s_server;
static char s_endpoint [64];

static void
s_begin (void)
{
    s_context = zmq_ctx_new ();
    snprintf (s_endpoint, sizeof s_endpoint, "ipc://@stint-test-zmtp-%d", getpid ());
}

static void
s_end (void)
{
    if (s_server)
        zmq_close (s_server);
    zmq_ctx_term (s_context);
}

TestSuite (zmtp, .init = s_begin, .fini = s_end);

static void
s_serve (int type, const char *secret_key)
{
    int yes = 1, none = 0;
    s_server = zmq_socket (s_context, type);
    zmq_setsockopt (s_server, ZMQ_LINGER, &none, sizeof none);
    if (secret_key) {
        zmq_setsockopt (s_server, ZMQ_CURVE_SERVER, &yes, sizeof yes);
        zmq_setsockopt (s_server, ZMQ_CURVE_SECRETKEY, secret_key, 41);
    }
    cr_assert_eq (zmq_bind (s_server, s_endpoint), 0);
}

//  Returns one message to its sender.

static void
s_echo (void)
{
    for (bool more = true; more;) {
        zmq_msg_t frame;
        zmq_msg_init (&frame);
        cr_assert_geq (zmq_msg_recv (&frame, s_server, 0), 0);
        more = zmq_msg_more (&frame);
        cr_assert_geq (zmq_msg_send (&frame, s_server, more ? ZMQ_SNDMORE : 0), 0);
    }
}

static void
s_wait (stint_direct_t *plain, short event)
{
    struct pollfd item = {stint_direct_file (plain), event, 0};
    poll (&item, 1, -1);
}

Test (zmtp, a_router_returns_frames_with_short_and_long_sizes)
{
    static const size_t sizes [] = {0, 1, 255, 256, 16384, 70000, 1 << 20, 0};
    static uint8_t bytes [(1 << 20) + 8];
    const size_t count = sizeof sizes / sizeof *sizes;
    for (size_t at = 0; at < sizeof bytes; at++)
        bytes [at] = (uint8_t) (at % 251);
    s_serve (ZMQ_ROUTER, NULL);
    stint_direct_t *plain = stint_zmtp_connect (s_endpoint, HOUR_MS);
    cr_assert (plain);
    for (size_t at = 0; at < count; at++)
        stint_direct_add (plain, (stint_bytes_t){bytes + at, sizes [at]}, at + 1 < count);
    while (stint_direct_flush (plain) > 0)
        s_wait (plain, POLLOUT);
    s_echo ();

    zmq_msg_t *frames = NULL;
    size_t received;
    while ((received = stint_direct_receive (plain, &frames)) == 0) {
        cr_assert_not (stint_direct_ended (plain));
        s_wait (plain, POLLIN);
    }
    cr_assert_eq (received, count);
    for (size_t at = 0; at < count; at++) {
        cr_assert_eq (zmq_msg_size (&frames [at]), sizes [at]);
        cr_assert_eq (memcmp (zmq_msg_data (&frames [at]), bytes + at, sizes [at]), 0);
        zmq_msg_close (&frames [at]);
    }
    stint_direct_destroy (&plain);
}

Test (zmtp, another_type_of_socket_is_refused)
{
    s_serve (ZMQ_DEALER, NULL);
    cr_assert_null (stint_zmtp_connect (s_endpoint, HOUR_MS));
}

Test (zmtp, a_router_that_wants_a_key_is_refused)
{
    char public_key [41], secret_key [41];
    cr_assert_eq (zmq_curve_keypair (public_key, secret_key), 0);
    s_serve (ZMQ_ROUTER, secret_key);
    cr_assert_null (stint_zmtp_connect (s_endpoint, HOUR_MS));
}

Test (zmtp, an_absent_or_remote_peer_is_left_to_libzmq)
{
    cr_assert_null (stint_zmtp_connect (s_endpoint, HOUR_MS));
    size_t size = sizeof s_endpoint;
    snprintf (s_endpoint, size, "tcp://127.0.0.1:*");
    s_serve (ZMQ_ROUTER, NULL);
    zmq_getsockopt (s_server, ZMQ_LAST_ENDPOINT, s_endpoint, &size);
    cr_assert_null (stint_zmtp_connect (s_endpoint, HOUR_MS));
}

Test (zmtp, a_silent_peer_is_given_up)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    const char *name = s_endpoint + strlen ("ipc://@");
    memcpy (address.sun_path + 1, name, strlen (name));
    size_t size = offsetof (struct sockaddr_un, sun_path) + 1 + strlen (name);
    int listener = socket (AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0);
    cr_assert_eq (bind (listener, (struct sockaddr *) &address, (socklen_t) size), 0);
    cr_assert_eq (listen (listener, 1), 0);
    cr_assert_null (stint_zmtp_connect (s_endpoint, 1));
    int accepted = accept (listener, NULL, NULL);
    cr_assert_geq (accepted, 0);
    close (accepted);
    close (listener);
}

//  Feeds bytes one by one. Returns true if the last one, and no other, ends the connection.

static bool
s_ends_with (const uint8_t *bytes, size_t size)
{
    int files [2];
    zmq_msg_t *frames;
    cr_assert_eq (socketpair (AF_UNIX, SOCK_STREAM, 0, files), 0);
    stint_direct_t *plain = stint_direct_new_zmtp (files [0]);
    for (size_t at = 0; at < size; at++) {
        cr_assert_not (stint_direct_ended (plain));
        cr_assert_eq (write (files [1], bytes + at, 1), 1);
        cr_assert_eq (stint_direct_receive (plain, &frames), 0);
    }
    bool ended = stint_direct_ended (plain);
    stint_direct_destroy (&plain);
    close (files [1]);
    return ended;
}

Test (zmtp, a_command_or_an_oversized_frame_ends_the_connection)
{
    _Static_assert(STINT_PAYLOAD_MAX == 4 << 24, "the sizes below are at the limit");
    cr_assert (s_ends_with ((const uint8_t []){4, 7}, 2));
    cr_assert (s_ends_with ((const uint8_t []){2, 1, 0, 0, 0, 0, 0, 0, 0}, 9));
    cr_assert (s_ends_with ((const uint8_t []){2, 0, 0, 0, 0, 4, 0, 0, 1}, 9));
    cr_assert_not (s_ends_with ((const uint8_t []){2, 0, 0, 0, 0, 4, 0, 0, 0}, 9));
}
