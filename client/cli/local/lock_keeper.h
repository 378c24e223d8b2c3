//  lock_keeper: runs the command of `stint lock`, and ends all of its processes
//  SPDX-License-Identifier: MPL-2.0
//
//  The command runs below a process of its own, the keeper, which adopts the orphans of the
//  command, also those in other sessions. A pipe leads from `stint lock` to the keeper.
//  When the pipe is closed, for example because `stint lock` was killed, the keeper ends
//  all of these processes, before the broker gives the lock to the next client.
//
//  A command that ends by itself may leave processes behind, such as a daemon that it has
//  started. After a signal, they are ended, too.

#ifndef CLIENT_LOCK_KEEPER_H
#define CLIENT_LOCK_KEEPER_H

#include <signal.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

typedef struct {
    pid_t pid;         //  The keeper; 0: not started
    int orders;        //  Pipe to the keeper; -1: closed
    int64_t grace_ms;  //  Time between SIGTERM and SIGKILL
    bool told;         //  The command was told to end
} lock_keeper_t;

//  Starts a command, with these blocked signals. Returns false and sets errno if there can
//  be no process. SIGCHLD must be blocked, and tells the caller when to call
//  lock_keeper_code.
bool lock_keeper_start (lock_keeper_t *self, char **words, const sigset_t *blocked);

//  Records that the command was told to end, and sends it a signal. With 0, the command has
//  the signal already.
void lock_keeper_signal (lock_keeper_t *self, int signal);

//  Ends the command and all of its processes: SIGTERM now, and SIGKILL after the grace
//  period.
void lock_keeper_end (lock_keeper_t *self);

//  Returns the exit code of the command when the keeper has ended: 128 and the number of
//  the signal if a signal has ended the command. Returns -1 before.
int lock_keeper_code (lock_keeper_t *self);

#endif
