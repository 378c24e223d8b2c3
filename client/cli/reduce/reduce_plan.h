//  reduce_plan: the pieces of the input of a mapreduce
//  SPDX-License-Identifier: MPL-2.0

#ifndef CLIENT_REDUCE_PLAN_H
#define CLIENT_REDUCE_PLAN_H

#include "common/stint.h"

#define REDUCE_STEPS_MAX 100000     //  Limit of map steps: pieces that were joined
#define REDUCE_PARTITIONS_MAX 4096  //  Limit of partitions: that of stint-data map

typedef struct {
    char *text;  //  The piece, as stint_piece.h describes it; or several small ones, each
                 //  on a line
    int side;    //  1, or 2 for the second input of a join
    char *prefers;  //  Machines that have its bytes, as stint_terms_t names them, or null
} reduce_piece_t;

//  All members are zero at the beginning.

typedef struct {
    reduce_piece_t *pieces;  //  In the order of the input
    size_t count;            //  Number of pieces
    uint64_t size_bytes;     //  Size of the input as stored, as far as it is known
    char *headers [2];       //  The first header of each side that a step has reported, as
                             //  in stint_note.h; or null
} reduce_plan_t;

//  Adds the pieces of one side of the input: the output of stint-data list. Copies the
//  text. Returns null, or an error message, which the caller frees.
char *reduce_plan_add (reduce_plan_t *self, int side, stint_bytes_t list);

//  Joins small pieces that follow each other, so that a task maps several of them, up to
//  `most_bytes` together. Does nothing if there are so few that each worker needs its own.
//  Pieces of different machines remain apart, unless there are more than REDUCE_STEPS_MAX.
//  The result depends only on the pieces.
void reduce_plan_join (reduce_plan_t *self, uint64_t most_bytes);

//  Removes all pieces.
void reduce_plan_clear (reduce_plan_t *self);

//  Returns a size of pieces that suits an input: small enough for many workers, and large
//  enough for the cost of a task to be small.
uint64_t reduce_plan_split (uint64_t size_bytes);

//  Returns a number of partitions that suits an input and the number of slots of the
//  workers.
uint32_t reduce_plan_partitions (uint64_t size_bytes, uint64_t slots);

#endif
