//  test_handshakes: the order of handshakes when very many clients connect
//  SPDX-License-Identifier: MPL-2.0

#include "broker/net/handshakes.h"
#include "tests/support/check.h"
#include "tests/support/idle_clock.h"

#include <arpa/inet.h>
#include <criterion/criterion.h>
#include <errno.h>
#include <netinet/in.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#define CROWD (3 * HANDSHAKES_BURST)

static handshakes_t *s_handshakes;
static struct sockaddr_in s_here;
static int s_crowd [CROWD];  //  The clients' ends of the connections

static void
s_begin (void)
{
    idle_clock_start ();
    char bound [256];
    const char *why;
    s_handshakes = handshakes_new ("tcp://127.0.0.1:*", 5, bound, &why);
    cr_assert (s_handshakes, "%s", why ? why : strerror (errno));
    s_here.sin_family = AF_INET;
    s_here.sin_addr.s_addr = htonl (INADDR_LOOPBACK);
    s_here.sin_port = htons ((uint16_t) strtoul (strrchr (bound, ':') + 1, NULL, 10));
}

static void
s_end (void)
{
    close (handshakes_file (s_handshakes));  //  Done by libzmq in the real broker
    handshakes_destroy (&s_handshakes);
}

static void
s_set_up (void)
{
    check_needs_files (1024);
    s_begin ();
}

TestSuite (handshakes, .init = s_set_up, .fini = s_end);

//  Connects from 127.0.0.LAST.

