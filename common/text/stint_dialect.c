//  stint_dialect: finds out how a table was saved: its separator, row ends and header
//  SPDX-License-Identifier: MPL-2.0

#include "common/text/stint_dialect.h"

#include <string.h>

#include "common/text/stint_text.h"
#include "common/text/stint_tsv.h"

#define ROW_MAX ((size_t) 1 << 20)  //  Examined size of a first row

enum {
    COMMA,
    SEMICOLON,
    TAB,
    BAR,
    NONE
};

static const struct {
    char byte;          //  The separator
    const char *name;   //  See stint_dialect_name
    const char *typed;  //  See stint_dialect_typed
} s_separators [] = {[COMMA] = {',', "commas", ","},
                     [SEMICOLON] = {';', "semicolons", "';'"},
                     [TAB] = {'\t', "tabs", "tab"},
                     [BAR] = {'|', "vertical bars", "'|'"},
                     [NONE] = {0, "", ""}};

static size_t
s_kind (char separator)
{
    size_t kind = 0;
    while (kind < NONE && s_separators [kind].byte != separator)
        kind++;
    return kind;
}

const char *
stint_dialect_name (char separator)
{
    return s_separators [s_kind (separator)].name;
}

const char *
stint_dialect_typed (char separator)
{
    return s_separators [s_kind (separator)].typed;
}

//  ---------------------------------------------------------------------------------
//  The separator

static bool
s_is_digit (uint8_t byte)
{
    return byte >= '0' && byte <= '9';
}

//  Returns true if a separator between these bytes may be punctuation, a decimal comma, or
//  a tab that only pads a field.

static bool
s_may_be_text (size_t kind, uint8_t before, uint8_t next)
{
    if (kind == TAB)
        return memchr (",;\n", before, 3) || memchr ("\r\n", next, 2);
    return next == ' ' || (kind == COMMA && s_is_digit (before) && s_is_digit (next));
}

//  Examines one byte of a row. A newline stands for the bytes around the row.

static void
s_examine_byte (stint_dialect_signs_t *signs, uint8_t before, uint8_t byte, uint8_t next)
{
    //  A quote begins a field; inside a field it stands for inches
    if (byte == '"' && !signs->literal)
        signs->quoted = !signs->quoted && memchr (",;\t|\" \n", before, 7);
    size_t kind = s_kind ((char) byte);
    signs->hidden |= signs->quoted && kind == TAB;
    signs->joined |= signs->quoted && (byte == '\n' || byte == '\r');
    if (signs->quoted || kind == NONE)
        return;
    signs->count [kind]++;
    signs->spaced [kind] += next == ' ';
    signs->firm [kind] += !s_may_be_text (kind, before, next);
}

static bool
s_examine_row (stint_dialect_signs_t *signs, stint_bytes_t bytes, bool last)
{
    for (; signs->at < bytes.size && signs->at < ROW_MAX; signs->at++) {
        uint8_t byte = bytes.data [signs->at];
        bool more = signs->at + 1 < bytes.size;
        if (byte == '\n' && !signs->quoted)
            return true;
        if (!more && !last)
            return false;
        uint8_t next = more ? bytes.data [signs->at + 1] : '\n';
        signs->returns = byte == '\r' && !signs->quoted && next != '\n';
        if (signs->returns)
            return true;
        s_examine_byte (signs, signs->at > 0 ? bytes.data [signs->at - 1] : '\n', byte,
                        next);
    }
    return last || signs->at >= ROW_MAX;
}

//  Returns true if the quotes of an examined row are text that hides the tabs of a table.

static bool
s_has_lone_quote (const stint_dialect_signs_t *signs, stint_bytes_t bytes)
{
    bool others = signs->firm [COMMA] + signs->firm [SEMICOLON] + signs->firm [BAR] > 0;
    return signs->hidden && (signs->joined || signs->quoted)
           && (signs->firm [TAB] > 0 || !others)
           && stint_tsv_is_even ((stint_bytes_t){bytes.data, signs->at}, signs->quoted);
}

