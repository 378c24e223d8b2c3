//  sim_wish: the terms of simulated tasks
//  SPDX-License-Identifier: MPL-2.0

#ifndef SIM_WISH_H
#define SIM_WISH_H

#include <stdbool.h>
#include <stdint.h>

//  The tasks and the batch on which a simulated task depends. A number of 0 means no
//  dependency.

typedef struct {
    uint64_t tasks [2];  //  Numbers of tasks
    uint64_t batch;      //  Number of a batch
    uint8_t when;        //  When to start, an after_when_t
    bool chain;          //  Each task of the push also depends on the previous one
} sim_after_t;

//  Returns true if a simulated task depends on a task or a batch.

static inline bool
sim_after_any (const sim_after_t *self)
{
    return self->tasks [0] || self->tasks [1] || self->batch;
}

//  The options (terms) that a client gives with a push. A value of 0 means that the
//  option is not used.

typedef struct {
    uint8_t priority;
    uint8_t max_attempts;
    uint8_t key;          //  Index of the key's name, from 1
    uint8_t order;        //  Index of the order's name, from 1
    bool own;             //  The terms are in each task instead of the push
    uint32_t time_limit;  //  Time limit of an attempt, milliseconds
    uint32_t backoff;
    uint32_t backoff_max;
    uint32_t expires;
    uint32_t deadline;
    uint8_t unique;        //  Index of the unique key's name, from 1
    uint8_t unique_then;   //  Action if the unique key exists, a terms_then_t
    uint32_t unique_for;   //  Time that the unique key is reserved, milliseconds
    uint8_t unique_step;   //  In a list: distance between the indexes of these names
    uint8_t needs;         //  Index of the needs in sim_needs.c
    uint8_t prefers;       //  Index of the preferred workers in sim_prefers.c
    uint16_t prefers_for;  //  Time to wait for them, milliseconds
    uint8_t meta;          //  Length of a value in the metadata
    sim_after_t after;
} sim_terms_t;

#endif
