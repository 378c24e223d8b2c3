//  stint_sum: checksums that recognize repeated payloads
//  SPDX-License-Identifier: MPL-2.0

#ifndef STINT_SUM_H
#define STINT_SUM_H

#include "common/stint.h"

#define STINT_SUM_BITS 20  //  Another payload has the same sum once in a million cases

//  Returns a checksum: the lowest bits of the XXH3-64 hash of the bytes, or 1 if they are
//  0, because 0 stands for a missing checksum.
uint32_t stint_sum (stint_bytes_t payload);

//  Returns the checksum of the children of a step: the CRC-32, as in zlib, of all payloads,
//  each preceded by its size in decimal and a space.
uint32_t stint_sum_children (const stint_bytes_t *payloads, size_t count);

#endif
