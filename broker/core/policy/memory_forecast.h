//  memory_forecast: how much memory a journal needs that is too large to be replayed
//  SPDX-License-Identifier: MPL-2.0
//
//  The forecast adds what each record may create, and subtracts nothing. So it is too high
//  by the garbage of the journal, which is usually less than half of it.

#ifndef BROKER_MEMORY_FORECAST_H
#define BROKER_MEMORY_FORECAST_H

#include "broker/core/state/state_limits.h"
#include "common/text/stint_words.h"

typedef struct {
    uint64_t budget;    //  The present budget
    uint64_t bytes;     //  Bytes of the tables so far
    uint64_t failures;  //  Tasks with failed attempts that can still be added
    uint64_t terms;     //  Hash of the last terms, without their keys
} memory_forecast_t;

//  Begins with the tables of a core whose replay has ended with MEMORY_FAULT.
memory_forecast_t memory_forecast_begin (const core_t *core);

//  Adds a block: the one that had the fault, and then each further one.
void memory_forecast_add (memory_forecast_t *self, stint_bytes_t block);

//  Writes the present budget, and the one that is enough.
void memory_forecast_advise (const memory_forecast_t *self, stint_words_t *words);

#endif
