//  stint_sum: a checksum that recognizes a repeated payload after the first was deleted
//  SPDX-License-Identifier: MPL-2.0

#ifndef STINT_SUM_H
#define STINT_SUM_H

#include "common/stint.h"

#define STINT_SUM_BITS 20  //  Another payload has the same sum once in a million cases

//  Returns a checksum: the lowest bits of the XXH3-64 hash of the bytes, or 1 if they are
//  0, because 0 stands for a missing checksum.
uint32_t stint_sum (stint_bytes_t payload);

#endif
