//  mark: what people have said about alerts and groups, and which alerts have begun
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/history/mark.h"

#include "broker/core/journal/word.h"

uint32_t
marks_find (const marks_t *self, const record_t *record)
{
    for (uint32_t slot = 1; slot <= self->rows.used; slot++) {
        const mark_t *mark = &self->rows.pool [slot];
        if (mark->until && mark->kind == record->state
            && word_check (slot, mark->alert, record->name)
            && word_check (slot, mark->group, record->payload))
            return slot;
    }
    return 0;
}

bool
marks_valid (const record_t *record)
{
    return record->state < MARK_KINDS && record->name.size <= MARK_ALERT_MAX
           && record->by.size <= STINT_GROUP_MAX && group_note_valid (record->name)
           && group_note_valid (record->by) && group_note_valid (record->result)
           && (record->payload.size == 0 || stint_wire_name_valid (record->payload));
}

uint32_t
marks_set (marks_t *self, const record_t *record)
{
    uint32_t slot = marks_find (self, record);
    if (!slot) {
        slot = mark_pool_add (&self->rows);
        self->counts [record->state]++;
    }
    mark_t *mark = &self->rows.pool [slot];
    mark->kind = (mark_kind_t) record->state;
    mark->from = record->at;
    mark->until = record->until;
    word_copy (mark->alert, sizeof mark->alert, record->name);
    word_copy (mark->group, sizeof mark->group, record->payload);
    word_copy (mark->by, sizeof mark->by, record->by);
    word_copy (mark->text, sizeof mark->text, record->result);
    return slot;
}

void
marks_remove (marks_t *self, uint32_t slot)
{
    self->counts [self->rows.pool [slot].kind]--;
    mark_kept_remove (&self->kept, self->rows.pool, slot);
    mark_pool_remove (&self->rows, slot);
}

void
marks_describe (const marks_t *self, uint32_t slot, record_t *record)
{
    const mark_t *mark = &self->rows.pool [slot];
    record->state = mark->kind;
    record->at = mark->from;
    record->until = mark->until;
    record->name = stint_bytes_of (mark->alert);
    record->payload = stint_bytes_of (mark->group);
    record->by = stint_bytes_of (mark->by);
    record->result = stint_bytes_of (mark->text);
}
