//  history/apply: the records of events, marks and periods
//  SPDX-License-Identifier: MPL-2.0

#ifndef HISTORY_APPLY_H
#define HISTORY_APPLY_H

#include "broker/core/apply/apply_table.h"

//  Return an error message for a record that the broker never writes, or null.
const char *apply_mark_check (const record_mark_t *record);
const char *apply_period_check (const record_period_t *record);

//  Apply the records. They have no effect on a core without a history.
const char *apply_event (core_t *core, const record_event_t *record);
const char *apply_mark (core_t *core, const record_mark_t *record);
const char *apply_period (core_t *core, const record_period_t *record);

//  Returns the time of the wall clock at a time of the core, as far as the journal knows
//  the clocks: a recovery gets the same result as the broker that wrote the journal.
int64_t apply_period_time (const core_t *core, int64_t now);

//  Prepares the recovery of a block that was sealed at this time. A block of a later period
//  begins that period, also if no record says so: an older version writes none.
void apply_period_block (core_t *core, int64_t sealed_at);

#endif
