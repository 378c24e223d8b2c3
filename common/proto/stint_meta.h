//  stint_meta: the metadata of a task: names and texts that travel with it
//  SPDX-License-Identifier: MPL-2.0
//
//  The broker keeps the metadata of a task and hands it to the worker, but never acts on
//  it. Everywhere, the metadata is one packed msgpack map of texts to texts, with the
//  entries in the order in which they were given. Names follow the rules for names of
//  groups. Values are UTF-8 without control characters, so that they can be shown, logged
//  and passed in the environment of a program.
//
//  Two names come from W3C Trace Context: `traceparent` and `tracestate` say to which trace
//  the task belongs.

#ifndef STINT_META_H
#define STINT_META_H

#include "common/proto/stint_pack.h"

#define STINT_META_ENTRIES 16  //  Most entries
#define STINT_META_BYTES 1024  //  Most bytes of all names and values together

//  Names that begin with "stint." are reserved. This one marks tasks whose payload is the
//  text of a piece: see stint_piece.h.
#define STINT_META_RESERVED "stint."
#define STINT_META_PIECE "stint.piece"

//  The broker writes the values of these two, so a reader can trust them: the key that
//  pushed the task, and the task of which it is a copy.
#define STINT_META_SENDER "stint.sender"
#define STINT_META_SOURCE "stint.source"

//  Most bytes of the packed map, also with the longest headers that msgpack allows.
#define STINT_META_SIZE_MAX (STINT_META_BYTES + 5 + 2 * 5 * STINT_META_ENTRIES)

#define STINT_TRACE_PARENT "traceparent"
#define STINT_TRACE_STATE "tracestate"

//  Returns null if well-formed msgpack is valid metadata, otherwise an error message. An
//  empty map is valid and means that there is no metadata.
const char *stint_meta_check (stint_bytes_t map);

//  Returns a reader of the map, and sets *count to the number of its entries. No bytes are
//  no entries.
stint_reader_t stint_meta_open (stint_bytes_t map, uint32_t *count);

//  Returns the value with a name. Its data is null if there is none.
stint_bytes_t stint_meta_find (stint_bytes_t map, const char *name);

//  The value of STINT_META_SOURCE, whose parts are separated by spaces.

typedef struct {
    stint_bytes_t group;   //  Group of the original
    uint64_t task;         //  Number of the first original
    uint64_t attempts;     //  Attempts of the originals, except those that moved them
    stint_bytes_t remark;  //  Text of the client that moved the task; not verified
} stint_source_t;

//  Reads the source of a task, and borrows its texts. Returns false if there is none.
bool stint_meta_source (stint_bytes_t map, stint_source_t *source);

//  Returns true for a valid traceparent of W3C Trace Context: version, trace, span and
//  flags in lower-case hexadecimal digits, with a trace and a span that are not zero.
bool stint_meta_is_trace (stint_bytes_t text);

//  Writes the entries as "name=value name=value" for people, cut to `size` bytes with the
//  final null. The trace comes first, so that a cut text still names it.
void stint_meta_tell (stint_bytes_t map, char *text, size_t size);

#endif
