//  usual: how long something usually takes, from the last times that it happened
//  SPDX-License-Identifier: MPL-2.0
//
//  The mean and the mean deviation are moving averages, as TCP has them for round trips
//  (Jacobson 1988). The longest time is that of the current window of times and the window
//  before it. Not durable.

#ifndef BROKER_USUAL_H
#define BROKER_USUAL_H

#include <stdint.h>

#define USUAL_MEAN 32     //  Times in the moving averages
#define USUAL_WINDOW 256  //  Times in a window

typedef struct {
    uint64_t count;       //  Times so far; 0: nothing is known
    double mean_ms;       //  Mean time
    double deviation_ms;  //  Mean distance of a time from the mean
    int64_t longest [2];  //  Longest time of the even and of the odd window, in ms
} usual_t;

//  Adds a time in milliseconds.
static inline void
usual_add (usual_t *self, int64_t span_ms)
{
    span_ms = span_ms > 0 ? span_ms : 0;
    int64_t *longest = &self->longest [self->count / USUAL_WINDOW % 2];
    if (span_ms > *longest || self->count % USUAL_WINDOW == 0)
        *longest = span_ms;
    double weight =
        ++self->count < USUAL_MEAN ? 1 / (double) self->count : 1.0 / USUAL_MEAN;
    //  Half a millisecond keeps the averages of times of 0 away from subnormal numbers
    double change = (double) span_ms + 0.5 - self->mean_ms;
    double distance = self->count > 1 ? __builtin_fabs (change) + 0.5 : 0;
    self->mean_ms += change * weight;
    self->deviation_ms += (distance - self->deviation_ms) * weight;
}

//  Return the mean and the longest of the last times in milliseconds, at least 1; 0 when
//  nothing is known.
static inline uint64_t
usual_mean (const usual_t *self)
{
    return self->count > 0 && self->mean_ms < 1 ? 1 : (uint64_t) self->mean_ms;
}

static inline uint64_t
usual_longest (const usual_t *self)
{
    int64_t longest = self->longest [self->longest [1] > self->longest [0]];
    return self->count > 0 && longest == 0 ? 1 : (uint64_t) longest;
}

#endif
