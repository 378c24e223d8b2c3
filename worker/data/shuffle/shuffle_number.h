//  shuffle_number: numbers at the end of lines, and their sums
//  SPDX-License-Identifier: MPL-2.0

#ifndef WORKER_SHUFFLE_NUMBER_H
#define WORKER_SHUFFLE_NUMBER_H

#include "worker/data/shuffle/shuffle_store.h"

#define SHUFFLE_NUMBER_SIZE 24  //  Most bytes that shuffle_number_write writes

//  Reads a whole number, such as "-12". Returns false if the bytes are anything else, or if
//  the number does not fit into an int64_t.
bool shuffle_number_read (const uint8_t *bytes, size_t size, int64_t *number);

//  Writes a tab, a number and a newline. Returns the number of bytes.
size_t shuffle_number_write (uint8_t tab, int64_t number, uint8_t *bytes);

//  Reads the number in the last field of a line, and sets line->key to the key before it.
//  `bytes` is the start of the line. Returns false if there is no number, or no key.
bool shuffle_number_split (const shuffle_key_t *key, const uint8_t *bytes,
                           shuffle_line_t *line, int64_t *number);

//  Adds up the numbers of equal keys that follow each other.

typedef struct {
    shuffle_take_fn *take;  //  Receives a line with each key and its sum
    void *argument;         //  First argument of take
    uint8_t tab;            //  Byte between key and sum
    bool has_key;           //  There is a current key
    bool overflow;          //  A sum has left the range of an int64_t
    int64_t sum;            //  Sum for the current key
    uint8_t *key;           //  Current key, and room for its line
    size_t size;            //  Bytes of the key
    size_t room;            //  Bytes allocated for the line
} shuffle_total_t;

//  Adds a number to a key. Returns false if `take` has stopped or the sum has overflowed.
bool shuffle_total_add (shuffle_total_t *self, const uint8_t *key, size_t size,
                        int64_t number);

//  Passes the sum of the last key on, and frees the memory.
bool shuffle_total_end (shuffle_total_t *self);

#endif
