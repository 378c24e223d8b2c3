//  account: unfinished tasks and bytes that each API key has pushed
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/state/account.h"

#include "broker/core/journal/word.h"

#include <string.h>

void
accounts_init (accounts_t *self, uint32_t kinds, uint64_t salt)
{
    account_pool_init (&self->rows, 2 * kinds, salt);
    self->salt = salt;
}

uint32_t
accounts_find (const accounts_t *self, stint_bytes_t name)
{
    return account_pool_find (&self->rows, word_key (self->salt, 0, name));
}

uint32_t
accounts_open (accounts_t *self, stint_bytes_t name)
{
    if (name.size == 0)
        return 0;
    uint32_t slot = accounts_find (self, name);
    if (!slot) {
        slot = account_pool_add (&self->rows, word_key (self->salt, 0, name));
        memcpy (self->rows.pool [slot].name, name.data, name.size);
    }
    self->rows.pool [slot].uses++;
    return slot;
}

void
accounts_close (accounts_t *self, uint32_t slot)
{
    if (!slot || --self->rows.pool [slot].uses > 0)
        return;
    assert (self->rows.pool [slot].tasks == 0);
    account_pool_remove (&self->rows, slot);
}

uint32_t
accounts_reserve (accounts_t *self, stint_bytes_t name)
{
    if (name.size == 0
        || (self->rows.count >= self->rows.capacity / 2 && !accounts_find (self, name)))
        return 0;
    uint32_t slot = accounts_open (self, name);
    self->rows.pool [slot].reserved++;
    return slot;
}

void
accounts_release (accounts_t *self, uint32_t slot)
{
    if (slot)
        self->rows.pool [slot].reserved--;
    accounts_close (self, slot);
}
