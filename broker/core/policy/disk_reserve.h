//  disk_reserve: keeps a reserve on the disk, so that accepted tasks can be finished
//  SPDX-License-Identifier: MPL-2.0
//
//  Blocks are stored in order, so a block without room would hold up the deletions that
//  make room. Therefore the core records only what fits. The reserve is the workspace of
//  compaction (journal.h) and a margin. As the free space falls:
//
//      below the reserve               pushes are refused; accepted tasks continue, because
//                                      finishing a backlog frees its payloads
//      to the workspace and a quarter  no task starts, results wait at their workers
//      of the margin                   (deferred.h), and other values are refused
//
//  The rest is for deletions, other small records, and compaction.

#ifndef BROKER_DISK_RESERVE_H
#define BROKER_DISK_RESERVE_H

#include "broker/core/policy/effects.h"
#include "broker/core/state/state_limits.h"

//  Returns how many bytes of garbage in the journal are never worth copying live records
//  for. A small store allows less garbage, so that garbage alone cannot fill it.
uint64_t disk_slack (const state_limits_t *limits);

//  Returns the most bytes that one push may have. A larger push might never fit, because
//  garbage and tables take some disk space even when there are no tasks.
uint64_t disk_most (const core_t *core);

//  Returns the size of the disk space that is kept free for finishing tasks, in bytes.
uint64_t disk_reserve (const core_t *core);

//  Returns the bytes of the reserve without the workspace of compaction.
uint64_t disk_margin (const core_t *core);

//  Updates the reserve. Returns the free bytes to ask the engine for, before a message of
//  `size` bytes.
uint64_t disk_wanted (core_t *core, uint64_t size);

//  Tells the core how many bytes are free on the disk, without the bytes that the engine is
//  about to write, before a push of `push` bytes. The disk counts as full from the moment
//  when a push of usual size would use the reserve, until a sixteenth of the margin is
//  free in addition to the reserve and no result is deferred. Before the first call of
//  disk_note the disk space is not limited.
void disk_note (core_t *core, uint64_t room, uint64_t push);

//  Tells the core the largest journal that a standby with a full disk can hold; 0: no
//  standby is full. If the live records and the reserve fit into that, the core compacts as
//  it does on a full disk of its own.
void disk_note_standby (core_t *core, uint64_t capacity);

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

//  Returns true when the free space is below the reserve, or a result is deferred.
bool disk_is_short (const core_t *core);

//  Returns true when the disk has no room for the results of running tasks.
bool disk_is_low (const core_t *core);

//  Returns true when all pushes are refused, because of the free space or a missing store.
bool disk_is_full (const core_t *core);

//  Returns how many more bytes pushes may use without touching the reserve.
uint64_t disk_left (const core_t *core);

//  Returns how many more bytes results may use without touching the space for deletions.
uint64_t disk_left_for_results (const core_t *core);

//  Returns the bytes of the list and the payload frames of a message.
uint64_t disk_size_of (const stint_message_t *message);

//  Checks that the store accepts a push of `size` bytes.
refusal_t disk_lacks (const core_t *core, uint64_t size);

//  Answers a push with FULL when the store does not accept it. Returns false when it does.
bool disk_refuse (const core_t *core, const stint_message_t *message, effects_t *out);

//  Answers with FULL when the value of a step, schedule or lock would use the space for
//  deletions. Returns false for all other messages.
bool disk_refuse_value (const core_t *core, const stint_message_t *message, effects_t *out);

//  Returns true when the disk has enough room for tasks to begin.
bool disk_may_start (const core_t *core);

#endif
