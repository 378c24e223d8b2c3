//  history/query: answers the queries `events`, `lost`, `marks` and `rates`
//  SPDX-License-Identifier: MPL-2.0

#ifndef HISTORY_QUERY_H
#define HISTORY_QUERY_H

#include "broker/core/state/state.h"

//  Writes the answer to one of these queries. Its group need not exist any more. Returns
//  false for any other query.
bool query_history (core_t *core, const right_t *asker, int64_t now,
                    const stint_message_t *message);

#endif
