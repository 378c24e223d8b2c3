//  histogram: counts of durations in fixed ranges
//  SPDX-License-Identifier: MPL-2.0
//
//  The first count is for durations up to the first bound, and the last one for those above
//  all bounds. The broker counts a duration for each start and each end of a task, so this
//  takes only a few instructions.

#ifndef BROKER_HISTOGRAM_H
#define BROKER_HISTOGRAM_H

#include <stdint.h>

#define HISTOGRAM_BOUNDS 15

typedef struct {
    uint64_t sum;                            //  Sum of all durations
    uint64_t counts [HISTOGRAM_BOUNDS + 1];  //  Durations in each range
} histogram_t;

//  Upper bounds of the ranges, the last of which has none, and for each power of 2 the
//  first range with a bound from there on. Each bound is at least twice the one before it,
//  so this range or the next one is right for all durations below the next power of 2.

typedef struct {
    uint64_t bounds [HISTOGRAM_BOUNDS + 1];
    uint8_t first [64];
} histogram_ranges_t;

//  Ranges for waiting and running tasks in milliseconds, and for commits of the store in
//  microseconds.
extern const histogram_ranges_t histogram_of_tasks;
extern const histogram_ranges_t histogram_of_commits;

static inline void
histogram_add (histogram_t *self, const histogram_ranges_t *ranges, int64_t duration)
{
    uint64_t value = duration > 0 ? (uint64_t) duration : 0;
    uint32_t range = ranges->first [63 - __builtin_clzll (value | 1)];
    range += value > ranges->bounds [range];
    self->sum += value;
    self->counts [range]++;
}

#endif
