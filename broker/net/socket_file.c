//  socket_file: finds out whether a Unix socket is in use, and shares it with a group
//  SPDX-License-Identifier: MPL-2.0

#include "broker/net/socket_file.h"

#include "common/os/stint_log.h"
#include "common/text/stint_units.h"

#include <errno.h>
#include <grp.h>
#include <limits.h>
#include <pwd.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

bool
socket_file_is_taken (const char *path)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    size_t size = strlen (path);
    if (size > sizeof address.sun_path)
        return false;
    memcpy (address.sun_path, path, size);
    if (path [0] == '@')
        address.sun_path [0] = 0;
    int handle = socket (AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (handle < 0)
        return false;
    //  EAGAIN: a process listens, but has not accepted earlier connections
    size += offsetof (struct sockaddr_un, sun_path);
    bool taken = connect (handle, (struct sockaddr *) &address, (socklen_t) size) == 0
                 || errno == EAGAIN;
    close (handle);
    return taken;
}

//  Finds a group by its name or number.

static bool
s_find (const char *name, gid_t *number)
{
    int64_t given;
    const struct group *group = getgrnam (name);
    if (group)
        *number = group->gr_gid;
    else if (stint_units_parse_count (name, &given) && given < UINT32_MAX)
        *number = (gid_t) given;
    else
        return false;
    return true;
}

const char *
socket_file_share_fault (const char *endpoint, const char *group)
{
    gid_t number;
    if (strncmp (endpoint, "ipc://@", 7) == 0)
        return "an endpoint without a file cannot be limited to a group; name a path";
    if (!s_find (group, &number))
        return "there is no such group; create it: groupadd --system";
    return NULL;
}

//  Removes the last part of a path. Returns false when the path has no parent.

static bool
s_go_up (char *path)
{
    char *slash = strrchr (path, '/');
    if (!slash || strcmp (path, "/") == 0)
        return false;
    slash [slash == path] = 0;
    return true;
}

static bool
s_is_own (const char *folder, const struct stat *state)
{
    const char *name = strrchr (folder, '/');
    return name && state->st_uid == geteuid ()
           && (strcmp (name, "/stint") == 0 || strncmp (name, "/stint-", 7) == 0);
}

//  Logs the first folder above a path that members of the group cannot pass.

static void
s_check_way (const char *path, const char *group, gid_t number)
{
    char folder [PATH_MAX];
    struct stat state;
    snprintf (folder, sizeof folder, "%s", path);
    while (s_go_up (folder)) {
        if (stat (folder, &state) != 0 || (state.st_mode & S_IXOTH)
            || (state.st_gid == number && (state.st_mode & S_IXGRP)))
            continue;
        stint_log (
            STINT_LOG_WARNING, "port.closed_folder", stint_field_text ("path", path),
            stint_field_text ("folder", folder),
            stint_field_text ("why", "members of the group cannot enter this folder"),
            stint_field_text ("group", group),
            stint_field_text ("do", "listen in another directory, such as /run/stint"));
        return;
    }
}

//  Gives a file to a group, with these permissions. Changes only what differs, because a
//  service may be forbidden to change owners. Returns 0 or an errno.

static int
s_give (const char *path, gid_t number, mode_t mode)
{
    struct stat state;
    if (lstat (path, &state) != 0)
        return errno;
    if (state.st_gid != number && lchown (path, (uid_t) -1, number) != 0)
        return errno;
    return (state.st_mode & 07777) == mode || chmod (path, mode) == 0 ? 0 : errno;
}

//  Writes why the group did not get the file. Returns false.

static bool
s_refuse (const char *path, const char *group, int why, char *error, size_t error_size)
{
    const struct passwd *user = getpwuid (geteuid ());
    int size = snprintf (error, error_size, "cannot give %s to the group %s: %s", path,
                         group, strerror (why));
    if (why == EPERM && size > 0 && (size_t) size < error_size)
        snprintf (error + size, error_size - (size_t) size,
                  "; make the broker's user a member: usermod -aG %s %s", group,
                  user ? user->pw_name : "USER");
    return false;
}

bool
socket_file_share (const char *path, const char *group, char *error, size_t error_size)
{
    char folder [PATH_MAX];
    struct stat state;
    gid_t number;
    snprintf (folder, sizeof folder, "%s", path);
    int why = s_find (group, &number) ? s_give (path, number, 0660) : ENOENT;
    if (!why && s_go_up (folder) && lstat (folder, &state) == 0 && S_ISDIR (state.st_mode)
        && s_is_own (folder, &state))
        why = s_give (folder, number, 0750);
    if (why)
        return s_refuse (path, group, why, error, error_size);
    s_check_way (path, group, number);
    return true;
}
