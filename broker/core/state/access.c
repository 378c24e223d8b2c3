//  access: the keys that all brokers of a cluster accept, and the public halves of others
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/state/access.h"

#include "broker/core/journal/word.h"
#include "common/containers/stint_memory.h"

void
access_clear (access_t *self)
{
    for (uint32_t slot = 1; slot <= self->rows.used; slot++)
        free (self->rows.pool [slot].text);
    access_pool_clear (&self->rows);
}

//  ---------------------------------------------------------------------------------
//  Searches

uint32_t
access_named (const access_t *self, stint_bytes_t name)
{
    for (uint32_t slot = 1; slot <= self->rows.used; slot++) {
        const access_row_t *row = &self->rows.pool [slot];
        if (row->name [0] && !row->revoked && word_is (name, row->name))
            return slot;
    }
    return 0;
}

uint32_t
access_find (const access_t *self, const uint8_t *half, bool revoked)
{
    for (uint32_t slot = 1; slot <= self->rows.used; slot++) {
        const access_row_t *row = &self->rows.pool [slot];
        if (row->name [0] && row->revoked == revoked
            && memcmp (row->halves [0], half, ACCESS_HALF) == 0)
            return slot;
    }
    return 0;
}

uint32_t
access_oldest (const access_t *self)
{
    uint32_t oldest = 0;
    for (uint32_t slot = 1; slot <= self->rows.used; slot++) {
        const access_row_t *row = &self->rows.pool [slot];
        if (row->revoked && (!oldest || row->revision < self->rows.pool [oldest].revision))
            oldest = slot;
    }
    return oldest;
}

//  ---------------------------------------------------------------------------------
//  Records

//  The name becomes that of a file, and broker.key is no key of a client.

static bool
s_is_name (stint_bytes_t name)
{
    return name.size <= RIGHT_NAME_MAX && stint_wire_name_valid (name)
           && !word_is (name, "broker");
}

const char *
access_check (const record_access_t *record)
{
    size_t halves = record->halves.size / ACCESS_HALF;
    bool valid = record->state == ACCESS_VALID;
    if (record->state >= ACCESS_STATES || !s_is_name (record->name) || record->at < 0
        || record->at > ACCESS_TIME_MAX || record->halves.size % ACCESS_HALF != 0
        || halves < 1 || halves > (valid ? 2 : 1) || (record->text.size > 0) != valid
        || record->text.size > ACCESS_TEXT_MAX)
        return "it has an invalid key of a client";
    return NULL;
}

access_verdict_t
access_judge (const access_t *self, const record_access_t *record)
{
    const uint8_t *half = record->halves.data;
    bool revoked = access_find (self, half, true) > 0;
    if (record->state != ACCESS_VALID)
        return revoked && !access_find (self, half, false) ? ACCESS_SAME : ACCESS_NEWER;
    if (revoked)
        return ACCESS_REFUSED;
    uint32_t slot = access_named (self, record->name);
    if (!slot)
        return ACCESS_NEWER;
    const access_row_t *row = &self->rows.pool [slot];
    if (row->size == record->text.size
        && memcmp (row->text, record->text.data, row->size) == 0)
        return ACCESS_SAME;
    return record->at > row->changed ? ACCESS_NEWER : ACCESS_OLDER;
}

int64_t
access_time (int64_t clock, int64_t before)
{
    return clock > before ? clock : before + 1;
}

bool
access_withdrawn (const access_t *self, uint32_t slot, const uint8_t *half)
{
    const access_row_t *row = &self->rows.pool [slot];
    return (memcmp (row->halves [0], half, ACCESS_HALF) == 0
            || memcmp (row->halves [1], half, ACCESS_HALF) == 0)
           && !access_find (self, half, true);
}

//  Returns the slot of the row that a record changes, or 0. Two keys may have one half, if
//  the file of a key was copied: then each of them has to be revoked.

static uint32_t
s_subject (const access_t *self, const record_access_t *record)
{
    if (record->state == ACCESS_VALID)
        return access_named (self, record->name);
    uint32_t slot = access_find (self, record->halves.data, false);
    return slot ? slot : access_find (self, record->halves.data, true);
}

static uint32_t
s_add (access_t *self)
{
    if (!self->rows.pool)
        access_pool_init (&self->rows, ACCESS_MAX);
    uint32_t slot = access_pool_add (&self->rows);
    return slot;
}

uint32_t
access_set (access_t *self, const record_access_t *record)
{
    bool valid = record->state == ACCESS_VALID;
    uint32_t slot = s_subject (self, record);
    if (record->revision > self->revision)
        self->revision = record->revision;
    if (record->state == ACCESS_FORGOTTEN)
        return slot;
    if (!slot)
        slot = s_add (self);
    access_row_t *row = &self->rows.pool [slot];
    free (row->text);
    row->size = (uint32_t) record->text.size;
    row->text = valid ? stint_make (row->size, 1) : NULL;
    if (valid)
        memcpy (row->text, record->text.data, row->size);
    word_copy (row->name, sizeof row->name, record->name);
    memset (row->halves, 0, sizeof row->halves);
    memcpy (row->halves, record->halves.data, record->halves.size);
    row->revoked = !valid;
    row->changed = record->at;
    row->revision = record->revision;
    return slot;
}

void
access_remove (access_t *self, uint32_t slot)
{
    access_kept_set (&self->kept, self->rows.pool, slot, false);
    free (self->rows.pool [slot].text);
    access_pool_remove (&self->rows, slot);
}

void
access_describe (const access_t *self, uint32_t slot, record_access_t *record)
{
    static const uint8_t none [ACCESS_HALF];
    const access_row_t *row = &self->rows.pool [slot];
    size_t halves = memcmp (row->halves [1], none, ACCESS_HALF) == 0 ? 1 : 2;
    *record = RECORD (ACCESS, .name = stint_bytes_of (row->name));
    record->state = row->revoked ? ACCESS_REVOKED : ACCESS_VALID;
    record->at = row->changed;
    record->revision = row->revision;
    record->halves = (stint_bytes_t){row->halves [0], halves * ACCESS_HALF};
    record->text = (stint_bytes_t){row->text, row->size};
}
