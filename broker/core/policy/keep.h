//  keep: copies the live records of the oldest block forward, so that it can be trimmed
//  SPDX-License-Identifier: MPL-2.0

#ifndef BROKER_KEEP_H
#define BROKER_KEEP_H

#include "broker/core/state/state_limits.h"

//  Initializes the fields that the full record of a task shares with those of its end.
#define KEEP_TASK(core, task)                                                              \
    .id = (task)->id, .fence = (task)->fence, .group = (task)->group,                      \
    .batch = (task)->batch ? row_batch (core, (task)->batch)->id : 0,                      \
    .number = (task)->number | (uint64_t) (task)->sum << RECORD_SUM_AT, .at = (task)->at,  \
    .attempts = (task)->attempts, .failures = (task)->failures, .lost = (task)->lost

//  The tables whose rows have a record each: kind of the record, table, its list of the
//  rows from the oldest record to the newest, its rows, and the function that fills the
//  record.
#define KEEP_TABLES(ROW)                                                                   \
    ROW (GROUP, groups, kept, groups, groups_describe)                                     \
    ROW (KEPT_BATCH, batches, kept, batches, batches_describe)                             \
    ROW (KEPT_PRODUCER, producers, kept, producers, producers_describe)                    \
    ROW (WORKER, roster, kept, workers, roster_describe)                                   \
    ROW (RATE, groups.lanes, kept, buckets, lanes_describe_bucket)                         \
    ROW (TIMETABLE, timetable, kept, rows, timetable_describe)                             \
    ROW (LOCK, locks, kept, lockers, locks_describe)                                       \
    ROW (LOCK_VALUE, locks, values, locks, locks_describe_value)                           \
    ROW (ACCESS, access, kept, rows, access_describe)                                      \
    ROW (EVENT, history.events, kept, rows, events_describe)                               \
    ROW (MARK, history.marks, kept, rows, marks_describe)                                  \
    ROW (PERIOD, history.periods, kept, rows, periods_describe)

//  Writes the full records of groups, batches, schedules and other items that are not tasks
//  again, if their last full record lies in this block or an older one.
void keep_records (core_t *core, uint64_t number);

//  Writes the full records of tasks again if their payload or result lies in this block,
//  and likewise steps, reserved keys, and the descriptions and unread counts of groups.
//  `fetch` loads bytes of other blocks that are not in memory.
void keep_tasks (core_t *core, uint64_t number, stint_bytes_t block, core_fetch_fn *fetch,
                 void *argument);

#endif
