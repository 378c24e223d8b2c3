//  stint_backup: checks the file of a backup while it is written or read
//  SPDX-License-Identifier: MPL-2.0

#include "common/proto/stint_backup.h"

#include "common/os/stint_little.h"
#include "common/proto/stint_stp.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

#define SUM_AT 56  //  Offset of the checksum in a head and in a block

void
stint_backup_start (stint_backup_t *self)
{
    memset (self, 0, sizeof *self);
    self->state = XXH3_createState ();
    assert (self->state);
}

void
stint_backup_stop (stint_backup_t *self)
{
    XXH3_freeState (self->state);
    self->state = NULL;
}

//  Returns true once the head and all blocks were read, so that the end follows.

static bool
s_at_end (const stint_backup_t *self)
{
    return self->size >= STINT_BACKUP_PART
           && self->blocks == self->head.last + 1 - self->head.first;
}

uint64_t
stint_backup_wants (const stint_backup_t *self)
{
    if (self->complete || self->left > 0)
        return self->left;
    return (s_at_end (self) ? STINT_BACKUP_END : STINT_BACKUP_PART) - self->part_size;
}

static bool
s_fail (stint_backup_t *self, const char *text)
{
    snprintf (self->fault, sizeof self->fault, "%s", text);
    return false;
}

static bool
s_fail_block (stint_backup_t *self, const char *text)
{
    snprintf (self->fault, sizeof self->fault, "block %llu %s",
              (unsigned long long) (self->head.first + self->blocks), text);
    return false;
}

static bool
s_take_head (stint_backup_t *self)
{
    const uint8_t *part = self->part;
    if (memcmp (part, "STINTBK", 7) != 0)
        return s_fail (self, "it is not a stint backup");
    if (part [7] != '1')
        return s_fail (self, "a newer version of stint wrote it: use that version");
    self->sum = stint_little_get (part + SUM_AT);
    if (self->sum != XXH3_64bits (part, SUM_AT))
        return s_fail (self, "its header is damaged");
    self->head.first = stint_little_get (part + 8);
    self->head.last = stint_little_get (part + 16);
    self->head.at = (int64_t) stint_little_get (part + 24);
    memcpy (self->head.version, part + 32, sizeof self->head.version);
    if (self->head.first == 0 || self->head.last + 1 < self->head.first
        || self->head.last == UINT64_MAX || self->head.version [23] != 0)
        return s_fail (self, "its header has invalid values");
    return true;
}

//  Notes that all bytes of a block were read.

static bool
s_end_block (stint_backup_t *self)
{
    if (XXH3_64bits_digest (self->state) != stint_little_get (self->part + SUM_AT))
        return s_fail_block (self, "is damaged");
    self->blocks++;
    return true;
}

static bool
s_take_block (stint_backup_t *self)
{
    const uint8_t *part = self->part;
    uint64_t size = stint_little_get (part + 48);
    if (memcmp (part, "STINTBL", 7) != 0)
        return s_fail_block (self, "is missing or damaged");
    if (part [7] != '1' && part [7] != '2')
        return s_fail_block (self, "was written by a newer version of stint");
    if (stint_little_get (part + 8) != self->head.first + self->blocks
        || size < STINT_BACKUP_PART || size > STINT_BLOCK_MAX)
        return s_fail_block (self, "is missing or damaged");
    XXH3_64bits_reset_withSeed (self->state, XXH3_64bits (part, SUM_AT));
    self->left = size - STINT_BACKUP_PART;
    return self->left > 0 || s_end_block (self);
}

//  Writes the end for a file with `size` bytes before it.

static void
s_write_end (uint64_t sum, uint64_t size, uint8_t bytes [STINT_BACKUP_END])
{
    memcpy (bytes, "STINTEND", 8);
    stint_little_put (bytes + 8, size);
    stint_little_put (bytes + 16, XXH3_64bits_withSeed (bytes, 16, sum));
}

static bool
s_take_end (stint_backup_t *self)
{
    uint8_t end [STINT_BACKUP_END];
    s_write_end (self->sum, self->size - STINT_BACKUP_END, end);
    if (memcmp (self->part, end, sizeof end) != 0)
        return s_fail (self, "its end is damaged");
    self->complete = true;
    return true;
}

//  Collects a head, the beginning of a block, or the end. Returns how many bytes were
//  taken.

static size_t
s_take_part (stint_backup_t *self, stint_bytes_t bytes)
{
    bool ends = s_at_end (self), begins = self->size < STINT_BACKUP_PART;
    size_t wanted = (size_t) stint_backup_wants (self);
    size_t taken = wanted < bytes.size ? wanted : bytes.size;
    memcpy (self->part + self->part_size, bytes.data, taken);
    self->part_size += taken;
    self->size += taken;
    if (taken < wanted)
        return taken;
    self->part_size = 0;
    if (begins)
        s_take_head (self);
    else if (ends)
        s_take_end (self);
    else
        s_take_block (self);
    return taken;
}

bool
stint_backup_take (stint_backup_t *self, stint_bytes_t bytes)
{
    while (bytes.size > 0 && !self->fault [0]) {
        if (self->complete)
            return s_fail (self, "it has trailing data");
        size_t taken = bytes.size < self->left ? bytes.size : (size_t) self->left;
        if (taken == 0)
            taken = s_take_part (self, bytes);
        else {
            XXH3_64bits_update (self->state, bytes.data, taken);
            self->size += taken;
            self->left -= taken;
            if (self->left == 0)
                s_end_block (self);
        }
        bytes.data += taken;
        bytes.size -= taken;
    }
    return !self->fault [0];
}

void
stint_backup_write_head (const stint_backup_head_t *head, uint8_t bytes [STINT_BACKUP_PART])
{
    memcpy (bytes, "STINTBK1", 8);
    stint_little_put (bytes + 8, head->first);
    stint_little_put (bytes + 16, head->last);
    stint_little_put (bytes + 24, (uint64_t) head->at);
    memcpy (bytes + 32, head->version, sizeof head->version);
    stint_little_put (bytes + SUM_AT, XXH3_64bits (bytes, SUM_AT));
}

void
stint_backup_write_end (const stint_backup_t *self, uint8_t bytes [STINT_BACKUP_END])
{
    s_write_end (self->sum, self->size, bytes);
}
