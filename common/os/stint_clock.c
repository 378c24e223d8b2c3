//  stint_clock: reads the machine's clocks
//  SPDX-License-Identifier: MPL-2.0

#include "common/os/stint_clock.h"

#include "common/containers/stint_index.h"

#include <fcntl.h>
#include <time.h>
#include <unistd.h>

//  Returns the time of one of the machine's clocks in microseconds.

static int64_t
s_read (clockid_t clock)
{
    struct timespec at;
    clock_gettime (clock, &at);
    return (int64_t) at.tv_sec * 1000000 + at.tv_nsec / 1000;
}

//  Returns a number that identifies this start of the machine, or 0 when it is unknown.

static uint64_t
s_boot (void)
{
    uint8_t text [64];
    int file = open ("/proc/sys/kernel/random/boot_id", O_RDONLY | O_CLOEXEC);
    if (file < 0)
        return 0;
    ssize_t size = read (file, text, sizeof text);
    close (file);
    return size > 0 ? stint_index_text (text, (size_t) size, 0) >> 1 : 0;
}

stint_clocks_t
stint_clock_begin (stint_clock_t *self)
{
    *self = (stint_clock_t){.boot = s_boot ()};
    stint_clocks_t clocks;
    stint_clock_read (self, &clocks);
    return clocks;
}

int64_t
stint_clock_read (const stint_clock_t *self, stint_clocks_t *clocks)
{
    clocks->boot = self->boot;
    clocks->up = s_read (CLOCK_BOOTTIME) / 1000;
    clocks->wall = s_read (CLOCK_REALTIME) / 1000;
    return clocks->up + self->offset;
}

int64_t
stint_clock_now (const stint_clock_t *self)
{
    return s_read (CLOCK_BOOTTIME) / 1000 + self->offset;
}

int64_t
stint_clock_us (void)
{
    return s_read (CLOCK_MONOTONIC);
}

int64_t
stint_clock_ms (void)
{
    return stint_clock_us () / 1000;
}

int64_t
stint_clock_coarse_ms (void)
{
    return s_read (CLOCK_MONOTONIC_COARSE) / 1000;
}
