//  test_pulse: bytes of an incomplete message count as a sign of life
//  SPDX-License-Identifier: MPL-2.0

#include "common/net/stint_pulse.h"

#include <criterion/criterion.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#define BEAT 1000

static stint_pulse_t s_pulse;
static stint_peer_t s_peer;
static int s_ours, s_theirs;

//  Creates a connection with both its ends. The last message of the other side arrived at
//  time 0.

static void
s_begin (int ours, int theirs)
{
    s_ours = ours;
    s_theirs = theirs;
    stint_peer_start (&s_peer, 0, BEAT, 3);
    stint_pulse_start (&s_pulse);
    cr_assert_eq (stint_pulse_due (&s_pulse, &s_peer), INT64_MAX);
    stint_pulse_begin (&s_pulse, ours);
}

static void
s_begin_ipc (void)
{
    int pair [2];
    cr_assert_eq (socketpair (AF_UNIX, SOCK_STREAM, 0, pair), 0);
    s_begin (pair [0], pair [1]);
}

static void
s_end (void)
{
    stint_pulse_end (&s_pulse);
    cr_assert_eq (stint_pulse_due (&s_pulse, &s_peer), INT64_MAX);
    close (s_ours);
    close (s_theirs);
}

//  Transfers some bytes over the connection. They are read immediately, as libzmq does
//  it.

static void
s_move (int from, int to)
{
    char bytes [3];
    cr_assert_eq (write (from, "abc", 3), 3);
    cr_assert_eq (read (to, bytes, 3), 3);
}

static void
s_look (int64_t now)
{
    stint_pulse_look (&s_pulse, &s_peer, now);
}

Test (pulse, is_looked_at_when_a_heartbeat_is_missing_and_then_four_times_a_heartbeat)
{
    s_begin_ipc ();
    cr_expect_eq (stint_pulse_due (&s_pulse, &s_peer), BEAT);
    s_look (BEAT);
    cr_expect_eq (stint_pulse_due (&s_pulse, &s_peer), BEAT + BEAT / 4);
    stint_peer_heard (&s_peer, BEAT + 1);
    cr_expect_eq (stint_pulse_due (&s_pulse, &s_peer), 2 * BEAT + 1);
    s_end ();
}

Test (pulse, bytes_over_ipc_count_though_they_were_read_meanwhile)
{
    s_begin_ipc ();
    s_look (BEAT);
    s_move (s_theirs, s_ours);
    s_look (BEAT + 250);
    cr_expect_eq (s_peer.heard_at, BEAT + 250);
    s_look (2 * BEAT + 250);
    cr_expect_eq (s_peer.heard_at, BEAT + 250, "nothing has come since");
    s_end ();
}

//  Bytes that the broker reads are no sign of life: if the broker hangs, its libzmq
//  thread still reads the heartbeats of clients.

Test (pulse, what_the_peer_reads_of_ours_over_ipc_does_not_count)
{
    s_begin_ipc ();
    s_look (BEAT);
    for (int64_t now = BEAT; now < 4 * BEAT; now += BEAT) {
        stint_peer_sent (&s_peer, now);
        s_move (s_ours, s_theirs);
        for (int look = 1; look < 4; look++)
            s_look (now + look * BEAT / 4);
        s_look (now + BEAT);
    }
    cr_expect_eq (s_peer.heard_at, 0);
    s_end ();
}

static int64_t
s_now (void)
{
    struct timespec now;
    clock_gettime (CLOCK_MONOTONIC, &now);
    return (int64_t) now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

//  The kernel measures the times since the last transfer with its own clock, so the test
//  compares them with real time.

Test (pulse, bytes_over_tcp_count_from_when_they_came)
{
    struct sockaddr_in address = {.sin_family = AF_INET};
    address.sin_addr.s_addr = htonl (INADDR_LOOPBACK);
    socklen_t size = sizeof address;
    int listener = socket (AF_INET, SOCK_STREAM, 0),
        peer = socket (AF_INET, SOCK_STREAM, 0);
    cr_assert_eq (bind (listener, (struct sockaddr *) &address, size), 0);
    cr_assert_eq (getsockname (listener, (struct sockaddr *) &address, &size), 0);
    cr_assert_eq (listen (listener, 1), 0);
    cr_assert_eq (connect (peer, (struct sockaddr *) &address, size), 0);
    s_begin (peer, accept (listener, NULL, NULL));
    int64_t now = s_now ();
    s_move (s_theirs, s_ours);
    stint_peer_start (&s_peer, now - 2 * BEAT, BEAT, 3);
    s_look (now);
    int64_t heard_at = s_peer.heard_at;
    int64_t took_ms = s_now () - now;
    cr_expect (heard_at > now - took_ms - BEAT && heard_at <= now, "%ld",
               (long) (now - heard_at));

    close (listener);
    s_end ();
}

Test (pulse, a_file_that_is_another_connection_by_now_is_let_go)
{
    int other [2];
    s_begin_ipc ();
    s_look (BEAT);
    cr_assert_eq (socketpair (AF_UNIX, SOCK_STREAM, 0, other), 0);
    cr_assert_eq (dup2 (other [0], s_ours), s_ours);
    s_move (other [1], s_ours);
    s_look (BEAT + 250);
    cr_expect_eq (s_peer.heard_at, 0);
    cr_expect_eq (stint_pulse_due (&s_pulse, &s_peer), INT64_MAX);
    close (other [0]);
    close (other [1]);
    s_end ();
}
