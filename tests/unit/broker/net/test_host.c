//  test_host: limits of open files and memory of the broker
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/core.h"
#include "broker/net/host.h"
#include "tests/support/core_fixture.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

Test (host, the_limit_of_open_files_is_raised_as_far_as_it_goes)
{
    struct rlimit limit;
    getrlimit (RLIMIT_NOFILE, &limit);
    limit.rlim_cur = 100;
    cr_assert_eq (setrlimit (RLIMIT_NOFILE, &limit), 0);
    cr_assert_eq (host_raise_files (), limit.rlim_max);
    cr_assert_eq (host_raise_files (), limit.rlim_max, "a second time");
    struct rlimit raised;
    getrlimit (RLIMIT_NOFILE, &raised);
    cr_assert_eq (raised.rlim_cur, limit.rlim_max);
}

Test (host, it_is_crowded_when_no_file_can_be_opened_and_not_afterwards)
{
    struct rlimit limit;
    int files [64] = {0}, count = 0;
    getrlimit (RLIMIT_NOFILE, &limit);
    limit.rlim_cur = 64;
    setrlimit (RLIMIT_NOFILE, &limit);
    cr_assert (!host_is_crowded ());
    while (count < 64 && (files [count] = dup (STDERR_FILENO)) >= 0)
        count++;
    cr_assert_lt (count, 64);
    cr_assert (host_is_crowded ());

    host_t host = {0};
    host_look (&host, 1000);
    cr_assert (host.crowded);
    close (files [0]);
    close (files [1]);  //  One of the two descriptors stays reserved
    host_look (&host, 1000 + HOST_LOOK_MS - 1);
    cr_assert (host.crowded, "before it is time");
    host_look (&host, 1000 + HOST_LOOK_MS);
    cr_assert (!host.crowded);
}

//  Returns a value from /proc/self/status in KiB: see proc(5).

static unsigned long
s_memory_of (const char *name)
{
    char line [256];
    unsigned long found = 0;
    FILE *file = fopen ("/proc/self/status", "re");
    cr_assert (file);
    while (fgets (line, sizeof line, file)) {
        if (strncmp (line, name, strlen (name)) == 0)
            found = strtoul (line + strlen (name), NULL, 10);
    }
    fclose (file);
    return found;
}

static unsigned long
s_memory (void)
{
    return s_memory_of ("RssAnon:");
}

//  A process may reserve more address space than the machine has memory, but not more
//  than its own limit.

Test (host, tables_for_millions_of_tasks_take_address_space_and_no_memory)
{
    cr_assert (!host_has_space ((size_t) 1 << 62, false));
    state_limits_t limits = rig_limits ();
    limits.tasks = 4000000;
    size_t foretold = core_size (&limits) >> 10;
    cr_assert (host_has_space (foretold << 10, false));
    unsigned long before = s_memory_of ("VmSize:");
    unsigned long used = s_memory ();
    core_t *core = core_new (&limits, 1);
    unsigned long taken = s_memory_of ("VmSize:") - before;
    cr_assert_lt (s_memory () - used, 20000, "%lu KiB", s_memory () - used);
    cr_assert_lt (taken, foretold * 5 / 4, "%lu KiB, and not %zu", taken, foretold);
    cr_assert_gt (taken, foretold * 3 / 4, "%lu KiB, and not %zu", taken, foretold);
    core_destroy (&core);
    cr_assert_lt (s_memory_of ("VmSize:"), before + 100000, "it is given back");
}

//  Many memory blocks were freed, and only the last one is still in use. The C library
//  therefore returns none of the freed memory to the system by itself. Builds with a
//  sanitizer have another allocator.

#ifndef __SANITIZE_ADDRESS__
Test (host, memory_that_is_free_for_a_while_is_given_back)
{
    enum {
        BLOCKS = 4000,
        SIZE = 60000
    };
    static char *blocks [BLOCKS];
    host_t host = {0};
    int64_t now = 1000;
    for (int index = 0; index < BLOCKS; index++) {
        blocks [index] = malloc (SIZE);
        memset (blocks [index], 'x', SIZE);
    }
    for (int index = 0; index < BLOCKS - 1; index++)
        free (blocks [index]);
    unsigned long before = s_memory ();
    cr_assert_gt (before, 200000, "%lu KiB", before);
    for (int look = 0; look < 4; look++, now += HOST_LOOK_MS)
        host_look (&host, now);
    cr_assert_gt (s_memory (), 200000, "not at once");
    host_look (&host, now);
    cr_assert_lt (s_memory (), 50000, "%lu KiB", s_memory ());
    free (blocks [BLOCKS - 1]);
}
#endif
