//  lock_times: how long locks are usually held
//  SPDX-License-Identifier: MPL-2.0
//
//  A lock without a holder does not exist, so its times are kept here: in a cache of fixed
//  size, by the hash of its name. A lock that is released takes the place of another one
//  with the same index. Not durable.

#ifndef BROKER_LOCK_TIMES_H
#define BROKER_LOCK_TIMES_H

#include "broker/core/state/usual.h"

#define LOCK_TIMES 4096  //  Places in the cache

typedef struct {
    uint64_t keys [LOCK_TIMES];  //  Hash of the name of the lock in each place; 0: none
    usual_t times [LOCK_TIMES];  //  How long its holders held it until they released it
} lock_times_t;

//  Adds the time for which a lock was held.
static inline void
lock_times_add (lock_times_t *self, uint64_t key, int64_t held_ms)
{
    uint64_t place = key % LOCK_TIMES;
    if (self->keys [place] != key)
        self->times [place] = (usual_t){.count = 0};
    self->keys [place] = key;
    usual_add (&self->times [place], held_ms);
}

//  Returns the times of a lock, whose count is 0 when none is known.
static inline const usual_t *
lock_times_find (const lock_times_t *self, uint64_t key)
{
    static const usual_t none = {.count = 0};
    return self->keys [key % LOCK_TIMES] == key ? &self->times [key % LOCK_TIMES] : &none;
}

#endif
