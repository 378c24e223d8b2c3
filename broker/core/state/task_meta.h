//  task_meta: reads the metadata of tasks from the journal
//  SPDX-License-Identifier: MPL-2.0

#ifndef BROKER_TASK_META_H
#define BROKER_TASK_META_H

#include "broker/core/state/state.h"

//  Returns bytes of the journal, or null bytes if they cannot be read now. They are read
//  and stay valid like those of task_meta.
stint_bytes_t task_bytes (const core_t *core, journal_place_t place);

//  Like task_bytes, for a place that has a block. `data` is null only if it cannot be read.
stint_bytes_t task_fetch (const core_t *core, journal_place_t place);

//  Returns the metadata of a task, a packed map, or no bytes if the task has none. Reads
//  the disk if the block is not in memory. Valid until the next call, and until the journal
//  changes.
stint_bytes_t task_meta (const core_t *core, const task_t *task);

//  Returns the location of the payload without the metadata.
static inline journal_place_t
task_payload (const task_t *self)
{
    return (journal_place_t){self->payload.block, self->payload.offset,
                             self->payload.size - self->meta};
}

//  Returns the location of the payload, also of the copy that a done task has in its recap.
static inline journal_place_t
task_input (const core_t *core, const task_t *task)
{
    return task->recap ? recaps_of (&core->recaps, task)->payload : task_payload (task);
}

//  Returns true when all brokers of the cluster can read the records of tasks with
//  metadata.
static inline bool
task_meta_may (const core_t *core)
{
    return core_may_write (core, RECORD_TIMETABLE_META);
}

//  Returns true if reading the metadata of a task needs no access to the disk.
bool task_meta_is_near (const core_t *core, const task_t *task);

#endif
