//  rig_query: asks the core of a rig, and returns the answer for the functions of answer.h
//  SPDX-License-Identifier: MPL-2.0

#ifndef RIG_QUERY_H
#define RIG_QUERY_H

#include "tests/support/core_fixture.h"

//  Sends a QUERY with a number for each of the `letters`, and `reason` as m unless it is
//  null. Returns the map in the answer, which is valid until the next call. Discards all
//  other replies.
stint_bytes_t rig_query (rig_t *self, uint32_t session, const char *what,
                         const char *letters, const uint64_t *numbers, const char *reason);

#endif
