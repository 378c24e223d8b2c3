//  reserved_key: unique keys and tokens that the broker remembers for a time
//  SPDX-License-Identifier: MPL-2.0
//
//  After the end of a task, its unique key may stay reserved for the time that the task
//  asked for. A reservation has a record of its own, so it remains when the task is
//  deleted. There may be many millions, so memory has only a 63-bit hash of each text. The
//  text, and the terms of a token (token.h), are read from the record when they are needed.

#ifndef BROKER_RESERVED_KEY_H
#define BROKER_RESERVED_KEY_H

#include "broker/core/journal/record.h"
#include "common/containers/stint_chains.h"
#include "common/containers/stint_heap.h"
#include "common/containers/stint_pool.h"

#define RESERVED_TOKEN 1  //  First byte of the text of a token; no unique key has it
#define RESERVED_RECORD_MAX 2047  //  Most bytes of a record

typedef struct {
    uint32_t next;        //  Next key of the same chain: see stint_chains.h
    uint32_t place;       //  Index in the heap of keys
    uint64_t hash;        //  Hash of group and text; 0 when the slot is free
    uint64_t task;        //  Task that had the key; first task of the push with the token
    int64_t until;        //  End of the reservation
    uint64_t block;       //  Block with the record
    uint32_t offset;      //  Offset of the record in that block
    uint32_t sum;         //  Checksum of the record
    uint32_t account;     //  Slot of the account that the key counts for; 0: none
    uint32_t group : 20;  //  Slot of the key's group
    uint32_t size : 11;   //  Bytes of the record
    bool lasts : 1;       //  The key is a token that lasts until a time after its tasks
} reserved_key_t;

//  Memory of a key, with its entries in the index and the heap.
#define RESERVED_KEY_BYTES (sizeof (reserved_key_t) + 2 * sizeof (uint32_t))
_Static_assert(RESERVED_KEY_BYTES <= 80, "the manual states this size");

STINT_POOL_DEFINE (reserved_pool, reserved_key_t);
STINT_HEAP_DEFINE (reserved_untils, reserved_key_t, until, place);

typedef struct {
    reserved_pool_t keys;      //  All keys
    stint_chains_t index;      //  Keys by group and text
    reserved_untils_t untils;  //  Keys by the end of their reservation
    uint32_t *groups;          //  Number of keys of each group, by its slot
    uint64_t salt;             //  Salt of the hashes
} reserved_t;

//  Reserves address space for up to `capacity` keys in up to `groups` groups.
void reserved_init (reserved_t *self, uint32_t capacity, uint32_t groups, uint64_t salt);
void reserved_clear (reserved_t *self);

//  Returns the slot of the key with a text in a group, or 0 when it is not reserved.
uint32_t reserved_find (const reserved_t *self, uint32_t group, stint_bytes_t text);

//  Returns what the record of a token has in common with that of a unique key.
static inline record_unique_t
reserved_of_token (const record_token_t *token)
{
    return (record_unique_t){token->head,         .group = token->group,
                             .id = token->id,     .until = token->until,
                             .name = token->name, .owner = token->owner};
}

//  Reserves the key of a record that is applied; it must not be reserved. A token that
//  `lasts` may be renewed. Returns its slot.
uint32_t reserved_add (reserved_t *self, const record_unique_t *record, bool lasts);
void reserved_remove (reserved_t *self, uint32_t slot);

//  Returns the location of the record of a key.
static inline journal_place_t
reserved_place (const reserved_key_t *key)
{
    return (journal_place_t){key->block, key->offset, key->size};
}

//  Returns true if bytes that were read from there are that record.
bool reserved_is_record (const reserved_key_t *key, stint_bytes_t bytes);

//  Returns the slot of the key whose reservation ends first, or 0.
static inline uint32_t
reserved_first (const reserved_t *self)
{
    return self->untils.count > 0 ? self->untils.slots [0] : 0;
}

#endif
