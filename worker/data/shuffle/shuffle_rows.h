//  shuffle_rows: prepares the rows of a table for sorting, if no map program reads them
//  SPDX-License-Identifier: MPL-2.0
//
//  The header, a line such as "sep=;" and rows of CSV without text are left out. The fields
//  of CSV get the separator of the key, whichever the file has, and lose needless quotes,
//  so that a key is the same however its file was saved. Rows stay as they are if the key
//  is the whole line, or if they are only sorted and the separator is the default tab.

#ifndef WORKER_SHUFFLE_ROWS_H
#define WORKER_SHUFFLE_ROWS_H

#include "common/proto/stint_pack.h"
#include "common/proto/stint_piece.h"
#include "common/text/stint_dialect.h"
#include "worker/data/shuffle/shuffle_sorter.h"

#include <stdio.h>

//  The caller sets the first six members, and the others are zero.

typedef struct {
    const stint_piece_t *piece;   //  Tells whether the lines are CSV, and have a header
    const shuffle_plan_t *plan;   //  Tells the key
    shuffle_sorter_t *sorter;     //  Receives the lines
    char *fault;                  //  Receives error messages: see data_source.h
    const bool *doubtful;         //  Becomes true before a doubtful row: see stint_tsv.h
    FILE *notes;                  //  Receives warnings and the header: see stint_note.h
    stint_dialect_head_t head;    //  Beginning of the file, if it is CSV
    uint64_t line;                //  Number of lines of the piece that have passed
    uint64_t rows;                //  Number of rows with text among them
    stint_dialect_shape_t first;  //  Shape of the first such row
    bool apart;                   //  A blank row has followed it
    bool padded;                  //  The rows of the piece end in a separator
    bool warned;                  //  There was a warning about this piece
    stint_writer_t header;        //  The header, if it has several fields
    stint_writer_t lines;         //  The prepared lines
} shuffle_rows_t;

//  Passes complete lines on to the sorter. Returns false after an error. This function is a
//  shuffle_lines_fn, and `self` is a shuffle_rows_t.
bool shuffle_rows_add (void *self, const uint8_t *lines, size_t size);

//  Returns true if only the key and the last field of a row reach the result. The other
//  fields may then contain line breaks, each as a CR.
bool shuffle_rows_may_fold (const shuffle_rows_t *self);

//  Writes an error message about the next line, with its number before `what`. Returns
//  false.
bool shuffle_rows_fail (const shuffle_rows_t *self, const char *what);

//  Frees the memory.
void shuffle_rows_clear (shuffle_rows_t *self);

#endif
