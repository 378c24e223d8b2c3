//  Tests of stint_systemd: what systemd is told, at sockets with and without a file
//  SPDX-License-Identifier: MPL-2.0

#include "common/os/stint_systemd.h"
#include "tests/support/check.h"
#include <criterion/criterion.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

static int s_socket;
static char s_path [64];

//  Binds a socket in place of systemd's, and names it in the environment.

static void
s_listen (const char *path)
{
    struct sockaddr_un name = {.sun_family = AF_UNIX};
    size_t size = strlen (path);
    memcpy (name.sun_path, path, size);
    if (path [0] == '@')
        name.sun_path [0] = 0;
    s_socket = socket (AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK, 0);
    cr_assert (bind (s_socket, (struct sockaddr *) &name,
                     (socklen_t) (offsetof (struct sockaddr_un, sun_path) + size))
               == 0);
    setenv ("NOTIFY_SOCKET", path, 1);
}

static void
s_set_up (void)
{
    snprintf (s_path, sizeof s_path, "%s/systemd", check_folder ());
    unsetenv ("WATCHDOG_USEC");
    unsetenv ("WATCHDOG_PID");
}

static void
s_tear_down (void)
{
    unlink (s_path);
}

TestSuite (systemd, .init = s_set_up, .fini = s_tear_down);

static void
s_expect (const char *text)
{
    char got [1024] = "";
    cr_assert (recv (s_socket, got, sizeof got - 1, 0) > 0, "nothing was sent");
    cr_assert_str_eq (got, text);
}

Test (systemd, a_state_comes_with_one_line_for_people)
{
    stint_systemd_t systemd;
    s_listen (s_path);
    stint_systemd_start (&systemd);
    cr_assert (systemd.timer < 0);
    stint_systemd_tell (&systemd, "READY=1", "%d tasks\nREADY=0", 3);
    s_expect ("READY=1\nSTATUS=3 tasks READY=0");
    stint_systemd_tell (&systemd, "", "%0600d", 7);
    cr_assert (recv (s_socket, (char [1024]){""}, 1024, 0) == 511);
    stint_systemd_watch (&systemd, true);
    cr_assert (recv (s_socket, (char [16]){""}, 16, 0) < 0);
    stint_systemd_stop (&systemd);
}

Test (systemd, an_abstract_socket_gets_signs_of_life_in_time)
{
    stint_systemd_t systemd;
    char name [sizeof s_path + 1];
    snprintf (name, sizeof name, "@%s", s_path);
    s_listen (name);
    setenv ("WATCHDOG_USEC", "3600000000", 1);
    stint_systemd_start (&systemd);
    cr_assert (systemd.timer >= 0 && !stint_systemd_feed (&systemd));
    stint_systemd_stop (&systemd);
    setenv ("WATCHDOG_USEC", "40000", 1);
    stint_systemd_start (&systemd);
    struct pollfd timer = {systemd.timer, POLLIN, 0};
    cr_assert (poll (&timer, 1, PATIENCE_MS) == 1);
    cr_assert (stint_systemd_feed (&systemd));
    s_expect ("WATCHDOG=1");
    stint_systemd_watch (&systemd, false);
    s_expect ("WATCHDOG_USEC=0");
    stint_systemd_watch (&systemd, true);
    s_expect ("WATCHDOG_USEC=40000");
    stint_systemd_stop (&systemd);
}

Test (systemd, a_watchdog_of_another_process_and_a_missing_socket_are_ignored)
{
    stint_systemd_t systemd;
    setenv ("WATCHDOG_USEC", "1000", 1);
    setenv ("WATCHDOG_PID", "1", 1);
    setenv ("NOTIFY_SOCKET", s_path, 1);
    stint_systemd_start (&systemd);
    cr_assert (systemd.timer < 0 && strcmp (systemd.socket, s_path) == 0);
    stint_systemd_tell (&systemd, "READY=1", "nobody listens");
    cr_assert (!stint_systemd_feed (&systemd));
    stint_systemd_forget ();
    cr_assert (!getenv ("NOTIFY_SOCKET") && !getenv ("WATCHDOG_USEC")
               && !getenv ("WATCHDOG_PID"));
    stint_systemd_start (&systemd);
    cr_assert_str_eq (systemd.socket, "");
    stint_systemd_tell (&systemd, "READY=1", "no socket");
}
