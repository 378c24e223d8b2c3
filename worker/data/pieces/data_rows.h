//  data_rows: finds the first end of a row of CSV behind any byte
//  SPDX-License-Identifier: MPL-2.0
//
//  A quoted field may contain newlines, so the meaning of a newline depends on the quotes
//  before it. The search makes both assumptions, within quotes and outside, and follows
//  them until one contradicts RFC 4180. See data_cut.h for its use.

#ifndef WORKER_DATA_ROWS_H
#define WORKER_DATA_ROWS_H

#include "worker/data/pieces/data_cut.h"

#define DATA_ROWS_FIELD_MAX ((size_t) 1 << 20)  //  Most bytes of a field in quotes
#define DATA_ROWS_LOOK_MAX ((size_t) 8 << 20)   //  Most bytes that are examined

typedef struct data_rows data_rows_t;

//  Creates a search. With `known`, the first byte is the first one of a row.
data_rows_t *data_rows_new (data_dialect_t dialect, bool known);

//  Destroys the search and sets the caller's pointer to null.
void data_rows_destroy (data_rows_t **self_p);

//  Examine the next bytes, and the end of the file.
data_cut_status_t data_rows_feed (data_rows_t *self, const uint8_t *bytes, size_t size);
data_cut_status_t data_rows_end (data_rows_t *self);

//  Returns the lowest position that is possible for the end.
uint64_t data_rows_least (const data_rows_t *self);

//  Returns why the search has failed.
const char *data_rows_fault (const data_rows_t *self);

#endif
