//  chaos_replica: reconstructs possible disk contents after a power failure
//  SPDX-License-Identifier: MPL-2.0
//
//  Simulates what a disk contains after a power failure. All synced data is on the disk.
//  Any later write may be missing, regardless of the order of writes, or may be complete
//  only in some sectors of 512 bytes. A write with O_DSYNC is durable when it ends,
//  regardless of earlier writes. A change of a file's size counts as a write. Changes of
//  names (new files, renamings, removals) reach the disk in order, and at the latest with
//  a sync of the directory.

#ifndef TESTS_CHAOS_REPLICA_H
#define TESTS_CHAOS_REPLICA_H

#include "tests/chaos/chaos_disk.h"

typedef struct chaos_replica chaos_replica_t;

//  Maps a log. Opens a log of disk operations. Ends the process with a message if the log
//  is invalid.
chaos_replica_t *chaos_replica_new (const char *log);
void chaos_replica_destroy (chaos_replica_t **self_p);

//  Returns the number of disk operations in the log. A power failure can be simulated at
//  each of them.
uint64_t chaos_replica_operations (const chaos_replica_t *self);

//  Applies the log up to the time at which the operation with the given number has begun
//  but not ended. The first operation has number 0. Cannot go back. Returns its time.
int64_t chaos_replica_go (chaos_replica_t *self, uint64_t operation);

//  Returns the start of the last sync of the data that was followed by a sync of the
//  directory: everything written before is on the disk, and the anchor refers to it.
int64_t chaos_replica_synced (const chaos_replica_t *self);

//  Creates an image of the directory with a possible state of the store's files, without
//  LMDB's table of readers. The image has a changed boot id in its anchor, as after a
//  restart of the machine. Overwrites existing files. Returns the number of writes that
//  were not synced, so that the image may lack them.
size_t chaos_replica_image (const chaos_replica_t *self, const char *directory,
                            uint64_t *chance);

#endif
