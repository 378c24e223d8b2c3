//  idle_clock: a clock that advances only while all threads of a test sleep
//  SPDX-License-Identifier: MPL-2.0
//
//  A separate process, the ticker, reads the states of the test's threads from /proc, and
//  advances a counter in shared memory. This file interposes the functions of the C library
//  through which stint and libzmq see time.

#undef _FORTIFY_SOURCE  //  It defines poll inline

#include "tests/support/idle_clock.h"
#include "common/os/stint_clock.h"
#include "tests/support/must.h"

#include <dirent.h>
#include <dlfcn.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <sched.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/timerfd.h>
#include <time.h>
#include <unistd.h>

#define INTERPOSED __attribute__ ((visibility ("default")))
#define MILLISECOND_NS INT64_C (1000000)
#define SECOND_NS INT64_C (1000000000)
#define TICK_MS 10       //  Interval of the ticker, and its step
#define READ_NS 100      //  Step for each reading, so that no two are equal
#define YIELD_NS 100000  //  Step for sched_yield, which ends the broker's spin

typedef struct {
    int64_t began_ns [CLOCK_BOOTTIME + 1];  //  Start of each clock; 0: it stays real
    _Atomic int64_t passed_ns;              //  Time since the start
    _Atomic pid_t child;  //  Last child of the test; 0: none; -1: starting
} shared_t;

static shared_t *s_shared;  //  Null while the test runs in real time

static int64_t
s_nanoseconds (struct timespec span)
{
    return span.tv_sec * SECOND_NS + span.tv_nsec;
}

static struct timespec
s_timespec (int64_t span_ns)
{
    return (struct timespec){span_ns / SECOND_NS, span_ns % SECOND_NS};
}

//  ---------------------------------------------------------------------------------
//  Functions of the C library

INTERPOSED int
clock_gettime (clockid_t id, struct timespec *now)
{
    if (!s_shared || id < 0 || id > CLOCK_BOOTTIME || !s_shared->began_ns [id])
        return (int) syscall (SYS_clock_gettime, id, now);
    *now = s_timespec (s_shared->began_ns [id]
                       + atomic_fetch_add (&s_shared->passed_ns, READ_NS));
    return 0;
}

//  Waits shorter than a tick stay real, so that polling loops keep their pace.

INTERPOSED int
poll (struct pollfd *items, nfds_t count, int timeout_ms)
{
    int64_t left_ns = timeout_ms * MILLISECOND_NS;
    struct timespec span = s_timespec (left_ns);
    if (!s_shared || timeout_ms < TICK_MS)
        return ppoll (items, count, timeout_ms < 0 ? NULL : &span, NULL);
    int64_t until = s_shared->passed_ns + left_ns;
    int ready = 0;
    for (; ready == 0 && left_ns > 0; left_ns = until - s_shared->passed_ns) {
        span = s_timespec (left_ns + MILLISECOND_NS);
        ready = ppoll (items, count, &span, NULL);
    }
    return ready;
}

//  The kernel reaches an absolute time before the idle clock does. Such a timer therefore
//  repeats until it is set again.

INTERPOSED int
timerfd_settime (int timer, int flags, const struct itimerspec *when,
                 struct itimerspec *before)
{
    struct itimerspec real = *when;
    int64_t until = s_nanoseconds (when->it_value);
    if (s_shared && (flags & TFD_TIMER_ABSTIME) && until > 0) {
        int64_t left_ns =
            until - s_shared->began_ns [CLOCK_MONOTONIC] - s_shared->passed_ns;
        real.it_value = s_timespec (left_ns > 0 ? left_ns : 1);
        real.it_interval = s_timespec (TICK_MS * MILLISECOND_NS);
        flags = 0;
    }
    return (int) syscall (SYS_timerfd_settime, timer, flags, &real, before);
}

INTERPOSED int
sched_yield (void)
{
    if (!s_shared)
        return (int) syscall (SYS_sched_yield);
    s_shared->passed_ns += YIELD_NS;
    return 0;
}

//  ---------------------------------------------------------------------------------
//  The ticker

static bool
s_thread_sleeps (DIR *threads, const char *name)
{
    char path [300], text [64] = "";
    snprintf (path, sizeof path, "%s/stat", name);
    int file = openat (dirfd (threads), path, O_RDONLY);
    if (file < 0)
        return false;
    const char *end = read (file, text, sizeof text - 3) > 0 ? strrchr (text, ')') : NULL;
    close (file);
    return end && (end [2] == 'S' || end [2] == 'Z');
}

//  Returns true if all threads of a process sleep, or if there is no such process.

static bool
s_process_sleeps (pid_t pid)
{
    char path [32];
    snprintf (path, sizeof path, "/proc/%d/task", (int) pid);
    DIR *threads = opendir (path);
    if (!threads)
        return true;
    bool sleeps = true;
    for (const struct dirent *entry; sleeps && (entry = readdir (threads));)
        sleeps = entry->d_name [0] == '.' || s_thread_sleeps (threads, entry->d_name);
    closedir (threads);
    return sleeps;
}

static void
s_tick (shared_t *shared, pid_t test)
{
    closefrom (STDERR_FILENO + 1);
    while (getppid () == test) {
        poll (NULL, 0, TICK_MS);
        //  A reading during the scan shows that a thread has woken up
        int64_t passed_ns = shared->passed_ns;
        pid_t child = shared->child;
        if (child >= 0 && s_process_sleeps (test) && s_process_sleeps (child))
            atomic_compare_exchange_strong (&shared->passed_ns, &passed_ns,
                                            passed_ns + TICK_MS * MILLISECOND_NS);
    }
    _exit (0);
}

static void
s_before_fork (void)
{
    s_shared->child = -1;
}

static void
s_in_child (void)
{
    s_shared->child = getpid ();
}

//  Ends the pauses of tests/chaos/delays.c, which would count as idle time.

static void
s_end_delays (void)
{
    int64_t *longest_ns = dlsym (RTLD_DEFAULT, "delays_longest_ns");
    if (longest_ns)
        *longest_ns = 0;
}

void
idle_clock_start (void)
{
    //  CLOCK_REALTIME_COARSE stays real, because it is compared with the times of files
    static const clockid_t ids [] = {CLOCK_REALTIME, CLOCK_MONOTONIC, CLOCK_BOOTTIME};
    if (s_shared)
        return;
    s_end_delays ();
    shared_t *shared = mmap (NULL, sizeof *shared, PROT_READ | PROT_WRITE,
                             MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    must (shared != MAP_FAILED, "no memory for the idle clock");
    for (size_t index = 0; index < sizeof ids / sizeof ids [0]; index++) {
        struct timespec now = {0, 0};
        clock_gettime (ids [index], &now);
        shared->began_ns [ids [index]] = s_nanoseconds (now);
    }
    shared->began_ns [CLOCK_MONOTONIC_COARSE] = shared->began_ns [CLOCK_MONOTONIC];
    pid_t test = getpid (), ticker = fork ();
    must (ticker >= 0, "cannot start the ticker");
    if (ticker == 0)
        s_tick (shared, test);
    s_shared = shared;
    pthread_atfork (s_before_fork, NULL, s_in_child);
}

bool
idle_clock_nap (int64_t until)
{
    poll (NULL, 0, TICK_MS);
    return stint_clock_ms () < until;
}
