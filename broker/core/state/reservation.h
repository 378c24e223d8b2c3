//  reservation: needs that smaller tasks overtake, and the workers that are reserved for
//  them SPDX-License-Identifier: MPL-2.0
//
//  backfill.h explains both. Not durable.

#ifndef BROKER_RESERVATION_H
#define BROKER_RESERVATION_H

#include <stdbool.h>
#include <stdint.h>

#define OVERTAKEN_WORKERS 8  //  Workers that a need remembers

//  The wait of a need (--needs) whose tasks are overtaken. All zeros while none is, and
//  again when one of them starts.

typedef struct {
    uint64_t count;                        //  Entries that were written into `workers`
    uint32_t workers [OVERTAKEN_WORKERS];  //  Last sessions at which it was overtaken; the
                                           //  slots may have been reused
    int64_t since;                         //  When the wait began; 0: not noted yet
    int64_t look_at;                       //  No reservation is considered before this time
    double idle_ms;  //  Idle time of workers that its reservations have caused
    bool reserved;   //  A worker is reserved for it
} overtaken_t;

typedef struct {
    uint32_t need;       //  Slot of the need
    uint32_t session;    //  Session of the worker
    uint32_t priority;   //  Priority of the need's first task
    int64_t until;       //  When the task is to start: other tasks must end by then
    int64_t extra_ms;    //  Further idle time that a higher priority justifies
    int64_t counted_at;  //  Up to when the idle time was added to that of the need
    double idle;         //  Part of the worker that the reservation keeps idle, from 0 to 1
} reservation_t;

#endif
