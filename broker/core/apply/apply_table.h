//  apply_table: the records of groups, batches, producers and workers
//  SPDX-License-Identifier: MPL-2.0

#ifndef BROKER_APPLY_TABLE_H
#define BROKER_APPLY_TABLE_H

#include "broker/core/apply/apply.h"

//  A case of a switch over the kind of `record`, which passes it to a function for its
//  struct. The functions that apply a record return null, or an error message.
#define APPLY_CASE(NAME, function)                                                         \
    case RECORD_##NAME:                                                                    \
        return function (core, RECORD_AS (NAME, record))

//  Applies a record that is not about tasks.
const char *apply_to_table (core_t *core, const record_t *record);

//  The functions for records of schedules are in schedules/apply.c. The checks return an
//  error message for a record that the broker never writes. The other functions apply the
//  full record of a schedule, its removal, and a run without the task that the run pushes.
const char *apply_timetable_check (const record_timetable_t *record);
const char *apply_timetable_run_check (const core_t *core,
                                       const record_timetable_run_t *record);
const char *apply_timetable (core_t *core, const record_timetable_t *record);
const char *apply_timetable_gone (core_t *core, const record_timetable_gone_t *record);
const char *apply_timetable_run (core_t *core, const record_timetable_run_t *record);

//  The functions for records of lock holders and lock values are in locks/apply.c.
const char *apply_lock_check (const core_t *core, const record_lock_t *record);
const char *apply_lock_gone_check (const core_t *core, const record_lock_gone_t *record);
const char *apply_lock_value_check (const core_t *core, const record_lock_value_t *record);
const char *apply_lock (core_t *core, const record_lock_t *record);
const char *apply_lock_gone (core_t *core, const record_lock_gone_t *record);
const char *apply_lock_value (core_t *core, const record_lock_value_t *record);

//  Returns true when a push comes from a new producer and the table of producers is full.
bool apply_producer_full (const core_t *core, uint64_t producer);

//  Applies the record of a push that created no task, because a task with its unique key
//  existed.
const char *apply_found (core_t *core, const record_pushed_t *record);

//  Adds a push of `count` tasks to the last pushes of its producer. Creates the producer if
//  necessary; the table must have room.
void apply_producer_pushed (core_t *core, const record_pushed_t *record, uint32_t count);

#endif
