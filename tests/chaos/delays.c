//  delays: makes each process of a test late at random, as a busy machine does
//  SPDX-License-Identifier: MPL-2.0
//
//  With DELAYS=MILLISECONDS, tests/run.py loads this library into a script and all its
//  processes. They then pause for up to that time when they start, wake up or have synced a
//  file. This finds tests that depend on speed, and costs no processor time.
//
//  The pauses of a thread add up to a third of its time at most, so that busy loops still
//  end. The clock decides when they occur, so SEED does not repeat a run.

#undef _FORTIFY_SOURCE  //  It defines poll inline

#include <dlfcn.h>
#include <errno.h>
#include <poll.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/select.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#define VISIBLE __attribute__ ((visibility ("default")))
#define NEXT(name) (__extension__(__typeof__ (name) *) dlsym (RTLD_NEXT, #name))

//  A pause follows one of so many starts, and one of so many other events.
#define STARTS_PER_PAUSE 16
#define EVENTS_PER_PAUSE 3

//  The longest pause; idle_clock.c sets it to 0.
VISIBLE int64_t delays_longest_ns;

//  Time up to which the earlier pauses have used the thread's share.
static _Thread_local int64_t s_used_until;

static void
s_pause (unsigned one_of)
{
    int error = errno;
    struct timespec time;
    syscall (SYS_clock_gettime, CLOCK_MONOTONIC, &time);
    int64_t now = time.tv_sec * 1000000000 + time.tv_nsec;
    uint64_t chance = ((uint64_t) now * 0x9e3779b97f4a7c15) >> 24;
    if (delays_longest_ns > 0 && chance % one_of == 0
        && now + 6 * delays_longest_ns > s_used_until) {
        //  Short pauses are more frequent than long ones
        int64_t pause_ns = delays_longest_ns >> (chance / one_of % 5);
        s_used_until = (s_used_until > now ? s_used_until : now) + 3 * pause_ns;
        time = (struct timespec){pause_ns / 1000000000, pause_ns % 1000000000};
        syscall (SYS_nanosleep, &time, NULL);
    }
    errno = error;
}

static int
s_late (int result)
{
    s_pause (EVENTS_PER_PAUSE);
    return result;
}

static void __attribute__ ((constructor)) s_start (void)
{
    const char *delays = getenv ("DELAYS");
    delays_longest_ns = delays ? strtol (delays, NULL, 10) * 1000000 : 0;
    s_pause (STARTS_PER_PAUSE);
}

VISIBLE int
poll (struct pollfd *items, nfds_t count, int timeout_ms)
{
    int result = NEXT (poll) (items, count, timeout_ms);
    return timeout_ms ? s_late (result) : result;
}

VISIBLE int
ppoll (struct pollfd *items, nfds_t count, const struct timespec *timeout,
       const sigset_t *mask)
{
    return s_late (NEXT (ppoll) (items, count, timeout, mask));
}

VISIBLE int
select (int count, fd_set *readers, fd_set *writers, fd_set *errors,
        struct timeval *timeout)
{
    return s_late (NEXT (select) (count, readers, writers, errors, timeout));
}

VISIBLE int
epoll_wait (int poller, struct epoll_event *events, int count, int timeout_ms)
{
    int result = NEXT (epoll_wait) (poller, events, count, timeout_ms);
    return timeout_ms ? s_late (result) : result;
}

VISIBLE int
epoll_pwait (int poller, struct epoll_event *events, int count, int timeout_ms,
             const sigset_t *mask)
{
    int result = NEXT (epoll_pwait) (poller, events, count, timeout_ms, mask);
    return timeout_ms ? s_late (result) : result;
}

VISIBLE int
fsync (int file)
{
    return s_late (NEXT (fsync) (file));
}

VISIBLE int
fdatasync (int file)
{
    return s_late (NEXT (fdatasync) (file));
}
