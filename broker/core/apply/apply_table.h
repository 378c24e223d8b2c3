//  apply_table: the records of groups, batches, producers and workers
//  SPDX-License-Identifier: MPL-2.0

#ifndef BROKER_APPLY_TABLE_H
#define BROKER_APPLY_TABLE_H

#include "broker/core/apply/apply.h"

//  Applies a record. Returns null, or an error message.
typedef const char *(apply_fn) (core_t *core, const record_t *record);

//  Applies a record that is not about tasks.
apply_fn apply_to_table;

//  The functions for records of schedules are in schedules/apply.c. apply_timetable_check
//  returns an error message for a record that the broker never writes. The other functions
//  apply the full record of a schedule, its removal, and a run without the task that the
//  run pushes.
const char *apply_timetable_check (const core_t *core, const record_t *record);
apply_fn apply_timetable, apply_timetable_gone, apply_timetable_run;

//  The functions for records of lock holders and lock values are in locks/apply.c.
const char *apply_lock_check (const core_t *core, const record_t *record);
apply_fn apply_lock, apply_lock_gone, apply_lock_value;

//  Returns true when a push comes from a new producer and the table of producers is full.
bool apply_producer_full (const core_t *core, const record_t *record);

//  Applies the record of a push that created no task, because a task with its unique key
//  existed.
apply_fn apply_found;

//  Adds a push of `count` tasks to the last pushes of its producer. Creates the producer if
//  necessary; the table must have room.
void apply_producer_pushed (core_t *core, const record_t *record, uint32_t count);

#endif
