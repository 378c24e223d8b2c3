//  reader: finds and starts stint-data, which reads and serves files for a worker
//  SPDX-License-Identifier: MPL-2.0

#include "worker/reader.h"
#include "common/containers/stint_memory.h"
#include "common/os/stint_beside.h"
#include "common/os/stint_children.h"
#include "common/os/stint_process.h"
#include "common/os/stint_say.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

char *
reader_find (void)
{
    char path [PATH_MAX + sizeof READER];
    if (stint_beside_find (READER, path) == path)
        return stint_copy (path);
    const char *rest = getenv ("PATH");
    while (rest && *rest) {
        size_t part = strcspn (rest, ":");
        snprintf (path, sizeof path, "%.*s/" READER, (int) part, rest);
        if (part > 0 && access (path, X_OK) == 0)
            return stint_copy (path);
        rest += part + (rest [part] == ':');
    }
    return NULL;
}

//  Replaces this process by the server.

static void
s_become (const char *address, const char *directory)
{
    char *const words [] = {READER,     "share",
                            "--listen", (char *) (uintptr_t) address,
                            "--dir",    (char *) (uintptr_t) directory,
                            NULL};
    char *path = reader_find ();
    execv (path ? path : READER, words);
    stint_say ("stint-worker: cannot run %s: %s", READER, strerror (errno));
    _exit (127);
}

//  The server is no child of this process, which ends children that run no task: see
//  orphans.h. It ends when its standard input ends. This process has the other end of that
//  pipe, so the server ends even if this process is killed.

bool
reader_share (const char *address, const char *directory)
{
    int input [2];
    int output [2];
    char usual [64];
    char url [512] = "";
    snprintf (usual, sizeof usual, "/var/tmp/stint-share-%u", (unsigned) geteuid ());
    directory = directory ? directory : usual;
    if (pipe2 (input, O_CLOEXEC) != 0 || pipe2 (output, O_CLOEXEC) != 0)
        return false;
    //  In a group of its own, Ctrl-C ends the server only when the worker has ended
    const stint_process_options_t server = {.fds [STDIN_FILENO] = STINT_FD (input [0]),
                                            .fds [STDOUT_FILENO] = STINT_FD (output [1]),
                                            .set_group = true,
                                            .mask = &stint_process_unblocked};
    pid_t pid = stint_process_fork (&(stint_process_options_t){0});
    if (pid == 0) {
        if (stint_process_fork (&server) == 0)
            s_become (address, directory);
        _exit (0);
    }
    if (pid > 0)
        stint_children_wait (pid);
    close (input [0]);
    close (output [1]);
    //  The server prints its address when it is ready, and otherwise an error message
    FILE *lines = fdopen (output [0], "re");
    bool ready = lines && fgets (url, sizeof url, lines) && strchr (url, '\n');
    if (lines)
        fclose (lines);
    if (!ready) {
        stint_say ("stint-worker: --share %s: the files cannot be served", address);
        close (input [1]);
        return false;
    }
    url [strcspn (url, "\n")] = '\0';
    setenv ("STINT_SHARE_DIR", directory, 1);
    setenv ("STINT_SHARE_URL", url, 1);
    return true;
}
