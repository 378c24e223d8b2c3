//  step_scope: what a step tells the steps inside its command
//  SPDX-License-Identifier: MPL-2.0
//
//  The broker lets an attempt use a name again only with the same `use`. All steps inside a
//  step with several attempts therefore share its `use`. So that a loop without numbers is
//  still refused, they note their names and tries in a memory file of the outer step.

#include "client/cli/local/step_scope.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <unistd.h>

#include "client/cli/local/task_program.h"
#include "common/os/stint_clock.h"

#define NAMES "STINT_STEP_NAMES"  //  Variable with the `use`, and then the path of the file
#define TRY "STINT_STEP_TRY"      //  Variable that differs for each try
#define LINE_SIZE 128

bool
step_scope_begin_try (const stint_step_t *step)
{
    char text [LINE_SIZE];
    snprintf (text, sizeof text, "%d.%" PRId64, (int) getpid (), stint_clock_us ());
    setenv (TRY, text, 1);
    if (getenv (NAMES))
        return true;
    int file = memfd_create ("stint-steps", MFD_CLOEXEC);
    snprintf (text, sizeof text, "%" PRIu64 "/proc/%d/fd/%d", step->use, (int) getpid (),
              file);
    return file >= 0 && setenv (NAMES, text, 1) == 0;
}

bool
step_scope_join (stint_step_t *step)
{
    char own [LINE_SIZE], line [LINE_SIZE];
    char *path = getenv (NAMES);
    const char *current = getenv (TRY);
    if (!path || !current)
        return false;
    uint64_t use = strtoull (path, &path, 10);
    FILE *file = fopen (path, "r+e");
    if (!file)
        return false;
    bool known = false, twice = false;
    snprintf (own, sizeof own, "%s %s\n", step->name, current);
    flock (fileno (file), LOCK_EX);
    while (fgets (line, sizeof line, file)) {
        known |= strncmp (line, own, strlen (step->name) + 1) == 0;
        twice |= strcmp (line, own) == 0;
    }
    fseek (file, 0, SEEK_END);
    fputs (own, file);
    fclose (file);
    step->use = twice ? 0 : use;
    return known;
}

bool
step_scope_is_in (const char *variable)
{
    const char *pid = getenv (variable);
    return pid && strtol (pid, NULL, 10) != getpid ();
}

bool
step_scope_is_late (void)
{
    return step_scope_is_in (STEP_SCOPE_TIMED) && task_program_is_stopped ();
}

void
step_scope_mark (const char *variable)
{
    char own [16];
    snprintf (own, sizeof own, "%d", (int) getpid ());
    setenv (variable, own, 0);
}
