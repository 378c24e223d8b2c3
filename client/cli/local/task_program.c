//  task_program: ends the program of a task that must not go on
//  SPDX-License-Identifier: MPL-2.0
//
//  All processes of a program have the pipe to stint-worker for its progress. Locks on this
//  pipe (F_OFD_SETLK) count the running steps: each holds the byte with its process ID. The
//  process that ends the program holds byte 0, which new steps need for a moment, and waits
//  for the others. Steps within a step have no locks, because the outer one waits for them.

#include "client/cli/local/task_program.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define PROGRESS_FD 3       //  Where stint-worker reads the progress of the program
#define WORKER_MS 1000      //  Longest wait for stint-worker
#define OUTER "STINT_STEP"  //  Variable with the process ID of the outermost step

static int s_locks = -1;  //  Own descriptor of the pipe, for locks; -1: none

bool
task_program_runs (void)
{
    const char *task = getenv ("STINT_TASK_ID");
    return task && strcmp (task, "0") != 0;
}

static bool
s_has_worker (void)
{
    struct stat file;
    return fstat (PROGRESS_FD, &file) == 0 && S_ISFIFO (file.st_mode);
}

//  Locks `size` bytes, 0: all that follow. Waits for other processes, unless `how` is
//  F_OFD_SETLK.

static void
s_lock (int how, short type, pid_t from, pid_t size)
{
    struct flock range = {
        .l_type = type, .l_whence = SEEK_SET, .l_start = from, .l_len = size};
    while (fcntl (s_locks, how, &range) != 0 && errno == EINTR)
        continue;
}

static bool
s_open_locks (void)
{
    char path [32];
    snprintf (path, sizeof path, "/proc/self/fd/%d", PROGRESS_FD);
    if (s_locks < 0 && s_has_worker ())
        s_locks = open (path, O_RDWR | O_CLOEXEC);
    return s_locks >= 0;
}

void
task_program_enter (void)
{
    char own [16];
    if (getenv (OUTER) || !s_open_locks ())
        return;
    s_lock (F_OFD_SETLKW, F_RDLCK, 0, 1);
    s_lock (F_OFD_SETLKW, F_WRLCK, getpid (), 1);
    s_lock (F_OFD_SETLKW, F_UNLCK, 0, 1);
    snprintf (own, sizeof own, "%d", (int) getpid ());
    setenv (OUTER, own, 1);
}

void
task_program_count (bool counts)
{
    if (s_locks >= 0)
        s_lock (F_OFD_SETLKW, counts ? F_WRLCK : F_UNLCK, getpid (), 1);
}

//  Waits until no other step runs, besides the outer one of this step.

static void
s_wait_for_others (void)
{
    const char *text = getenv (OUTER);
    pid_t outer = text ? (pid_t) strtol (text, NULL, 10) : 0;
    if (!s_open_locks ())
        return;
    if (outer == getpid ()) {
        s_lock (F_OFD_SETLKW, F_UNLCK, outer, 1);
        outer = 0;
    }
    //  Another process may have byte 0 and wait for the outer step, so do not wait for it
    s_lock (outer ? F_OFD_SETLK : F_OFD_SETLKW, F_WRLCK, 0, 1);
    if (outer > 1)
        s_lock (F_OFD_SETLKW, F_WRLCK, 1, outer - 1);
    s_lock (F_OFD_SETLKW, F_WRLCK, outer + 1, 0);
}

//  The worker knows the process group of the program. This process may be in another one,
//  for example below `set -m`, so it kills its own group only if the worker does not
//  answer.

void
task_program_end (int code, bool at_once)
{
    char line [16];
    int size = snprintf (line, sizeof line, "exit %d\n", code);
    signal (SIGPIPE, SIG_IGN);
    if (!at_once)
        s_wait_for_others ();
    if (s_has_worker () && write (PROGRESS_FD, line, (size_t) size) == size)
        poll (NULL, 0, WORKER_MS);
    kill (0, SIGKILL);
    abort ();
}
