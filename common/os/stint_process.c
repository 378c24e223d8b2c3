//  stint_process: starts a child process with given descriptors, signals and process group
//  SPDX-License-Identifier: MPL-2.0

#include "common/os/stint_process.h"
#include "common/os/stint_say.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

#define FD_OF(source) ((source) -STINT_FD (0))
#define NULL_MODE(fd) ((fd) == STDIN_FILENO ? O_RDONLY : O_RDWR)

const sigset_t stint_process_unblocked = {0};

void
stint_process_guard_fds (void)
{
    static const int modes [] = {O_WRONLY, O_RDONLY, O_WRONLY};
    for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++) {
        if (fcntl (fd, F_GETFD) < 0)
            open ("/dev/null", modes [fd]);  //  Takes the lowest free number
    }
}

//  ---------------------------------------------------------------------------------
//  Spawning

static bool
s_init_attributes (posix_spawnattr_t *attributes, const stint_process_options_t *options)
{
    sigset_t defaults;
    sigemptyset (&defaults);
    for (int at = 0; at < STINT_PROCESS_SIGNALS && options->default_signals [at]; at++)
        sigaddset (&defaults, options->default_signals [at]);

    int flags = POSIX_SPAWN_SETSIGDEF;
    int error = posix_spawnattr_init (attributes);
    error |= posix_spawnattr_setsigdefault (attributes, &defaults);
    if (options->new_session)
        flags |= POSIX_SPAWN_SETSID;
    if (options->set_group) {
        flags |= POSIX_SPAWN_SETPGROUP;
        error |= posix_spawnattr_setpgroup (attributes, options->group);
    }
    if (options->mask) {
        flags |= POSIX_SPAWN_SETSIGMASK;
        error |= posix_spawnattr_setsigmask (attributes, options->mask);
    }
    error |= posix_spawnattr_setflags (attributes, (short) flags);
    return !error;
}

static bool
s_init_actions (posix_spawn_file_actions_t *actions, const stint_process_options_t *options)
{
    int error = posix_spawn_file_actions_init (actions);
    for (int fd = 0; fd < STINT_PROCESS_FDS; fd++) {
        int source = options->fds [fd];
        if (source == STINT_FD_NULL)
            error |= posix_spawn_file_actions_addopen (actions, fd, "/dev/null",
                                                       NULL_MODE (fd), 0);
        else if (source)
            error |= posix_spawn_file_actions_adddup2 (actions, FD_OF (source), fd);
    }
    if (options->close_from)
        error |= posix_spawn_file_actions_addclosefrom_np (actions, options->close_from);
    if (options->directory)
        error |= posix_spawn_file_actions_addchdir_np (actions, options->directory);
    return !error;
}

int
stint_process_spawn (char *const *argv, const stint_process_options_t *options, pid_t *pid)
{
    assert (!options->death_signal);
    posix_spawnattr_t attributes;
    posix_spawn_file_actions_t actions;
    if (!s_init_attributes (&attributes, options) || !s_init_actions (&actions, options))
        abort ();  //  They fail only if memory runs out
    const char *path = options->path ? options->path : argv [0];
    int error = posix_spawnp (pid, path, &actions, &attributes, argv,
                              options->environment ? options->environment : environ);
    posix_spawn_file_actions_destroy (&actions);
    posix_spawnattr_destroy (&attributes);
    return error;
}

//  ---------------------------------------------------------------------------------
//  Forking

static void
s_set_signals (const stint_process_options_t *options, pid_t parent)
{
    for (int at = 0; at < STINT_PROCESS_SIGNALS && options->default_signals [at]; at++)
        signal (options->default_signals [at], SIG_DFL);
    if (options->mask)
        sigprocmask (SIG_SETMASK, options->mask, NULL);
    if (!options->death_signal)
        return;
    prctl (PR_SET_PDEATHSIG, options->death_signal);
    if (getppid () != parent)
        raise (options->death_signal);  //  The parent has ended before the prctl
}

static void
s_redirect (int source, int fd)
{
    int from =
        source == STINT_FD_NULL ? open ("/dev/null", NULL_MODE (fd)) : FD_OF (source);
    if (from == fd)
        fcntl (fd, F_SETFD, 0);  //  dup2 would leave close-on-exec set
    else if (from >= 0) {
        dup2 (from, fd);
        if (source == STINT_FD_NULL)
            close (from);
    }
}

pid_t
stint_process_fork (const stint_process_options_t *options)
{
    assert (!options->path && !options->environment && !options->directory);
    pid_t parent = getpid ();
    pid_t pid = fork ();
    if (pid != 0)
        return pid;
    if (options->new_session)
        setsid ();
    if (options->set_group)
        setpgid (0, options->group);
    s_set_signals (options, parent);
    for (int fd = 0; fd < STINT_PROCESS_FDS; fd++) {
        if (options->fds [fd])
            s_redirect (options->fds [fd], fd);
    }
    if (options->close_from)
        close_range ((unsigned) options->close_from, ~0U, 0);
    return 0;
}

void
stint_process_exec (char *const *argv)
{
    execvp (argv [0], argv);
    int error = errno;
    stint_say ("stint: cannot run %s: %s", argv [0], strerror (error));
    _exit (stint_process_exec_code (error));
}

int
stint_process_exec_code (int error)
{
    return error == ENOENT ? 127 : 126;
}
