//  event: the table of events: what has happened to workers, groups and the broker
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/history/event.h"

#include "broker/core/journal/word.h"
#include "common/containers/stint_memory.h"

#define CLASSES 128  //  Series are counted in so many classes, by their hash

void
events_init (events_t *self, uint32_t capacity)
{
    event_pool_init (&self->rows, capacity);
    self->order = stint_make ((size_t) capacity + 1, sizeof *self->order);
}

void
events_clear (events_t *self)
{
    event_pool_clear (&self->rows);
    free (self->order);
}

uint32_t
events_below (const events_t *self, uint64_t number)
{
    uint32_t low = 0, high = self->rows.count;
    while (low < high) {
        uint32_t middle = (low + high) / 2;
        if (events_at (self, middle)->number < number)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

uint32_t
events_find (const events_t *self, uint64_t number)
{
    uint32_t place = events_below (self, number);
    bool found = place < self->rows.count && events_at (self, place)->number == number;
    return found ? self->order [place] : 0;
}

const char *
events_check (const record_event_t *record)
{
    if (record->kind >= EVENT_KIND_COUNT || record->replaces == record->number)
        return "it has an impossible event";
    if (record->groups.size > EVENT_GROUPS_MAX || record->name.size > STINT_GROUP_MAX
        || record->by.size > STINT_GROUP_MAX || !group_note_valid (record->groups)
        || !group_note_valid (record->name) || !group_note_valid (record->by)
        || !group_note_valid (record->text))
        return "it has an event with a text that is not valid";
    return NULL;
}

uint32_t
events_set (events_t *self, const record_event_t *record)
{
    uint32_t slot = events_find (self, record->number);
    if (!slot) {
        uint32_t place = events_below (self, record->number);
        memmove (&self->order [place + 1], &self->order [place],
                 (self->rows.count - place) * sizeof *self->order);
        slot = self->order [place] = event_pool_add (&self->rows);
    }
    event_t *event = &self->rows.pool [slot];
    event->number = record->number;
    event->series = record->series;
    event->kind = (event_kind_t) record->kind;
    event->at = record->at;
    event->stored = (event_sum_t){record->count, record->lost, record->last};
    if (event->sum.count <= event->stored.count)
        event->sum = event->stored;
    event->worker = record->worker;
    event->task = record->task;
    word_copy (event->groups, sizeof event->groups, record->groups);
    word_copy (event->name, sizeof event->name, record->name);
    word_copy (event->by, sizeof event->by, record->by);
    word_copy (event->text, sizeof event->text, record->text);
    return slot;
}

void
events_remove (events_t *self, uint32_t slot)
{
    uint32_t place = events_below (self, self->rows.pool [slot].number);
    memmove (&self->order [place], &self->order [place + 1],
             (self->rows.count - place - 1) * sizeof *self->order);
    event_kept_remove (&self->kept, self->rows.pool, slot);
    event_pool_remove (&self->rows, slot);
}

void
events_describe (const events_t *self, uint32_t slot, record_event_t *record)
{
    const event_t *event = &self->rows.pool [slot];
    record->number = event->number;
    record->series = event->series;
    record->kind = event->kind;
    record->at = event->at;
    record->last = event->stored.last;
    record->count = event->stored.count;
    record->lost = event->stored.lost;
    record->worker = event->worker;
    record->task = event->task;
    record->groups = stint_bytes_of (event->groups);
    record->name = stint_bytes_of (event->name);
    record->by = stint_bytes_of (event->by);
    record->text = stint_bytes_of (event->text);
}

const event_t *
events_commonest (const events_t *self)
{
    uint32_t kinds [EVENT_KIND_COUNT] = {0}, classes [CLASSES] = {0};
    event_kind_t kind = events_at (self, 0)->kind;
    for (uint32_t place = 0; place < self->rows.count; place++) {
        event_kind_t own = events_at (self, place)->kind;
        kind = ++kinds [own] > kinds [kind] ? own : kind;
    }
    //  Of classes that are equally large, the one with the oldest event is chosen
    const event_t *found = NULL;
    uint32_t most = 0;
    for (uint32_t place = self->rows.count; place-- > 0;) {
        const event_t *event = events_at (self, place);
        if (event->kind == kind && ++classes [event->series % CLASSES] >= most) {
            most = classes [event->series % CLASSES];
            found = event;
        }
    }
    return found;
}
