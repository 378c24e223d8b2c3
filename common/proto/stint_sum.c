//  stint_sum: checksums that recognize repeated payloads
//  SPDX-License-Identifier: MPL-2.0

#include "common/proto/stint_sum.h"
#include "common/text/stint_words.h"

#define XXH_INLINE_ALL
#include <xxhash.h>

#define CRC_POLYNOMIAL 0xedb88320u  //  Of CRC-32, with the lowest bit first

uint32_t
stint_sum (stint_bytes_t payload)
{
    uint64_t sum = XXH3_64bits (payload.data, payload.size) & ((1u << STINT_SUM_BITS) - 1);
    return sum ? (uint32_t) sum : 1;
}

static void
s_crc_table (uint32_t table [256])
{
    for (uint32_t octet = 0; octet < 256; octet++) {
        uint32_t crc = octet;
        for (int bit = 0; bit < 8; bit++)
            crc = (crc >> 1) ^ (crc & 1 ? CRC_POLYNOMIAL : 0);
        table [octet] = crc;
    }
}

static uint32_t
s_crc_add (const uint32_t table [256], uint32_t crc, stint_bytes_t bytes)
{
    for (size_t at = 0; at < bytes.size; at++)
        crc = (crc >> 8) ^ table [(crc ^ bytes.data [at]) & 0xff];
    return crc;
}

uint32_t
stint_sum_children (const stint_bytes_t *payloads, size_t count)
{
    uint32_t table [256];
    s_crc_table (table);
    uint32_t crc = UINT32_MAX;
    stint_words_t prefix;
    for (size_t index = 0; index < count; index++) {
        prefix.size = 0;
        stint_words_number (&prefix, payloads [index].size);
        stint_words_add (&prefix, " ");
        crc = s_crc_add (table, crc, stint_bytes_of (prefix.text));
        crc = s_crc_add (table, crc, payloads [index]);
    }
    return ~crc;
}
