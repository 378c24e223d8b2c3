//  steps/apply_recap: the recaps in records of tasks, and the record of their eviction
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/steps/apply_recap.h"

void
apply_no_recap (core_t *core, task_t *task)
{
    recaps_t *recaps = &core->recaps;
    uint32_t slot = recap_pool_find (&recaps->rows, task->id);
    journal_drop (core->journal, recaps->rows.pool [slot].place);
    recaps->bytes -= recaps->rows.pool [slot].place.size;
    recap_ages_remove (&recaps->ages, recaps->rows.pool, slot);
    recap_pool_remove (&recaps->rows, slot);
    task->recap = false;
}

const char *
apply_recap (core_t *core, task_t *task, const record_t *record, stint_bytes_t packed)
{
    if (task->recap)
        apply_no_recap (core, task);
    if (packed.size == 0)
        return NULL;
    stint_reader_t reader = stint_reader_of (packed);
    int64_t at = stint_read_signed (&reader);
    uint64_t last = stint_read_number (&reader);
    stint_bytes_t payload = stint_read_bytes (&reader);
    if (reader.bad || at < 0 || at > STEPS_NEVER || task->state != STINT_DONE)
        return "it has an invalid history of a task";

    recaps_t *recaps = &core->recaps;
    uint32_t slot = recap_pool_add (&recaps->rows, task->id);
    recap_t *recap = &recaps->rows.pool [slot];
    recap->at = at;
    recap->last = (uint32_t) last;
    recap->place = record_place (record, packed);
    recap->payload = record_place (record, payload);
    recap_ages_push (&recaps->ages, recaps->rows.pool, slot);
    journal_hold (core->journal, recap->place);
    recaps->bytes += recap->place.size;
    task->recap = true;
    return NULL;
}

const char *
apply_recaps_gone (core_t *core, const record_recaps_gone_t *record)
{
    const recaps_t *recaps = &core->recaps;
    while (recaps->ages.count > 0) {
        const recap_t *oldest = &recaps->rows.pool [recaps->ages.slots [0]];
        if (oldest->at > record->at)
            break;
        apply_no_recap (core, row_task (core, tasks_find (&core->tasks, oldest->id)));
    }
    return NULL;
}
