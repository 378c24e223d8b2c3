//  task_jobs: finds out in /proc what the processes of a task's program do
//  SPDX-License-Identifier: MPL-2.0

#include "client/cli/local/task_jobs.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/cli/local/task_marks.h"
#include "common/os/stint_procfs.h"

//  Returns the number behind a name in /proc/PID/FILE, whose entries end with `end`; or 0.

static uint64_t
s_number (pid_t pid, const char *path, char end, const char *name)
{
    char *entry = NULL;
    size_t room = 0;
    uint64_t number = 0;
    FILE *file = stint_procfs_open (pid, path);
    if (!file)
        return 0;
    while (number == 0 && getdelim (&entry, &room, end, file) > 0) {
        if (strncmp (entry, name, strlen (name)) == 0)
            number = strtoull (entry + strlen (name), NULL, 10);
    }
    free (entry);
    fclose (file);
    return number;
}

static bool
s_shares (pid_t pid, const char *variable)
{
    return s_number (pid, "environ", 0, variable)
           == s_number (getpid (), "environ", 0, variable);
}

//  Returns the highest ancestor that belongs to the same attempt, or this process.

static pid_t
s_root (void)
{
    for (pid_t pid = getpid ();;) {
        pid_t parent = stint_procfs_stat (pid).parent;
        if (parent == 0 || !s_shares (parent, "STINT_FENCE=")
            || !s_shares (parent, "STINT_TASK_ID="))
            return pid;
        pid = parent;
    }
}

static bool
s_waits_for_pipe (pid_t pid)
{
    char function [64];
    FILE *file = stint_procfs_open (pid, "wchan");
    if (!file)
        return false;
    bool waits = fgets (function, sizeof function, file) && strstr (function, "pipe_");
    fclose (file);
    return waits;
}

static void
s_look (task_jobs_t *self, pid_t pid)
{
    if (pid == getpid () || task_marks_get (MARK_WAITS, pid)
        || task_marks_get (MARK_ENDS, pid)) {
        self->held = true;
        return;
    }
    pid_t *children = stint_procfs_children (pid);
    char state = stint_procfs_stat (pid).state;
    bool busy = state == 0 || stint_procfs_is_busy (pid);
    self->active |= busy || (!*children && state != 'Z' && !s_waits_for_pipe (pid));
    self->trace +=
        ((uint64_t) pid << 32) + s_number (pid, "status", '\n', "voluntary_ctxt_switches:");
    for (const pid_t *child = children; *child; child++)
        s_look (self, *child);
    free (children);
}

task_jobs_t
task_jobs_below (pid_t pid)
{
    task_jobs_t self = {.held = false};
    s_look (&self, pid);
    return self;
}

//  The worker adopts orphans, so they are siblings of the main process.

task_jobs_t
task_jobs_all (void)
{
    pid_t root = s_root ();
    pid_t group = getpgid (root);
    task_jobs_t self = task_jobs_below (root);
    pid_t *siblings = stint_procfs_children (stint_procfs_stat (root).parent);
    for (const pid_t *sibling = siblings; *sibling; sibling++) {
        if (*sibling != root && getpgid (*sibling) == group)
            s_look (&self, *sibling);
    }
    free (siblings);
    return self;
}

//  The main process leads the group, and the worker reaps it last.

bool
task_jobs_returned (void)
{
    static pid_t leader;  //  Each wait asks several times a second
    leader = leader ? leader : getpgid (s_root ());
    return stint_procfs_stat (leader).state == 'Z';
}
