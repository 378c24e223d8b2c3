//  stint_little: 64-bit numbers in files, with their least significant octet first
//  SPDX-License-Identifier: MPL-2.0

#ifndef STINT_LITTLE_H
#define STINT_LITTLE_H

#include <stddef.h>
#include <stdint.h>

//  Writes a number as eight octets.

static inline void
stint_little_put (uint8_t *at, uint64_t value)
{
    for (size_t index = 0; index < 8; index++)
        at [index] = (uint8_t) (value >> (8 * index));
}

//  Returns the number in eight octets.

static inline uint64_t
stint_little_get (const uint8_t *at)
{
    uint64_t value = 0;
    for (size_t index = 8; index > 0; index--)
        value = value << 8 | at [index - 1];
    return value;
}

#endif
