//  shuffle_merge: merges sorted parts into one sequence of lines
//  SPDX-License-Identifier: MPL-2.0

#ifndef WORKER_SHUFFLE_MERGE_H
#define WORKER_SHUFFLE_MERGE_H

#include "worker/data/shuffle/shuffle_line.h"

//  A sorted part, in memory or in a file. It consists of blocks: see shuffle_block.h.

typedef struct {
    const uint8_t *memory;  //  First byte, with SHUFFLE_SLACK behind the last; or null
    int file;               //  Descriptor of the file, if memory is null
    uint64_t from;          //  Offset in the file
    uint64_t size;          //  Number of bytes
} shuffle_part_t;

typedef struct shuffle_merge shuffle_merge_t;

//  Creates a merge of parts that are sorted by the same key. Copies the array, and borrows
//  the memory and the files. Holds one block of each part in memory.
shuffle_merge_t *shuffle_merge_new (const shuffle_key_t *key, const shuffle_part_t *parts,
                                    size_t count);

//  Frees the merge and sets the caller's pointer to null.
void shuffle_merge_destroy (shuffle_merge_t **self_p);

//  Returns the next line, which ends in a newline, and describes it in *line. Returns null
//  at the end, and after an error. The line is valid until the next call.
const uint8_t *shuffle_merge_next (shuffle_merge_t *self, shuffle_line_t *line);

//  Returns 0, or the errno of a failed read: EBADMSG for a damaged part.
int shuffle_merge_failure (const shuffle_merge_t *self);

#endif
