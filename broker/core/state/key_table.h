//  key_table: a pool whose elements are found by a group and a short text
//  SPDX-License-Identifier: MPL-2.0
//
//  Each task may have keys of its own, so these tables are built for size. An element
//  begins with a key_head_t. Its text lies in one of several pools, by its length, and
//  takes at most three bytes more than that. KEY_TABLE_DEFINE (name, type) defines name_t,
//  which has the members of a pool of `type`, and `table` for the functions below.

#ifndef BROKER_KEY_TABLE_H
#define BROKER_KEY_TABLE_H

#include "broker/core/journal/terms.h"
#include "common/containers/stint_chains.h"
#include "common/containers/stint_pool.h"

#define KEY_TEXT_STEP 4  //  Difference between the lengths of two pools of texts
#define KEY_TEXT_POOLS (TERMS_TEXT_MAX / KEY_TEXT_STEP)

typedef struct {
    uint32_t next;        //  Next element of the same chain: see stint_chains.h
    uint32_t text;        //  Slot of the text in its pool
    uint32_t group : 20;  //  Slot of the group
    uint32_t size : 7;    //  Bytes of the text; 0 when the slot is free
    uint32_t tag : 4;     //  Part of the hash, which saves most comparisons of texts
    bool flag : 1;        //  Has a meaning of its own in each table
} key_head_t;

typedef struct {
    STINT_POOL_MEMBERS (void)
    stint_chains_t index;                  //  Elements by group and text
    uint64_t salt;                         //  Salt of the hashes
    uint64_t bytes;                        //  Memory of all elements, with index and texts
    stint_slots_t texts [KEY_TEXT_POOLS];  //  Texts; a pool is created with its first text
} key_table_t;

#define KEY_TABLE_DEFINE(name, type)                                                       \
    typedef union {                                                                        \
        key_table_t table;                                                                 \
        struct {                                                                           \
            STINT_POOL_MEMBERS (type)                                                      \
        };                                                                                 \
    } name##_t

//  Reserves address space for up to `capacity` elements of `size` bytes.
void key_table_init (key_table_t *self, uint32_t capacity, size_t size, uint64_t salt);
void key_table_clear (key_table_t *self);

//  Returns the slot of the element with a text in a group; 0 if there is none, or the text
//  is empty.
uint32_t key_table_find (const key_table_t *self, uint32_t group, stint_bytes_t text);

//  The same, but creates a missing element, which is zero behind its head. Copies the text,
//  which has at most TERMS_TEXT_MAX bytes.
uint32_t key_table_open (key_table_t *self, uint32_t group, stint_bytes_t text);

void key_table_remove (key_table_t *self, uint32_t slot);

//  Returns the text of an element, which is valid until its removal; empty for slot 0.
stint_bytes_t key_table_text (const key_table_t *self, uint32_t slot);

//  Returns a null-terminated copy of that text.
typedef struct {
    char text [TERMS_TEXT_MAX + 1];  //  The copy
} key_string_t;
key_string_t key_table_string (const key_table_t *self, uint32_t slot);

//  Apply stint_slots_review and stint_slots_trim to the elements and their texts.
void key_table_review (key_table_t *self, bool now);
bool key_table_trim (key_table_t *self);

#endif
