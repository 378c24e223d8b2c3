//  journal_form: the header of a block
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/journal/journal_form.h"

#include "broker/core/journal/journal_size.h"
#include "common/os/stint_little.h"

#include <string.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

static uint64_t
s_sum (const uint8_t *block, size_t size)
{
    uint64_t before = XXH3_64bits (block, 56);
    return XXH3_64bits_withSeed (block + JOURNAL_HEADER, size - JOURNAL_HEADER, before);
}

const char *
journal_check (stint_bytes_t block, journal_header_t *header)
{
    if (block.size < JOURNAL_HEADER)
        return "it is shorter than its header";
    if (memcmp (block.data, "STINTBL", 7) != 0)
        return "it has an invalid magic number";
    if (block.data [7] != '1' && block.data [7] != '2')
        return "it was written by another version of stint";
    if (stint_little_get (block.data + 48) != block.size)
        return "its size does not match its header";
    if (stint_little_get (block.data + 56) != s_sum (block.data, block.size))
        return "its checksum is wrong";
    *header = (journal_header_t){stint_little_get (block.data + 8),
                                 stint_little_get (block.data + 16),
                                 (int64_t) stint_little_get (block.data + 24),
                                 stint_little_get (block.data + 32),
                                 stint_little_get (block.data + 40),
                                 false};
    return NULL;
}

void
journal_stamp (uint8_t *block, size_t size, const journal_header_t *header, bool sum)
{
    memcpy (block, header->newer ? "STINTBL2" : "STINTBL1", 8);
    stint_little_put (block + 8, header->number);
    stint_little_put (block + 16, header->epoch);
    stint_little_put (block + 24, (uint64_t) header->time);
    stint_little_put (block + 32, header->next_id);
    stint_little_put (block + 40, header->next_batch);
    stint_little_put (block + 48, size);
    stint_little_put (block + 56, sum ? s_sum (block, size) : 0);
}

bool
journal_block_newer (const uint8_t *header)
{
    return header [7] == '2';
}

uint64_t
journal_block_size (const uint8_t *header)
{
    return stint_little_get (header + 48);
}

int64_t
journal_block_time (const uint8_t *header)
{
    return (int64_t) stint_little_get (header + 24);
}
