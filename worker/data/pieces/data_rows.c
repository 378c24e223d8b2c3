//  data_rows: finds the first end of a row of CSV behind any byte
//  SPDX-License-Identifier: MPL-2.0
//
//  The first byte can be at one of five places of a row. A guess follows the row from each
//  of them, and ends when the bytes contradict it. The search succeeds when all guesses
//  that are left have found the same end of a row. For files that conform to RFC 4180, the
//  right guess is always among them. Without any quotes, nothing contradicts the guess that
//  the bytes are within quotes, so a limit for the size of a field ends it.
//
//  If tabs separate the fields and the search fails, the table has no quoting (see
//  stint_tsv.h), so that the first line end is the result.

#include "worker/data/pieces/data_rows.h"
#include "common/containers/stint_memory.h"
#include "common/text/stint_text.h"

#include <stdlib.h>
#include <string.h>

typedef enum {
    PLACE_START,   //  Before the first byte of a field
    PLACE_PLAIN,   //  In a field without quotes
    PLACE_QUOTED,  //  Within quotes
    PLACE_CLOSED,  //  Behind a quote, either the closing one or the first of two
    PLACE_RETURN,  //  Behind the closing quote and a CR
    PLACE_COUNT,
    PLACE_WRONG  //  The bytes have contradicted the guess
} s_place_t;

typedef struct {
    s_place_t place;  //  Current place
    uint64_t since;   //  Position of the quote that has begun the current field
    uint64_t end;     //  Position behind the first end of a row; 0: not found yet
} s_guess_t;

//  The rows behind the first end of a row, if the search begins outside quotes.

typedef struct {
    bool begun;         //  The first end was found
    bool text;          //  The current row has text
    bool quoted;        //  The current row has a quote, and is not compared
    size_t separators;  //  Number of separators in the current row
    size_t compared;    //  Number of compared rows
    size_t first;       //  Number of separators in the first of them
    bool differ;        //  Another one has a different number
} s_count_t;

struct data_rows {
    s_guess_t guesses [PLACE_COUNT];
    uint64_t at;             //  Position of the next byte
    uint64_t line;           //  Position behind the first line end, or 0
    bool literal;            //  That position may be the result
    data_dialect_t dialect;  //  How fields and rows end
    s_count_t count;         //  Fields of rows
    bool limited;            //  The limit for the size of a field has ended a guess
    const char *fault;       //  Why the search has failed
};

data_rows_t *
data_rows_new (data_dialect_t dialect, bool known)
{
    data_rows_t *self = stint_make (1, sizeof *self);
    self->dialect = dialect;
    self->literal = dialect.separator == '\t';
    for (int place = 0; place < PLACE_COUNT; place++)
        self->guesses [place].place =
            known && place != PLACE_START ? PLACE_WRONG : (s_place_t) place;
    return self;
}

void
data_rows_destroy (data_rows_t **self_p)
{
    free (*self_p);
    *self_p = NULL;
}

uint64_t
data_rows_least (const data_rows_t *self)
{
    uint64_t least = self->at;
    if (self->literal && self->line > 0)
        return self->line;
    for (size_t at = 0; at < PLACE_COUNT; at++) {
        const s_guess_t *guess = &self->guesses [at];
        if (guess->place != PLACE_WRONG && guess->end > 0 && guess->end < least)
            least = guess->end;
    }
    return least;
}

const char *
data_rows_fault (const data_rows_t *self)
{
    return self->fault;
}

//  Returns true if the rows without quotes have as many fields as the first row of the
//  file. The first row can be a title with a single field.

static bool
s_is_even (const data_rows_t *self)
{
    const s_count_t *count = &self->count;
    return count->compared == 0
           || (!count->differ
               && (self->dialect.separators == 0
                   || count->first == self->dialect.separators));
}

//  Returns the state of a search that has a `fault`. In a table with tabs, the search
//  continues up to the first line end.

static data_cut_status_t
s_give_up (data_rows_t *self, bool last)
{
    if (!self->literal || (self->limited && !s_is_even (self)))
        return DATA_CUT_FAULT;
    for (size_t at = 0; at < PLACE_COUNT; at++)
        self->guesses [at].place = PLACE_WRONG;
    return self->line > 0 || last ? DATA_CUT_FOUND : DATA_CUT_MORE;
}

//  Compares the guesses that are left.

static data_cut_status_t
s_decide (data_rows_t *self, bool last)
{
    const s_guess_t *found = NULL;
    bool same = true;
    for (size_t at = 0; at < PLACE_COUNT; at++) {
        const s_guess_t *guess = &self->guesses [at];
        if (guess->place == PLACE_WRONG)
            continue;
        same &= guess->end > 0 && (!found || found->end == guess->end);
        found = guess;
    }
    if (!found && self->limited)
        self->fault = "has a field of more than 1 MiB in quotes, or a quote in an invalid "
                      "place";
    else if (!found)
        self->fault = "has a quote in an invalid place";
    else if (!same && self->at >= DATA_ROWS_LOOK_MAX)
        self->fault = "has no row that surely ends within 8 MiB";
    else if (same && self->limited && !s_is_even (self))
        self->fault = "has a field of more than 1 MiB in quotes, or rows with different "
                      "numbers of fields";
    else if (!same && last)
        self->fault = "has a quote in an invalid place, or one that is never closed";
    if (self->fault)
        return s_give_up (self, last);
    self->literal &= !same;
    return same ? DATA_CUT_FOUND : DATA_CUT_MORE;
}

