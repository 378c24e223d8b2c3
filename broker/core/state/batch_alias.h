//  batch_alias: the number by which clients name a batch since a restore
//  SPDX-License-Identifier: MPL-2.0
//
//  A client that collected a batch before a restore may have received outcomes that the
//  backup does not have. If it acknowledged them now, the broker would delete others in
//  their places, which no client has received. The broker therefore gives the batch another
//  number, its alias, to the first client that opens the batch after the restore. COLLECT
//  takes only this one. All other commands take both numbers.

#ifndef BROKER_BATCH_ALIAS_H
#define BROKER_BATCH_ALIAS_H

#include "broker/core/state/batch.h"

//  Sets the alias of a batch; 0 removes it.
void batch_alias_set (batches_t *self, uint32_t slot, uint64_t alias);

//  Returns the slot of a batch by a number that a client may have for it; 0: no such batch.
uint32_t batch_alias_find (const batches_t *self, uint64_t number);

//  Returns the number that a client gets when it opens the batch.
static inline uint64_t
batch_alias (const batch_t *self)
{
    return self->alias ? self->alias : self->id;
}

#endif