static int
s_connect (uint8_t last)
{
    struct sockaddr_in from = {.sin_family = AF_INET};
    from.sin_addr.s_addr = htonl (INADDR_LOOPBACK - 1 + last);
    int file = socket (AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    cr_assert_eq (bind (file, (struct sockaddr *) &from, sizeof from), 0);
    cr_assert_eq (connect (file, (struct sockaddr *) &s_here, sizeof s_here), 0, "%s",
                  strerror (errno));
    return file;
}

static void
s_connect_crowd (void)
{
    for (int index = 0; index < CROWD; index++)
        s_crowd [index] = s_connect (2);
}

static bool
s_is_readable (int patience_ms)
{
    struct pollfd item = {handshakes_file (s_handshakes), POLLIN, 0};
    return poll (&item, 1, patience_ms) == 1;
}

//  Waits until the next connection may begin its handshake, and returns the port of this
//  connection.

static in_port_t
s_await (void)
{
    struct sockaddr_in peer = {0};
    socklen_t size = sizeof peer;
    int file = -1;
    while (file < 0) {
        cr_assert (s_is_readable (PATIENCE_MS), "nobody may go on");
        file = handshakes_next (s_handshakes);
        cr_assert (file >= 0 || errno == EAGAIN);
    }
    cr_assert_eq (getpeername (file, (struct sockaddr *) &peer, &size), 0);
    close (file);
    return peer.sin_port;
}

static in_port_t
s_port (int file)
{
    struct sockaddr_in own = {0};
    socklen_t size = sizeof own;
    cr_assert_eq (getsockname (file, (struct sockaddr *) &own, &size), 0);
    return own.sin_port;
}

//  Accepts all connections that may begin a handshake now. Returns their number.

static int
s_drain (void)
{
    int count = 0, file;
    while ((file = handshakes_next (s_handshakes)) >= 0) {
        close (file);
        count++;
    }
    return count;
}

Test (handshakes, who_comes_alone_goes_on_at_once)
{
    cr_assert (!s_is_readable (0));
    int peer = s_connect (1);
    cr_assert_eq (s_await (), s_port (peer));
    cr_assert_eq (handshakes_next (s_handshakes), -1);
    cr_assert_eq (errno, EAGAIN);
    cr_assert (!s_is_readable (0));
}

Test (handshakes, a_crowd_goes_on_at_a_pace)
{
    s_connect_crowd ();
    int count = s_drain ();
    cr_assert_geq (count, HANDSHAKES_BURST);
    cr_assert_lt (count, CROWD);
    for (; count < CROWD; count++)
        s_await ();
    cr_assert (!s_is_readable (0));
}

Test (handshakes, who_comes_from_elsewhere_does_not_wait_for_a_crowd)
{
    s_connect_crowd ();
    s_drain ();
    in_port_t port = s_port (s_connect (3));
    cr_assert (s_await () == port || s_await () == port);
}

Test (handshakes, in_a_crowd_the_last_is_the_first)
{
    s_connect_crowd ();
    s_drain ();
    in_port_t port = s_port (s_connect (2));
    cr_assert_eq (s_await (), port);
}

Test (handshakes, who_is_let_in_makes_room_for_another)
{
    s_connect_crowd ();
    s_drain ();
    handshakes_note_entered (s_handshakes, HANDSHAKES_BURST);
    cr_assert_geq (s_drain (), HANDSHAKES_BURST - 1);
}

Test (handshakes, who_has_given_up_is_passed_over)
{
    s_connect_crowd ();
    int count = s_drain ();
    for (int index = 1; index < CROWD; index++)
        close (s_crowd [index]);
    cr_assert_lt (count, CROWD);
    cr_assert_eq (s_await (), s_port (s_crowd [0]));
}

Test (handshakes, the_log_says_where_a_crowd_is_from_and_when_it_has_gone)
{
    int files [HANDSHAKES_BURST + HANDSHAKES_CROWD + 64], ends [2];
    size_t count = sizeof files / sizeof files [0];
    char text [4096] = "";
    cr_assert_eq (pipe (ends), 0);
    int before = dup (STDERR_FILENO);
    dup2 (ends [1], STDERR_FILENO);
    for (size_t index = 0; index < count; index++) {
        files [index] = s_connect (index % 8 ? 2 : 3);
        if (index % 64 == 63)
            s_drain ();
    }
    s_drain ();
    for (size_t index = 0; index < count; index++)
        close (files [index]);
    handshakes_note_entered (s_handshakes, 2);
    s_drain ();
    dup2 (before, STDERR_FILENO);
    cr_assert_gt (read (ends [0], text, sizeof text - 1), 0);
    const char *crowded = strstr (text, "port.crowded"),
               *roomy = strstr (text, "port.roomy");
    cr_expect (crowded && strstr (text, "address=127.0.0.2") > crowded, "%s", text);
    cr_expect (roomy > crowded, "%s", text);
}

//  Returns true if the broker has closed the given connection.

static bool
s_is_closed (int file)
{
    struct pollfd item = {file, POLLRDHUP, 0};
    return poll (&item, 1, 0) == 1;
}

Test (handshakes, when_too_many_wait_the_oldest_of_the_longest_line_has_to_go)
{
    struct rlimit files, few;
    getrlimit (RLIMIT_NOFILE, &files);
    s_end ();
    int lowest = dup (STDIN_FILENO);  //  Lowest free descriptor
    close (lowest);
    few = (struct rlimit){(rlim_t) lowest + 1, files.rlim_max};
    setrlimit (RLIMIT_NOFILE, &few);
    handshakes_t *none = NULL;
    char bound [256];
    const char *why;
    none = handshakes_new ("tcp://127.0.0.1:*", 5, bound, &why);
    cr_assert_null (none, "no file was left for it");
    few.rlim_cur = (rlim_t) lowest + 25;
    setrlimit (RLIMIT_NOFILE, &few);
    s_begin ();
    setrlimit (RLIMIT_NOFILE, &files);

    handshakes_next (s_handshakes);
    int other = s_connect (3);
    s_connect_crowd ();
    int first = handshakes_next (s_handshakes);
    cr_assert_geq (first, 0);
    cr_expect (!s_is_closed (other));
    cr_expect (s_is_closed (s_crowd [0]));
}

static bool
s_has_ipv6 (void)
{
    struct sockaddr_in6 name = {.sin6_family = AF_INET6, .sin6_addr = in6addr_loopback};
    int file = socket (AF_INET6, SOCK_STREAM, 0);
    if (file < 0)
        return false;
    bool bound = bind (file, (struct sockaddr *) &name, sizeof name) == 0;
    close (file);
    return bound;
}

Test (handshakes, it_listens_where_it_is_told_to)
{
    const char *endpoints [] = {"tcp://*:*", "tcp://[::1]:*", "tcp://localhost:*"};
    const char *starts [] = {"tcp://0.0.0.0:", "tcp://[::1]:", "tcp://"};
    char bound [256], taken [256];
    const char *why;
    for (int index = 0; index < 3; index++) {
        handshakes_t *handshakes = handshakes_new (endpoints [index], 5, bound, &why);
        if (strchr (endpoints [index], '[') && !s_has_ipv6 ()) {
            cr_expect_null (handshakes, "it listens at %s instead", bound);
            continue;
        }
        cr_assert (handshakes, "%s: %s", endpoints [index], why ? why : strerror (errno));
        cr_expect (strncmp (bound, starts [index], strlen (starts [index])) == 0, "%s",
                   bound);
        close (handshakes_file (handshakes));
        handshakes_destroy (&handshakes);
    }
    cr_expect_null (handshakes_new ("tcp://no.such.host.invalid:5570", 5, bound, &why));
    cr_expect (why && *why);
    snprintf (taken, sizeof taken, "tcp://127.0.0.1:%u", ntohs (s_here.sin_port));
    cr_expect_null (handshakes_new (taken, 5, bound, &why));
    cr_expect_eq (errno, EADDRINUSE);
}
