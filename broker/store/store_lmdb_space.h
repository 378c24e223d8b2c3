//  store_lmdb_space: allocates disk space for a file before it is written
//  SPDX-License-Identifier: MPL-2.0
//
//  Other programs may fill the disk at any time, and quotas and limits of file sizes only
//  show when they are reached. So the space of a file is allocated before the broker relies
//  on it. Where the file system cannot allocate space, its free bytes are checked instead.

#ifndef BROKER_STORE_LMDB_SPACE_H
#define BROKER_STORE_LMDB_SPACE_H

#include "common/stint.h"

#include <lmdb.h>

//  Allocates the bytes of a file from one offset up to another, and grows the file to that
//  size. Returns 0, or errno: see space_is_lacking.
int space_allocate (int file, uint64_t from, uint64_t to);

//  Returns how many bytes of a file are allocated.
uint64_t space_owned (int file);

//  Returns true for an errno that means that the disk, a quota or the file size is at its
//  limit.
bool space_is_lacking (int error);

//  Returns true when a write of `size` bytes at the end of a file has failed only for lack
//  of space, so that it can be repeated. The descriptor must not be the one of the write.
bool space_was_lacking (int file, uint64_t size, int error);

//  Computes how many bytes of an LMDB file its tables use. `last` is the table with the
//  highest number. Returns 0 or an LMDB error.
int space_taken (MDB_txn *txn, MDB_dbi last, uint64_t *taken);

#endif
