//  clock_commits: measures how long the store takes to make blocks durable
//  SPDX-License-Identifier: MPL-2.0

#ifndef BROKER_CLOCK_COMMITS_H
#define BROKER_CLOCK_COMMITS_H

#include "broker/core/policy/disk_reserve.h"

//  The commit in progress. All zeros at first.

typedef struct {
    uint64_t durable;  //  Last durable block
    int64_t since;     //  When the commit began, in microseconds; 0: there is none
} commits_t;

//  Tells the core how long the last commit took, if it has ended since the previous call.
//  `durable` is the last durable block. Reads the clock only when a commit begins or ends.
void commits_look (commits_t *self, core_t *core, bool busy, uint64_t durable);

#endif
