//  steps/policy_import: creates tasks with the steps that they had at another broker
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/steps/policy_import.h"

#include "broker/core/apply/apply.h"
#include "broker/core/journal/record_items.h"
#include "broker/core/policy/memory_budget.h"
#include "broker/core/steps/apply.h"

#define ROW_GROWTH 64    //  Most bytes by which the record of a row exceeds the row
#define FOREIGN_FENCE 1  //  No attempt has this fence, nor a task without attempts
#define KEPT_SHARE 16    //  Part of the table that is left to tasks that have begun: 1/16

static const char s_invalid [] =
    "the steps of the task are damaged, or from a newer broker";

bool
step_import_takes (uint64_t kind)
{
    if (kind == STEP_ASKED || kind == STEP_CHILDREN || kind >= STEP_KINDS)
        return false;
    return step_is_own ((uint8_t) kind) || kind == STEP_MESSAGE || kind == STEP_TAKEN
           || kind == STEP_NOTE;
}

typedef struct {
    stint_reader_t reader;  //  The remaining rows
    int64_t shift_ms;       //  Converts their times to those of this broker
} s_rows_t;

static s_rows_t
s_open (const core_t *core, stint_bytes_t steps)
{
    s_rows_t rows = {.reader = stint_reader_of (steps)};
    int64_t ahead = stint_read_signed (&rows.reader);
    rows.reader.bad |= ahead > STEPS_NEVER / 2 || ahead < -STEPS_NEVER / 2;
    rows.shift_ms = rows.reader.bad ? 0 : ahead - core->timetable.ahead;
    return rows;
}

static int64_t
s_read_time (s_rows_t *rows)
{
    uint64_t time = stint_read_number (&rows->reader);
    if (time == 0 || time >= STEPS_NEVER / 2)
        return time == 0 ? 0 : STEPS_NEVER;
    int64_t shifted = (int64_t) time + rows->shift_ms;
    return shifted > 0 ? shifted : 1;
}

//  Reads the next row as a record without a task. Returns false at the end, and for an
//  invalid row, which makes the reader bad.

static bool
s_next (s_rows_t *rows, record_step_t *record)
{
    stint_reader_t *reader = &rows->reader;
    if (reader->bad || reader->at == reader->end)
        return false;
    uint32_t values = stint_read_array (reader);
    *record = RECORD (STEP, .fence = FOREIGN_FENCE);
    record->kind = stint_read_number (reader);
    record->note = record->kind == STEP_NOTE;
    record->number = stint_read_number (reader);
    record->use = stint_read_number (reader) > 0;
    record->at = s_read_time (rows);
    record->until = s_read_time (rows);
    record->sum = stint_read_number (reader);
    record->name = stint_read_bytes (reader);
    record->awaited = stint_read_bytes (reader);
    record->value = stint_read_bytes (reader);
    reader->bad = reader->bad || values != STEP_IMPORT_VALUES || record->number > INT32_MAX
                  || !step_import_takes (record->kind) || apply_step_check (record);
    return !reader->bad;
}

refusal_t
step_import_check (const core_t *core, const record_pushed_t *push, step_import_t *steps)
{
    size_t bytes = 0;
    for (uint32_t index = 0; index < push->item_count; index++) {
        if (push->tasks [index].steps.size == 0)
            continue;
        if (!core_may_write (core, RECORD_MANY_NEEDS))
            return REFUSAL (
                OLD_CLUSTER,
                "a broker of the cluster is too old to import steps; upgrade it first");
        bytes += push->tasks [index].steps.size;
        if (bytes > STEP_IMPORT_BYTES)
            return REFUSAL (PUSH_TOO_LARGE, "one push has more than 8 MiB of steps");
        s_rows_t rows = s_open (core, push->tasks [index].steps);
        uint32_t open = 0;
        for (record_step_t record; s_next (&rows, &record); steps->count++)
            open += step_is_open ((uint8_t) record.kind);
        if (rows.reader.bad)
            return REFUSAL (INVALID_VALUE, s_invalid);
        if (steps->count - open > STEPS_OF_TASK || open > 2 * STEPS_MESSAGES)
            return REFUSAL (PUSH_TOO_LARGE,
                            "one push has more steps or messages than a task may have");
    }
    steps->journal_bytes = bytes + (uint64_t) steps->count * ROW_GROWTH;
    return REFUSAL_NONE;
}

refusal_t
step_import_full (const core_t *core, const step_import_t *steps)
{
    const step_pool_t *table = &core->steps.steps;
    uint32_t room = table->capacity - table->count;
    if (steps->count > 0
        && !memory_budget_has_tasks (core, MEMORY_FOR_PUSH, steps->count, 0))
        return refusal_of_table (STINT_FULL_MEMORY);
    return steps->count > 0 && room < steps->count + table->capacity / KEPT_SHARE
               ? REFUSAL (FULL_STEPS, stint_full_row (STINT_FULL_STEPS)->early)
               : REFUSAL_NONE;
}

void
step_import_push (core_t *core, record_pushed_t *push, const step_import_t *steps)
{
    uint32_t count = push->item_count;
    journal_begin (core->journal, record_items_bound (push) + steps->journal_bytes
                                      + (size_t) 2 * RECORD_FIELDS_MAX);
    apply_now (core, &push->head);
    for (uint32_t index = 0; index < count; index++) {
        if (push->tasks [index].steps.size == 0)
            continue;
        s_rows_t rows = s_open (core, push->tasks [index].steps);
        for (record_step_t record; s_next (&rows, &record);) {
            record.id = push->id + index;
            if (record.note)  //  A client must not choose the owner of a task
                record.owner = push->terms.by;
            if (!steps_find_record (&core->steps, &record)
                && core_may_write (core, record_needs (&record.head)))
                apply_now (core, &record.head);
        }
    }
}
