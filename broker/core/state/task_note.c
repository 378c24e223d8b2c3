//  task_note: the last progress reports of running attempts
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/state/task_note.h"

#include <string.h>

static uint32_t
s_find (const task_notes_t *self, uint64_t id)
{
    if (self->notes.count == 0)
        return 0;
    return task_note_pool_find (&self->notes, id);
}

static void
s_remove (task_notes_t *self, uint32_t slot)
{
    task_note_list_remove (&self->by_time, self->notes.pool, slot);
    task_note_pool_remove (&self->notes, slot);
}

static uint32_t
s_add (task_notes_t *self, uint64_t id)
{
    if (self->notes.count == self->notes.capacity)
        s_remove (self, self->by_time.head);
    return task_note_pool_add (&self->notes, id);
}

void
task_notes_put (task_notes_t *self, int64_t now, const stint_item_t *said)
{
    assert (said->number <= STINT_NOTE_DONE && said->body.size <= STINT_NOTE_MAX);
    if (self->notes.capacity == 0)
        return;
    uint32_t slot = s_find (self, said->id);
    if (!slot)
        slot = s_add (self, said->id);
    task_note_list_renew (&self->by_time, self->notes.pool, slot);
    task_note_t *note = &self->notes.pool [slot];
    note->fence = said->fence;
    note->at = now - (int64_t) said->delay;
    note->done = (uint16_t) said->number;
    note->size = (uint8_t) said->body.size;
    if (said->body.size > 0)
        memcpy (note->text, said->body.data, said->body.size);
}

const task_note_t *
task_notes_find (const task_notes_t *self, uint64_t id)
{
    uint32_t slot = s_find (self, id);
    return slot ? &self->notes.pool [slot] : NULL;
}

void
task_notes_forget (task_notes_t *self, uint64_t id)
{
    uint32_t slot = self->notes.count > 0 ? s_find (self, id) : 0;
    if (slot)
        s_remove (self, slot);
}
