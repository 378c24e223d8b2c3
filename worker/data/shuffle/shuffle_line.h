//  shuffle_line: finds lines and their keys in bytes
//  SPDX-License-Identifier: MPL-2.0

#ifndef WORKER_SHUFFLE_LINE_H
#define WORKER_SHUFFLE_LINE_H

#include "common/stint.h"

#define SHUFFLE_SLACK 64             //  Readable bytes that must follow any lines
#define SHUFFLE_LINE_MAX (64 << 20)  //  Bytes of the longest line, with its newline

//  The fields of a line that are its key. A line with fewer fields is its own key.

typedef struct {
    uint32_t fields;  //  Number of fields of the key; 0: the whole line
    uint8_t tab;      //  Byte between two fields
    bool numbered;    //  The key is everything before the last field, which is a number
} shuffle_key_t;

typedef struct {
    uint32_t from;  //  Offset of the first byte
    uint32_t key;   //  Bytes of the key, which begins the line
    uint32_t size;  //  Bytes of the line, without its newline
} shuffle_line_t;

//  Returns true if a field in quotes may contain the separator, as in CSV. Programs write
//  tabs and blanks without regard to quotes, so this holds only for the other usual ones.
static inline bool
shuffle_line_has_quotes (const shuffle_key_t *key)
{
    return key->tab == ',' || key->tab == ';' || key->tab == '|';
}

//  Returns the size of the first `key->fields` fields of a line without its newline, or the
//  size of the line if no further field follows them.
size_t shuffle_line_key (const shuffle_key_t *key, stint_bytes_t line);

//  Finds up to `room` complete lines from offset *at on, sets *at to the byte behind them,
//  and returns their number. `size` is less than 4 GiB, and SHUFFLE_SLACK bytes behind it
//  are readable.
size_t shuffle_line_find (const shuffle_key_t *key, const uint8_t *bytes, size_t size,
                          size_t *at, shuffle_line_t *lines, size_t room);

//  Leaves out the carriage return at the end of a line, so that counts and sums are equal
//  for files of Windows and others. `bytes` is the start of the line.
static inline void
shuffle_line_trim (const uint8_t *bytes, shuffle_line_t *line)
{
    if (line->size == 0 || bytes [line->size - 1] != '\r')
        return;
    line->size--;
    if (line->key > line->size)
        line->key = line->size;
}

#endif
