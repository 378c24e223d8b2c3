//  data_cut: finds the first end of a record behind an offset of a file
//  SPDX-License-Identifier: MPL-2.0
//
//  The caller passes the bytes from the offset on. The result depends on these bytes only.
//  The piece that ends at an offset and the piece that begins there therefore find the same
//  place, although neither knows what the other has read.
//
//  All positions count from the offset.

#ifndef WORKER_DATA_CUT_H
#define WORKER_DATA_CUT_H

#include "common/proto/stint_piece.h"

typedef struct data_cut data_cut_t;

typedef enum {
    DATA_CUT_MORE,   //  The end was not found yet
    DATA_CUT_FOUND,  //  The end was found: see data_cut_least
    DATA_CUT_FAULT   //  The bytes have no records of this kind: see data_cut_fault
} data_cut_status_t;

//  The dialect of a CSV file: see stint_dialect.h.

typedef struct {
    char separator;     //  Separator of the fields in the first row
    size_t separators;  //  Number of separators in the first row
    bool returns;       //  Rows end in CR alone, and not in LF or CR LF
} data_dialect_t;

//  Creates a search for the end of a record, of the kind that the piece has. With `known`,
//  the offset is the beginning of a record. Borrows the piece.
data_cut_t *data_cut_new (const stint_piece_t *piece, data_dialect_t dialect, bool known);

//  Destroys the search and sets the caller's pointer to null.
void data_cut_destroy (data_cut_t **self_p);

//  Examines the next bytes.
data_cut_status_t data_cut_feed (data_cut_t *self, const uint8_t *bytes, size_t size);

//  Ends the search at the end of the file, which also ends the last record.
data_cut_status_t data_cut_end (data_cut_t *self);

//  Returns the position of the first byte behind the end, if it was found. Returns a lower
//  bound of this position before.
uint64_t data_cut_least (const data_cut_t *self);

//  Returns why the search has failed, as in "has a quote in an invalid place".
const char *data_cut_fault (const data_cut_t *self);

#endif
