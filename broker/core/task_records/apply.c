//  task_records/apply: gives tasks their records, and deletes these
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/task_records/apply.h"

#include "broker/core/apply/apply_body.h"

static void
s_count (core_t *core, const task_t *task, int64_t bytes)
{
    core->task_records.bytes += (uint64_t) bytes;
    row_group (core, task->group)->ends.detail_bytes += (uint64_t) bytes;
}

//  Returns the live bytes that the payload of a done task adds to those of its metadata.

static uint32_t
s_payload_bytes (const task_t *task)
{
    uint32_t size = task->payload.size - task->meta;
    return size > 0 ? size + JOURNAL_OVERHEAD : 0;
}

static void
s_release_payload (core_t *core, task_t *task)
{
    if (task->meta > 0)
        body_keep_meta (core, task);
    else
        body_let_go (core, task->group, &task->payload);
}

//  Turns the payload into cold bytes. They are held first, because a block without live
//  bytes would leave the memory even if there is no disk.

static void
s_keep_payload (core_t *core, task_t *task)
{
    journal_place_t whole = task->payload;
    uint32_t bytes = s_payload_bytes (task);
    journal_hold_cold (core->journal, whole.block, bytes);
    s_count (core, task, bytes);
    s_release_payload (core, task);
    task->payload = whole;
}

static void
s_drop_payload (core_t *core, task_t *task)
{
    uint32_t bytes = s_payload_bytes (task);
    if (bytes == 0)
        return;
    journal_drop_cold (core->journal, task->payload.block, bytes);
    s_count (core, task, -(int64_t) bytes);
    task->payload.offset += task->payload.size - task->meta;
    task->payload.size = task->meta;
    if (task->meta == 0)
        task->payload = (journal_place_t){0};
}

static void
s_leave_function (core_t *core, const task_t *task)
{
    if (row_function (core, task))
        functions_leave (&core->functions, row_task_slot (core, task));
}

static const char *__attribute__ ((noinline))
s_keep_record (core_t *core, task_t *task, const record_t *record, stint_bytes_t packed)
{
    bool done = task->state == STINT_DONE;
    task_record_t own;
    if (!task_record_unpack (&own, packed) || (!done && task->state != STINT_CANCELLED))
        return "it has an invalid task record";
    journal_place_t place = record_place (record, packed);
    uint32_t ran_ms = own.ran_ms < UINT32_MAX ? (uint32_t) own.ran_ms : UINT32_MAX;
    *row_task_record (core, task) = (task_record_row_t){place.offset, place.size, ran_ms};
    journal_hold_cold (core->journal, place.block, place.size);
    s_count (core, task, place.size);
    if (own.function.size > 0)
        functions_join (&core->functions, row_task_slot (core, task), task, own.function);
    if (done && own.oversize == 0 && s_payload_bytes (task) > 0)
        s_keep_payload (core, task);
    else if (done)
        s_release_payload (core, task);
    return NULL;
}

const char *
apply_task_record (core_t *core, task_t *task, const record_t *record, stint_bytes_t packed)
{
    if (packed.size > 0)
        return s_keep_record (core, task, record, packed);
    if (task->state == STINT_DONE) {
        s_release_payload (core, task);
        s_leave_function (core, task);
    }
    return NULL;
}

void
apply_no_task_record (core_t *core, task_t *task)
{
    task_record_row_t *row = row_task_record (core, task);
    if (core->task_records.bytes == 0 || row->size == 0)
        return;
    journal_drop_cold (core->journal, task->result.block, row->size);
    s_count (core, task, -(int64_t) row->size);
    *row = (task_record_row_t){0};
    if (task->state == STINT_DONE) {
        s_drop_payload (core, task);
        s_leave_function (core, task);
    }
}

const char *
apply_task_records_gone (core_t *core, const record_task_records_gone_t *record)
{
    if (record->further >= TASK_RECORDS_STEP)
        return "it evicts more task records at once than a record may";
    for (uint64_t id = record->id; id <= record->id + record->further; id++)
        apply_no_task_record (core, row_task (core, tasks_find (&core->tasks, id)));
    return NULL;
}
