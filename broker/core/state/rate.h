//  rate: limits how many things may begin per unit of time, with a token bucket
//  SPDX-License-Identifier: MPL-2.0
//
//  A rate limit is a token bucket, implemented as the generic cell rate algorithm
//  (continuous-state leaky bucket, ITU-T I.371, annex A): each start of a task raises a
//  level, time lowers the level, and it stays below the burst. The level is counted in
//  parts of tokens: one token has as many parts as an hour has milliseconds, so that each
//  millisecond lowers the level by exactly `hourly` parts. The level and all other numbers
//  are integers, so that rounding errors do not add up. In any time span, at most burst +
//  rate * span tasks begin.
//
//  The journal stores the level at a point in time. The stored level does not depend on the
//  rate, which may change at any time.

#ifndef BROKER_RATE_H
#define BROKER_RATE_H

#include <stdbool.h>
#include <stdint.h>

#define RATE_TOKEN UINT64_C (3600000)        //  Parts of a token: milliseconds of an hour
#define RATE_LEVEL_MAX (UINT64_C (1) << 62)  //  Highest valid level

typedef struct {
    int64_t at;      //  When the level was last computed
    uint64_t level;  //  Missing parts of tokens at that time; 0: the bucket was full
    int64_t wake;    //  When a dry bucket gets its next token
    uint32_t place;  //  Place of a dry bucket in a heap, by `wake`
    bool dry;        //  The bucket had no token when it was last checked
} rate_t;

//  A rate limit. Both members are above 0, or both are 0 when there is no limit.

typedef struct {
    uint64_t hourly;  //  Most starts in an hour
    uint64_t burst;   //  Most starts at the same time
} rate_limit_t;

//  Returns the rate limit for the group settings rate and burst. A burst of 0 stands for as
//  many tasks as `rate` allows in one second, at least 1.
rate_limit_t rate_limit (uint64_t hourly, uint64_t burst);

//  Returns how much a token bucket lacks to be full at a time, in parts of tokens.
uint64_t rate_level (const rate_t *self, rate_limit_t limit, int64_t now);

//  Returns how many tasks the rate limit allows to begin at a time; UINT64_MAX without a
//  limit.
uint64_t rate_tokens (const rate_t *self, rate_limit_t limit, int64_t now);

//  Returns the earliest time at which the rate limit allows a task to begin, at least `at`.
int64_t rate_next (const rate_t *self, rate_limit_t limit);

#endif
