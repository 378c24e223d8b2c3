//  stint_json: a streaming JSON writer
//  SPDX-License-Identifier: MPL-2.0
//
//  Writes compact JSON (RFC 8259) to a stream, and places commas, quotes and escapes. It
//  buffers nothing; check ferror for write errors. `name` is the name of a member of an
//  object, or null for an element of an array and for the outermost value.
//
//      stint_json_t json = stint_json_begin (stdout);
//      stint_json_number (&json, "task", 7);
//      stint_json_end_line (&json);

#ifndef STINT_JSON_H
#define STINT_JSON_H

#include <stdio.h>

#include "common/stint.h"

//  Receives the output of a writer that has no stream.
typedef void (stint_json_sink_fn) (void *argument, stint_bytes_t bytes);

typedef struct {
    FILE *file;  //  Borrowed stream, which no other thread uses meanwhile; or null
    stint_json_sink_fn *sink;  //  Receives the output if `file` is null
    void *argument;            //  First argument of `sink`
    bool escape_blanks;        //  Option: escape blanks, so that the output is one word
    bool ascii;                //  Option: escape all characters beyond ASCII
    bool keep_delete;          //  Option: do not escape U+007F
    bool comma;                //  A comma must precede the next member or element
} stint_json_t;

//  Returns a writer that has begun an object. For any other outermost value, initialize
//  the writer as {.file = file}.
stint_json_t stint_json_begin (FILE *file);

//  Ends the outermost object and its line.
void stint_json_end_line (stint_json_t *self);

//  Writes a name that is not a C string. Its value follows, with a null name.
void stint_json_key (stint_json_t *self, stint_bytes_t name);

//  Begins an object.
void stint_json_object (stint_json_t *self, const char *name);

//  Ends an object.
void stint_json_object_end (stint_json_t *self);

//  Begins an array.
void stint_json_array (stint_json_t *self, const char *name);

//  Ends an array.
void stint_json_array_end (stint_json_t *self);

//  Writes a string. Bytes that are not valid UTF-8 become U+FFFD.
void stint_json_bytes (stint_json_t *self, const char *name, stint_bytes_t text);

//  Like stint_json_bytes, for a C string.
void stint_json_text (stint_json_t *self, const char *name, const char *text);

//  Writes bytes as a string in base64 (RFC 4648, with padding).
void stint_json_base64 (stint_json_t *self, const char *name, stint_bytes_t bytes);

//  Writes an unsigned number with all its digits.
void stint_json_number (stint_json_t *self, const char *name, uint64_t number);

//  Writes a signed number with all its digits.
void stint_json_signed (stint_json_t *self, const char *name, int64_t number);

//  Writes true or false.
void stint_json_boolean (stint_json_t *self, const char *name, bool value);

//  Writes a value that is JSON already, such as "null" or "0.25".
void stint_json_raw (stint_json_t *self, const char *name, const char *json);

#endif
