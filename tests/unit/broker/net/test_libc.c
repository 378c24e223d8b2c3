//  test_libc: functions that replace those of the C library, looked up like libzmq does
//  SPDX-License-Identifier: MPL-2.0

#include "broker/net/libc.h"
#include "tests/support/idle_clock.h"

#include <criterion/criterion.h>
#include <dlfcn.h>
#include <errno.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <stddef.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

TestSuite (libc, .init = idle_clock_start);

static void
s_find (void *function, const char *name)
{
    *(void **) function = dlsym (RTLD_DEFAULT, name);
}

Test (libc, only_the_first_bytes_of_a_connection_count_as_a_request_of_a_browser)
{
    static const char request [] = "GET /metrics HTTP/1.1\r\n";
    ssize_t (*receive) (int, void *, size_t, int);
    s_find (&receive, "recv");
    char bytes [sizeof request];
    int pair [2];
    cr_assert_eq (socketpair (AF_UNIX, SOCK_STREAM, 0, pair), 0);
    for (int connection = 0; connection < 2; connection++) {
        libc_begin_connection (pair [1]);
        for (uint64_t first = 1; first <= 1; first--) {
            cr_assert_eq (write (pair [0], request, sizeof request), sizeof request);
            cr_assert_eq (receive (pair [1], bytes, sizeof bytes, 0), sizeof request);
            cr_assert_eq (libc_browsers (), first);
        }
    }
    close (pair [0]);
    close (pair [1]);
}

Test (libc, a_large_frame_is_received_in_pieces_between_which_others_have_their_turn)
{
    ssize_t (*receive) (int, void *, size_t, int);
    s_find (&receive, "recv");
    static uint8_t sent [LIBC_RECEIVE_MAX + 10000], bytes [sizeof sent];
    int pair [2], room = 1 << 20;
    cr_assert_geq (LIBC_RECEIVE_MAX, 256 << 10, "smaller pieces make large payloads slow");
    cr_assert_eq (socketpair (AF_UNIX, SOCK_STREAM, 0, pair), 0);
    setsockopt (pair [0], SOL_SOCKET, SO_SNDBUF, &room, sizeof room);
    for (size_t index = 0; index < sizeof sent; index++)
        sent [index] = (uint8_t) (index * 31 >> 3);
    cr_assert_eq (send (pair [0], sent, sizeof sent, MSG_DONTWAIT), (ssize_t) sizeof sent);
    cr_assert_eq (receive (pair [1], bytes, sizeof sent, 0), (ssize_t) LIBC_RECEIVE_MAX);
    cr_assert_eq (receive (pair [1], bytes + LIBC_RECEIVE_MAX, 10000, 0), 10000);
    cr_expect_arr_eq (bytes, sent, sizeof sent);
    cr_expect_eq (receive (pair [1], bytes, 1, MSG_DONTWAIT), -1, "no byte is left");
    close (pair [0]);
    cr_expect_eq (receive (pair [1], bytes, 1, 0), 0);
    close (pair [1]);
}

Test (libc, the_silence_of_a_connection_ends_with_bytes_of_an_incomplete_message)
{
    ssize_t (*receive) (int, void *, size_t, int);
    s_find (&receive, "recv");
    uint8_t byte;
    int pair [2];
    cr_assert_eq (socketpair (AF_UNIX, SOCK_STREAM, 0, pair), 0);
    libc_begin_connection (pair [1]);
    cr_assert_eq (libc_silence (pair [1]), INT64_MAX, "nothing came so far");
    cr_assert_eq (send (pair [0], "x", 1, 0), 1);
    cr_assert_eq (libc_silence (pair [1]), 0, "it was not read yet");
    cr_assert_eq (receive (pair [1], &byte, 1, 0), 1);
    cr_assert_lt (libc_silence (pair [1]), 10000);
    libc_begin_connection (pair [1]);
    cr_assert_eq (libc_silence (pair [1]), INT64_MAX, "the file is another connection");
    cr_assert_eq (libc_silence (-1), INT64_MAX);
    close (pair [0]);
    close (pair [1]);
}

//  Makes accept4 fail with the given error in this process from now on.

static void
s_break_accept (uint32_t error)
{
    struct sock_filter filter [] = {
        BPF_STMT (BPF_LD | BPF_W | BPF_ABS, offsetof (struct seccomp_data, nr)),
        BPF_JUMP (BPF_JMP | BPF_JEQ | BPF_K, SYS_accept4, 0, 1),
        BPF_STMT (BPF_RET | BPF_K, SECCOMP_RET_ERRNO | error),
        BPF_STMT (BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
    };
    struct sock_fprog program = {sizeof filter / sizeof filter [0], filter};
    cr_assert_eq (prctl (PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0), 0);
    cr_assert_eq (prctl (PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program), 0);
}

//  If accept4 fails, libzmq continues after ECONNABORTED, but aborts the process at most
//  other errors.

static void
s_expect_abort (uint32_t error)
{
    int (*accept_one) (int, struct sockaddr *, socklen_t *, int);
    s_find (&accept_one, "accept4");
    s_break_accept (error);
    errno = 0;
    cr_expect_eq (accept_one (STDIN_FILENO, NULL, NULL, SOCK_CLOEXEC), -1);
    cr_expect_eq (errno, ECONNABORTED, "%s becomes %s", strerror ((int) error),
                  strerror (errno));
}

Test (libc, a_lack_of_memory_is_a_connection_that_was_given_up)
{
    s_expect_abort (ENOMEM);
}

Test (libc, a_lack_of_buffers_is_a_connection_that_was_given_up)
{
    s_expect_abort (ENOBUFS);
}

Test (libc, a_firewall_that_forbids_it_is_a_connection_that_was_given_up)
{
    s_expect_abort (EPERM);
}

Test (libc, libzmq_accepts_through_us)
{
    cr_expect (libc_has_accept ());
    cr_expect (libc_has_accept (), "a second time");
}
