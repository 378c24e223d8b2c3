#!/bin/bash
#  Cancels a task while the shell of --results is forking the task's program.
#  SPDX-License-Identifier: MPL-2.0
#
#  Tier: system

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_cancel_fork
. tests/e2e/patience.sh

#  Delays the shell's second fork until SIGTERM has arrived. The first fork is for mktemp.
cc -shared -fPIC -o "$home/fork.so" -x c - << 'END' || fail 'cannot compile fork.so'
#define _GNU_SOURCE
#include <dlfcn.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/stat.h>

pid_t fork (void)
{
    static int forks;
    if (getenv ("STINT_TASK_ID") && ++forks == 2) {
        sigset_t all, before;
        sigfillset (&all);
        sigprocmask (SIG_BLOCK, &all, &before);
        mkdir (getenv ("FORKING"), 0700);
        sigdelset (&all, SIGTERM);
        sigsuspend (&all);
        sigprocmask (SIG_SETMASK, &before, NULL);
    }
    pid_t pid = ((pid_t (*) (void)) dlsym (RTLD_NEXT, "fork")) ();
    if (pid == 0)
        forks = 2;
    return pid;
}
END

has_no_files ()
{
    [ -z "$(ls -A "$home/results")" ]
}

mkdir "$home/results"
start_broker
begin_watched worker env LD_PRELOAD="$home/fork.so" FORKING="$home/forking" \
    stint-worker slow --results "$home/results" --grace 1h -- sleep $((2 * TEST_TIMEOUT))
task=$(stint -q push slow x) || fail 'cannot push'
await 'the shell forks' test -d "$home/forking"
has_no_files && fail 'the shell has not created its file'
stint -q cancel "$task" || fail 'cannot cancel'
await 'the program ends, and its partial output is removed' has_no_files
echo "$scene: a cancel during the fork ends the program"
