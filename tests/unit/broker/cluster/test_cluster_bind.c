//  test_cluster_bind: two brokers that start at the same moment and want the same address
//  SPDX-License-Identifier: MPL-2.0

#include "broker/cluster/cluster_link.h"
#include "tests/support/check.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#define ROUNDS 100

//  Binds an address once a byte arrives from `begin`, reports to `result` whether that was
//  possible, and keeps the address until `begin` is closed.

static void
s_bind (const char *address, int begin, int result)
{
    char byte, error [512];
    int code = 0;
    if (read (begin, &byte, 1) != 1)
        _exit (1);
    cluster_link_t *link = cluster_link_new (address, NULL, error, sizeof error, &code);
    byte = link ? 'y' : code == 69 ? 'n' : '?';
    if (write (result, &byte, 1) != 1 || read (begin, &byte, 1) != 0)
        _exit (1);
    cluster_link_destroy (&link);
    _exit (0);
}

//  Returns how many of two processes get the address.

static int
s_race (const char *address)
{
    int begin [2][2], result [2], taken = 0;
    char answers [2] = "";
    cr_assert_eq (pipe (result), 0);
    for (int index = 0; index < 2; index++) {
        cr_assert_eq (pipe (begin [index]), 0);
        pid_t child = fork ();
        cr_assert_geq (child, 0);
        if (child == 0) {
            for (int open = 0; open <= index; open++)
                close (begin [open][1]);
            s_bind (address, begin [index][0], result [1]);
        }
        close (begin [index][0]);
    }
    cr_assert (write (begin [0][1], "", 1) == 1 && write (begin [1][1], "", 1) == 1);
    for (int index = 0; index < 2; index++) {
        cr_assert_eq (read (result [0], &answers [index], 1), 1);
        cr_assert_neq (answers [index], '?', "the address was refused for another reason");
        taken += answers [index] == 'y';
    }
    for (int index = 0; index < 2; index++) {
        int status = 1;
        close (begin [index][1]);
        cr_assert (wait (&status) > 0 && status == 0);
        close (result [index]);
    }
    return taken;
}

Test (cluster_bind, one_of_two_brokers_gets_an_address)
{
    char folder [48], address [128];
    snprintf (folder, sizeof folder, "%s/XXXXXX", check_folder ());
    cr_assert (mkdtemp (folder));
    snprintf (address, sizeof address, "ipc://%s/link", folder);
    for (int round = 0; round < ROUNDS; round++)
        cr_assert_eq (s_race (address), 1, "in round %d", round);
    cr_expect_eq (rmdir (folder), 0, "libzmq removes its sockets");
}
