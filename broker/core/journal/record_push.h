//  record_push: a push, as records and the core store it
//  SPDX-License-Identifier: MPL-2.0

#ifndef BROKER_RECORD_PUSH_H
#define BROKER_RECORD_PUSH_H

#include "broker/core/journal/after.h"
#include "broker/core/journal/terms.h"

#define RECORD_RECENT 8  //  Pushes that are remembered for each producer

//  One of the last pushes of a client, which is recognized when the client repeats it.

typedef struct {
    uint64_t sequence;  //  Sequence number of the push's first task
    uint64_t id;        //  Number of the push's first task
    uint32_t count;     //  Tasks of the push; 0: a unique key led to an existing task, `id`
} record_push_t;

//  Returns how many sequence numbers a push has used.
static inline uint32_t
record_push_span (const record_push_t *self)
{
    return self->count > 0 ? self->count : 1;
}

//  A task of a push, parsed but not written yet.
typedef struct {
    stint_bytes_t body;   //  Payload; borrowed from the message
    uint64_t delay;       //  Delay of the task in milliseconds
    bool own;             //  The task has terms besides those of the push
    terms_t terms;        //  Terms of the push, overridden by those of the task
    after_ask_t ask;      //  Dependencies of the task, as in the message
    stint_bytes_t after;  //  Dependencies of the task, as in the journal: see after.h;
                          //  empty: none
    stint_bytes_t meta;   //  Metadata of the task; borrowed; empty: none
} record_task_t;

#endif
