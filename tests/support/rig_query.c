//  rig_query: asks the core of a rig, and returns the answer for the functions of answer.h
//  SPDX-License-Identifier: MPL-2.0

#include "tests/support/rig_query.h"

#include <string.h>

stint_bytes_t
rig_query (rig_t *self, uint32_t session, const char *what, const char *letters,
           const uint64_t *numbers, const char *reason)
{
    rig_deaf (self);
    rig_begin (self, STP_QUERY);
    rig_number (self, 'r', 3);
    rig_text (self, 'o', what);
    for (size_t index = 0; letters [index]; index++)
        rig_number (self, letters [index], numbers [index]);
    if (reason)
        rig_text (self, 'm', reason);
    rig_send (self, session);
    const rig_said_t *said = rig_hear (self, session, STP_STATE);
    must (said, "no answer to %s", what);
    stint_bytes_t map = {(const uint8_t *) said->body, said->size};
    must (stint_pack_valid (map, 1000000), "the answer to %s is malformed", what);
    return map;
}
