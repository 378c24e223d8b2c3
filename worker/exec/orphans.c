//  orphans: ends processes that programs have left behind, also outside their group
//  SPDX-License-Identifier: MPL-2.0

#include "worker/exec/orphans.h"
#include "common/os/stint_procfs.h"
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

//  Returns the number of the slot whose program has started a process, according to the
//  environment of the process. Returns 0 if the environment does not contain the number of
//  a slot.

static uint64_t
s_slot_of (pid_t pid, const char *worker)
{
    static const char of_worker [] = "STINT_WORKER=";
    static const char of_slot [] = "STINT_SLOT=";
    char *variable = NULL;
    size_t room = 0;
    uint64_t slot = 0;
    bool ours = false;
    FILE *file = stint_procfs_open (pid, "environ");
    while (file && getdelim (&variable, &room, 0, file) > 0) {
        if (strncmp (variable, of_worker, sizeof of_worker - 1) == 0)
            ours = strcmp (variable + sizeof of_worker - 1, worker) == 0;
        if (strncmp (variable, of_slot, sizeof of_slot - 1) == 0)
            slot = strtoull (variable + sizeof of_slot - 1, NULL, 10);
    }
    free (variable);
    if (file)
        fclose (file);
    return ours ? slot : 0;
}

//  Returns true if a program that may have started this process is still running.

static bool
s_has_home (const slot_t *slots, uint32_t count, const char *worker, pid_t pid)
{
    uint64_t started = stint_procfs_stat (pid).start_ticks;
    uint64_t slot = s_slot_of (pid, worker);
    for (uint32_t index = 0; index < count; index++) {
        bool may = slot == 0 || slot == slots [index].number + 1;
        if (may && slots [index].pid
            && stint_procfs_stat (slots [index].pid).start_ticks <= started)
            return true;
    }
    return false;
}

static bool
s_is_program (const slot_t *slots, uint32_t count, pid_t pid)
{
    for (uint32_t index = 0; index < count; index++) {
        if (slots [index].pid == pid)
            return true;
    }
    return false;
}

size_t
orphans_each (pid_t parent, orphans_fn *fn, const void *argument)
{
    size_t found = 0;
    pid_t *children = stint_procfs_children (parent);
    for (const pid_t *child = children; *child; child++)
        found += fn (*child, argument);
    free (children);
    return found;
}

//  ---------------------------------------------------------------------------------
//  Orphans that may still write the output of an ended program

//  Returns true if a process or one of its descendants works.

static bool
s_works (pid_t pid, const void *argument)
{
    (void) argument;
    return stint_procfs_is_busy (pid) || orphans_each (pid, s_works, NULL);
}

typedef struct {
    const slot_t *slot;  //  The slot of the ended program
    const char *worker;  //  Name of the worker
    char *name;          //  Name of one of the orphans
} rest_t;

static bool
s_rest_works (pid_t pid, const void *argument)
{
    const rest_t *rest = argument;
    if (pid == rest->slot->pid
        || (getpgid (pid) != rest->slot->pid
            && s_slot_of (pid, rest->worker) != rest->slot->number + 1))
        return false;
    FILE *file = stint_procfs_open (pid, "comm");
    if (file && fgets (rest->name, ORPHANS_NAME, file))
        rest->name [strcspn (rest->name, "\n")] = 0;
    if (file)
        fclose (file);
    return s_works (pid, NULL);
}

bool
orphans_work (const slot_t *slot, const char *worker, char name [ORPHANS_NAME])
{
    *name = 0;
    return orphans_each (getpid (), s_rest_works, &(rest_t){slot, worker, name}) > 0;
}

//  ---------------------------------------------------------------------------------
//  Ending orphans

typedef struct {
    const slot_t *slots;  //  The slots, with their programs
    uint32_t count;       //  Number of slots
    const char *worker;   //  Name of the worker
    pid_t guard;          //  The guard of the worker; 0: none
} home_t;

//  Ends an orphan whose program has ended. Returns false for a process that must continue
//  to run, and for a process that cannot be killed because it now belongs to another user.

static bool
s_end (pid_t pid, const void *argument)
{
    const home_t *home = argument;
    if (pid == home->guard || s_is_program (home->slots, home->count, pid))
        return false;
    return waitpid (pid, NULL, WNOHANG) == pid
           || s_has_home (home->slots, home->count, home->worker, pid)
           || kill (pid, SIGKILL) == 0;
}

size_t
orphans_end (const slot_t *slots, const exec_settings_t *settings)
{
    const home_t home = {slots, settings->slots, settings->worker,
                         guard_pid (settings->guard)};
    return orphans_each (getpid (), s_end, &home);
}

void
orphans_reap (const slot_t *slots, uint32_t count)
{
    siginfo_t child = {.si_pid = 0};
    while (waitid (P_ALL, 0, &child, WEXITED | WNOHANG | WNOWAIT) == 0 && child.si_pid != 0
           && !s_is_program (slots, count, child.si_pid))
        waitpid (child.si_pid, NULL, WNOHANG);
}

static bool
s_end_any (pid_t pid, const void *argument)
{
    (void) argument;
    return waitpid (pid, NULL, WNOHANG) == pid || kill (pid, SIGKILL) == 0;
}

//  The children of a process that ends during the search may become orphans unnoticed.
//  Waiting for the next child to end could then last as long as such an orphan lives, so
//  the search is repeated after a pause instead.

void
orphans_end_all (void)
{
    while (orphans_each (getpid (), s_end_any, NULL))
        poll (NULL, 0, 1);
}
