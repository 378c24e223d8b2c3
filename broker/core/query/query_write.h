//  query_write: writes names and values of an answer to QUERY
//  SPDX-License-Identifier: MPL-2.0

#ifndef BROKER_QUERY_WRITE_H
#define BROKER_QUERY_WRITE_H

#include "common/proto/stint_fields.h"
#include "common/proto/stint_pack.h"

#define QUERY_ROWS_MAX 1000          //  Most rows of an answer
#define QUERY_LOOKUPS_MAX (1 << 17)  //  Most numbers or slots looked at for one answer

//  Returns the most rows of an answer: as many as the client asks for, or `usual` if it
//  does not say.

static inline uint64_t
query_limit (uint64_t asked, uint64_t usual)
{
    uint64_t limit = asked > 0 ? asked : usual;
    return limit < QUERY_ROWS_MAX ? limit : QUERY_ROWS_MAX;
}

//  Writes a name and its value.

static inline void
query_number (stint_writer_t *out, const char *name, uint64_t value)
{
    stint_write_text (out, name);
    stint_write_number (out, value);
}

static inline void
query_text (stint_writer_t *out, const char *name, const char *value)
{
    stint_write_text (out, name);
    stint_write_text (out, value);
}

//  Write the fields of a table such as FIELDS_OF_GROUP.

#define QUERY_NUMBER(name, value, ...) query_number (out, #name, value);
#define QUERY_TEXT(name, value, ...) query_text (out, #name, value);
#define QUERY_PART(name, call, ...)                                                        \
    stint_write_text (out, #name);                                                         \
    call;

#define QUERY_WRITE(fields) fields (QUERY_NUMBER, QUERY_TEXT, QUERY_PART)

//  Returns the milliseconds between two points in time, at least 0.

static inline uint64_t
query_span (int64_t from, int64_t to)
{
    return to > from ? (uint64_t) (to - from) : 0;
}

//  A list that is sent in pages: rows are looked at in the order of their slots.

typedef struct {
    stint_writer_t *out;
    size_t where;    //  Where the array begins
    uint64_t slot;   //  Up to which slot the rows were looked at
    uint64_t end;    //  Last slot to look at
    uint64_t last;   //  Last slot that exists
    uint64_t limit;  //  Most rows written
    uint32_t count;  //  Rows written, which the caller counts
    uint32_t looks;  //  Slots looked at
} query_rows_t;

//  Begins a list behind the slot `after`.

static inline query_rows_t
query_open (stint_writer_t *out, const char *name, uint64_t after, uint64_t last)
{
    stint_write_text (out, name);
    return (query_rows_t){.out = out,
                          .where = stint_write_array_open (out),
                          .slot = after < last ? after : last,
                          .end = last,
                          .last = last,
                          .limit = QUERY_ROWS_MAX};
}

//  Restricts a list to one slot; 0: to none.

static inline void
query_only (query_rows_t *rows, uint64_t slot)
{
    rows->slot = slot ? slot - 1 : 0;
    rows->end = slot;
}

//  Returns the next slot to look at, or 0.

static inline uint32_t
query_next (query_rows_t *rows)
{
    bool more = rows->slot < rows->end && rows->count < rows->limit
                && rows->looks++ < QUERY_LOOKUPS_MAX;
    return more ? (uint32_t) ++rows->slot : 0;
}

//  Ends a list. Writes how far it has come: the client asks for the rest with `a` set to
//  this number.

static inline void
query_close (const query_rows_t *rows)
{
    stint_write_array_close (rows->out, rows->where, rows->count);
    query_number (rows->out, FIELD_AFTER, rows->slot < rows->end ? rows->slot : rows->last);
    query_number (rows->out, FIELD_LAST, rows->last);
}

#endif
