//  shuffle_records: makes lines of the records of a piece
//  SPDX-License-Identifier: MPL-2.0

#include "worker/data/shuffle/shuffle_records.h"

#include <string.h>

#include "common/text/stint_content.h"

#define PART 16384  //  Bytes that are converted at once
#define BREAK                                                                              \
    "a record contains a line break, and needs a program that writes it as a line: --map " \
    "SHELL"

//  Places within a row, as in RFC 4180.

enum {
    PLACE_START,   //  At the beginning of a field
    PLACE_PLAIN,   //  In a field without quotes
    PLACE_QUOTED,  //  Within quotes
    PLACE_CLOSED   //  Behind a quote, either the closing one or the first of two
};

static bool
s_is_lines (const stint_piece_t *piece)
{
    return piece->records == STINT_PIECE_LINES && piece->end_size == 1
           && piece->end [0] == '\n';
}

//  Returns why the records cannot be lines, or null. `bytes` are the first ones.

static const char *
s_check (const stint_piece_t *piece, const uint8_t *bytes, size_t size)
{
    if (piece->records == STINT_PIECE_LINES && piece->end_size > 1)
        return "records that end in several bytes need a program that writes lines: --map "
               "SHELL";
    if (s_is_lines (piece) && size > 1 && bytes [size - 1] != '\n'
        && stint_content_has_returns ((stint_bytes_t){bytes, size - 1}))
        return "the lines end in CR alone; read them with --records end=0d";
    return NULL;
}

//  Returns the place behind a byte that does not end a row.

static int
s_move (int place, uint8_t byte)
{
    if (byte == '"')
        return place == PLACE_START || place == PLACE_CLOSED ? PLACE_QUOTED
               : place == PLACE_QUOTED                       ? PLACE_CLOSED
                                                             : place;
    if (place == PLACE_QUOTED || (place == PLACE_START && byte == ' '))
        return place;
    return byte == ',' || byte == ';' || byte == '\t' || byte == '|' ? PLACE_START
                                                                     : PLACE_PLAIN;
}

//  Copies bytes of rows, whose ends LF, CR LF and CR become an LF. Returns the number of
//  bytes written.

static size_t
s_copy_rows (shuffle_records_t *self, const uint8_t *bytes, size_t size, uint8_t *to)
{
    size_t written = 0;
    for (size_t at = 0; at < size; at++) {
        bool second = bytes [at] == '\n' && self->returned;
        bool ends =
            self->place != PLACE_QUOTED && (bytes [at] == '\n' || bytes [at] == '\r');
        bool breaks = bytes [at] == '\n' && !ends;
        if (breaks && !self->folds)
            self->fault = BREAK;
        self->returned = ends && bytes [at] == '\r';
        self->place = ends ? PLACE_START : s_move (self->place, bytes [at]);
        if (!second)
            to [written++] = ends ? '\n' : breaks ? '\r' : bytes [at];
    }
    return written;
}

//  Copies bytes of lines without the carriage returns before newlines. One at the end of
//  the bytes waits for the next ones.

static size_t
s_copy_lines (shuffle_records_t *self, const uint8_t *bytes, size_t size, uint8_t *to)
{
    size_t written = 0;
    for (size_t at = 0; at < size; at++) {
        if (self->returned && bytes [at] != '\n')
            to [written++] = '\r';
        self->returned = bytes [at] == '\r';
        if (!self->returned)
            to [written++] = bytes [at];
    }
    return written;
}

//  Copies bytes of records that end in one byte.

static size_t
s_copy_records (shuffle_records_t *self, const uint8_t *bytes, size_t size, uint8_t *to)
{
    uint8_t end = self->piece->end [0];
    for (size_t at = 0; at < size; at++) {
        if (bytes [at] == '\n')
            self->fault = BREAK;
        to [at] = bytes [at] == end ? '\n' : bytes [at];
    }
    return size;
}

bool
shuffle_records_take (void *argument, const uint8_t *bytes, size_t size)
{
    shuffle_records_t *self = argument;
    uint8_t part [PART + 1];  //  With a carriage return that has waited
    if (!self->begun)
        self->fault = s_check (self->piece, bytes, size);
    self->begun = true;
    if (self->fault)
        return false;
    bool lines = s_is_lines (self->piece);
    if (self->piece->records == STINT_PIECE_BYTES
        || (lines && !self->returned && !memchr (bytes, '\r', size)))
        return shuffle_feed_copy (self->feed, bytes, size);
    while (size > 0) {
        size_t taken = size < PART ? size : PART;
        size_t written = self->piece->records == STINT_PIECE_ROWS
                             ? s_copy_rows (self, bytes, taken, part)
                         : lines ? s_copy_lines (self, bytes, taken, part)
                                 : s_copy_records (self, bytes, taken, part);
        if (self->fault || !shuffle_feed_copy (self->feed, part, written))
            return false;
        bytes += taken;
        size -= taken;
    }
    return true;
}
