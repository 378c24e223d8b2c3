//  lock_keeper: runs the command of `stint lock`, and ends all of its processes
//  SPDX-License-Identifier: MPL-2.0

#include "client/cli/local/lock_keeper.h"
#include "common/os/stint_children.h"
#include "common/os/stint_process.h"
#include "common/os/stint_say.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <unistd.h>

#define LATE_MS 500  //  Longest grace period when the keeper has ended before the others

//  ---------------------------------------------------------------------------------
//  Functions of the keeper process

//  Closes all descriptors but two, so that neither a reader of the command's output nor the
//  broker takes the keeper for `stint lock`. The two become 0 and 1.

static void
s_close_others (int *orders, int *ended)
{
    int high = fcntl (*ended, F_DUPFD, 2);
    dup2 (*orders, 0);
    dup2 (high, 1);
    *orders = 0;
    *ended = 1;
    close_range (2, ~0U, 0);
}

//  Reaps processes that have ended. Returns true, and the status, if the command is one.

static bool
s_reap (pid_t command, int *status)
{
    int other;
    pid_t pid;
    bool found = false;
    while ((pid = waitpid (-1, &other, WNOHANG)) > 0) {
        if (pid != command)
            continue;
        *status = other;
        found = true;
    }
    return found;
}

//  Waits until the command has ended, and forwards signals to it. Returns its exit code.

static int
s_attend (pid_t command, int orders, int ended, int64_t grace_ms)
{
    int status = 0;
    bool told = false;
    while (!s_reap (command, &status)) {
        struct signalfd_siginfo info;
        unsigned char order;
        struct pollfd items [] = {{.fd = orders, .events = POLLIN},
                                  {.fd = ended, .events = POLLIN}};
        poll (items, 2, -1);
        if (items [1].revents && read (ended, &info, sizeof info) < 0)
            continue;
        if (!items [0].revents)
            continue;
        told = true;
        if (read (orders, &order, 1) != 1)
            break;
        kill (command, order);
    }
    if (told || WIFSIGNALED (status))
        stint_children_end (grace_ms);
    return stint_children_code (status);
}

static void
s_keep (char **words, const stint_process_options_t *options, int orders, int64_t grace_ms)
{
    sigset_t children;
    sigemptyset (&children);
    sigaddset (&children, SIGCHLD);
    int ended = signalfd (-1, &children, SFD_CLOEXEC | SFD_NONBLOCK);
    prctl (PR_SET_NAME, "stint-keeper");
    prctl (PR_SET_CHILD_SUBREAPER, 1);
    pid_t command = stint_process_fork (options);
    if (command == 0)
        stint_process_exec (words);
    if (command < 0) {
        stint_say ("stint: cannot run %s: %s", words [0], strerror (errno));
        _exit (126);
    }
    s_close_others (&orders, &ended);
    _exit (s_attend (command, orders, ended, grace_ms));
}

//  ---------------------------------------------------------------------------------
//  Functions of `stint lock`

bool
lock_keeper_start (lock_keeper_t *self, char **words, const sigset_t *blocked)
{
    int ends [2];
    if (pipe2 (ends, O_CLOEXEC) != 0)
        return false;
    prctl (PR_SET_CHILD_SUBREAPER, 1);  //  Adopts the command if the keeper is killed
    //  The command joins the process group of `stint lock`, which the terminal knows. The
    //  keeper leaves it, so that a signal to this group does not end the keeper
    const stint_process_options_t command = {
        .set_group = true, .group = getpgrp (), .mask = blocked, .death_signal = SIGTERM};
    self->pid = stint_process_fork (&(stint_process_options_t){.set_group = true});
    if (self->pid == 0) {
        close (ends [1]);
        s_keep (words, &command, ends [0], self->grace_ms);
    }
    int error = errno;
    close (ends [0]);
    self->orders = ends [1];
    if (self->pid > 0)
        return true;
    close (ends [1]);
    self->pid = 0;
    errno = error;
    return false;
}

void
lock_keeper_signal (lock_keeper_t *self, int signal)
{
    unsigned char order = (unsigned char) signal;
    self->told = true;
    //  A keeper that has ended needs no signal
    if (self->orders >= 0 && write (self->orders, &order, 1) != 1)
        lock_keeper_end (self);
}

void
lock_keeper_end (lock_keeper_t *self)
{
    if (self->orders >= 0)
        close (self->orders);
    self->orders = -1;
}

//  If the keeper was killed, or ended before it was told of the signal, the rest of the
//  processes are children of this one. The time is short, because the lock is not confirmed
//  meanwhile.

int
lock_keeper_code (lock_keeper_t *self)
{
    int status;
    if (self->pid == 0 || waitpid (self->pid, &status, WNOHANG) != self->pid)
        return -1;
    if (self->told || WIFSIGNALED (status))
        stint_children_end (self->grace_ms < LATE_MS ? self->grace_ms : LATE_MS);
    return stint_children_code (status);
}
