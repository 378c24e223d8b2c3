//  headroom: keeps the disk's free space known to the core, and reports a full disk
//  SPDX-License-Identifier: MPL-2.0

#ifndef BROKER_HEADROOM_H
#define BROKER_HEADROOM_H

#include "broker/core/policy/disk_reserve.h"
#include "broker/store/store.h"

#define HEADROOM_RETRY_MS 200   //  Time between two attempts to get space on a full disk
#define HEADROOM_CALM_MS 10000  //  Time with free space before that is logged
#define HEADROOM_SIZE_MS 1000   //  Time between two measurements for queries

//  The state of the last checks. All zeros at first.

typedef struct {
    bool told;        //  The log says that the disk is full
    int64_t try_at;   //  When to ask a full disk for space again
    int64_t calm_at;  //  When the log may report free space
    int64_t size_at;  //  When to measure the store and its disk again
} headroom_t;

//  Tries to get space for a push of `bytes` bytes and for finishing accepted tasks. Reports
//  the free space to the core, and logs when the disk becomes full and when it has space
//  again.
void headroom_look (headroom_t *self, core_t *core, const store_engine_t *engine,
                    store_t *store, int64_t now, uint64_t bytes);

#endif
