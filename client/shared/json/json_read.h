//  json_read: reads JSON objects, one of each line, as programs and people write them
//  SPDX-License-Identifier: MPL-2.0

#ifndef CLIENT_JSON_READ_H
#define CLIENT_JSON_READ_H

#include "common/stint.h"

typedef enum {
    JSON_TEXT,     //  A string
    JSON_NUMBER,   //  An integer within int64_t
    JSON_BOOLEAN,  //  `number` is 1 for true
    JSON_NULL,
    JSON_OBJECT,  //  An object, which was only skipped: see json_read_within
    JSON_OTHER    //  A real or an array, which was only skipped
} json_kind_t;

typedef struct {
    stint_bytes_t name;  //  Name of the member
    json_kind_t kind;    //  Type of its value
    stint_bytes_t text;  //  A string, decoded. A null follows it; others may be in it
    char *object;        //  The first byte of an object
    int64_t number;      //  A number or boolean
} json_member_t;

typedef struct {
    char *at;           //  Next byte of the line
    const char *fault;  //  What is wrong; null: nothing so far
    bool begun;         //  A member was read
    bool within;        //  The object is a value of another one
} json_reader_t;

//  Begins to read an object from a text that ends in a null. Strings are decoded in place,
//  so the text changes and must stay as long as the members are used.
json_reader_t json_read_begin (char *text);

//  Begins to read an object that is the value of a member.
json_reader_t json_read_within (const json_member_t *member);

//  Reads the next member. Returns false at the end of the object, and when the text is not
//  JSON; then `fault` says why.
bool json_read_next (json_reader_t *self, json_member_t *member);

//  Decodes base64 (RFC 4648, with or without padding) in place. Returns false when the text
//  is not base64.
bool json_read_base64 (stint_bytes_t *text);

#endif
