//  store_cow: file systems that need free space to overwrite a file
//  SPDX-License-Identifier: MPL-2.0
//
//  A copy-on-write file system writes changed pages to new places, so the space that a file
//  has allocated guarantees nothing. ZFS always does so. btrfs overwrites in place if a
//  file was created with the attribute NOCOW, except for pages that a snapshot shares.

#ifndef BROKER_STORE_COW_H
#define BROKER_STORE_COW_H

#include "common/stint.h"

//  Gives NOCOW to the files that are created in a directory from now on, if it is on btrfs.
void cow_disable (const char *directory);

//  Returns true for a file on btrfs or ZFS.
bool cow_is_possible (int file);

//  Returns true when overwriting any part of a file needs free space. Reads all its
//  extents.
bool cow_applies (int file);

//  Commits the running transaction of btrfs, and waits for it. Until then, up to 30
//  seconds, btrfs reports newly allocated space as free.
void cow_settle (int file);

//  For the handler of SIGBUS, which a write to a mapped file raises when its page has no
//  space. If the address is in a shared mapping of lock.mdb, makes that mapping private and
//  returns true: the handler then returns, and the write succeeds. The broker no longer
//  sees the LMDB readers of other processes after that. Calls must not overlap.
bool cow_detach_lock_table (const void *address);

#endif
