//  text: formats text and numbers for terminals
//  SPDX-License-Identifier: MPL-2.0
//
//  Payloads, results and errors come from untrusted sources. All texts from these sources
//  are printed with the functions of this file, which remove control characters and invalid
//  UTF-8.

#ifndef CLIENT_TEXT_H
#define CLIENT_TEXT_H

#include "common/stint.h"

//  Size of the buffer for a formatted number, duration or size, with its terminating null.
#define TEXT_NUMBER_SIZE 48

//  Returns the number of characters in a valid UTF-8 text.
size_t text_width (const char *text);

//  Writes the first line of a text that is not blank. The line is cut to `most` characters,
//  and to the `size` bytes of `line`; "..." replaces the rest. "?" replaces unprintable
//  characters. Returns `line`.
char *text_first_line (stint_bytes_t bytes, size_t most, char *line, size_t size);

//  Writes the line of an error that tells the reason (stint_reason.h) like text_first_line.
char *text_error_line (stint_bytes_t bytes, size_t most, char *line, size_t size);

//  Removes the first line from *rest and returns it, without its end.
stint_bytes_t text_take_line (stint_bytes_t *rest);

//  Removes the first line from *rest and writes it like text_first_line, but with the
//  blanks at its beginning, and cut only to the `size` bytes of `line`. Returns `line`.
char *text_next_line (stint_bytes_t *rest, char *line, size_t size);

//  Writes a number. If `grouped` is true, a space separates groups of
//  three digits: "12 345". text_number, text_span and text_size return `line`, which must
//  have TEXT_NUMBER_SIZE bytes.
char *text_number (uint64_t number, bool grouped, char *line);

//  Writes a duration in its two largest units, rounded down: "850 ms", "12.4 s", "4 min
//  10 s", "3 h 5 min", "2 d 4 h".
char *text_span (int64_t ms, char *line);

//  Writes a size with a unit, in powers of 1000: "812 B", "41.2 MB".
char *text_size (uint64_t size_bytes, char *line);

//  Finds the name that is most similar to a mistyped word. Returns null if no name is
//  similar: at most a third of the letters may be wrong, missing, added or swapped.
//  `names` is the address of the first of `count` pointers to names, which are `stride`
//  bytes apart.
const char *text_nearest (const char *word, const void *names, size_t count, size_t stride);

#endif
