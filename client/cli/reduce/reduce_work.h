//  reduce_work: what remains to be done of a mapreduce
//  SPDX-License-Identifier: MPL-2.0
//
//  A mapreduce has a map step for each piece of the input, and then a reduce step for each
//  partition. A map step stores one file, its output, in which the partitions lie behind
//  each other. When such files are lost, because the machine that had them has failed, only
//  their map steps are repeated, and then the reduce steps that could not read them.
//
//  The functions use neither a clock nor a broker: the caller runs each step that
//  reduce_work_next returns, and reports its end.

#ifndef CLIENT_REDUCE_WORK_H
#define CLIENT_REDUCE_WORK_H

#include <stdio.h>

#include "client/cli/reduce/reduce_plan.h"

#define REDUCE_LOSSES_MAX 100  //  Times that the output of a piece may be lost

typedef struct reduce_work reduce_work_t;

typedef enum {
    REDUCE_MAP,    //  Maps a piece
    REDUCE_REDUCE  //  Reduces a partition
} reduce_kind_t;

typedef struct {
    reduce_kind_t kind;  //  Kind of the step
    uint32_t index;      //  Index of the piece or of the partition, from 0
} reduce_step_t;

//  Creates the state before the first step. Borrows the plan. Aborts if memory runs out.
reduce_work_t *reduce_work_new (const reduce_plan_t *plan, uint32_t partitions);

//  Frees the state and sets the caller's pointer to null.
void reduce_work_destroy (reduce_work_t **self_p);

//  Sets *step to the next step, which then counts as running. Returns false if no step can
//  start now.
bool reduce_work_next (reduce_work_t *self, reduce_step_t *step);

//  Returns true if the output of this piece is known, or if this partition has ended.
bool reduce_work_done (const reduce_work_t *self, reduce_step_t step);

//  Returns the number of steps of a kind that have ended.
uint32_t reduce_work_count (const reduce_work_t *self, reduce_kind_t kind);

//  Returns true if all partitions have ended.
bool reduce_work_finished (const reduce_work_t *self);

//  Records the answer of a map step: "LOCATION<TAB>SIZE0 SIZE1 ...", with the size of each
//  partition. The file at LOCATION must be named mINDEX.NUMBER, where INDEX is that of the
//  piece, and NUMBER any number that makes each attempt unique. Returns false, and does
//  nothing, if the text is not such an answer.
bool reduce_work_mapped (reduce_work_t *self, uint32_t piece, stint_bytes_t answer);

//  Records that a partition has ended.
void reduce_work_reduced (reduce_work_t *self, uint32_t partition);

//  Makes reduce_work_next return a running step again.
void reduce_work_again (reduce_work_t *self, reduce_step_t step);

//  Records that the output at this location is lost. Returns the number of times that the
//  piece was lost, or 0 if no piece has this location, because it was already repeated.
uint32_t reduce_work_lost (reduce_work_t *self, stint_bytes_t location);

//  Writes the input of a reduce step: a line "SIDE FROM SIZE LOCATION" for each output that
//  has bytes of this partition. Call it only after reduce_work_next has returned this
//  partition.
void reduce_work_write (const reduce_work_t *self, uint32_t partition, FILE *file);

//  Returns the size of the input of a reduce step, under the same condition.
uint64_t reduce_work_size (const reduce_work_t *self, uint32_t partition);

//  Returns the location of a piece's output, or null if the piece was not mapped.
const char *reduce_work_location (const reduce_work_t *self, uint32_t piece);

#endif
