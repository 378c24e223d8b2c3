//  gather: delays a commit when more records are expected soon
//  SPDX-License-Identifier: MPL-2.0
//
//  Each commit syncs the disk, and records that are written during a commit have to wait
//  for the next commit. A client that waits for the result of a queued task would wait for
//  two commits: the commit of the task's start, which the client does not need, and then
//  the commit of the result. When results usually come sooner than a commit takes, the
//  block with the start is not committed until the result is in the same block. The journal
//  of ext4 delays commits in the same way for processes that call fsync (jbd2,
//  max_batch_time), and anticipatory scheduling (Iyer and Druschel, SOSP 2001) delays disk
//  requests for processes that read.
//
//  A block is never delayed while a client waits for it, never for longer than a commit
//  takes, and not at all while measurements say that the delay saves no time.

#ifndef BROKER_GATHER_H
#define BROKER_GATHER_H

#include <stdbool.h>
#include <stdint.h>

#define GATHER_MOST_US 2000  //  Longest delay, however slow the disk is

//  Measured times, in microseconds of any monotonic clock. Initialize with zeros: blocks
//  are then not delayed until there are measurements.

typedef struct {
    int64_t commit_us;  //  Mean duration of a commit
    int64_t wait_us;    //  Mean time until a client waits for a block that no client waited
                        //  for at first
    int64_t began_at;   //  When the current commit began; 0: none
    int64_t since;      //  When the open block could have been committed, but no client
                        //  waited for it; 0: never
} gather_t;

//  Returns true when the open block is to be sealed and committed now. The arguments say
//  whether the open block has records, whether a client waits for these records, and
//  whether the engine is busy with another block. The caller calls gather_is_due again when
//  one of these arguments may have changed, and at gather_until.
bool gather_leaves (gather_t *self, int64_t now_us, bool something, bool waited, bool busy);

//  Returns the latest time at which a delayed block is committed; 0 when no block is
//  delayed.
int64_t gather_until (const gather_t *self, bool something, bool busy);

#endif
