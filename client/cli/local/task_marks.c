//  task_marks: lets the steps of a program see each other
//  SPDX-License-Identifier: MPL-2.0
//
//  All processes of a program have the pipe to stint-worker for its progress. A mark is a
//  lock on this pipe (F_OFD_SETLK), so it needs no file and ends with its process. Its
//  place tells the kind and the process ID, and its size is the value. Byte 0 is the gate.

#include "client/cli/local/task_marks.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/os/stint_step_pipe.h"

#define RANGE 65536                                //  Bytes for each mark of a process
#define PIDS ((pid_t) (STINT_STEP_LOCKS / RANGE))  //  Above all process IDs
#define CLAIM                                                                              \
    ((MARK_ENDS + 1) * STINT_STEP_LOCKS)  //  Shared by all that want to own the gate
#define CLAIM_MS 20                       //  Interval of looks at this byte

static int s_locks = -1;  //  Own descriptor of the pipe, for locks; -1: none

bool
task_marks_open (void)
{
    char path [32];
    struct stat file;
    snprintf (path, sizeof path, "/proc/self/fd/%d", TASK_PIPE_FD);
    if (s_locks < 0 && fstat (TASK_PIPE_FD, &file) == 0 && S_ISFIFO (file.st_mode))
        s_locks = open (path, O_RDWR | O_CLOEXEC);
    return s_locks >= 0;
}

static off_t
s_place (task_mark_t mark, pid_t pid)
{
    return mark * STINT_STEP_LOCKS + (off_t) pid * RANGE;
}

static void
s_lock (short type, off_t from, off_t size)
{
    struct flock range = {.l_type = type, .l_start = from, .l_len = size};
    while (s_locks >= 0 && fcntl (s_locks, F_OFD_SETLKW, &range) != 0 && errno == EINTR)
        continue;
}

static bool
s_is_locked (off_t byte)
{
    struct flock range = {.l_type = F_WRLCK, .l_start = byte, .l_len = 1};
    return fcntl (s_locks, F_OFD_GETLK, &range) == 0 && range.l_type != F_UNLCK;
}

bool
task_marks_worker_drains (void)
{
    return s_is_locked (STINT_STEP_DRAINS);
}

//  The kernel prefers readers, so without a claim many polling waits would starve an owner.

void
task_marks_gate (short type)
{
    while (type == F_RDLCK && s_is_locked (CLAIM))
        poll (NULL, 0, CLAIM_MS);
    if (type == F_WRLCK)
        s_lock (F_RDLCK, CLAIM, 1);
    s_lock (type, 0, 1);
    if (type == F_WRLCK)
        s_lock (F_UNLCK, CLAIM, 1);
}

void
task_marks_set (task_mark_t mark, int value)
{
    s_lock (value ? F_WRLCK : F_UNLCK, s_place (mark, getpid ()), value ? value : RANGE);
}

//  Returns the lock of any process from `from` to below `to`. Its size is 0 if none has
//  one.

static struct flock
s_find (task_mark_t mark, pid_t from, pid_t to)
{
    off_t start = s_place (mark, from);
    struct flock range = {
        .l_type = F_RDLCK, .l_start = start, .l_len = s_place (mark, to) - start};
    if (from >= to || fcntl (s_locks, F_OFD_GETLK, &range) != 0 || range.l_type == F_UNLCK
        || range.l_start < start)
        range.l_len = 0;
    return range;
}

int
task_marks_get (task_mark_t mark, pid_t pid)
{
    return (int) s_find (mark, pid, pid + 1).l_len;
}

bool
task_marks_is_last (task_mark_t mark)
{
    return s_find (mark, getpid (), PIDS).l_len == 0;
}

static bool
s_any (task_mark_t mark, pid_t from, pid_t to, task_marks_fn *fn, void *argument)
{
    struct flock range = s_find (mark, from, to);
    pid_t pid = (pid_t) (range.l_start % STINT_STEP_LOCKS / RANGE);
    return range.l_len > 0
           && (!fn || fn (pid, argument) || s_any (mark, from, pid, fn, argument)
               || s_any (mark, pid + 1, to, fn, argument));
}

bool
task_marks_any (task_mark_t mark, task_marks_fn *fn, void *argument)
{
    return s_any (mark, 1, PIDS, fn, argument);
}
