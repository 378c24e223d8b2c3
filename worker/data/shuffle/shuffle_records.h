//  shuffle_records: makes lines of the records of a piece
//  SPDX-License-Identifier: MPL-2.0
//
//  Without a map program, the records are the lines that are sorted. All get a newline as
//  their end: those that end in CR LF, so that files of Windows and others have the same
//  keys, those that end in another byte, and rows of CSV. A record that contains a newline
//  cannot be a line, unless the receiver only needs its other fields.

#ifndef WORKER_SHUFFLE_RECORDS_H
#define WORKER_SHUFFLE_RECORDS_H

#include "common/proto/stint_pack.h"
#include "common/proto/stint_piece.h"
#include "common/text/stint_dialect.h"
#include "common/text/stint_tsv.h"
#include "worker/data/shuffle/shuffle_feed.h"

typedef struct {
    const stint_piece_t *piece;        //  Tells how the records end
    shuffle_feed_t *feed;              //  Receives the lines
    const stint_dialect_head_t *head;  //  Tells the dialect of rows; null: commas
    bool folds;           //  A newline within quotes becomes a CR, and is no error
    int place;            //  Place within a row of CSV; private
    stint_writer_t kept;  //  An incomplete row with tabs; private
    stint_tsv_t tabs;     //  Place within this row; private
    bool doubtful;        //  A row was doubtful: see stint_tsv.h
    bool returned;        //  The last byte was a CR: it has ended a row, or waits
    bool begun;           //  The first bytes were seen
    const char *fault;    //  Why the next record cannot be a line, or null
} shuffle_records_t;

//  Passes the next bytes of the records on. Returns false if the feed has stopped, or if
//  `fault` is set. The first argument is a shuffle_records_t.
bool shuffle_records_take (void *argument, const uint8_t *bytes, size_t size);

//  Passes on what has waited for more bytes, and frees the memory.
void shuffle_records_end (shuffle_records_t *self);

//  Returns true if the bytes so far end within quotes.
bool shuffle_records_is_open (const shuffle_records_t *self);

#endif
