//  rows: finds and checks the rows of CSV that are tasks of an input
//  SPDX-License-Identifier: MPL-2.0

#include "client/cli/input/rows.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/input/fields.h"
#include "common/containers/stint_memory.h"
#include "common/text/stint_csv.h"
#include "common/text/stint_text.h"

#define QUOTES                                                                             \
    "put a field with a comma, a quote or a line break in quotes, and double the quotes "  \
    "in it: \"2\"\"x4\"\" plank\""
#define SNIFF_MAX ((size_t) 1 << 20)  //  Examined size of a first row

static const char s_separators [] = {',', ';', '\t'};

#define SEPARATORS sizeof s_separators

//  The dialect of a CSV file, found in its first row.

typedef struct {
    size_t at;                   //  Number of examined bytes
    bool quoted;                 //  The examined bytes end inside quotes
    size_t count [SEPARATORS];   //  Number of each separator outside quotes
    size_t spaced [SEPARATORS];  //  Number of separators followed by a space
    bool returns;                //  The row ends in CR without LF
} s_sniff_t;

typedef struct {
    uint8_t *data;  //  The copied bytes; null: none
    size_t size;    //  Size of the copy
} s_copy_t;

typedef enum {
    HEAD_NONE,     //  No header is expected: rows are tasks
    HEAD_WANTED,   //  The next row has the names of the fields
    HEAD_DOUBTFUL  //  The previous row has a single name, and may be a title
} s_head_t;

struct rows {
    bool header;           //  The first row of each file names the fields
    char separator;        //  Requested separator; 0: none
    char told;             //  Separator from a line "sep=;" in the file; 0: none
    bool seen;             //  The current file has had a row with text
    s_head_t head;         //  Whether a header is expected
    bool settled;          //  The dialect is known
    s_sniff_t sniff;       //  Statistics for finding the dialect
    stint_csv_t row;       //  Parser state of the current row
    size_t fields;         //  Number of fields in each row; 0: not known yet
    s_copy_t names;        //  The header of the first file
    bool named;            //  `names` is complete
    size_t above;          //  Rows before the header
    rows_judge_fn *judge;  //  Decides whether a row is the header; null: the first row is
    void *argument;        //  Argument for `judge`
    s_copy_t plain;        //  Row converted to RFC 4180; `size` is the capacity
    char fault [240];      //  Error text
    const char *advice;    //  Remedy for the error
    const char *note;      //  Warning that rows may be read wrongly
};

rows_t *
rows_new (bool header, char separator)
{
    rows_t *self = stint_make (1, sizeof *self);
    self->header = header;
    self->separator = separator;
    return self;
}

void
rows_destroy (rows_t **self_p)
{
    assert (self_p);
    if (!*self_p)
        return;
    free ((*self_p)->names.data);
    free ((*self_p)->plain.data);
    free (*self_p);
    *self_p = NULL;
}

void
rows_set_judge (rows_t *self, rows_judge_fn *judge, void *argument)
{
    self->judge = judge;
    self->argument = argument;
}

void
rows_begin (rows_t *self)
{
    self->head = self->header ? HEAD_WANTED : HEAD_NONE;
    self->settled = false;
    self->seen = false;
    self->told = 0;
    self->above = 0;
    self->sniff = (s_sniff_t){.at = 0};
    self->row = (stint_csv_t){.at = 0};
}

static rows_status_t
s_fail (rows_t *self, const char *fault, const char *advice)
{
    snprintf (self->fault, sizeof self->fault, "%s", fault);
    self->advice = advice;
    return ROWS_FAULT;
}

//  ---------------------------------------------------------------------------------
//  Dialects

//  Examines one byte of a first row. `next` is the following byte, or 0.

static void
s_sniff_byte (s_sniff_t *sniff, const uint8_t *at, uint8_t next)
{
    //  A quote begins a field; inside a field it stands for inches
    bool begins = sniff->at == 0 || memchr (",;\t\" ", at [-1], 5);
    if (*at == '"')
        sniff->quoted = !sniff->quoted && begins;
    for (size_t kind = 0; kind < SEPARATORS && !sniff->quoted; kind++) {
        sniff->count [kind] += *at == (uint8_t) s_separators [kind];
        sniff->spaced [kind] += *at == (uint8_t) s_separators [kind] && next == ' ';
    }
}

