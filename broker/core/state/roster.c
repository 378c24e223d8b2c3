//  roster: the workers that a restarted broker waits for
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/state/roster.h"

uint32_t
roster_find (const roster_t *self, uint64_t id)
{
    return roster_pool_find (&self->workers, id);
}

uint32_t
roster_ensure (roster_t *self, uint64_t id)
{
    uint32_t slot = roster_find (self, id);
    if (slot)
        return slot;
    return roster_pool_add (&self->workers, id);
}

void
roster_remove (roster_t *self, uint32_t slot)
{
    roster_back (self, slot);
    roster_kept_set (&self->kept, self->workers.pool, slot, false);
    roster_pool_remove (&self->workers, slot);
}

void
roster_await (roster_t *self, bool awaited)
{
    self->awaited = 0;
    for (uint32_t slot = 1; slot <= self->workers.used; slot++) {
        self->workers.pool [slot].awaited = awaited && self->workers.pool [slot].id != 0;
        self->awaited += self->workers.pool [slot].awaited;
    }
}

void
roster_back (roster_t *self, uint32_t slot)
{
    if (self->workers.pool [slot].awaited) {
        self->workers.pool [slot].awaited = false;
        self->awaited--;
    }
}

void
roster_describe (const roster_t *self, uint32_t slot, record_worker_t *record)
{
    record->id = self->workers.pool [slot].id;
}