bool
stint_dialect_examine (stint_dialect_signs_t *signs, stint_bytes_t bytes, bool last)
{
    if (!s_examine_row (signs, bytes, last))
        return false;
    if (!s_has_lone_quote (signs, bytes))
        return true;
    *signs = (stint_dialect_signs_t){.literal = true};
    return s_examine_row (signs, bytes, last);
}

static size_t
s_best (const stint_dialect_signs_t *signs, bool header)
{
    const size_t *count = signs->count;
    const size_t *firm = signs->firm;
    bool plain = count [COMMA] + count [SEMICOLON] == 0;
    if (firm [TAB] > 0 || (count [TAB] > 0 && plain))
        return TAB;
    if (header && plain)
        return firm [BAR] > 0 ? BAR : COMMA;
    if (header)
        return count [SEMICOLON] > count [COMMA] ? SEMICOLON : COMMA;
    if (firm [COMMA] > 0)
        return COMMA;
    if (firm [SEMICOLON] > 0 || (count [SEMICOLON] > 0 && count [COMMA] == 0))
        return SEMICOLON;
    return firm [BAR] > 0 ? BAR : COMMA;
}

//  Punctuation is no rival of a separator that does not look like text. A header rarely
//  contains a separator as text, so a rival must be as frequent as the best one there.
//  A table with vertical bars may also be one with a single column.

static size_t
s_rival (const stint_dialect_signs_t *signs, bool header, size_t best)
{
    for (size_t kind = COMMA; kind <= SEMICOLON; kind++) {
        size_t count = signs->count [kind];
        bool plausible =
            count > signs->spaced [kind] || (count > 0 && signs->firm [best] == 0);
        if (kind != best && plausible && (!header || count >= signs->count [best]))
            return kind;
    }
    return best == BAR && !header ? COMMA : NONE;
}

stint_csv_dialect_t
stint_dialect_choose (const stint_dialect_signs_t *signs, bool header, char asked,
                      char *rival)
{
    size_t best = s_best (signs, header);
    size_t count = signs->count [best];
    *rival = s_separators [asked ? NONE : s_rival (signs, header, best)].byte;
    return (stint_csv_dialect_t){.separator = asked ? asked : s_separators [best].byte,
                                 .returns = signs->returns,
                                 .spaced = header && !asked && count > 0
                                           && signs->spaced [best] == count};
}

char
stint_dialect_told (stint_bytes_t row)
{
    char text [8] = "";
    if (row.size < 5 || row.size > 7)
        return 0;
    memcpy (text, row.data, row.size);
    const char *at = text + (text [0] == '"');
    return strncasecmp (at, "sep=", 4) == 0 && (!at [5] || at [5] == '"') ? at [4] : 0;
}

//  ---------------------------------------------------------------------------------
//  Titles and headers

bool
stint_dialect_is_blank (stint_bytes_t row, char separator)
{
    for (size_t at = 0; at < row.size; at++) {
        if (row.data [at] != (uint8_t) separator && !memchr (" \t\r", row.data [at], 3))
            return false;
    }
    return true;
}

static void
s_add_field (stint_dialect_shape_t *shape, stint_bytes_t field)
{
    bool text = false;
    bool digits = false;
    bool others = false;
    for (size_t at = 0; at < field.size; at++) {
        text |= !memchr (" \t\r\n\"", field.data [at], 5);
        digits |= s_is_digit (field.data [at]);
        others |= !memchr ("0123456789.,-+%\" ", field.data [at], 17);
    }
    shape->indented |= shape->fields == 0 && !text;
    shape->padded = shape->fields > 0 && !text;
    shape->fields++;
    shape->filled += text;
    shape->number |= digits && !others;
}