//  Examines bytes up to the end of the first row. Returns false if the first row continues
//  after the examined bytes.

static bool
s_sniff_row (s_sniff_t *sniff, stint_bytes_t bytes, bool last)
{
    for (; sniff->at < bytes.size && sniff->at < SNIFF_MAX; sniff->at++) {
        uint8_t byte = bytes.data [sniff->at];
        bool more = sniff->at + 1 < bytes.size;
        if (!more && !last && byte != '\n')
            return false;
        uint8_t next = more ? bytes.data [sniff->at + 1] : 0;
        if (byte == '\n' && !sniff->quoted)
            return true;
        sniff->returns = byte == '\r' && !sniff->quoted && more && next != '\n';
        if (sniff->returns)
            return true;
        s_sniff_byte (sniff, bytes.data + sniff->at, next);
    }
    return last || sniff->at >= SNIFF_MAX;
}

//  Chooses the separator and the other properties of the dialect. Without a header a comma
//  has priority, because fields may contain semicolons. With a header the comma has no
//  priority, because names of fields hardly ever contain semicolons.

static void
s_settle (rows_t *self)
{
    const s_sniff_t *sniff = &self->sniff;
    size_t best = 0;
    for (size_t kind = 1; kind < SEPARATORS; kind++) {
        if (sniff->count [kind] > sniff->count [best]
            && (self->head != HEAD_NONE || sniff->count [0] == 0))
            best = kind;
    }
    char asked = self->separator ? self->separator : self->told;
    char separator = asked ? asked : s_separators [best];
    self->row.dialect = (stint_csv_dialect_t){
        .separator = separator == ',' ? 0 : separator,
        .returns = sniff->returns,
        .spaced = self->head != HEAD_NONE && !asked && sniff->count [best] > 0
                  && sniff->spaced [best] == sniff->count [best]};
    self->settled = true;
    if (!asked && best == 0 && sniff->count [0] > 0
        && (sniff->count [1] >= sniff->count [0] || sniff->count [2] >= sniff->count [0]))
        self->note =
            "fields are assumed to be separated by commas; to change this: --separator ';'";
}

//  Returns the separator from a row such as "sep=;", or 0. Excel writes and reads this
//  row at the beginning of a file.

static char
s_told_separator (stint_bytes_t row)
{
    char text [8] = "";
    if (row.size < 5 || row.size > 7)
        return 0;
    memcpy (text, row.data, row.size);
    const char *at = text + (text [0] == '"');
    return strncasecmp (at, "sep=", 4) == 0 && (!at [5] || at [5] == '"') ? at [4] : 0;
}

static void
s_reserve (s_copy_t *copy, size_t size)
{
    if (copy->size >= size && copy->data)
        return;
    copy->data = stint_resize (copy->data, size + 1);
    copy->size = size;
}

//  Converts a field from another dialect to RFC 4180. Returns the size of the converted
//  field.

static size_t
s_rewrite_field (const stint_csv_dialect_t *dialect, stint_bytes_t field, uint8_t *out)
{
    while (dialect->spaced && field.size > 0 && *field.data == ' ')
        field = stint_text_skip (field, 1);
    bool quotes =
        field.size > 0 && *field.data != '"'
        && (memchr (field.data, ',', field.size) || memchr (field.data, '\r', field.size)
            || memchr (field.data, '\n', field.size));
    if (quotes)
        *out++ = '"';
    if (field.size > 0)
        memcpy (out, field.data, field.size);
    if (quotes)
        out [field.size] = '"';
    return field.size + (quotes ? 2 : 0);
}

//  Converts a row from any dialect to RFC 4180. In a file whose rows end with CR, even a
//  field without quotes can contain LF.

