//  shuffle_table: adds up a number for each key
//  SPDX-License-Identifier: MPL-2.0

#ifndef WORKER_SHUFFLE_TABLE_H
#define WORKER_SHUFFLE_TABLE_H

#include "worker/data/shuffle/shuffle_line.h"

#define SHUFFLE_TABLE_BATCH 64  //  Most lines of one call

typedef struct shuffle_table shuffle_table_t;

//  Receives a key and its sum. Returns false to stop.
typedef bool (shuffle_table_take_fn) (void *argument, const uint8_t *key, size_t size,
                                      int64_t sum);

//  Creates a table that uses about `memory` bytes. Aborts when memory runs out.
shuffle_table_t *shuffle_table_new (size_t memory);

//  Frees the table and sets the caller's pointer to null.
void shuffle_table_destroy (shuffle_table_t **self_p);

//  Adds a number to the key of each line, or 1 if `numbers` is null. Returns false if a sum
//  leaves the range of an int64_t. SHUFFLE_SLACK bytes behind the lines are readable.
bool shuffle_table_add (shuffle_table_t *self, const uint8_t *bytes,
                        const shuffle_line_t *lines, const int64_t *numbers, size_t count);

//  Returns true if the next batch may need more memory than the table is allowed. The
//  caller then empties the table.
bool shuffle_table_is_full (const shuffle_table_t *self);

//  Passes all keys to `take`, in no order, and empties the table. Returns false if `take`
//  has stopped.
bool shuffle_table_empty (shuffle_table_t *self, shuffle_table_take_fn *take,
                          void *argument);

#endif
