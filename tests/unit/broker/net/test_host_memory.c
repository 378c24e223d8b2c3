//  test_host_memory: the default memory budget follows the limits of the process
//  SPDX-License-Identifier: MPL-2.0

#include "broker/net/host_memory.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

#define MIB (UINT64_C (1) << 20)

static char s_root [256];

//  The test runner removes the folder with its TMPDIR.

static void
s_begin (void)
{
    snprintf (s_root, sizeof s_root, "%s/root-XXXXXX", getenv ("TMPDIR"));
    cr_assert (mkdtemp (s_root));
}

TestSuite (host_memory, .init = s_begin);

//  Writes a file below the root, and creates its folders.

static void
s_write (const char *name, const char *text)
{
    char path [512];
    snprintf (path, sizeof path, "%s%s", s_root, name);
    for (char *end = path + strlen (s_root); (end = strchr (end + 1, '/')) != NULL;) {
        *end = 0;
        mkdir (path, 0700);
        *end = '/';
    }
    FILE *file = fopen (path, "w");
    cr_assert (file);
    fputs (text, file);
    fclose (file);
}

Test (host_memory, the_least_limit_of_a_cgroup_and_its_ancestors_counts)
{
    uint64_t machine = host_memory_limit (s_root);
    s_write ("/proc/self/cgroup", "0::/pods/one\n");
    s_write ("/sys/fs/cgroup/pods/one/memory.max", "max\n");
    cr_assert_eq (host_memory_limit (s_root), machine);
    s_write ("/sys/fs/cgroup/pods/one/memory.max", "209715200\n");
    cr_assert_eq (host_memory_limit (s_root), 200 * MIB);
    s_write ("/sys/fs/cgroup/pods/memory.high", "104857600\n");
    cr_assert_eq (host_memory_limit (s_root), 100 * MIB);
    s_write ("/sys/fs/cgroup/memory.max", "4096\n");
    cr_assert_eq (host_memory_limit (s_root), MEMORY_LEAST);
}

Test (host_memory, a_container_of_version_1_sees_its_cgroup_as_the_root)
{
    uint64_t machine = host_memory_limit (s_root);
    s_write ("/proc/self/cgroup", "5:cpu:/other\n4:memory:/docker/1f\n0::/\n");
    s_write ("/sys/fs/cgroup/memory/memory.limit_in_bytes", "9223372036854771712\n");
    cr_assert_eq (host_memory_limit (s_root), machine);
    s_write ("/sys/fs/cgroup/memory/memory.limit_in_bytes", "67108864\n");
    cr_assert_eq (host_memory_limit (s_root), 64 * MIB);
}
