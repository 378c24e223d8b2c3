//  store_lmdb_pieces: blocks of an LMDB store that are split over separate pages
//  SPDX-License-Identifier: MPL-2.0
//
//  LMDB needs consecutive free pages for a large value. On a full disk the file cannot
//  grow, and its free pages may be scattered. Then a block is stored in pieces of one page
//  each:
//
//      number of the block                    "pieces" and two nulls, size of the block, 8
//      2^63 + number * 2^17 + 0, 1, 2 ...     its bytes

#ifndef BROKER_STORE_LMDB_PIECES_H
#define BROKER_STORE_LMDB_PIECES_H

#include "common/stint.h"

#include <lmdb.h>

#define PIECES_FIRST ((uint64_t) 1 << 63)  //  Keys from here on belong to pieces

//  Stores a block after all others: as one value, or with `apart` in pieces, if it is
//  larger than one piece. Returns 0 or an LMDB error.
int pieces_put (MDB_txn *txn, MDB_dbi dbi, uint64_t number, stint_bytes_t block,
                bool apart);

//  Returns the size of a block that is stored in pieces, or 0 when the value is the block
//  itself.
size_t pieces_size (const MDB_val *value);

//  Copies the pieces of a block into a buffer of sufficient size. Returns 0, an LMDB error,
//  or MDB_CORRUPTED when a piece is missing.
int pieces_gather (MDB_txn *txn, MDB_dbi dbi, uint64_t number, uint8_t *buffer,
                   size_t size);

//  Deletes a block, whether or not it is stored in pieces. Returns 0 or an LMDB error.
int pieces_delete (MDB_txn *txn, MDB_dbi dbi, uint64_t number);

//  Finds the last entry that is not a piece, and counts the pieces. Returns 0 or an LMDB
//  error.
int pieces_skip (MDB_cursor *cursor, uint64_t *last, size_t *count);

#endif
