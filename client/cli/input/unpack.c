//  unpack: decompresses an input with the program of its format, such as gzip
//  SPDX-License-Identifier: MPL-2.0
//
//  The child has a process group of its own. So Ctrl-C is not taken for a damaged file, and
//  one signal ends all parts of its pipeline.

#include "client/cli/input/unpack.h"
#include "common/os/stint_process.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#define MISSING 127  //  Exit status of a shell that has not found a program

//  Descriptor 3 has the head. A failed read must not pass for the end of the file.
static const char s_script [] = "command -v \"$0\" >&2 || exit 127\n"
                                "{ cat <&3 && cat || kill 0; } | \"$0\" -dc\n";

//  Returns 0, or the number of an error.

static int
s_spawn (const char *program, int head, int file, int output, pid_t *child)
{
    char *words [] = {"sh", "-c", (char *) (uintptr_t) s_script,
                      (char *) (uintptr_t) program, NULL};
    const stint_process_options_t options = {
        .fds = {STINT_FD (file), STINT_FD (output), STINT_FD_NULL, STINT_FD (head)},
        .set_group = true,
        .mask = &stint_process_unblocked,
        .default_signals = {SIGPIPE, SIGTERM},
        .path = "/bin/sh"};
    signal (SIGCHLD, SIG_DFL);  //  If it is ignored, the exit status is lost
    return stint_process_spawn (words, &options, child);
}

int
unpack_start (const char *program, stint_bytes_t head, int file, pid_t *child)
{
    int ends [2] = {-1, -1};
    int copy = memfd_create ("head", MFD_CLOEXEC);
    if (copy < 0)
        return -1;
    bool ready = pwrite (copy, head.data, head.size, 0) == (ssize_t) head.size
                 && fcntl (file, F_SETFL, fcntl (file, F_GETFL) & ~O_NONBLOCK) == 0
                 && pipe2 (ends, O_CLOEXEC) == 0;
    int why = ready ? s_spawn (program, copy, file, ends [1], child) : errno;
    close (copy);
    if (ready)
        close (ends [1]);
    if (ready && why == 0)
        return ends [0];
    if (ready)
        close (ends [0]);
    *child = 0;
    errno = why;
    return -1;
}

unpack_end_t
unpack_wait (pid_t *child)
{
    int status = 0;
    bool ended = TEMP_FAILURE_RETRY (waitpid (*child, &status, 0)) == *child;
    *child = 0;
    if (!ended || !WIFEXITED (status))
        return UNPACK_FAILED;
    return WEXITSTATUS (status) == 0         ? UNPACK_DONE
           : WEXITSTATUS (status) == MISSING ? UNPACK_MISSING
                                             : UNPACK_FAILED;
}

void
unpack_stop (pid_t *child)
{
    if (*child == 0)
        return;
    kill (-*child, SIGKILL);
    unpack_wait (child);
}
