//  proxy_held: the attempts that a worker of the proxy holds, with their deadlines
//  SPDX-License-Identifier: MPL-2.0

#ifndef CLIENT_PROXY_HELD_H
#define CLIENT_PROXY_HELD_H

#include "common/stint.h"

typedef struct {
    uint64_t id;        //  Number of the task
    uint64_t fence;     //  Fence of the attempt
    int64_t until;      //  When the attempt fails
    int64_t hold_ms;    //  For how long the attempt was last taken or kept
    int64_t limit_at;   //  End of the task's time limit; INT64_MAX: it has none
    uint64_t bytes;     //  Size of the payload and the metadata of its task
    char *note;         //  Text of the last progress report; null: there was none
    uint32_t done;      //  Progress in thousandths
    uint32_t position;  //  Place in the heap of deadlines; link of a free row
    bool noted;         //  The broker does not have the last progress report
} proxy_hold_t;

typedef struct proxy_held proxy_held_t;

//  Creates a table for PROXY_HELD_MAX attempts, or frees it and sets the pointer to null.
proxy_held_t *proxy_held_new (void);
void proxy_held_destroy (proxy_held_t **self_p);

//  Return the number of attempts, and the sum of their `bytes`.
uint32_t proxy_held_count (const proxy_held_t *self);
uint64_t proxy_held_bytes (const proxy_held_t *self);

//  Returns the attempt at an index below the count. Index 0 has the earliest deadline.
proxy_hold_t *proxy_held_at (proxy_held_t *self, uint32_t index);

//  Returns the attempt with these numbers, or null.
proxy_hold_t *proxy_held_find (proxy_held_t *self, uint64_t id, uint64_t fence);

//  Adds an attempt, in place of an earlier one of the task, and holds it for its `hold_ms`
//  from now on. The table must have room.
void proxy_held_add (proxy_held_t *self, proxy_hold_t hold, int64_t now);

//  Holds an attempt for its `hold_ms` from now on, but not beyond its time limit.
void proxy_held_renew (proxy_held_t *self, proxy_hold_t *hold, int64_t now);

//  Removes an attempt. Does nothing if `hold` is null.
void proxy_held_remove (proxy_held_t *self, proxy_hold_t *hold);

#endif
