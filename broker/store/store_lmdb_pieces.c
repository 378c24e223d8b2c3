//  store_lmdb_pieces: blocks of an LMDB store that are split over separate pages
//  SPDX-License-Identifier: MPL-2.0

#include "broker/store/store_lmdb_pieces.h"

#include "common/proto/stint_stp.h"

#include <string.h>

#define S_MAGIC "pieces\0"  //  Eight bytes, with the final null
#define S_PIECE 4080        //  Bytes of an LMDB page without its header
#define S_SHIFT 17          //  Bits for the index of a piece, enough for the largest block

_Static_assert(STINT_BLOCK_MAX <= (uint64_t) S_PIECE << S_SHIFT,
               "the index of each piece of a block fits its key");

typedef struct {
    char magic [8];
    uint64_t size;  //  Size of the block
} s_head_t;

static uint64_t
s_key (uint64_t number, uint64_t index)
{
    return PIECES_FIRST | number << S_SHIFT | index;
}

//  Stores a block as one value. Pieces have greater keys than all blocks, so it cannot
//  always be appended at the end.

static int
s_put_whole (MDB_txn *txn, MDB_dbi dbi, uint64_t number, stint_bytes_t block)
{
    MDB_val key = {sizeof number, &number}, value = {block.size, NULL};
    int rc = mdb_put (txn, dbi, &key, &value, MDB_APPEND | MDB_RESERVE);
    if (rc == MDB_KEYEXIST)
        rc = mdb_put (txn, dbi, &key, &value, MDB_NOOVERWRITE | MDB_RESERVE);
    if (rc == 0)
        memcpy (value.mv_data, block.data, block.size);
    return rc;
}

int
pieces_put (MDB_txn *txn, MDB_dbi dbi, uint64_t number, stint_bytes_t block, bool apart)
{
    if (!apart || block.size <= S_PIECE)
        return s_put_whole (txn, dbi, number, block);

    s_head_t head = {.magic = S_MAGIC, .size = block.size};
    MDB_val key = {sizeof number, &number}, value = {sizeof head, &head};
    int rc = mdb_put (txn, dbi, &key, &value, 0);
    for (size_t at = 0; rc == 0 && at < block.size; at += S_PIECE) {
        uint64_t piece = s_key (number, at / S_PIECE);
        size_t left = block.size - at;
        key.mv_data = &piece;
        value = (MDB_val){left < S_PIECE ? left : S_PIECE,
                          (void *) (uintptr_t) (block.data + at)};
        rc = mdb_put (txn, dbi, &key, &value, 0);
    }
    return rc;
}

size_t
pieces_size (const MDB_val *value)
{
    s_head_t head;
    if (value->mv_size != sizeof head)
        return 0;
    memcpy (&head, value->mv_data, sizeof head);
    return memcmp (head.magic, S_MAGIC, sizeof head.magic) == 0 ? head.size : 0;
}

int
pieces_gather (MDB_txn *txn, MDB_dbi dbi, uint64_t number, uint8_t *buffer, size_t size)
{
    for (size_t at = 0; at < size; at += S_PIECE) {
        uint64_t piece = s_key (number, at / S_PIECE);
        MDB_val key = {sizeof piece, &piece}, value;
        int rc = mdb_get (txn, dbi, &key, &value);
        if (rc && rc != MDB_NOTFOUND)
            return rc;
        if (rc || value.mv_size != (size - at < S_PIECE ? size - at : S_PIECE))
            return MDB_CORRUPTED;
        memcpy (buffer + at, value.mv_data, value.mv_size);
    }
    return 0;
}

int
pieces_delete (MDB_txn *txn, MDB_dbi dbi, uint64_t number)
{
    MDB_val key = {sizeof number, &number}, value;
    int rc = mdb_get (txn, dbi, &key, &value);
    size_t size = rc ? 0 : pieces_size (&value);
    if (rc == 0)
        rc = mdb_del (txn, dbi, &key, NULL);
    for (size_t at = 0; rc == 0 && at < size; at += S_PIECE) {
        uint64_t piece = s_key (number, at / S_PIECE);
        key.mv_data = &piece;
        rc = mdb_del (txn, dbi, &key, NULL);
    }
    return rc;
}

int
pieces_skip (MDB_cursor *cursor, uint64_t *last, size_t *count)
{
    uint64_t first = PIECES_FIRST;
    MDB_val key = {sizeof first, &first}, value;
    *count = 0;
    int rc = mdb_cursor_get (cursor, &key, &value, MDB_SET_RANGE);
    for (; rc == 0; rc = mdb_cursor_get (cursor, &key, &value, MDB_NEXT))
        ++*count;
    if (rc == MDB_NOTFOUND)
        rc = mdb_cursor_get (cursor, &key, &value, MDB_LAST);
    for (size_t at = 0; rc == 0 && at < *count; at++)
        rc = mdb_cursor_get (cursor, &key, &value, MDB_PREV);
    if (rc == 0 && key.mv_size == sizeof *last)
        memcpy (last, key.mv_data, sizeof *last);
    return rc;
}
