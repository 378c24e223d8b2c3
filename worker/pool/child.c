//  child: runs a worker in Python, Node or C on the pool's machine, below a guard
//  SPDX-License-Identifier: MPL-2.0

#include "worker/pool/child.h"
#include "common/os/stint_process.h"
#include "common/os/stint_procfs.h"
#include "worker/exec/orphans.h"
#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#define LIFE_FD 3    //  The guard's end of the socket
#define LOOK_MS 250  //  Interval for checking whether the worker handles SIGTERM

//  ---------------------------------------------------------------------------------
//  The guard's process

//  Returns true if a process catches SIGTERM, or blocks it for a signalfd.

static bool
s_handles_term (pid_t pid)
{
    char *line = NULL;
    size_t room = 0;
    uint64_t signals = 0;
    FILE *file = stint_procfs_open (pid, "status");
    while (file && getline (&line, &room, file) > 0) {
        if (strncmp (line, "SigCgt:", 7) == 0 || strncmp (line, "SigBlk:", 7) == 0)
            signals |= strtoull (line + 7, NULL, 16);
    }
    free (line);
    if (file)
        fclose (file);
    return signals >> (SIGTERM - 1) & 1;
}

//  Reaps ended children. Returns true, and sets *status, if the worker is one of them.

static bool
s_reap (pid_t worker, int signals, int *status)
{
    struct signalfd_siginfo signal;
    while (read (signals, &signal, sizeof signal) > 0)
        continue;
    pid_t pid;
    while ((pid = waitpid (-1, status, WNOHANG)) > 0 && pid != worker)
        continue;
    return pid == worker;
}

//  Serves the pool until the worker has ended, and returns its status.

static int
s_watch (pid_t worker, int signals)
{
    int status = 0, terms = 0;
    struct pollfd items [] = {{.fd = LIFE_FD, .events = POLLIN},
                              {.fd = signals, .events = POLLIN}};
    while (!s_reap (worker, signals, &status)) {
        uint8_t number = 0;
        bool owed = items [0].fd < 0 && terms == 0;
        if (owed && s_handles_term (worker))
            number = SIGTERM;
        else if (poll (items, 2, owed ? LOOK_MS : -1) > 0 && items [0].revents
                 && read (LIFE_FD, &number, 1) != 1)
            items [0].fd = -1;
        if (number)
            kill (worker, number);
        terms += number == SIGTERM;
    }
    if (status != 0 || terms > 1)
        orphans_end_all ();
    return status;
}

static _Noreturn void
s_guard (char *const *argv, char *const *environment)
{
    sigset_t ended;
    sigemptyset (&ended);
    sigaddset (&ended, SIGCHLD);
    prctl (PR_SET_NAME, "stint-guard");
    prctl (PR_SET_CHILD_SUBREAPER, 1);
    const stint_process_options_t options = {.close_from = LIFE_FD,
                                             .set_group = true,
                                             .mask = &stint_process_unblocked,
                                             .death_signal = SIGTERM};
    int signals = signalfd (-1, &ended, SFD_NONBLOCK);
    pid_t worker = signals < 0 ? -1 : stint_process_fork (&options);
    if (worker == 0)
        execve (argv [0], argv, environment);
    if (worker <= 0) {
        dprintf (STDERR_FILENO, "cannot start %s: %s\n", argv [0], strerrordesc_np (errno));
        _exit (stint_process_exec_code (errno));
    }
    int status = s_watch (worker, signals);
    send (LIFE_FD, &status, sizeof status, MSG_NOSIGNAL);
    _exit (0);
}

//  ---------------------------------------------------------------------------------
//  Functions of the pool

int
child_start (char *const *argv, char *const *environment, int errors, pid_t *pid, int *life)
{
    int ends [2];
    if (socketpair (AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, ends) != 0)
        return errno;
    sigset_t all;
    sigfillset (&all);
    const stint_process_options_t options = {.fds [STDIN_FILENO] = STINT_FD_NULL,
                                             .fds [STDERR_FILENO] = STINT_FD (errors),
                                             .fds [LIFE_FD] = STINT_FD (ends [1]),
                                             .close_from = LIFE_FD + 1,
                                             .set_group = true,
                                             .mask = &all};
    pid_t guard = stint_process_fork (&options);
    if (guard == 0)
        s_guard (argv, environment);
    int error = guard < 0 ? errno : 0;
    close (ends [1]);
    *life = ends [0];
    *pid = error ? 0 : guard;
    return error;
}

void
child_signal (int life, int number)
{
    send (life, &(uint8_t){(uint8_t) number}, 1, MSG_NOSIGNAL);
}

int
child_status (int life, int guard_status)
{
    int status;
    return read (life, &status, sizeof status) == sizeof status ? status : guard_status;
}
