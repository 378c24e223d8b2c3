//  shuffle_store: lines in memory, divided by their keys into partitions
//  SPDX-License-Identifier: MPL-2.0

#ifndef WORKER_SHUFFLE_STORE_H
#define WORKER_SHUFFLE_STORE_H

#include "worker/data/shuffle/shuffle_line.h"

#define SHUFFLE_PARTITIONS_MAX 4096

typedef struct shuffle_store shuffle_store_t;

//  Receives a line. Its size includes the newline. Returns false to stop.
typedef bool (shuffle_take_fn) (void *argument, const uint8_t *line, size_t size);

//  Creates a store that uses about `memory` bytes, including those for sorting. Aborts when
//  memory runs out.
shuffle_store_t *shuffle_store_new (const shuffle_key_t *key, uint32_t partitions,
                                    size_t memory);

//  Frees the store and sets the caller's pointer to null.
void shuffle_store_destroy (shuffle_store_t **self_p);

//  Returns the partition of a key. It depends only on the bytes of the key and the number
//  of partitions.
uint32_t shuffle_store_partition (const uint8_t *key, size_t size, uint32_t partitions);

//  Copies a line, which ends in a newline, to the partition of its key. Returns false if
//  the store is full. An empty store takes a line of any size.
bool shuffle_store_add (shuffle_store_t *self, const uint8_t *line, size_t key,
                        size_t size);

//  Passes the sorted lines of a partition to `take`. Returns false if `take` has stopped.
bool shuffle_store_sort (shuffle_store_t *self, uint32_t partition, shuffle_take_fn *take,
                         void *argument);

//  Removes all lines.
void shuffle_store_empty (shuffle_store_t *self);

#endif
