//  data_cut: finds the first end of a record behind an offset of a file
//  SPDX-License-Identifier: MPL-2.0
//
//  Ends of several bytes are found with the algorithm of Knuth, Morris and Pratt. If an end
//  can overlap with itself, as two newlines do in a row of three, then a reader of the
//  whole file finds only some of the occurrences: the first one of each row of overlapping
//  occurrences, and others that depend on it. Only a first one is therefore accepted here.

#include "worker/data/pieces/data_cut.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "common/containers/stint_memory.h"
#include "worker/data/pieces/data_rows.h"

struct data_cut {
    data_rows_t *rows;           //  Search for the end of a row; null: the piece
                                 //  has records that end in certain bytes
    bool known;                  //  The offset is the beginning of a record
    const stint_piece_t *piece;  //  Has the bytes at the end of a record
    size_t border [STINT_PIECE_END_MAX + 1];  //  Size of the longest beginning of the end
                                              //  that also is the end of its first bytes
    size_t matched;  //  Number of bytes of the end that the last bytes read have in common
    uint64_t last;   //  Position behind the last occurrence; 0: none
    uint64_t at;     //  Position of the next byte
};

data_cut_t *
data_cut_new (const stint_piece_t *piece, data_dialect_t dialect, bool known)
{
    assert (piece->end_size > 0);
    data_cut_t *self = stint_make (1, sizeof *self);
    self->piece = piece;
    self->known = known;
    if (piece->records == STINT_PIECE_ROWS)
        self->rows = data_rows_new (dialect, known);
    size_t size = 0;
    for (size_t at = 1; at < piece->end_size; at++) {
        while (size > 0 && piece->end [at] != piece->end [size])
            size = self->border [size];
        size += piece->end [at] == piece->end [size];
        self->border [at + 1] = size;
    }
    return self;
}

void
data_cut_destroy (data_cut_t **self_p)
{
    if (!*self_p)
        return;
    data_rows_destroy (&(*self_p)->rows);
    free (*self_p);
    *self_p = NULL;
}

//  Returns true if an occurrence that ends at the current position is one that a reader of
//  the whole file would find, too.

static bool
s_accept (data_cut_t *self)
{
    size_t size = self->piece->end_size;
    bool overlaps = self->border [size] > 0;
    bool first = self->last == 0 || self->at - self->last >= size;
    self->last = self->at;
    return !overlaps || self->known || (first && self->at >= 2 * size - 1);
}

data_cut_status_t
data_cut_feed (data_cut_t *self, const uint8_t *bytes, size_t size)
{
    if (self->rows)
        return data_rows_feed (self->rows, bytes, size);
    const uint8_t *end = self->piece->end;
    const uint8_t *next = bytes;
    const uint8_t *behind = bytes + size;
    while (next < behind) {
        if (self->matched == 0) {
            const uint8_t *found = memchr (next, end [0], (size_t) (behind - next));
            self->at += (uint64_t) ((found ? found : behind) - next);
            if (!found)
                return DATA_CUT_MORE;
            next = found;
        }
        while (self->matched > 0 && *next != end [self->matched])
            self->matched = self->border [self->matched];
        self->matched += *next == end [self->matched];
        next++;
        self->at++;
        if (self->matched < self->piece->end_size)
            continue;
        self->matched = self->border [self->matched];
        if (s_accept (self))
            return DATA_CUT_FOUND;
    }
    return DATA_CUT_MORE;
}

uint64_t
data_cut_least (const data_cut_t *self)
{
    return self->rows ? data_rows_least (self->rows) : self->at;
}

data_cut_status_t
data_cut_end (data_cut_t *self)
{
    return self->rows ? data_rows_end (self->rows) : DATA_CUT_FOUND;
}

const char *
data_cut_fault (const data_cut_t *self)
{
    return self->rows ? data_rows_fault (self->rows) : NULL;
}
