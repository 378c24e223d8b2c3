//  shuffle_sort: sorts lines by their keys, and equal keys by the whole line
//  SPDX-License-Identifier: MPL-2.0
//
//  The order is that of `LC_ALL=C sort -t TAB -k 1,FIELDS`: the bytes of the keys are
//  compared first, and a shorter key comes before a longer one that begins with it.

#ifndef WORKER_SHUFFLE_SORT_H
#define WORKER_SHUFFLE_SORT_H

#include "worker/data/shuffle/shuffle_line.h"

#define SHUFFLE_KEY_BITS 26    //  Bits of a place for the size of the key
#define SHUFFLE_WHOLE_BIT 26   //  Bit of a place that is set if the key is the whole line
#define SHUFFLE_OFFSET_BIT 27  //  First bit of a place for the offset

//  A line to sort: 7 bytes of it, and its place.

typedef struct {
    uint64_t word;   //  Next bytes to compare: see shuffle_sort_word
    uint64_t place;  //  Offset of the line from the base, and size of its key
} shuffle_record_t;

//  Returns the first 7 of `left` bytes as a number with the order of the bytes. Its lowest
//  octet is the number of these bytes, or 8 if there are more. Two strings with the same
//  number below 8 are equal. At least 8 bytes are readable.
uint64_t shuffle_sort_word (const uint8_t *bytes, size_t left);

//  Returns the record of a line. The offset is less than 128 GiB, the key less than 64 MiB.
static inline shuffle_record_t
shuffle_sort_record (const uint8_t *base, uint64_t offset, const shuffle_line_t *line)
{
    uint64_t whole = line->key == line->size;
    return (shuffle_record_t){shuffle_sort_word (base + offset, line->key),
                              offset << SHUFFLE_OFFSET_BIT | whole << SHUFFLE_WHOLE_BIT
                                  | line->key};
}

static inline uint64_t
shuffle_sort_offset (const shuffle_record_t *record)
{
    return record->place >> SHUFFLE_OFFSET_BIT;
}

static inline uint32_t
shuffle_sort_key (const shuffle_record_t *record)
{
    return (uint32_t) record->place & ((1u << SHUFFLE_KEY_BITS) - 1);
}

//  Sorts records of lines that end in a newline. `spare` has room for as many records.
void shuffle_sort (const uint8_t *base, shuffle_record_t *records, shuffle_record_t *spare,
                   size_t count);

//  Compares two lines from byte `from` of their keys on, like memcmp.
int shuffle_sort_compare (const uint8_t *left, size_t left_key, const uint8_t *right,
                          size_t right_key, size_t from);

#endif
