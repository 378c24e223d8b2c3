//  stint_backup: checks the file of a backup while it is written or read
//  SPDX-License-Identifier: MPL-2.0
//
//  A file has a head, blocks of the journal, and an end. All numbers are little-endian:
//
//     head   0  8  "STINTBK1"; the last character is the version of this format
//            8  8  number of the first block
//           16  8  number of the last block; one less than the first if there is none
//           24  8  milliseconds since 1970 when the backup began
//           32 24  version of the broker, followed by nulls
//           56  8  XXH3 of bytes 0 to 55
//     block  0  8  "STINTBL1" or "STINTBL2"
//            8  8  number of the block; the numbers have no gaps
//           16 32  for the broker (journal_form.h)
//           48  8  size of the block in bytes, with these 64
//           56  8  XXH3 of the rest, with the XXH3 of bytes 0 to 55 as its seed
//     end    0  8  "STINTEND"
//            8  8  bytes of the file before the end
//           16  8  XXH3 of bytes 0 to 15, with the checksum of the head as its seed

#ifndef STINT_BACKUP_H
#define STINT_BACKUP_H

#include "common/stint.h"

#define STINT_BACKUP_PART 64  //  Bytes of a head, and of the beginning of a block
#define STINT_BACKUP_END 24   //  Bytes of the end

typedef struct {
    uint64_t first;     //  Number of the first block
    uint64_t last;      //  Number of the last block
    int64_t at;         //  Milliseconds since 1970 when the backup began
    char version [24];  //  Version of the broker, which ends in a null
} stint_backup_head_t;

typedef struct {
    stint_backup_head_t head;  //  Head of the file, once it is read
    uint64_t blocks;           //  Number of complete blocks
    uint64_t size;             //  Bytes of the file so far
    bool complete;             //  The end was read
    char fault [160];          //  What is wrong; "" while all is well

    //  Private
    uint8_t part [STINT_BACKUP_PART];  //  Beginning of the present part
    size_t part_size;                  //  How many bytes of it were read
    uint64_t left;                     //  Bytes that the present block still has
    uint64_t sum;                      //  Checksum of the head
    void *state;                       //  Checksum of the present block so far
} stint_backup_t;

//  Begins to check a file. stint_backup_stop frees what that needs.
void stint_backup_start (stint_backup_t *self);
void stint_backup_stop (stint_backup_t *self);

//  Returns how many bytes the present part still has: the head, the beginning of a block,
//  the rest of a block, or the end. The end is shorter than the beginning of a block, and
//  is asked for once all blocks were read. 0: the file is complete.
uint64_t stint_backup_wants (const stint_backup_t *self);

//  Checks the next bytes of the file, any number of them. Returns false, with a text in
//  `fault`, when they are damaged or do not belong to a backup. A file that ends before
//  `complete` is true was cut.
bool stint_backup_take (stint_backup_t *self, stint_bytes_t bytes);

//  Write the head and the end of a file. `self` has checked everything in between.
void stint_backup_write_head (const stint_backup_head_t *head,
                              uint8_t bytes [STINT_BACKUP_PART]);
void stint_backup_write_end (const stint_backup_t *self, uint8_t bytes [STINT_BACKUP_END]);

#endif