stint_dialect_shape_t
stint_dialect_shape (stint_bytes_t row, char separator)
{
    stint_dialect_shape_t shape = {.fields = 0};
    for (bool more = true; more;) {
        stint_bytes_t field;
        more = stint_csv_take (&row, separator, &field);
        s_add_field (&shape, field);
    }
    return shape;
}

bool
stint_dialect_is_title (stint_dialect_shape_t row, stint_dialect_shape_t below)
{
    //  The header of an index and one column has no name for the index, as in ",size"
    bool indexed = row.fields == 2 && below.fields == 2 && row.indented;
    return row.filled < 2 && !indexed && below.filled > 1
           && !(below.fields == row.fields && below.number);
}

const char *
stint_dialect_doubt (stint_dialect_shape_t first, stint_dialect_shape_t second, bool header,
                     bool apart)
{
    if (!header)
        return first.filled == 1 && !first.indented && second.filled > 1
                       && (first.fields > 2 || apart)
                   ? "follows a row with a single value; if that is a title, remove it"
                   : NULL;
    bool grouped =
        first.filled + first.indented < first.fields && second.filled > first.filled;
    return !second.number && (grouped || (second.indented && !first.indented))
               ? "is read as data; if it belongs to the header, leave a single row of names"
               : NULL;
}

//  Returns true if an examined row has a separator outside quotes. Of a separator that is
//  not counted, any occurrence is enough.

static bool
s_contains (const stint_dialect_signs_t *signs, stint_bytes_t row, char separator)
{
    size_t kind = s_kind (separator);
    if (kind == NONE)
        return separator && memchr (row.data, separator, row.size);
    return kind == TAB ? s_best (signs, false) == TAB : signs->count [kind] > 0;
}

stint_dialect_head_t
stint_dialect_head (stint_bytes_t bytes, bool header, char preferred)
{
    stint_dialect_head_t head = {.dialect.separator = ','};
    stint_dialect_shape_t first = {.fields = 0};
    char told = 0;
    size_t rows = 0;
    size_t named = 0;  //  Fields of the previous row
    for (size_t at = 0; at < bytes.size && rows < STINT_DIALECT_ABOVE_MAX;) {
        char rival;
        size_t begin = at;
        stint_dialect_signs_t signs = {.at = 0};
        stint_dialect_examine (&signs, stint_text_skip (bytes, at), true);
        stint_bytes_t row = {bytes.data + at, signs.at};
        char asked = told ? told : s_contains (&signs, row, preferred) ? preferred : 0;
        stint_csv_dialect_t dialect = stint_dialect_choose (&signs, header, asked, &rival);
        stint_tsv_t tabs = {.at = 0};
        if (dialect.separator == '\t'
            && stint_tsv_find (&tabs, dialect, stint_text_skip (bytes, at), true))
            row.size = tabs.at;
        at += row.size + 1;
        row.size -= row.size > 0 && row.data [row.size - 1] == '\r';
        if (stint_dialect_is_blank (row, dialect.separator)
            || (rows == 0 && !told && (told = stint_dialect_told (row))))
            continue;
        stint_dialect_shape_t shape = stint_dialect_shape (row, dialect.separator);
        if (rows++ == 0) {
            head = (stint_dialect_head_t){dialect,      rival,        begin, at,
                                          shape.fields, shape.padded, false};
            first = shape;
        }
        //  The row below a supposed header shows whether its separators were only text
        if (head.titled) {
            head.titled = shape.fields == named;
            break;
        }
        head.titled = stint_dialect_is_title (first, shape);
        //  A first row without any separator does not contradict the expected one
        if (!header && head.fields == 1 && shape.fields > 1 && asked
            && asked == preferred) {
            head.dialect.separator = preferred;
            head.fields = shape.fields;
            break;
        }
        if (!head.titled && shape.filled > 1)
            break;
        named = shape.fields;
        told = head.titled ? dialect.separator : told;
    }
    return head;
}
