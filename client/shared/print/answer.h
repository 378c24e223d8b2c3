//  answer: finds values by name in an answer of the broker
//  SPDX-License-Identifier: MPL-2.0
//
//  An answer of the broker is a msgpack map that was checked as a whole when its message
//  was decoded: see stint_wire.h. Missing values and values of another type count as 0 or
//  empty, because a newer or older broker may send other values. Each function searches the
//  map from its beginning, because answers are small. Names are the constants of
//  stint_fields.h.

#ifndef CLIENT_ANSWER_H
#define CLIENT_ANSWER_H

#include "common/proto/stint_fields.h"
#include "common/stint.h"

//  Returns the packed value with this name, or no bytes if it does not exist.
stint_bytes_t answer_value (stint_bytes_t map, const char *name);

//  Return the number with this name, and whether the answer has a number with this name.
uint64_t answer_number (stint_bytes_t map, const char *name);
bool answer_has_number (stint_bytes_t map, const char *name);

//  Returns true if the broker has more of a list than this answer, and sets *after, the
//  place after which the query has begun, to that of the next query.
bool answer_continues (stint_bytes_t map, uint64_t *after);

//  Returns the text or the bytes with this name, or no bytes.
stint_bytes_t answer_bytes (stint_bytes_t map, const char *name);

//  Copies a text, cut to size - 1 bytes, into `text`. Returns `text`.
char *answer_text (stint_bytes_t map, const char *name, char *text, size_t size);

//  Returns true if the value with this name equals `text`.
bool answer_is (stint_bytes_t map, const char *name, const char *text);

//  Returns the number of elements in the list with this name.
uint32_t answer_count (stint_bytes_t map, const char *name);

//  answer_elements returns the elements of a list. answer_take removes the first of these
//  elements and returns it, or no bytes if there is none. answer_next does the same with
//  *element, and returns false if there is none.
stint_bytes_t answer_elements (stint_bytes_t map, const char *name);
stint_bytes_t answer_take (stint_bytes_t *elements);
bool answer_next (stint_bytes_t *elements, stint_bytes_t *element);

//  Returns the first element of a list, or no bytes if the list is empty or missing.
stint_bytes_t answer_first (stint_bytes_t map, const char *name);

//  Returns the first map in a list whose value `name` equals `text`, or no bytes.
stint_bytes_t answer_find (stint_bytes_t map, const char *list, const char *name,
                           const char *text);

#endif
