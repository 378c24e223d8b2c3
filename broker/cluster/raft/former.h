//  former: which blocks a store has of a cluster that it has left
//  SPDX-License-Identifier: MPL-2.0
//
//  A broker that has left its cluster goes on alone. When brokers of the former cluster
//  come back with their stores, only one of the stores can be kept. A store therefore
//  remembers how far it had copied the blocks of the cluster that it left: the last block
//  of each leader. Blocks of one leader are the same in all stores, and so are all blocks
//  before them (the log matching property of Raft). So the store has all blocks of another
//  one whose newest block is of a leader that it remembers, and not behind the last block
//  of that one.

#ifndef BROKER_FORMER_H
#define BROKER_FORMER_H

#include "common/proto/stint_pack.h"

#define FORMER_RUNS 8  //  Leaders that are remembered, the last one first

//  The last block of a leader in a store.

typedef struct {
    uint64_t epoch;   //  Of the leader
    uint64_t number;  //  Of the block; 0: none
} former_run_t;

typedef struct {
    uint64_t cluster;                 //  That the store has left; 0: none
    uint64_t next_id;                 //  Lowest number of a task that it did not have
    former_run_t runs [FORMER_RUNS];  //  Its blocks at that time
} former_t;

//  Returns true when this store has all blocks of a store that belongs to
//  `cluster`, and whose newest block is `newest`.
bool former_covers (const former_t *self, uint64_t cluster, const former_run_t *newest);

//  Returns the epoch of a block of the store, 0 if it cannot be read.
typedef uint64_t (former_epoch_fn) (void *argument, uint64_t number);

//  Notes the blocks of a store that leaves a cluster, from the last one back to `first`.
//  The caller sets next_id.
void former_note (former_t *self, uint64_t cluster, uint64_t first, uint64_t last,
                  former_epoch_fn *epoch, void *argument);

//  Write and read all that as one msgpack array.
void former_write (const former_t *self, stint_writer_t *out);
void former_read (former_t *self, stint_reader_t *reader);

#endif
