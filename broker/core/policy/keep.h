//  keep: copies the live records of the oldest block forward, so that it can be trimmed
//  SPDX-License-Identifier: MPL-2.0

#ifndef BROKER_KEEP_H
#define BROKER_KEEP_H

#include "broker/core/state/state_limits.h"

//  Writes the full state of a task into a record, except for its payload and result.
void keep_describe (const core_t *core, uint32_t task, record_t *record);

//  The tables whose rows have a record each: kind of the record, table, its list of the
//  rows from the oldest record to the newest, its rows, and the function that fills the
//  record.
#define KEEP_TABLES(ROW)                                                                   \
    ROW (RECORD_GROUP, groups, kept, groups, groups_describe)                              \
    ROW (RECORD_KEPT_BATCH, batches, kept, batches, batches_describe)                      \
    ROW (RECORD_KEPT_PRODUCER, producers, kept, producers, producers_describe)             \
    ROW (RECORD_WORKER, roster, kept, workers, roster_describe)                            \
    ROW (RECORD_RATE, groups.lanes, kept, buckets, lanes_describe_bucket)                  \
    ROW (RECORD_TIMETABLE, timetable, kept, rows, timetable_describe)                      \
    ROW (RECORD_LOCK, locks, kept, lockers, locks_describe)                                \
    ROW (RECORD_LOCK_VALUE, locks, values, locks, locks_describe_value)                    \
    ROW (RECORD_ACCESS, access, kept, rows, access_describe)                               \
    ROW (RECORD_EVENT, history.events, kept, rows, events_describe)                        \
    ROW (RECORD_MARK, history.marks, kept, rows, marks_describe)                           \
    ROW (RECORD_PERIOD, history.periods, kept, rows, periods_describe)

//  Writes the full records of groups, batches, schedules and other items that are not tasks
//  again, if their last full record lies in this block or an older one.
void keep_records (core_t *core, uint64_t number);

//  Writes the full records of tasks again if their payload or result lies in this block,
//  and likewise steps, reserved keys and the descriptions of groups.
//  `fetch` loads bytes of other blocks that are not in memory.
void keep_tasks (core_t *core, uint64_t number, stint_bytes_t block, core_fetch_fn *fetch,
                 void *argument);

#endif
