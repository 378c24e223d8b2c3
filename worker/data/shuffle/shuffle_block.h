//  shuffle_block: the format of sorted lines in files
//  SPDX-License-Identifier: MPL-2.0
//
//  A part, which is a sorted partition of the output of one piece, consists of blocks:
//
//      0  4  "SDB1"
//      4  1  flags: 1, the lines are compressed with LZ4; 2, they end in a number
//      5  1  byte between two fields
//      6  2  zero
//      8  4  number of fields of the key
//     12  4  bytes of the lines
//     16  4  bytes of the lines as stored
//     20  4  zero
//     24  8  XXH3 of the stored lines, with the XXH3 of bytes 0 to 23 as its seed
//     32     the lines as stored
//
//  Numbers are little-endian. A block contains complete lines, each with its newline. An
//  empty part has no blocks. The same lines give the same blocks.

#ifndef WORKER_SHUFFLE_BLOCK_H
#define WORKER_SHUFFLE_BLOCK_H

#include "worker/data/shuffle/shuffle_line.h"

#define SHUFFLE_BLOCK_HEAD 32                   //  Bytes before the lines
#define SHUFFLE_BLOCK_SIZE ((size_t) 64 << 10)  //  Bytes of lines that fill a block
#define SHUFFLE_BLOCK_MAX ((size_t) 65 << 20)   //  Larger blocks do not exist

//  Collects lines, and writes them to a file as blocks.

typedef struct {
    shuffle_key_t key;   //  Stored in each block
    int file;            //  Descriptor of the file
    uint8_t *lines;      //  Lines of the next block
    size_t size;         //  Number of their bytes
    size_t room;         //  Bytes allocated for them
    uint8_t *stored;     //  Head and lines as stored
    size_t stored_room;  //  Bytes allocated for them
    uint32_t plain;      //  Number of next blocks that are not compressed
    uint64_t written;    //  Bytes written to the file
    int failure;         //  errno of the first failed write, or 0
} shuffle_writer_t;

//  Starts to write at the current position of a file. Clear the writer at the end.
void shuffle_writer_init (shuffle_writer_t *self, const shuffle_key_t *key, int file);
void shuffle_writer_clear (shuffle_writer_t *self);

//  Adds a line, whose size includes the newline. Returns false after a failed write.
bool shuffle_writer_add (shuffle_writer_t *self, const uint8_t *line, size_t size);

//  Ends the part, and returns false after a failed write.
bool shuffle_writer_end (shuffle_writer_t *self);

//  The head of a block.

typedef struct {
    shuffle_key_t key;     //  Key by which the lines are sorted
    bool compressed;       //  The lines are compressed
    uint32_t size;         //  Bytes of the lines
    uint32_t stored_size;  //  Bytes of the lines as stored
    uint64_t sum;          //  Checksum
    uint64_t seed;         //  Checksum of the head
} shuffle_block_t;

//  Reads a head of SHUFFLE_BLOCK_HEAD bytes. Returns false if it is damaged.
bool shuffle_block_read (const uint8_t *bytes, shuffle_block_t *block);

//  Returns true if the stored lines are undamaged.
bool shuffle_block_check (const shuffle_block_t *block, const uint8_t *stored);

//  Decompresses the lines to `lines`, which has room for block->size bytes and
//  SHUFFLE_SLACK more. Returns false if they are damaged.
bool shuffle_block_unpack (const shuffle_block_t *block, const uint8_t *stored,
                           uint8_t *lines);

#endif
