//  stint_process: starts a child process with given descriptors, signals and process group
//  SPDX-License-Identifier: MPL-2.0
//
//  stint_process_spawn starts a program without copying the address space, so its cost does
//  not grow with this process. stint_process_fork is for a child that runs code of this
//  program, or needs what posix_spawn lacks: a parent-death signal, or running a script
//  without a "#!" line. stint_children.h waits for children and ends them.

#ifndef STINT_PROCESS_H
#define STINT_PROCESS_H

#include <signal.h>
#include <stdbool.h>
#include <sys/types.h>

#define STINT_PROCESS_FDS 10     //  Descriptors below this number can be redirected
#define STINT_PROCESS_SIGNALS 8  //  Limit of `default_signals`

//  Values of `fds`. The redirections are made in ascending order, so a source must not be
//  the target of an earlier one.
#define STINT_FD(fd) ((fd) + 1)  //  A copy of a descriptor; of -1: no redirection
#define STINT_FD_NULL (-1)       //  /dev/null

//  How a child differs from its parent. A member that is zero changes nothing.

typedef struct {
    int fds [STINT_PROCESS_FDS];  //  Sources of the child's descriptors 0, 1, 2...
    int close_from;               //  This descriptor and all higher ones are then closed
    bool new_session;             //  The child leads a session, which has no terminal
    bool set_group;               //  The child joins `group`
    pid_t group;                  //  A process group; 0: a new one, which the child leads
    const sigset_t *mask;         //  Blocked signals
    int default_signals [STINT_PROCESS_SIGNALS];  //  Signals that get their default action
    int death_signal;          //  Fork only: sent to the child when the calling thread ends
    const char *path;          //  Spawn only: the program, if argv [0] is only its name
    char *const *environment;  //  Spawn only: NAME=VALUE, and a null at the end
    const char *directory;     //  Spawn only: working directory
} stint_process_options_t;

//  The mask that blocks no signal.
extern const sigset_t stint_process_unblocked;

//  Occupies those of the descriptors 0 to 2 that are closed, so that no file or socket gets
//  their numbers. Reading such an input and writing such an output still fail; messages to
//  such a standard error are discarded. Each main program calls this function first.
void stint_process_guard_fds (void);

//  Starts the program argv [0], which is searched in $PATH unless it has a slash. Returns 0
//  and sets *pid, or returns an errno, also if the program cannot be executed.
int stint_process_spawn (char *const *argv, const stint_process_options_t *options,
                         pid_t *pid);

//  Copies this process. Returns 0 in the child, after applying the options. In the parent,
//  returns the pid of the child, or -1 and sets errno.
pid_t stint_process_fork (const stint_process_options_t *options);

//  Replaces a forked child by a program, as a shell would. If that fails, prints "stint:
//  cannot run ..." and exits with stint_process_exec_code.
_Noreturn void stint_process_exec (char *const *argv);

//  Returns a shell's exit code for the errno of a program that could not be executed: 127
//  if it was not found, else 126.
int stint_process_exec_code (int error);

#endif
