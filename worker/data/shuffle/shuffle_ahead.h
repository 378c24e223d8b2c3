//  shuffle_ahead: reads parts from the servers of other workers before they are needed
//  SPDX-License-Identifier: MPL-2.0
//
//  A partition of a large input has thousands of small parts. Several threads ask for them
//  at once, each over a connection that it keeps, so the time does not depend on the
//  distance of the servers. The memory does not depend on the number of parts.

#ifndef WORKER_SHUFFLE_AHEAD_H
#define WORKER_SHUFFLE_AHEAD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define SHUFFLE_AHEAD 8  //  Parts that are read at once

//  A part of a file.

typedef struct {
    size_t side;     //  0, or 1 for the second input of a join
    uint64_t from;   //  First byte of the part
    uint64_t size;   //  Number of bytes
    char *location;  //  Path or URL of the file
} shuffle_place_t;

typedef enum {
    SHUFFLE_AHEAD_READ,   //  The bytes of the part are there
    SHUFFLE_AHEAD_LEFT,   //  The caller must read the part: it is large, or at no worker
    SHUFFLE_AHEAD_FAILED  //  The part cannot be read
} shuffle_ahead_end_t;

typedef struct shuffle_ahead shuffle_ahead_t;

//  Starts to read parts in their order. Borrows the parts. `memory` is the limit for all
//  parts that wait.
shuffle_ahead_t *shuffle_ahead_new (const shuffle_place_t *places, size_t count,
                                    size_t memory);

//  Stops reading, frees the memory, and sets the caller's pointer to null.
void shuffle_ahead_destroy (shuffle_ahead_t **self_p);

//  Waits for the next part. Sets *bytes, which are valid until the next call, or writes an
//  error message of DATA_FAULT_SIZE bytes, which is empty if the server is known to be
//  gone.
shuffle_ahead_end_t shuffle_ahead_next (shuffle_ahead_t *self, const uint8_t **bytes,
                                        char *fault);

//  Records that a part could not be read, which the caller had to read. If its server does
//  not answer, its other parts fail without a further attempt.
void shuffle_ahead_failed (shuffle_ahead_t *self, const char *location, const char *fault);

#endif
