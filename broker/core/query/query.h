//  query: writes the answers to QUERY
//  SPDX-License-Identifier: MPL-2.0

#ifndef BROKER_QUERY_H
#define BROKER_QUERY_H

#include "broker/core/state/state.h"

//  Writes the answer to a QUERY into core->state, in the format of PROTOCOL.md, section 8.
//  Returns null, or the error code: "unknown", "invalid". At most 1000 rows.
const char *query_answer (core_t *core, const right_t *asker, int64_t now,
                          const stint_message_t *message);

#endif
