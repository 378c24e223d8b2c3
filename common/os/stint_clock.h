//  stint_clock: reads the machine's clocks
//  SPDX-License-Identifier: MPL-2.0
//
//  The broker measures time with a clock of its own (own_clock.h). The broker's time never
//  goes back, even when the wall clock does. The broker's time follows CLOCK_BOOTTIME,
//  because CLOCK_MONOTONIC stops while the machine is suspended: users expect a delay of an
//  hour, or a retention of a day, to include that time. When the machine was suspended, the
//  time-outs of all peers are extended. The offset between the broker's time and the wall
//  clock is read in each turn.

#ifndef STINT_CLOCK_H
#define STINT_CLOCK_H

#include <stdint.h>

//  The readings of the machine's clocks at one moment.

typedef struct {
    uint64_t boot;  //  Identifies the start of the machine; 0: not known
    int64_t up;     //  Milliseconds since that start, including suspends
    int64_t wall;   //  Milliseconds since 1970, by the machine's wall clock
} stint_clocks_t;

typedef struct {
    int64_t offset;  //  Offset of the broker's time to CLOCK_BOOTTIME
    uint64_t boot;   //  Identifies the start of the machine; 0: unknown
} stint_clock_t;

//  Creates a clock whose time is not set yet, and returns the readings of the machine's
//  clocks.
stint_clocks_t stint_clock_begin (stint_clock_t *self);

//  Reads the machine's clocks, and returns the broker's time.
int64_t stint_clock_read (const stint_clock_t *self, stint_clocks_t *clocks);

//  Returns the broker's time in milliseconds.
int64_t stint_clock_now (const stint_clock_t *self);

//  Return the monotonic clock, for spans of time: in milliseconds, or in microseconds.
int64_t stint_clock_ms (void);
int64_t stint_clock_us (void);

//  Returns the monotonic clock as it was a few milliseconds ago or less: cheap enough to
//  read for each task.
int64_t stint_clock_coarse_ms (void);

//  Returns the earlier one of two times.
static inline int64_t
stint_clock_earlier (int64_t one, int64_t other)
{
    return one < other ? one : other;
}

#define STINT_CLOCK_STALL_MS 500  //  Delay at which a turn counts as a stall

//  Returns for how many milliseconds the broker could not hear its peers; 0 when there was
//  no stall. The last turn of the main loop took from `began` to `waits_at`. The next turn
//  was due at `wake_at` at the latest, and begins now. When a turn begins late, the process
//  may have stood still since `waits_at`, with unread messages older than `wake_at`, so the
//  whole time since the last turn counts.

static inline int64_t
stint_clock_stalled (int64_t began, int64_t waits_at, int64_t wake_at, int64_t now)
{
    int64_t turn = waits_at - began;
    int64_t late = now > wake_at ? now - wake_at : 0;
    if (turn + late <= STINT_CLOCK_STALL_MS)
        return 0;
    return late > 0 ? now - began : turn;
}

#endif