static stint_bytes_t
s_rewrite (rows_t *self, stint_bytes_t row)
{
    stint_csv_t at = {.dialect = self->row.dialect};
    if (!at.dialect.separator && !at.dialect.spaced && !at.dialect.returns)
        return row;
    s_reserve (&self->plain, row.size * 3 + 2);
    size_t size = 0;
    stint_csv_status_t status = STINT_CSV_FIELD;
    while (status == STINT_CSV_FIELD) {
        size_t start = at.start;
        status = stint_csv_next (&at, row);
        size_t end = at.at - (status == STINT_CSV_FIELD);
        stint_bytes_t field = {row.data + start, end - start};
        size += s_rewrite_field (&at.dialect, field, self->plain.data + size);
        if (status == STINT_CSV_FIELD)
            self->plain.data [size++] = ',';
    }
    return (stint_bytes_t){self->plain.data, size};
}

//  ---------------------------------------------------------------------------------
//  The header

//  Returns the number of fields in a row that contain text.

static size_t
s_filled (stint_bytes_t row)
{
    size_t filled = 0;
    bool text = false;
    bool quoted = false;
    for (size_t at = 0; at < row.size; at++) {
        uint8_t byte = row.data [at];
        quoted ^= byte == '"';
        bool ends = byte == ',' && !quoted;
        filled += ends && text;
        text = !ends && (text || !memchr (" \t\r\n\"", byte, 5));
    }
    return filled + text;
}

//  Returns true if a field of the row is a number. The row is then not a header.

static bool
s_has_number (stint_bytes_t row)
{
    stint_bytes_t field;
    for (size_t number = 1; number <= 100 && stint_csv_field (row, number, &field);
         number++) {
        size_t digits = 0;
        size_t others = 0;
        for (size_t at = 0; at < field.size; at++) {
            digits += field.data [at] >= '0' && field.data [at] <= '9';
            others += !memchr ("0123456789.,-+%\" ", field.data [at], 17);
        }
        if (digits > 0 && others == 0)
            return true;
    }
    return false;
}

static void
s_keep_names (rows_t *self, stint_bytes_t row, size_t fields)
{
    s_reserve (&self->names, row.size);
    memcpy (self->names.data, row.data, row.size);
    self->names.size = row.size;
    self->fields = fields;
}

//  Checks that the header of a later file has the same names as the header of the first
//  file.

static rows_status_t
s_compare_header (rows_t *self, stint_bytes_t row)
{
    if (fields_same (rows_header (self), row)) {
        self->head = HEAD_NONE;
        return ROWS_PASSED;
    }
    if (s_filled (row) == 1 && s_filled (rows_header (self)) > 1
        && ++self->above < ROWS_ABOVE_MAX)
        return ROWS_PASSED;
    return s_fail (self, "has other field names than the first file", NULL);
}

//  Asks `judge` whether a row is the header. If `judge` accepts none of the first rows,
//  the first row with several names is used, so that the error message for a missing
//  field lists these names.

static rows_status_t
s_judge_header (rows_t *self, stint_bytes_t row, size_t fields)
{
    bool found = self->judge (self->argument, row);
    if (found || self->above == 0
        || (s_filled (rows_header (self)) < 2 && s_filled (row) > 1))
        s_keep_names (self, row, fields);
    if (found || ++self->above == ROWS_ABOVE_MAX) {
        self->head = HEAD_NONE;
        self->named = true;
        self->fields = found ? fields : 0;
    }
    return ROWS_PASSED;
}

//  Handles the row after a first row with a single name. If the second row has several
//  names and no number, the first row was a title, which is an error. If all rows have a
//  single field, the second row is a task.

static rows_status_t
s_doubt_header (rows_t *self, stint_bytes_t row, size_t fields)
{
    self->head = HEAD_NONE;
    self->named = true;
    if (s_filled (row) < 2 || (fields == self->fields && s_has_number (row)))
        return ROWS_TASK;
    snprintf (self->fault, sizeof self->fault,
              "has %zu fields, but the row above it has a single name, \"%.80s\"", fields,
              (const char *) self->names.data);
    self->advice = "if that is a title, remove it, because the first row must name all "
                   "columns; or set the separator: --separator ,";
    return ROWS_FAULT;
}

