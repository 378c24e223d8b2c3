//  evictable: finds the ended tasks that may be evicted, oldest first
//  SPDX-License-Identifier: MPL-2.0
//
//  A task may be evicted unless it is needed (needed.h), or has no batch and has only just
//  ended. A search
//  spares the needed tasks that it meets (ends.h), so the next search begins behind them.
//  All searches together skip at most a million tasks a second, and EVICTABLE_BURST at
//  once. A group that is full of needed tasks therefore cannot keep the broker busy; behind
//  more of them, an evictable task is found when the push is repeated.

#ifndef BROKER_EVICTABLE_H
#define BROKER_EVICTABLE_H

#include "broker/core/state/state.h"

#define EVICTABLE_FRESH_MS                                                                 \
    250  //  Time that a result is kept for a client that is about to ask
#define EVICTABLE_BURST 65536  //  Most needed tasks that searches skip without a pause
#define EVICTABLE_TASKS 16384  //  Most tasks that are evicted for one request

//  The room that a push lacks.

typedef struct {
    uint32_t group;  //  Group whose tasks count; 0: tasks of all groups
    uint32_t batch;  //  Batch of the push, whose results are needed again; 0: none
    uint64_t tasks;  //  Missing tasks
    uint64_t bytes;  //  Missing bytes
} evictable_lack_t;

typedef enum {
    EVICTABLE_ENOUGH,  //  Evictions can make the room
    EVICTABLE_FEW,     //  They cannot
    EVICTABLE_SMALL    //  EVICTABLE_TASKS tasks may be evicted, but free too few bytes
} evictable_count_t;

//  Returns true if an ended task may be evicted.
bool evictable_is (const core_t *core, int64_t now, const task_t *task);

//  Returns the next task that a group gives up, a dead one or another one; or 0.
uint32_t evictable_find (core_t *core, int64_t now, uint32_t group, bool dead);

//  Counts evictable tasks until they make up for a lack. Deletes nothing.
evictable_count_t evictable_count (core_t *core, int64_t now, evictable_lack_t lack);

#endif
