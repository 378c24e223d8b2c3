//  mark: what people have said about alerts and groups, and which alerts have begun
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/history/mark.h"

#include "broker/core/journal/word.h"

uint32_t
marks_find (const marks_t *self, const record_mark_t *record)
{
    for (uint32_t slot = 1; slot <= self->rows.used; slot++) {
        const mark_t *mark = &self->rows.pool [slot];
        if (mark->until && mark->kind == record->kind
            && word_check (slot, mark->alert, record->alert)
            && word_check (slot, mark->group, record->group))
            return slot;
    }
    return 0;
}

bool
marks_valid (const record_mark_t *record)
{
    return record->kind < MARK_KINDS && record->alert.size <= MARK_ALERT_MAX
           && record->by.size <= STINT_GROUP_MAX && group_note_valid (record->alert)
           && group_note_valid (record->by) && group_note_valid (record->text)
           && (record->group.size == 0 || stint_wire_name_valid (record->group));
}

uint32_t
marks_set (marks_t *self, const record_mark_t *record)
{
    uint32_t slot = marks_find (self, record);
    if (!slot) {
        slot = mark_pool_add (&self->rows);
        self->counts [record->kind]++;
    }
    mark_t *mark = &self->rows.pool [slot];
    mark->kind = (mark_kind_t) record->kind;
    mark->from = record->from;
    mark->until = record->until;
    word_copy (mark->alert, sizeof mark->alert, record->alert);
    word_copy (mark->group, sizeof mark->group, record->group);
    word_copy (mark->by, sizeof mark->by, record->by);
    word_copy (mark->text, sizeof mark->text, record->text);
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
marks_describe (const marks_t *self, uint32_t slot, record_mark_t *record)
{
    const mark_t *mark = &self->rows.pool [slot];
    record->kind = mark->kind;
    record->from = mark->from;
    record->until = mark->until;
    record->alert = stint_bytes_of (mark->alert);
    record->group = stint_bytes_of (mark->group);
    record->by = stint_bytes_of (mark->by);
    record->text = stint_bytes_of (mark->text);
}
