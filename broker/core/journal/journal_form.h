//  journal_form: the header of a block
//  SPDX-License-Identifier: MPL-2.0
//
//  A block, all numbers little-endian:
//
//     offset  size  content
//          0     8  "STINTBL1"; "STINTBL2" if a record is of a kind that version 0.1.0
//                   does not know, so that this version says why it refuses the store
//          8     8  number of the block, from 1 without gaps
//         16     8  epoch of the broker that wrote it
//         24     8  time when it was sealed, in milliseconds of the broker's clock
//         32     8  lowest task number that was not given out yet
//         40     8  lowest batch number that was not given out yet
//         48     8  size of the block in bytes, with this header
//         56     8  XXH3 of the records, with the XXH3 of bytes 0 to 55 as its seed
//         64        records, one msgpack array each (record.h)

#ifndef BROKER_JOURNAL_FORM_H
#define BROKER_JOURNAL_FORM_H

#include "common/stint.h"

typedef struct {
    uint64_t number;  //  Of the block
    uint64_t epoch;   //  Of the broker that wrote it
    int64_t time;     //  When it was sealed
    uint64_t next_id, next_batch;
    bool newer;  //  Version 0.1.0 does not know all of its records; journal_check leaves it
                 //  false, because headers are also copied for blocks without such records
} journal_header_t;

//  Checks the header, the size and the checksum of one block. Returns null when the block
//  is intact, otherwise an error message.
const char *journal_check (stint_bytes_t block, journal_header_t *header);

//  Writes the header of a block of `size` bytes, with or without its checksum.
void journal_stamp (uint8_t *block, size_t size, const journal_header_t *header, bool sum);

//  Returns true when version 0.1.0 does not know all records of a block.
bool journal_block_newer (const uint8_t *header);

//  Returns the size of a block as its header says, without checking the header.
uint64_t journal_block_size (const uint8_t *header);

//  Returns the time at which a block was sealed, from its unchecked header.
int64_t journal_block_time (const uint8_t *header);

#endif
