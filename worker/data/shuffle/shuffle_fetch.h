//  shuffle_fetch: collects the parts of a partition
//  SPDX-License-Identifier: MPL-2.0
//
//  Every part is checked when it is read, before a program gets the first line. Parts that
//  do not fit into the memory are copied to a temporary file.

#ifndef WORKER_SHUFFLE_FETCH_H
#define WORKER_SHUFFLE_FETCH_H

#include "worker/data/shuffle/shuffle_merge.h"

#define SHUFFLE_SIDES 2  //  Inputs of a join

//  The parts of one side.

typedef struct {
    shuffle_part_t *parts;  //  All parts that are not empty
    size_t count;           //  Their number
    shuffle_key_t key;      //  Key by which they are sorted, if there are any
} shuffle_side_t;

typedef struct {
    size_t limit;                         //  Bytes of parts that may be in memory
    char *fault;                          //  Receives error messages
    uint8_t *memory;                      //  Parts in memory, one behind the other
    size_t used;                          //  Number of their bytes
    int file;                             //  Temporary file with other parts, or -1
    uint64_t size;                        //  Bytes of this file
    bool failed;                          //  The last error is none of the part
    shuffle_side_t side [SHUFFLE_SIDES];  //  Parts of each side
} shuffle_fetch_t;

typedef enum {
    SHUFFLE_FETCHED,  //  The part was added
    SHUFFLE_LOST,     //  The part cannot be read or is damaged, and must be made again
    SHUFFLE_FAILED    //  Something else is wrong; another part would fail as well
} shuffle_fetched_t;

//  Prepares to collect parts. Clear at the end.
void shuffle_fetch_init (shuffle_fetch_t *self, size_t memory, char *fault);
void shuffle_fetch_clear (shuffle_fetch_t *self);

//  Reads `size` bytes at an offset of a file, and adds them as a part of a side. `key` is
//  the expected key; its member `numbered` is ignored. Writes an error message unless it
//  returns SHUFFLE_FETCHED.
shuffle_fetched_t shuffle_fetch_add (shuffle_fetch_t *self, size_t side,
                                     const shuffle_key_t *key, const char *location,
                                     uint64_t from, uint64_t size);

//  Adds a part that was already read: see shuffle_ahead.h. Copies the bytes.
shuffle_fetched_t shuffle_fetch_take (shuffle_fetch_t *self, size_t side,
                                      const shuffle_key_t *key, const char *location,
                                      const uint8_t *bytes, uint64_t size);

//  Merges the parts of a side until a merge of the rest needs at most `memory` bytes.
//  Returns false after an error.
bool shuffle_fetch_shorten (shuffle_fetch_t *self, size_t side, size_t memory);

#endif
