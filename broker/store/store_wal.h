//  store_wal: the write-ahead log, which makes blocks durable with one sync
//  SPDX-License-Identifier: MPL-2.0
//
//  A commit of LMDB needs two syncs, one after the other. The log DIR/stint.wal needs one:
//  its space was written with zeros before, so that a sync has no metadata to write. The
//  log has the blocks that LMDB does not have yet, and its space is reused when LMDB has
//  them on the disk. Each block begins at a new page of 4096 bytes, so that no page with a
//  durable block is written again before that. All numbers have 8 bytes, the lowest first:
//
//       0  mark of this use of the log
//       8  number of the block
//      16  size of the block; 0: there is no block, only the next number
//      24  all blocks up to this number were on the disk when this was written
//      32  XXH3 of the block
//      40  XXH3 of bytes 0 to 39
//      48  the block
//
//  The first page has a header without a block. It is synced before LMDB's metadata gets
//  the mark, so a log that LMDB needs always has that mark: see store_verify.h.
//
//  The mark is a random even number. Headers with another mark are left from earlier uses.
//  Clients cannot know the mark, so that a payload never looks like a header.

#ifndef BROKER_STORE_WAL_H
#define BROKER_STORE_WAL_H

#include "broker/store/store_verify.h"

#define WAL_NAME "stint.wal"
#define WAL_SIZE ((uint64_t) 4 << 20)  //  Bytes of a new log
#define WAL_SPARE                                                                          \
    (16 * WAL_SIZE)  //  Least free space, and least limit of the store, for a log

typedef struct wal wal_t;

//  Opens the log in the directory, or creates it with its full size, durably. Returns null
//  and sets errno when that is not possible: to ENOSPC when the disk has less than
//  WAL_SPARE.
wal_t *wal_new (const char *directory, uint64_t mark);
void wal_destroy (wal_t **self_p);

//  Returns true if the file was deleted, replaced, resized, or has lost its first page.
bool wal_is_lost (const wal_t *self, const char *directory);

//  Writes the file again from memory, durably. Returns 0 or errno.
int wal_rewrite (wal_t *self, const char *directory);

//  Writes blocks with consecutive numbers behind the last one, and syncs them. `kept` is
//  the last block that LMDB has on the disk. Returns 0, EAGAIN if there is not enough space
//  until LMDB has more blocks, or errno.
int wal_write (wal_t *self, uint64_t number, const stint_bytes_t *blocks, size_t count,
               uint64_t kept);

//  Returns a block of the last wal_write. Its bytes are valid until a later wal_write is
//  told that LMDB has this block.
stint_bytes_t wal_block (const wal_t *self, uint64_t number);

//  Copies bytes of a block into the buffer. Returns false if the log does not have them.
//  May be called by another thread than the other functions.
bool wal_read (wal_t *self, uint64_t number, size_t offset, size_t size, uint8_t *buffer);

//  Receives one block. Returns 0, or an error that ends wal_recover.
typedef int (wal_recover_fn) (uint64_t number, stint_bytes_t block, void *argument);

//  Calls the callback with each block of a log after the block `last`, in order. Stops
//  at the first block that is missing or incomplete. `size` is the size that the log must
//  have. Returns 0 with the findings for store_verify, errno, or the error of the callback.
int wal_recover (const char *directory, uint64_t mark, uint64_t size, uint64_t last,
                 wal_recover_fn *callback, void *argument, store_log_t *findings);

#endif
