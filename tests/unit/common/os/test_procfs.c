//  test_procfs: the children and the state of processes
//  SPDX-License-Identifier: MPL-2.0

#include "common/os/stint_procfs.h"

#include "common/os/stint_children.h"
#include "common/os/stint_process.h"

#include <criterion/criterion.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

//  Returns a stopped child whose name looks like the fields of a running process.

static pid_t
s_stopped_child (void)
{
    pid_t pid = stint_process_fork (&(stint_process_options_t){.death_signal = SIGKILL});
    if (pid == 0) {
        prctl (PR_SET_NAME, "a) R 1 (b");
        raise (SIGSTOP);
        _exit (0);
    }
    cr_assert_gt (pid, 0);
    cr_assert_eq (waitpid (pid, NULL, WUNTRACED), pid);
    return pid;
}

static bool
s_is_child (pid_t parent, pid_t pid)
{
    bool found = false;
    pid_t *children = stint_procfs_children (parent);
    for (const pid_t *child = children; *child; child++)
        found |= *child == pid;
    free (children);
    return found;
}

Test (procfs, a_child_is_listed_until_it_is_reaped)
{
    pid_t first = s_stopped_child ();
    pid_t second = s_stopped_child ();
    cr_assert (s_is_child (getpid (), first));
    kill (first, SIGKILL);
    stint_children_wait (first);
    cr_assert (!s_is_child (getpid (), first));
    cr_assert (s_is_child (getpid (), second));
    cr_assert (!s_is_child (first, second));
    cr_assert_eq (stint_procfs_stat (first).start_ticks, 0);
    cr_assert_null (stint_procfs_open (first, "comm"));
}

Test (procfs, the_name_of_a_process_is_not_taken_for_its_state)
{
    pid_t pid = s_stopped_child ();
    stint_procfs_stat_t own = stint_procfs_stat (getpid ());
    cr_assert_gt (own.start_ticks, 0);
    cr_assert_gt (own.resident_pages, 0);
    cr_assert_geq (stint_procfs_stat (pid).start_ticks, own.start_ticks);
    cr_assert_eq (stint_procfs_stat (pid).state, 'T');
    cr_assert (!stint_procfs_is_busy (pid));
    cr_assert (stint_procfs_is_busy (getpid ()));
}
