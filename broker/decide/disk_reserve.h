//  disk_reserve: keeps a reserve on the disk, so that accepted tasks can be finished
//  SPDX-License-Identifier: MPL-2.0
//
//  Finishing a task also needs space: for the records of its attempts, for its result, and
//  for copying records forward before old blocks can be trimmed. A reserve of disk space is
//  kept free for finishing tasks. When the free space falls below the reserve, pushes are
//  refused, but results, cancellations and all other changes are still recorded. On a full
//  disk, blocks are copied forward even when they contain little garbage, so that finished
//  tasks soon free space.

#ifndef BROKER_DISK_RESERVE_H
#define BROKER_DISK_RESERVE_H

#include "effects.h"
#include "state_limits.h"

//  Returns how many bytes of garbage in the journal are never worth copying live records
//  for. A small store allows less garbage, so that garbage alone cannot fill it.
uint64_t disk_slack (const state_limits_t *limits);

//  Returns the most bytes that one push may have. A larger push might never fit, because
//  garbage and tables take some disk space even when there are no tasks.
uint64_t disk_most (const core_t *core);

//  Returns the size of the disk space that is kept free for finishing tasks, in bytes.
uint64_t disk_reserve (const core_t *core);

//  Tells the core how many bytes are free on the disk, without the bytes that the engine is
//  about to write, before a push of `push` bytes. The disk counts as full from the moment
//  when a push of usual size would use the reserve, until a sixteenth of the reserve is
//  free in addition to the reserve. Before the first call of disk_note the disk
//  space is not limited.
void disk_note (core_t *core, uint64_t room, uint64_t push);

//  Tells the core how many bytes the store takes on the disk, and how many bytes the file
//  system has left, for the answers to queries.
void disk_measure (core_t *core, uint64_t taken, uint64_t left);

//  Tells the core how long the engine took to make blocks durable, for the answers to
//  queries.
void disk_committed (core_t *core, int64_t took_us);

//  Tells the core how long the disk has not responded; 0 ends the stall. During a stall,
//  pushes are refused and no task starts: its payload may have to be read from the disk,
//  and its result could not be stored.
void disk_stall (core_t *core, uint64_t stalled_ms);

//  Returns true while the disk does not respond.
bool disk_is_stalled (const core_t *core);

//  Tells the core whether the store was deleted or moved. Such a store still takes records
//  until the broker ends, but pushes are refused.
void disk_miss (core_t *core, bool missing);

//  Returns true when the free space is below the reserve.
bool disk_is_short (const core_t *core);

//  Returns true when the disk has hardly any room for the results of running tasks.
bool disk_is_low (const core_t *core);

//  Returns true when all pushes are refused, because of the free space or a missing store.
bool disk_is_full (const core_t *core);

//  Returns how many more bytes pushes may use without touching the reserve.
uint64_t disk_left (const core_t *core);

//  Returns null when the store accepts a push of `size` bytes; otherwise an error message.
const char *disk_lacks (const core_t *core, uint64_t size);

//  Answers a push with FULL when the store does not accept it. Returns false when it does.
bool disk_refuse (const core_t *core, const stint_message_t *message, effects_t *out);

//  Returns true when the disk has enough room for tasks to begin. When the disk has hardly
//  any room, a task begins only when no other task runs, because the results might not fit.
bool disk_may_start (const core_t *core);

#endif
