//  shuffle_rows: prepares the rows of a table for sorting, if no map program reads them
//  SPDX-License-Identifier: MPL-2.0

#include "worker/data/shuffle/shuffle_rows.h"

#include <string.h>

#include "common/text/stint_text.h"
#include "worker/data/source/data_source.h"

#define SHOWN 100  //  Bytes of a row in a message

static bool
s_fail (const shuffle_rows_t *self, stint_bytes_t row, const char *what, const char *value)
{
    return data_fault (self->fault, DATA_INPUT, "the row \"%.*s\" %s%s",
                       (int) (row.size < SHOWN ? row.size : SHOWN), (const char *) row.data,
                       what, value);
}

static bool
s_has (stint_bytes_t field, uint8_t byte)
{
    return field.size > 0 && memchr (field.data, byte, field.size);
}

static void
s_write_byte (shuffle_rows_t *self, uint8_t byte)
{
    stint_write_raw (&self->lines, (stint_bytes_t){&byte, 1});
}

//  Writes a field, in quotes if it contains the new separator. Other quotes are removed
//  from a field that is `compared`, unless it contains a quote as text.

static void
s_write_field (shuffle_rows_t *self, stint_bytes_t field, bool compared)
{
    bool needs = s_has (field, self->plan->key.tab);
    if (stint_csv_is_quoted (field)) {
        stint_bytes_t inner = {field.data + 1, field.size - 2};
        stint_write_raw (&self->lines,
                         compared && !needs && !s_has (inner, '"') ? inner : field);
    }
    else if (!needs)
        stint_write_raw (&self->lines, field);
    else {
        s_write_byte (self, '"');
        for (size_t at = 0; at < field.size; at++) {
            if (field.data [at] == '"')
                s_write_byte (self, '"');
            s_write_byte (self, field.data [at]);
        }
        s_write_byte (self, '"');
    }
}

//  Writes the fields of a row with the separator of the key.

static bool
s_write_fields (shuffle_rows_t *self, stint_bytes_t row)
{
    const shuffle_key_t *key = &self->plan->key;
    const stint_csv_dialect_t *dialect = &self->head.dialect;
    stint_bytes_t rest = row;
    size_t fields = 0;
    for (bool more = true; more; fields++) {
        stint_bytes_t field;
        while (dialect->spaced && rest.size > 0 && *rest.data == ' ')
            rest = stint_text_skip (rest, 1);
        more = stint_csv_take (&rest, dialect->separator, &field);
        bool in_key = fields < key->fields;
        if (in_key && !shuffle_line_has_quotes (key) && s_has (field, key->tab))
            return s_fail (self, row, "has the separator within its key; choose another: ",
                           "--separator ,");
        if (shuffle_rows_may_fold (self) && s_has (field, '\r')
            && (in_key || !stint_csv_is_quoted (field)))
            return s_fail (self, row,
                           "has a line break in its key, or a quote that is never closed",
                           "");
        s_write_field (self, field, in_key || self->plan->sum == SHUFFLE_SUM);
        if (more)
            s_write_byte (self, key->tab);
    }
    return !self->piece->header || fields == self->head.fields
           || s_fail (self, row, "has another number of fields than the first row; ",
                      STINT_DIALECT_TITLE);
}

//  Returns true if the fields of the rows are rewritten.

static bool
s_rewrites (const shuffle_rows_t *self)
{
    const shuffle_plan_t *plan = self->plan;
    return self->piece->records == STINT_PIECE_ROWS && plan->key.fields > 0
           && (plan->sum != SHUFFLE_LINES || plan->key.tab != '\t');
}

bool
shuffle_rows_may_fold (const shuffle_rows_t *self)
{
    return s_rewrites (self) && self->plan->sum != SHUFFLE_LINES;
}

//  Refuses a table whose separator is uncertain, because a worker cannot warn the user.

static bool
s_check_dialect (const shuffle_rows_t *self, stint_bytes_t row)
{
    const stint_dialect_head_t *head = &self->head;
    if (head->titled && head->fields == 1)
        return data_fault (self->fault, DATA_INPUT, STINT_DIALECT_TITLED);
    return !head->rival
           || data_fault (
               self->fault, DATA_INPUT,
               "the row \"%.*s\" may be separated by %s or by %s; add --separator "
               "%s or --separator %s",
               (int) (row.size < SHOWN ? row.size : SHOWN), (const char *) row.data,
               stint_dialect_name (head->dialect.separator),
               stint_dialect_name (head->rival),
               stint_dialect_typed (head->dialect.separator),
               stint_dialect_typed (head->rival));
}

//  Checks the fields of the header as those of other rows, and leaves them out.

static bool
s_skip_header (shuffle_rows_t *self, stint_bytes_t row)
{
    size_t size = self->lines.size;
    bool valid = s_write_fields (self, row);
    self->lines.size = size;
    return valid;
}

static bool
s_add_row (shuffle_rows_t *self, stint_bytes_t row)
{
    bool first = !self->seen;
    if (self->piece->records == STINT_PIECE_ROWS
        && (stint_dialect_is_blank (row, self->head.dialect.separator)
            || (first && stint_dialect_told (row))))
        return true;
    self->seen = true;
    if (first && s_rewrites (self) && !s_check_dialect (self, row))
        return false;
    if (first && self->piece->header)  //  An open quote would hide the rows below it
        return !s_rewrites (self) || s_skip_header (self, row);
    if (!s_rewrites (self))
        stint_write_raw (&self->lines, row);
    else if (!s_write_fields (self, row))
        return false;
    s_write_byte (self, '\n');
    return true;
}

bool
shuffle_rows_add (void *argument, const uint8_t *lines, size_t size)
{
    shuffle_rows_t *self = argument;
    if (self->piece->records != STINT_PIECE_ROWS && (self->seen || !self->piece->header))
        return shuffle_sorter_add (self->sorter, lines, size);
    self->lines.size = 0;
    for (const uint8_t *at = lines; at < lines + size;) {
        const uint8_t *end = rawmemchr (at, '\n');
        size_t before = self->lines.size;
        if (!s_add_row (self, (stint_bytes_t){at, (size_t) (end - at)}))
            return false;
        if (self->lines.size - before > SHUFFLE_LINE_MAX)
            return data_fault (self->fault, DATA_INPUT, "a line is longer than 64 MiB");
        at = end + 1;
    }
    stint_writer_reserve (&self->lines, SHUFFLE_SLACK);
    return shuffle_sorter_add (self->sorter, self->lines.data, self->lines.size);
}

void
shuffle_rows_clear (shuffle_rows_t *self)
{
    stint_writer_clear (&self->lines);
}
