//  account: unfinished tasks and bytes that each API key has pushed
//  SPDX-License-Identifier: MPL-2.0
//
//  An account counts the unfinished tasks and the reserved keys of one API key. It exists
//  while the broker holds tasks or reserved keys of this API key. A task refers to the
//  account of its API key through its terms: see kind.h.

#ifndef BROKER_ACCOUNT_H
#define BROKER_ACCOUNT_H

#include "broker/core/journal/terms.h"
#include "common/containers/stint_table.h"

//  Entries that cannot be evicted, as last counted: see quota_left.h.

typedef struct {
    uint32_t batches;  //  Batches
    uint32_t results;  //  Their ended tasks
} account_pinned_t;

typedef struct {
    uint64_t hash;                   //  Hash of the name; 0 when the slot is free
    char name [TERMS_TEXT_MAX + 1];  //  Name of the key
    uint32_t uses;                   //  Kinds and reserved keys that refer to the account
    uint32_t reserved;               //  Reserved keys and tokens
    uint64_t tasks;                  //  Unfinished tasks
    uint64_t bytes;                  //  Bytes of their payloads, metadata and steps
    account_pinned_t pinned;         //  Entries of the key's batches
} account_t;

STINT_GROWING_TABLE_DEFINE (account_pool, account_t, hash, stint_index_mix);

typedef struct {
    account_pool_t rows;      //  All accounts
    uint64_t salt;            //  Salt of the hashes
    account_pinned_t pinned;  //  Entries of all batches, with an owner or not
} accounts_t;

//  Reserves address space for the accounts of `kinds` kinds, and as many that only have
//  reserved keys. Memory is used only as accounts are created.
void accounts_init (accounts_t *self, uint32_t kinds, uint64_t salt);

//  Returns the slot of the account with a name, or 0.
uint32_t accounts_find (const accounts_t *self, stint_bytes_t name);

//  accounts_open returns the account with a name, and creates the account if necessary; 0
//  for an empty name. The account is deleted when accounts_close was called as often as
//  accounts_open.
uint32_t accounts_open (accounts_t *self, stint_bytes_t name);
void accounts_close (accounts_t *self, uint32_t slot);

//  Open and close an account likewise, for a reserved key. accounts_reserve returns 0 if
//  the table has no room for the account.
uint32_t accounts_reserve (accounts_t *self, stint_bytes_t name);
void accounts_release (accounts_t *self, uint32_t slot);

#endif
