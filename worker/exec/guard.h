//  guard: a process that ends the programs of a worker that was killed
//  SPDX-License-Identifier: MPL-2.0
//
//  The broker gives the tasks of a killed worker to others, so its programs must not go on.
//  A parent-death signal would reach only the program itself, and needs fork instead of
//  the faster posix_spawn. The guard is a child of the worker, with a name and a session of
//  its own, and sleeps until the worker has ended. It then sends SIGTERM, so that programs
//  can release their locks, and SIGKILL after the grace period, to these processes and
//  their descendants:
//
//  - The processes in the sessions of the programs. The worker notes these sessions in
//    shared memory, which costs no system call.
//  - The worker's former children that have the guard's $STINT_GUARD: a program that was
//    not noted yet, and daemons. They have the same new parent as the guard. This spares a
//    process that got the variable in another way, such as a job that sbatch has submitted.

#ifndef WORKER_GUARD_H
#define WORKER_GUARD_H

#include <stdint.h>
#include <sys/types.h>

typedef struct guard guard_t;

//  Starts the guard of this process, and sets $STINT_GUARD. Call it before any thread is
//  started. Returns null and sets errno on failure.
guard_t *guard_new (uint32_t slots, int64_t grace_ms);

//  Frees the guard and sets the caller's pointer to null. Its process ends with the other
//  children, in orphans_end_all, or else after this process.
void guard_destroy (guard_t **self_p);

//  Returns the pid of the guard's process; 0 if `self` is null.
pid_t guard_pid (const guard_t *self);

//  Notes the program of a slot, which leads a session; 0: the slot has none. Does nothing
//  if `self` is null.
void guard_note (guard_t *self, uint64_t slot, pid_t program);

#endif
