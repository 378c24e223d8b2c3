//  guard: a process that kills the programs of a worker that was killed
//  SPDX-License-Identifier: MPL-2.0

#include "worker/exec/guard.h"
#include "common/containers/stint_memory.h"
#include "common/os/stint_pidfd.h"
#include "common/os/stint_process.h"
#include "common/os/stint_procfs.h"
#include "common/os/stint_require.h"
#include "worker/exec/orphans.h"
#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <unistd.h>

#define VARIABLE "STINT_GUARD"
#define PAUSE_MS 20       //  Between two searches for processes
#define SEARCHES_MAX 100  //  A process that waits for a disk may outlast SIGKILL

struct guard {
    pid_t pid;        //  Process of the guard
    pid_t *programs;  //  Program of each slot, or 0; shared with the guard's process
    uint32_t slots;   //  Number of slots
    char mark [64];   //  NAME=VALUE of the variable
};

//  ---------------------------------------------------------------------------------
//  The guard's process

static bool
s_has_mark (const guard_t *self, pid_t pid)
{
    char *variable = NULL;
    size_t room = 0;
    bool found = false;
    FILE *file = stint_procfs_open (pid, "environ");
    while (file && !found && getdelim (&variable, &room, 0, file) > 0)
        found = strcmp (variable, self->mark) == 0;
    free (variable);
    if (file)
        fclose (file);
    return found;
}

static bool
s_is_left (const guard_t *self, pid_t pid, pid_t parent)
{
    pid_t session = getsid (pid);
    for (uint32_t slot = 0; session > 0 && slot < self->slots; slot++) {
        if (self->programs [slot] == session)
            return true;
    }
    return parent == getppid () && s_has_mark (self, pid);
}

//  Kills a process and its descendants. It is stopped first, so that it neither starts nor
//  loses a child meanwhile. Returns false if the process belongs to another user.

static bool
s_kill_tree (pid_t pid, const void *argument)
{
    kill (pid, SIGSTOP);
    orphans_each (pid, s_kill_tree, argument);
    return kill (pid, SIGKILL) == 0;
}

//  Kills the processes that the worker has left. Returns true if any was still alive.

static bool
s_kill_left (const guard_t *self)
{
    bool found = false;
    DIR *processes = opendir ("/proc");
    if (!processes)
        return false;
    for (const struct dirent *entry; (entry = readdir (processes));) {
        pid_t pid = (pid_t) strtol (entry->d_name, NULL, 10);
        if (pid <= 0)
            continue;
        stint_procfs_stat_t stat = stint_procfs_stat (pid);
        if (s_is_left (self, pid, stat.parent) && s_kill_tree (pid, NULL))
            found |= stat.state != 'Z';
    }
    closedir (processes);
    return found;
}

//  Standard input is a pidfd of the worker. Unlike a pipe, it becomes readable only when
//  the worker's children have their new parent.

static _Noreturn void
s_watch (const guard_t *self)
{
    prctl (PR_SET_NAME, "stint-guard");
    struct pollfd worker = {.fd = STDIN_FILENO, .events = POLLIN};
    while (poll (&worker, 1, -1) < 1)
        continue;
    for (int search = 0; search < SEARCHES_MAX && s_kill_left (self); search++)
        poll (NULL, 0, PAUSE_MS);
    _exit (0);
}

//  ---------------------------------------------------------------------------------
//  Functions of the worker

guard_t *
guard_new (uint32_t slots)
{
    pid_t own = getpid ();
    int worker = pidfd_open (own, 0);
    if (worker < 0)
        return NULL;
    guard_t *self = stint_make (1, sizeof (guard_t));
    self->slots = slots;
    self->programs = mmap (NULL, slots * sizeof (pid_t), PROT_READ | PROT_WRITE,
                           MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    stint_require (self->programs != MAP_FAILED, "mmap");
    snprintf (self->mark, sizeof self->mark, VARIABLE "=%d.%" PRIu64, (int) own,
              stint_procfs_stat (own).start_ticks);
    setenv (VARIABLE, self->mark + sizeof VARIABLE, 1);

    sigset_t all;
    sigfillset (&all);
    const stint_process_options_t options = {.fds = {STINT_FD (worker)},
                                             .close_from = STDOUT_FILENO,
                                             .new_session = true,
                                             .mask = &all};
    self->pid = stint_process_fork (&options);
    if (self->pid == 0)
        s_watch (self);
    int error = errno;
    close (worker);
    if (self->pid < 0)
        guard_destroy (&self);
    errno = error;
    return self;
}

void
guard_destroy (guard_t **self_p)
{
    guard_t *self = *self_p;
    if (!self)
        return;
    munmap (self->programs, self->slots * sizeof (pid_t));
    free (self);
    *self_p = NULL;
}

pid_t
guard_pid (const guard_t *self)
{
    return self ? self->pid : 0;
}

void
guard_note (guard_t *self, uint32_t slot, pid_t program)
{
    if (self)
        self->programs [slot] = program;
}
