//  test_standby: the answers of a broker that does not lead its cluster
//  SPDX-License-Identifier: MPL-2.0

#include "broker/cluster/standby.h"
#include "common/os/stint_log.h"
#include "tests/support/check.h"
#include "tests/support/idle_clock.h"

#include <criterion/criterion.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

//  libzmq keeps each report of a failed handshake until it is read, and a broker may be a
//  standby for months.

Test (standby, reports_of_failed_handshakes_are_read)
{
    idle_clock_start ();
    char endpoint [128], error [256] = "";
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    snprintf (address.sun_path, sizeof address.sun_path, "%s/unit", check_folder ());
    snprintf (endpoint, sizeof endpoint, "ipc://%s", address.sun_path);
    const char *endpoints [] = {endpoint};
    const listen_options_t options = {.endpoints = endpoints, .count = 1, .seed = 1};
    int code, control = eventfd (0, EFD_CLOEXEC);
    standby_t *standby = standby_new (&options, control, error, sizeof error, &code);
    cr_assert (standby, "%s", error);

    //  Messages of failed assertions must not go to the pipe of the log
    int log [2], error_output = dup (STDERR_FILENO);
    cr_assert_eq (pipe2 (log, O_NONBLOCK), 0);
    dup2 (log [1], STDERR_FILENO);
    stint_log_start (STINT_LOG_WARNING);

    //  The greeting of ZMTP 3.1, for a connection with a key. A socket of libzmq might
    //  close the connection before the broker has read it.
    const uint8_t greeting [64] = {0xff, [9] = 0x7f, 3, 1, 'C', 'U', 'R', 'V', 'E'};
    int peer = socket (AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    cr_assert_eq (connect (peer, (struct sockaddr *) &address, sizeof address), 0);
    cr_assert_eq (write (peer, greeting, sizeof greeting), (ssize_t) sizeof greeting);
    char line [1024] = "";
    bool heard = true;
    while (heard && !strstr (line, "peer.foreign")) {
        //  A thread writes the log
        struct pollfd ready [] = {{standby_fd (standby), POLLIN, 0}, {log [0], POLLIN, 0}};
        heard = poll (ready, 2, PATIENCE_MS) > 0;
        standby_answer (standby, "it follows", NULL);
        ssize_t size = read (log [0], line, sizeof line - 1);
        line [size > 0 ? size : 0] = '\0';
    }
    dup2 (error_output, STDERR_FILENO);
    cr_assert (heard, "the standby ignores the report");

    close (peer);
    standby_destroy (&standby);
    close (control);
}
