//  member: starts a worker of a pool, here or by a launch command
//  SPDX-License-Identifier: MPL-2.0

#ifndef WORKER_MEMBER_H
#define WORKER_MEMBER_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#define MEMBER_LIFE_FD 3  //  Descriptor of a pipe that closes when the pool has ended
#define MEMBER_PLACE "STINT_POOL_PLACE"  //  Variable with the number of the worker, from 0

//  member_start and member_launch start a process that leads its own process group, so that
//  a signal from the terminal (Ctrl-C) reaches it only once, through the pool. The standard
//  input of the process is empty. Both functions return 0, or an errno if the process could
//  not be started.

//  Starts a worker on this machine. The worker inherits `life`, the end of a pipe, but no
//  other descriptors. `place` is its number in the pool, from 0.
int member_start (const char *path, char *const *argv, uint32_t place, int life,
                  pid_t *pid);

//  Runs a shell command that launches or recalls a worker. The environment of the command
//  has the worker's command line in $STINT_LAUNCH, quoted for a shell, and the worker's
//  name in $STINT_WORKER. With `variables`, the arguments after the first are NAME=VALUE,
//  and are set as well. Standard error goes to the file `said`; -1: to that of this
//  process.
int member_launch (const char *line, char *const *argv, bool variables, const char *name,
                   int said, pid_t *pid);

//  Runs a launch command that becomes the worker, below a guard: see child.h, also for *pid
//  and *life. Its environment is that of member_launch with `variables`, and has all units
//  of `offers` that belong to `place`, from 0.
int member_launch_child (const char *line, char *const *argv, const char *name,
                         const char *offers, uint32_t place, int said, pid_t *pid,
                         int *life);

#endif
