//  host_memory: how much memory the process may use, and how much it uses
//  SPDX-License-Identifier: MPL-2.0

#include "broker/net/host_memory.h"

#include "common/os/stint_log.h"

#include <fcntl.h>
#include <limits.h>
#include <malloc.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <unistd.h>

#define MEASURE_MS 20  //  Time between two measurements
#define TRIM_MS 250    //  Least time between two calls of malloc_trim
#define CALM_MS 10000  //  Time at a lower level after which the log reports it

//  ---------------------------------------------------------------------------------
//  The limit

//  Lowers *limit to the number in a file of a cgroup. The file may be missing, or say
//  "max".

static void
s_read_limit (const char *folder, const char *name, uint64_t *limit)
{
    char path [PATH_MAX + 32], text [32];
    snprintf (path, sizeof path, "%s/%s", folder, name);
    FILE *file = fopen (path, "re");
    if (!file)
        return;
    uint64_t value = fgets (text, sizeof text, file) ? strtoull (text, NULL, 10) : 0;
    fclose (file);
    if (value > 0 && value < *limit)
        *limit = value;
}

//  Reads the limits of the cgroup in a line of /proc/self/cgroup, and of its ancestors. A
//  container may see its own cgroup as the root, so that the folders below do not exist.

static void
s_read_cgroup (const char *root, const char *line, uint64_t *limit)
{
    char folder [PATH_MAX];
    const char *old = strstr (line, ":memory:");
    if (!old && strncmp (line, "0::", 3) != 0)
        return;
    const char *path = old ? old + strlen (":memory:") : line + strlen ("0::");
    int top =
        snprintf (folder, sizeof folder, "%s/sys/fs/cgroup%s", root, old ? "/memory" : "");
    snprintf (folder + top, sizeof folder - (size_t) top, "%.*s/",
              (int) strcspn (path, "\n"), path);
    for (char *end; (end = strrchr (folder + top, '/')) != NULL;) {
        *end = 0;
        s_read_limit (folder, old ? "memory.limit_in_bytes" : "memory.max", limit);
        s_read_limit (folder, "memory.high", limit);
    }
}

static uint64_t
s_data_limit (void)
{
    struct rlimit data;
    bool set = getrlimit (RLIMIT_DATA, &data) == 0 && data.rlim_cur != RLIM_INFINITY;
    return set ? data.rlim_cur : UINT64_MAX;
}

uint64_t
host_memory_limit (const char *root)
{
    char line [PATH_MAX];
    uint64_t limit =
        (uint64_t) sysconf (_SC_PHYS_PAGES) * (uint64_t) sysconf (_SC_PAGESIZE);
    uint64_t data = s_data_limit ();
    if (data < limit + HOST_DATA_BASE)
        limit = data > HOST_DATA_BASE ? data - HOST_DATA_BASE : 0;
    snprintf (line, sizeof line, "%s/proc/self/cgroup", root);
    FILE *file = fopen (line, "re");
    while (file && fgets (line, sizeof line, file))
        s_read_cgroup (root, line, &limit);
    if (file)
        fclose (file);
    return limit > MEMORY_LEAST ? limit : MEMORY_LEAST;
}

//  ---------------------------------------------------------------------------------
//  The use

void
host_memory_start (host_memory_t *self)
{
    *self = (host_memory_t){.file = open ("/proc/self/statm", O_RDONLY | O_CLOEXEC),
                            .limits_data = s_data_limit () != UINT64_MAX};
}

void
host_memory_stop (host_memory_t *self)
{
    if (self->file >= 0)
        close (self->file);
    self->file = -1;
}

//  Returns the bytes of anonymous memory, or 0 if they are unknown. The kernel can drop the
//  pages of files, and shared memory has a limit of its own.

static uint64_t
s_measure (const host_memory_t *self)
{
    enum {
        RESIDENT = 1,
        SHARED = 2,
        DATA = 5,
        FIELDS
    };
    char text [160] = "", *at = text;
    uint64_t bytes [FIELDS], page = (uint64_t) sysconf (_SC_PAGESIZE);
    if (pread (self->file, text, sizeof text - 1, 0) <= 0)
        return 0;
    for (size_t field = 0; field < FIELDS; field++)
        bytes [field] = strtoull (at, &at, 10) * page;
    uint64_t own = bytes [RESIDENT] - bytes [SHARED];
    return self->limits_data && bytes [DATA] > own + HOST_DATA_BASE
               ? bytes [DATA] - HOST_DATA_BASE
               : own;
}

//  The C library keeps the blocks that the cache gives up, unless it is asked for them.

static uint64_t
s_measure_trimmed (host_memory_t *self, uint64_t budget, int64_t now)
{
    uint64_t size = s_measure (self);
    if (budget == 0 || size < budget / 4 * 3 || now < self->trim_at)
        return size;
    self->trim_at = now + TRIM_MS;
#ifdef __GLIBC__
    malloc_trim (0);
#endif
    return s_measure (self);
}

static void
s_log (host_memory_t *self, const core_t *core, uint64_t budget, int64_t now)
{
    memory_level_t level = memory_budget_level (core);
    if (level < self->logged && now < self->logged_at + CALM_MS)
        return;
    self->logged_at = now;
    if (level > self->logged)
        stint_log (
            STINT_LOG_WARNING, "broker.memory_short",
            stint_field_number ("used", memory_budget_used (core)),
            stint_field_number ("budget", budget),
            stint_field_text (
                "now", level == MEMORY_NEAR
                           ? "ended tasks will soon be evicted"
                           : "evicting ended tasks; without any, pushes are refused"),
            stint_field_text (
                "do", "start workers, delete tasks, or give the broker more memory"));
    else if (level == MEMORY_AMPLE && self->logged != MEMORY_AMPLE)
        stint_log (STINT_LOG_INFO, "broker.memory_ample",
                   stint_field_number ("used", memory_budget_used (core)),
                   stint_field_number ("budget", budget));
    self->logged = level;
}

bool
host_memory_look (host_memory_t *self, core_t *core, uint64_t budget, int64_t now)
{
    if (now < self->measure_at)
        return memory_budget_tell (core, now, 0);
    self->measure_at = now + MEASURE_MS;
    bool more = memory_budget_tell (core, now, s_measure_trimmed (self, budget, now));
    s_log (self, core, budget, now);
    return more;
}
