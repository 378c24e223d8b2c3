//  unique: keys that only one unfinished task of a group may have, and their reservations
//  SPDX-License-Identifier: MPL-2.0
//
//  A task has its unique key (--unique) from its push to its end. After a restart, the
//  table of these keys is restored from the tasks. After the end of a task, its unique key
//  may stay reserved for the time that the task asked for. This reservation has records of
//  its own, so it remains when the ended task is deleted.
//
//  With TERMS_FOLLOW, a second task has the key while it waits for the end of the first.

#ifndef BROKER_UNIQUE_H
#define BROKER_UNIQUE_H

#include "broker/core/journal/record.h"
#include "broker/core/journal/terms.h"
#include "common/containers/stint_heap.h"
#include "common/containers/stint_list.h"
#include "common/containers/stint_table.h"

#define UNIQUE_TOKEN                                                                       \
    1  //  First byte of the text of a token, which no unique key has: token.h

typedef struct {
    uint64_t hash;                   //  Hash of group and text; 0 when the slot is free
    char text [TERMS_TEXT_MAX + 1];  //  Text of the key, null-terminated
    uint32_t group;                  //  Slot of the key's group
    uint32_t uses;                   //  Unfinished tasks with the key, at most 2
    uint64_t task;                   //  Newest task that has the key, or had it last
    uint64_t ahead;          //  Unfinished task with the key that `task` follows; 0: none
    int64_t until;           //  End of the reservation; 0: not reserved
    uint32_t until_place;    //  Index in the heap of reserved keys
    journal_place_t kept;    //  Location of the reservation's record
    stint_node_t kept_node;  //  Link in the list of reserved keys, by `kept`
    uint32_t link;           //  Next free slot
    uint32_t count;          //  Of a token: tasks of its push, from `task` on; else 0
    uint64_t batch;          //  Of a token: batch of these tasks; 0: none
    uint64_t sum;            //  Of a token: checksum of its request
    uint64_t keep_ms;  //  Of a token: how long it outlasts its tasks; 0: it ends at `until`
} unique_t;

STINT_LIST_DEFINE (unique_kept, unique_t, kept_node);
STINT_HEAP_DEFINE (unique_untils, unique_t, until, until_place);
STINT_GROWING_TABLE_DEFINE (unique_pool, unique_t, hash, stint_index_mix, link);

typedef struct {
    unique_pool_t keys;      //  All keys
    unique_kept_t kept;      //  Reserved keys by location of their record, oldest first
    unique_untils_t untils;  //  Reserved keys by the end of their reservation
    uint32_t *groups;        //  Reserved keys of each group, by its slot
    uint64_t salt;           //  Salt of the hashes
} uniques_t;

//  Reserves address space for up to `capacity` unique keys in up to `groups` groups. Memory
//  is used only as keys are added.
void uniques_init (uniques_t *self, uint32_t capacity, uint32_t groups, uint64_t salt);
void uniques_clear (uniques_t *self);

//  Returns the slot of the unique key with a text in a group, or 0 when the key is free.
uint32_t uniques_find (const uniques_t *self, uint32_t group, stint_bytes_t text);

//  Returns true when the table has a unique key or has room for it, or the text of the key
//  is empty.
bool uniques_room (const uniques_t *self, uint32_t group, stint_bytes_t text);

//  Gives a unique key to a task, until the task ends. The table must have room for the key.
//  Copies.
void uniques_take (uniques_t *self, uint32_t group, stint_bytes_t text, uint64_t task);

//  Releases the unique key of a task that has ended.
void uniques_leave (uniques_t *self, uint32_t group, stint_bytes_t text, uint64_t task);

//  Reserves the unique key or token in a record; the table must have room. Copies. Returns
//  its slot.
uint32_t uniques_keep (uniques_t *self, const record_t *record);

//  Ends the reservation of a unique key. The key is then free unless a task has it.
void uniques_free (uniques_t *self, uint32_t slot);

//  Writes a reservation into a record. Texts are borrowed until it ends.
void uniques_describe (const uniques_t *self, uint32_t slot, record_t *record);

//  Returns the slot of the unique key whose reservation ends first, or 0.
static inline uint32_t
uniques_first (const uniques_t *self)
{
    return self->untils.count > 0 ? self->untils.slots [0] : 0;
}

#endif
