//  store_anchor: restores the last state of a file that was certainly on the disk
//  SPDX-License-Identifier: MPL-2.0
//
//  A store that is not synced at every commit survives a crash of the broker, because the
//  kernel has all written data. It may not survive a crash of the machine: the disk may
//  then have the new head of the file, but not the pages that it refers to. An anchor is a
//  copy of the head from a time when the whole file was on the disk. While the pages of
//  that time are not overwritten, restoring that head undoes all later changes.
//
//  The anchor is the file DIR/stint.anchor. The anchor exists only while the store may have
//  pages that were not synced to the disk.

#ifndef BROKER_STORE_ANCHOR_H
#define BROKER_STORE_ANCHOR_H

#include "broker/store/store_verify.h"

//  Writes an anchor with the first head_size bytes of the file and the identifier of the
//  running kernel. The whole file must be on the disk. Replaces the previous anchor
//  atomically. With head_size 0, the anchor says that no state can be restored. Returns 0
//  or errno.
int anchor_write (const char *directory, int file, size_t head_size,
                  const store_position_t *position);

//  Marks the anchor after a failed sync. The kernel may then count pages as written that
//  are not on the disk, so the next opening restores the anchor even if the machine has not
//  restarted.
void anchor_distrust (const char *directory);

//  Deletes the anchor. The whole file must be on the disk. Returns 0 or errno.
int anchor_remove (const char *directory);

//  Prepares the file `name` in the directory before it is used, if there is an anchor. When
//  the machine has restarted since, restores the head. When only the broker has restarted,
//  syncs the file, because the kernel still has all of it. Then deletes the anchor.
//  `witness` is the position in stint.store, and goes back together with the head. Returns
//  0, errno, or -1 with a phrase in `fault` when the anchor cannot be restored.
int anchor_recover (const char *directory, const char *name, store_position_t *witness,
                    const char **fault);

#endif
