//  query_history: answers the queries `events`, `lost`, `marks` and `rates`
//  SPDX-License-Identifier: MPL-2.0

#ifndef BROKER_QUERY_HISTORY_H
#define BROKER_QUERY_HISTORY_H

#include "state.h"

//  Writes the answer to one of these queries. Its group need not exist any more. Returns
//  false for any other query.
bool query_history (core_t *core, int64_t now, const stint_message_t *message);

#endif
