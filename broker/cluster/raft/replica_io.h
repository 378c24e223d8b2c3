//  replica_io: how a replica writes to the disk and sends messages
//  SPDX-License-Identifier: MPL-2.0

#ifndef BROKER_REPLICA_IO_H
#define BROKER_REPLICA_IO_H

#include "broker/cluster/raft/hard_state.h"

//  Functions through which a replica writes to the disk and sends messages. Blocks are
//  named by their number. The argument is the one that replica_new was given.

typedef struct {
    //  Writes the hard state (hard_state_t) to the disk before it returns. With `restart`,
    //  also deletes all blocks, in the same atomic step; the next block is
    //  last_included + 1.
    void (*save) (void *argument, const hard_state_t *hard_state, bool restart);

    //  Copies the next block, and starts to write it to the disk.
    void (*append) (void *argument, uint64_t number, stint_bytes_t block);

    //  Deletes the blocks above this number, also blocks that are being written.
    void (*cut) (void *argument, uint64_t number);

    //  Returns the bytes of an appended or submitted block, valid until the next call.
    stint_bytes_t (*block) (void *argument, uint64_t number);

    //  Sends a message to a member, followed by blocks from `first` on: at least one block,
    //  at most up to `last`. Returns the last block that was sent. `first` is 0 for a
    //  message without blocks, which must not wait behind blocks. A message may get lost.
    uint64_t (*send) (void *argument, uint64_t member, const char *address,
                      stint_bytes_t header, uint64_t first, uint64_t last);

    //  time returns what the leader's core shows now, or 0 when that is unknown. A leader
    //  tells it with each heartbeat, and set_time notes it at the other members.
    int64_t (*time) (void *argument);
    void (*set_time) (void *argument, int64_t time);
} replica_io_t;

#endif
