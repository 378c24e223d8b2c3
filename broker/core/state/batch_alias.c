//  batch_alias: the number by which clients name a batch since a restore
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/state/batch_alias.h"

STINT_INDEX_DEFINE (s_aliases, batch_t, alias, stint_index_next);

void
batch_alias_set (batches_t *self, uint32_t slot, uint64_t alias)
{
    batch_t *pool = self->batches.pool;
    if (pool [slot].alias == alias)
        return;
    if (pool [slot].alias)
        s_aliases_drop (&self->aliases, pool, slot);
    pool [slot].alias = alias;
    if (alias)
        s_aliases_put (&self->aliases, pool, slot);
    if (alias >= self->next_id)
        self->next_id = alias + 1;
}

uint32_t
batch_alias_find (const batches_t *self, uint64_t number)
{
    uint32_t slot =
        number ? s_aliases_find (&self->aliases, self->batches.pool, number) : 0;
    return slot ? slot : batches_find (self, number);
}