static bool
s_is_separator (const data_rows_t *self, uint8_t byte)
{
    if (self->dialect.separator == '\t')
        return byte == '\t';
    return byte == ',' || byte == ';' || byte == '\t' || byte == '|'
           || byte == (uint8_t) self->dialect.separator;
}

static uint8_t
s_row_end (const data_rows_t *self)
{
    return self->dialect.returns ? '\r' : '\n';
}

//  ---------------------------------------------------------------------------------
//  Steps

//  Continues a guess with bytes that contain no quote, from a place that is not behind a
//  quote.

static void
s_pass (data_rows_t *self, s_guess_t *guess, const uint8_t *bytes, size_t size)
{
    if (guess->place == PLACE_WRONG || size == 0)
        return;
    if (guess->place == PLACE_QUOTED) {
        if (self->at + size - guess->since > DATA_ROWS_FIELD_MAX) {
            guess->place = PLACE_WRONG;
            self->limited = true;
        }
        return;
    }
    const uint8_t *end = guess->end ? NULL : memchr (bytes, s_row_end (self), size);
    if (end)
        guess->end = self->at + (uint64_t) (end - bytes) + 1;
    //  Spaces, and the byte order mark of a joined file, may stand before a quote
    while (size > 0 && memchr (" " STINT_TEXT_MARK, bytes [size - 1], 4))
        size--;
    if (size > 0)
        guess->place =
            s_is_separator (self, bytes [size - 1]) || bytes [size - 1] == s_row_end (self)
                ? PLACE_START
                : PLACE_PLAIN;
}

//  Continues a guess with one byte behind a quote.

static void
s_leave (const data_rows_t *self, s_guess_t *guess, uint8_t byte)
{
    bool closed = guess->place == PLACE_CLOSED;
    if (guess->place == PLACE_WRONG || guess->place == PLACE_QUOTED)
        return;
    if (byte == s_row_end (self)) {
        guess->end = guess->end ? guess->end : self->at + 1;
        guess->place = PLACE_START;
    }
    else if (closed && s_is_separator (self, byte))
        guess->place = PLACE_START;
    else
        guess->place = closed && byte == '\r' ? PLACE_RETURN : PLACE_WRONG;
}

//  Continues a guess with a quote.

static void
s_quote (const data_rows_t *self, s_guess_t *guess)
{
    static const s_place_t next [] = {PLACE_QUOTED, PLACE_WRONG, PLACE_CLOSED, PLACE_QUOTED,
                                      PLACE_WRONG,  PLACE_WRONG, PLACE_WRONG};
    if (guess->place == PLACE_START)
        guess->since = self->at;
    guess->place = next [guess->place];
}

//  Counts the fields of rows in bytes that are a quote, or contain none.

static void
s_count_fields (data_rows_t *self, const uint8_t *bytes, size_t size)
{
    s_count_t *count = &self->count;
    const uint8_t separator = (uint8_t) self->dialect.separator;
    while (size > 0) {
        const uint8_t *end = memchr (bytes, s_row_end (self), size);
        size_t length = end ? (size_t) (end - bytes) : size;
        for (size_t at = 0; at < length; at++)
            count->separators += bytes [at] == separator;
        count->text |= length > 1 || (length == 1 && *bytes != '\r');
        count->quoted |= *bytes == '"';
        if (!end)
            return;
        if (count->begun && count->text && !count->quoted) {
            count->first = count->compared++ ? count->first : count->separators;
            count->differ |= count->first != count->separators;
        }
        *count = (s_count_t){true,         false,        false, 0, count->compared,
                             count->first, count->differ};
        bytes = end + 1;
        size -= length + 1;
    }
}

static bool
s_is_behind_quote (const data_rows_t *self)
{
    for (size_t at = 0; at < PLACE_COUNT; at++) {
        s_place_t place = self->guesses [at].place;
        if (place == PLACE_CLOSED || place == PLACE_RETURN)
            return true;
    }
    return false;
}

data_cut_status_t
data_rows_feed (data_rows_t *self, const uint8_t *bytes, size_t size)
{
    data_cut_status_t status = DATA_CUT_MORE;
    while (size > 0 && status == DATA_CUT_MORE) {
        size_t step = 1;
        bool behind = s_is_behind_quote (self);
        if (*bytes != '"' && !behind) {
            const uint8_t *quote = memchr (bytes, '"', size);
            step = quote ? (size_t) (quote - bytes) : size;
        }
        for (size_t at = 0; at < PLACE_COUNT; at++) {
            s_guess_t *guess = &self->guesses [at];
            if (*bytes == '"')
                s_quote (self, guess);
            else if (guess->place == PLACE_CLOSED || guess->place == PLACE_RETURN)
                s_leave (self, guess, *bytes);
            else
                s_pass (self, guess, bytes, step);
        }
        s_count_fields (self, bytes, step);
        const uint8_t *end = self->line ? NULL : memchr (bytes, s_row_end (self), step);
        if (end)
            self->line = self->at + (uint64_t) (end - bytes) + 1;
        self->at += step;
        bytes += step;
        size -= step;
        status = s_decide (self, false);
    }
    return status;
}

data_cut_status_t
data_rows_end (data_rows_t *self)
{
    for (size_t at = 0; at < PLACE_COUNT; at++) {
        s_guess_t *guess = &self->guesses [at];
        if (guess->place == PLACE_QUOTED)
            guess->place = PLACE_WRONG;
        if (guess->end == 0)
            guess->end = self->at;  //  The end of the file is also the end of its last row
    }
    return s_decide (self, true);
}
