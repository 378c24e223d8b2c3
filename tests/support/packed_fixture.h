//  packed_fixture: compressed files in memory, with blocks of random sizes
//  SPDX-License-Identifier: MPL-2.0

#ifndef PACKED_FIXTURE_H
#define PACKED_FIXTURE_H

#include "common/stint.h"

typedef enum {
    PACKED_NOT,    //  As it is
    PACKED_GZIP,   //  One or two members
    PACKED_BGZF,   //  Blocks of bgzip
    PACKED_BZIP2,  //  Streams of any size, with blocks of at most 100 kB
    PACKED_XZ,     //  Blocks and streams
    PACKED_ZSTD,   //  Frames, with skippable ones between them
    PACKED_COUNT
} packed_t;

extern const char *const packed_names [PACKED_COUNT];

typedef struct {
    uint8_t *bytes;
    size_t size;
    size_t room;
} packed_file_t;

//  Returns a random number below `limit`, and changes the seed.
size_t packed_random (uint64_t *seed, size_t limit);

//  Appends bytes to a file. The test frees `bytes`.
void packed_append (packed_file_t *file, const void *bytes, size_t size);

//  Appends the compressed content to a file, in blocks of at most `block` bytes.
void packed_write (packed_t kind, stint_bytes_t content, size_t block, uint64_t *seed,
                   packed_file_t *file);

#endif