static rows_status_t
s_take_header (rows_t *self, stint_bytes_t row, size_t fields)
{
    if (self->named)
        return s_compare_header (self, row);
    if (self->judge)
        return s_judge_header (self, row, fields);
    if (self->head == HEAD_DOUBTFUL)
        return s_doubt_header (self, row, fields);
    s_keep_names (self, row, fields);
    self->names.data [row.size] = 0;
    self->named = s_filled (row) > 1;
    self->head = self->named ? HEAD_NONE : HEAD_DOUBTFUL;
    return ROWS_PASSED;
}

void
rows_end (rows_t *self)
{
    self->named |= self->names.data != NULL;
    self->head = HEAD_NONE;
}

//  ---------------------------------------------------------------------------------
//  Rows

//  Returns true if a row has no text. Spreadsheets save an empty row as a row of
//  separators.

static bool
s_is_blank (const rows_t *self, stint_bytes_t row)
{
    char separator = self->row.dialect.separator ? self->row.dialect.separator : ',';
    for (size_t at = 0; at < row.size; at++) {
        if (row.data [at] != (uint8_t) separator && !memchr (" \t\r", row.data [at], 3))
            return false;
    }
    return true;
}

//  Checks a whole row. Until the header is found, the dialect is detected again in each
//  row, because a title contains no separators.

static rows_status_t
s_take_row (rows_t *self, stint_bytes_t *row, size_t fields)
{
    if (s_is_blank (self, *row))
        return ROWS_PASSED;
    char told = self->seen || self->told ? 0 : s_told_separator (*row);
    if (told) {
        self->told = told;
        return ROWS_PASSED;
    }
    self->seen = true;
    *row = s_rewrite (self, *row);
    rows_status_t status = ROWS_TASK;
    if (self->head != HEAD_NONE)
        status = s_take_header (self, *row, fields);
    if (status == ROWS_TASK && self->fields > 0 && fields != self->fields) {
        snprintf (self->fault, sizeof self->fault, "has %zu field%s, and the first row %zu",
                  fields, fields == 1 ? "" : "s", self->fields);
        self->advice =
            self->fields == 1 ? "if the first row is a title, remove it" : QUOTES;
        return ROWS_FAULT;
    }
    if (status == ROWS_TASK)
        self->fields = fields;
    return status;
}

rows_status_t
rows_find (rows_t *self, stint_bytes_t bytes, bool last, stint_bytes_t *row, size_t *taken)
{
    if (!self->settled) {
        if (!s_sniff_row (&self->sniff, bytes, last))
            return ROWS_MORE;
        s_settle (self);
    }
    stint_csv_status_t status = STINT_CSV_FIELD;
    while (status == STINT_CSV_FIELD)
        status = stint_csv_next (&self->row, bytes);
    if (status == STINT_CSV_MORE && !last)
        return ROWS_MORE;
    if (status == STINT_CSV_BAD)
        return s_fail (self, "has a quote in an invalid place", QUOTES);
    if (status == STINT_CSV_MORE && !stint_csv_may_end (&self->row))
        return s_fail (self, "has a quote that is never closed", QUOTES);

    size_t fields = self->row.fields + (status == STINT_CSV_MORE);
    size_t size = self->row.at;
    *taken = size + (status == STINT_CSV_ROW);
    size -= size > 0 && bytes.data [size - 1] == '\r';
    *row = (stint_bytes_t){bytes.data, size};
    rows_status_t found = s_take_row (self, row, fields);
    self->row = (stint_csv_t){.dialect = self->row.dialect};
    self->settled = self->head == HEAD_NONE && self->seen;
    self->sniff = (s_sniff_t){.at = 0};
    return found;
}

const char *
rows_fault (const rows_t *self)
{
    return self->fault;
}

const char *
rows_advice (const rows_t *self)
{
    return self->advice;
}

const char *
rows_note (rows_t *self)
{
    const char *note = self->note;
    self->note = NULL;
    return note;
}

stint_bytes_t
rows_header (const rows_t *self)
{
    return (stint_bytes_t){self->names.data, self->names.size};
}
