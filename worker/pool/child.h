//  child: runs a worker in Python, Node or C on the pool's machine, below a guard
//  SPDX-License-Identifier: MPL-2.0
//
//  The guard is a process between the pool and the worker. It becomes the parent of all
//  processes below it that lose theirs, whatever their session or environment, so it knows
//  exactly what belongs to this worker. It has these duties:
//
//  - It passes on the signals that the pool sends through a socket, and blocks its own.
//  - When that socket closes, it sends SIGTERM as soon as the worker handles this signal. A
//    worker without a handler would lose its tasks, and continues until it is idle.
//  - It kills what the worker leaves behind, unless the worker exits with 0 and has had at
//    most one SIGTERM. Then it tells the pool how the worker has ended, and exits.

#ifndef WORKER_CHILD_H
#define WORKER_CHILD_H

#include <sys/types.h>

//  Starts a guard, which runs the program argv [0] with `errors` as its standard error.
//  Sets *pid to the guard, and *life to the pool's end of the socket. Returns 0 or an
//  errno.
int child_start (char *const *argv, char *const *environment, int errors, pid_t *pid,
                 int *life);

//  Sends a signal to the worker, but not to its programs.
void child_signal (int life, int number);

//  Returns the worker's status in the form of waitpid, after its guard has ended. Returns
//  `guard_status` if the guard was killed.
int child_status (int life, int guard_status);

#endif
