//  Tests of socket_file: which files a group gets, and which endpoints cannot be shared
//  SPDX-License-Identifier: MPL-2.0

#include "broker/net/socket_file.h"
#include "tests/support/check.h"
#include <criterion/criterion.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

//  Shares a file in a new folder with this user's group. Returns the permissions that the
//  folder has afterwards.

static mode_t
s_share_in (const char *pattern)
{
    char folder [64], path [80], group [16], error [512] = "";
    struct stat state;
    snprintf (folder, sizeof folder, "%s/%s", check_folder (), pattern);
    snprintf (group, sizeof group, "%u", (unsigned) getgid ());
    cr_assert (mkdtemp (folder));
    snprintf (path, sizeof path, "%s/broker.sock", folder);
    close (open (path, O_CREAT | O_WRONLY, 0600));
    cr_assert (socket_file_share (path, group, error, sizeof error), "%s", error);
    cr_assert (stat (path, &state) == 0 && state.st_gid == getgid ());
    cr_assert ((state.st_mode & 07777) == 0660);
    cr_assert (stat (folder, &state) == 0);
    unlink (path);
    rmdir (folder);
    return state.st_mode & 07777;
}

Test (socket_file, a_group_gets_the_socket_and_a_folder_of_the_broker_only)
{
    cr_assert (s_share_in ("stint-share-XXXXXX") == 0750);
    cr_assert (s_share_in ("share-XXXXXX") == 0700);
}

Test (socket_file, a_missing_group_and_an_abstract_socket_are_refused)
{
    char error [512] = "";
    cr_assert_null (socket_file_share_fault ("ipc:///run/stint/broker.sock", "root"));
    cr_assert (strstr (socket_file_share_fault ("ipc://@stint", "root"), "name a path"));
    cr_assert (strstr (socket_file_share_fault ("ipc:///a", "no such group"), "groupadd"));
    cr_assert (!socket_file_share ("/nonexistent/socket", "root", error, sizeof error));
    cr_assert_str_eq (
        error,
        "cannot give /nonexistent/socket to the group root: No such file or directory");
}
