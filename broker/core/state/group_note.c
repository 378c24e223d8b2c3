//  group_note: who paused or drained a group or a batch, when, and why
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/state/group_note.h"

#include "broker/core/journal/word.h"
#include "common/text/stint_text.h"

bool
group_note_valid (stint_bytes_t text)
{
    if (text.size > GROUP_REASON_MAX)
        return false;
    while (text.size > 0) {
        uint32_t code;
        size_t size = stint_text_take (text, &code);
        if (code == STINT_TEXT_BROKEN || stint_text_controls (code))
            return false;
        text.data += size;
        text.size -= size;
    }
    return true;
}

bool
group_note_setting (size_t index)
{
    return index == offsetof (record_settings_t, paused) / sizeof (uint64_t)
           || index == offsetof (record_settings_t, draining) / sizeof (uint64_t);
}

void
group_note_set (group_note_t *self, int64_t at, stint_bytes_t by, stint_bytes_t reason)
{
    self->at = at;
    word_copy (self->by, sizeof self->by, by);
    word_copy (self->reason, sizeof self->reason, reason);
}

void
group_note_describe (const group_note_t *self, record_group_t *record)
{
    record->stopped_at = self->at;
    record->by = stint_bytes_of (self->by);
    record->reason = stint_bytes_of (self->reason);
}
