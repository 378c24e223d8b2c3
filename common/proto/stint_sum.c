//  stint_sum: a checksum that recognizes a repeated payload after the first was deleted
//  SPDX-License-Identifier: MPL-2.0

#include "common/proto/stint_sum.h"

#define XXH_INLINE_ALL
#include <xxhash.h>

uint32_t
stint_sum (stint_bytes_t payload)
{
    uint64_t sum = XXH3_64bits (payload.data, payload.size) & ((1u << STINT_SUM_BITS) - 1);
    return sum ? (uint32_t) sum : 1;
}
