//  host: limits of open files, and memory that is returned to the system
//  SPDX-License-Identifier: MPL-2.0

#include "broker/net/host.h"
#include "broker/net/libc.h"

#include "common/os/stint_log.h"

#include <errno.h>
#include <malloc.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#define LOOKS 5  //  Checks that find much free memory before it is returned

uint64_t
host_raise_files (void)
{
    struct rlimit limit;
    if (getrlimit (RLIMIT_NOFILE, &limit) != 0)
        return 0;
    struct rlimit raised = {limit.rlim_max, limit.rlim_max};
    if (limit.rlim_cur < limit.rlim_max && setrlimit (RLIMIT_NOFILE, &raised) == 0)
        return raised.rlim_cur;
    return limit.rlim_cur;
}

bool
host_has_space (size_t bytes, bool writable)
{
    void *space = mmap (NULL, bytes, PROT_READ | (writable ? PROT_WRITE : 0),
                        MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    return space != MAP_FAILED && munmap (space, bytes) == 0;
}

bool
host_is_crowded (void)
{
    int handle = socket (AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (handle >= 0)
        close (handle);
    return handle < 0 && (errno == EMFILE || errno == ENFILE);
}

static void
s_look_at_files (host_t *self)
{
    libc_reserve ();
    bool crowded = host_is_crowded ();
    if (crowded == self->crowded)
        return;
    self->crowded = crowded;
    if (crowded)
        stint_log (
            STINT_LOG_WARNING, "broker.crowded",
            stint_field_text (
                "why",
                "the process has no free file descriptor: new connections are closed"),
            stint_field_text (
                "do",
                "raise ulimit -n (LimitNOFILE), or find the peers with many connections"));
    else
        stint_log (STINT_LOG_INFO, "broker.roomy",
                   stint_field_text ("why", "connections are accepted again"));
}

static void
s_look_at_memory (host_t *self)
{
#ifdef __GLIBC__
    if (mallinfo2 ().fordblks < HOST_SPARE_MAX)
        self->spare = 0;
    else if (++self->spare == LOOKS) {
        malloc_trim (0);
        self->spare = 0;
    }
#else
    (void) self;
#endif
}

bool
host_look (host_t *self, int64_t now)
{
    if (now < self->look_at)
        return false;
    self->look_at = now + HOST_LOOK_MS;
    s_look_at_files (self);
    s_look_at_memory (self);
    return true;
}
