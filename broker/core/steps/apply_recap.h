//  steps/apply_recap: the recaps in records of tasks, and the record of their eviction
//  SPDX-License-Identifier: MPL-2.0

#ifndef STEPS_APPLY_RECAP_H
#define STEPS_APPLY_RECAP_H

#include "broker/core/apply/apply_table.h"

//  Replaces the recap of a task by one in a record, which may be empty. Returns null, or
//  an error message.
const char *apply_recap (core_t *core, task_t *task, const record_t *record,
                         stint_bytes_t packed);

//  Deletes the recap of a task that has one.
void apply_no_recap (core_t *core, task_t *task);

//  Deletes the recaps of all tasks that have succeeded up to the time of the record.
const char *apply_recaps_gone (core_t *core, const record_recaps_gone_t *record);

//  Deletes the recap of a task, or makes it bare if the task has received messages.
const char *apply_recap_gone (core_t *core, const record_recap_gone_t *record);

#endif
