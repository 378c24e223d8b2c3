//  apply_body: locations of the payloads and results of tasks in the journal
//  SPDX-License-Identifier: MPL-2.0
//
//  The payload of a task lies in the task's record, or in a RECORD_BODY before it when that
//  record would be too large for a block. A crash between RECORD_BODY and the record of the
//  task leaves payloads without a task, which are trimmed with their block. A recovery may
//  find the record of a task without its payload: in this case the task has ended since, or
//  a later record has the full task.
//
//  The metadata of a task (stint_meta.h) lies directly behind its payload, in a
//  RECORD_BODY_META, whatever the size of both. The location of the payload in the table
//  then covers both, and 12 bits of the task say how many bytes are metadata. So a task
//  needs no more memory with metadata, and a task without pays nothing. The metadata is no
//  term, because terms are stored once for all tasks that share them, and a traceparent
//  differs in each task. It is kept as long as the task, also after a success that
//  releases the payload.

#ifndef BROKER_APPLY_BODY_H
#define BROKER_APPLY_BODY_H

#include "broker/core/state/state.h"
#include "common/proto/stint_title.h"

//  body_keep makes the bytes at `kept` the payload or result of a task, and replaces the
//  previous payload or result. body_let_go releases these bytes.
void body_keep (core_t *core, uint32_t group, journal_place_t *place, journal_place_t kept);
void body_let_go (core_t *core, uint32_t group, journal_place_t *place);

//  Gives a task the payload in a record, and the function that it calls.
static inline void
body_keep_payload (core_t *core, task_t *task, const record_t *record,
                   stint_bytes_t payload)
{
    body_keep (core, task->group, &task->payload, record_place (record, payload));
    if (stint_title_may_call (payload))
        functions_join (&core->functions, row_task_slot (core, task), task,
                        stint_title_function (payload));
}

//  Begins or ends to count the payload of a task as that of an unfinished task.
static inline void
body_count_unfinished (core_t *core, const task_t *task, bool more)
{
    if (!task->payload.block)
        return;
    journal_count_unfinished (core->journal, task->payload.block, more);
    uint64_t bytes = more ? task->payload.size : -(uint64_t) task->payload.size;
    row_group (core, task->group)->unfinished_bytes += bytes;
    core->store.unfinished += more ? bytes + JOURNAL_OVERHEAD : bytes - JOURNAL_OVERHEAD;
}

//  Remembers the payload of a RECORD_BODY for the next record. Returns null, or an error
//  message.
const char *body_note (core_t *core, const record_body_t *record);

//  Gives a task the payload that body_note remembered for it. Returns its checksum.
uint32_t body_take (core_t *core, task_t *task);

//  Releases the payload of a task with metadata, but not the metadata.
void body_keep_meta (core_t *core, task_t *task);

//  Gives a recovered task the payload and the metadata of its full record.
void body_restore (core_t *core, task_t *task, const record_kept_task_t *record);

//  Returns an error message when a task that may run has no payload; otherwise null.
const char *body_missing (const core_t *core);

//  Note the location of the last full record of a group, batch, schedule or other item that
//  is not a task, or that this record is no longer needed.
void apply_keep_record (core_t *core, const record_t *record, journal_place_t *kept);
void apply_drop_record (core_t *core, journal_place_t *kept);

#endif
