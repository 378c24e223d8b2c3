//  store_ahead: makes blocks durable in a log, before LMDB has them
//  SPDX-License-Identifier: MPL-2.0
//
//  Two writers share the work. The first one syncs blocks in the log (store_wal.h), and
//  then they are durable. The second one commits the same blocks to LMDB a little later,
//  many at once, and omits those that were trimmed meanwhile. Some blocks are only durable
//  when LMDB has them: the first ones after the opening, because most of these openings are
//  short; large ones, which the disk should write only once; and all, while the
//  disk is full.

#ifndef BROKER_STORE_AHEAD_H
#define BROKER_STORE_AHEAD_H

#include "broker/store/lmdb_file.h"

typedef struct ahead ahead_t;

//  Starts both writers for an open file, which is borrowed. `options` has its callbacks.
ahead_t *ahead_new (lmdb_file_t *file, const writer_options_t *options);

//  Commits all blocks to LMDB, unless a write has failed or there is no space. Then ends
//  the writers and sets the pointer to null.
void ahead_destroy (ahead_t **self_p);

//  Sets the number of the last block, as writer_cut does.
void ahead_cut (ahead_t *self, uint64_t number);

//  Return the writer that gets new blocks and tells when they are durable, and the one that
//  trims blocks and knows whether LMDB has space.
writer_t *ahead_first (const ahead_t *self);
writer_t *ahead_second (const ahead_t *self);

//  Copies bytes of a durable block that LMDB may not have yet. Returns false if the log
//  does not have them.
bool ahead_read (ahead_t *self, uint64_t number, size_t offset, size_t size,
                 uint8_t *buffer);

//  Returns null, or one line that says which write to the log has failed and why.
const char *ahead_failed (const ahead_t *self);

#endif
