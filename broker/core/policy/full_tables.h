//  full_tables: decides which tables the query `status` reports as full
//  SPDX-License-Identifier: MPL-2.0
//
//  A table is reported from a refusal until it has room again and has refused nothing for
//  FULL_TABLES_HOLD_MS. Entries that can be evicted count as room. The hold time keeps a
//  report steady while clients take each free entry at once, and while a table has room for
//  small requests only.

#ifndef BROKER_FULL_TABLES_H
#define BROKER_FULL_TABLES_H

#include "broker/core/policy/effects.h"
#include "broker/core/state/state.h"

#define FULL_TABLES_HOLD_MS 10000  //  Least time for which a refusal is reported

//  Notes that a table has refused a request.
void full_tables_note (core_t *core, int64_t now, stint_full_t table);

//  Does the same if a reply is one of the refusals in stint_full.h.
void full_tables_note_reply (core_t *core, int64_t now, const reply_t *reply);

//  Ends the reports that are over.
void full_tables_sweep (core_t *core, int64_t now);

//  Returns true for the table of keys, and for the memory while reserved keys take a
//  quarter of it.
bool full_tables_is_of_keys (const core_t *core, stint_full_t table);

//  Returns the slot of the group with the most reserved keys, and sets *count to their
//  number. Returns 0 if no key is reserved, or the asker may not see all of that group.
uint32_t full_tables_top_group (const core_t *core, const right_t *asker, uint64_t *count);

#endif
