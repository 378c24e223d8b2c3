//  stint_index: finds an element of a pool by a 64-bit key, in four bytes an entry
//  SPDX-License-Identifier: MPL-2.0
//
//  A hash table with linear probing and no tombstones (Knuth, TAOCP 6.4, algorithms L and
//  R). An entry has its element's slot and two bits for its distance from home.
//
//  STINT_INDEX_DEFINE (name, type, key, hash) defines the functions. `hash` maps a key to
//  64 bits: stint_index_next for numbers assigned in order, stint_index_mix for others.

#ifndef STINT_INDEX_H
#define STINT_INDEX_H

#include <assert.h>
#include <stddef.h>
#include <stdint.h>

#include "common/containers/stint_reserve.h"

#define STINT_INDEX_SLOT ((UINT32_C (1) << 30) - 1)  //  Slot bits of an entry; highest slot
#define STINT_INDEX_FAR 3  //  Distances of 3 or more are stored as 3

typedef struct {
    uint32_t *entries;  //  Table of entries; 0 is an empty one
    uint64_t mask;      //  Size of the table minus 1
    uint32_t count;     //  Number of elements
    uint64_t salt;      //  Mixed into the hash, so that clients cannot cause collisions
} stint_index_t;

//  Reserves a table that the given number of elements fills at most by half, or aborts.
//  Unused parts take no memory.

static inline void
stint_index_init (stint_index_t *self, uint32_t elements, uint64_t salt)
{
    uint64_t size = 16;
    while (size / 2 < elements)
        size *= 2;
    *self = (stint_index_t){stint_reserve (size, sizeof (uint32_t)), size - 1, 0, salt};
}

static inline void
stint_index_clear (stint_index_t *self)
{
    stint_release (self->entries, self->mask + 1, sizeof (uint32_t));
    self->entries = NULL;
}

//  Spreads a key over 64 bits (the finisher of splitmix64, Steele et al. 2014).

static inline uint64_t
stint_index_mix (uint64_t key)
{
    key = (key ^ key >> 30) * 0xbf58476d1ce4e5b9u;
    key = (key ^ key >> 27) * 0x94d049bb133111ebu;
    return key ^ key >> 31;
}

//  Maps a text to a key. The secret salt prevents texts with equal keys.

static inline uint64_t
stint_index_text (const uint8_t *text, size_t size, uint64_t salt)
{
    uint64_t key = salt + size;
    for (uint64_t word = 0; size > 0; word = 0) {
        for (size_t octet = 0; octet < sizeof word && size > 0; octet++, size--)
            word = word << 8 | *text++;
        key = stint_index_mix (key ^ word);
    }
    return key;
}

//  Maps 16 consecutive numbers to every second of 32 consecutive entries. Their position is
//  mixed, so that old and new numbers do not collide in clusters.

static inline uint64_t
stint_index_next (uint64_t key)
{
    return stint_index_mix (key >> 4) << 5 | (key & 15) << 1;
}

//  Returns the entry of a slot, with its distance from home limited to two bits.

static inline uint32_t
stint_index_entry (uint32_t slot, uint64_t distance)
{
    return slot
           | (uint32_t) (distance < STINT_INDEX_FAR ? distance : STINT_INDEX_FAR) << 30;
}

#define STINT_INDEX_DEFINE(name, type, key, hash)                                          \
    static inline uint64_t name##_home (const stint_index_t *index, uint64_t value)        \
    {                                                                                      \
        return hash (value ^ index->salt) & index->mask;                                   \
    }                                                                                      \
    /*  Returns the slot of the element with a key, or 0.  */                              \
    static inline uint32_t name##_find (const stint_index_t *index, const type *pool,      \
                                        uint64_t value)                                    \
    {                                                                                      \
        if (index->count == 0) /*  Avoids a cache miss  */                                 \
            return 0;                                                                      \
        uint64_t at = name##_home (index, value);                                          \
        uint32_t entry;                                                                    \
        for (uint64_t distance = 0; (entry = index->entries [at]) != 0; distance++) {      \
            uint32_t slot = entry & STINT_INDEX_SLOT;                                      \
            if (entry == stint_index_entry (slot, distance) && pool [slot].key == value)   \
                return slot;                                                               \
            at = (at + 1) & index->mask;                                                   \
        }                                                                                  \
        return 0;                                                                          \
    }                                                                                      \
    /*  Prefetches the entry of a key.  */                                                 \
    __attribute__ ((unused)) static inline void name##_expect (const stint_index_t *index, \
                                                               uint64_t value)             \
    {                                                                                      \
        __builtin_prefetch (&index->entries [name##_home (index, value)], 1);              \
    }                                                                                      \
    static inline void name##_put (stint_index_t *index, const type *pool, uint32_t slot)  \
    {                                                                                      \
        uint64_t at = name##_home (index, pool [slot].key), distance = 0;                  \
        assert (index->count < index->mask && slot <= STINT_INDEX_SLOT);                   \
        for (; index->entries [at]; distance++)                                            \
            at = (at + 1) & index->mask;                                                   \
        index->entries [at] = stint_index_entry (slot, distance);                          \
        index->count++;                                                                    \
    }                                                                                      \
    static inline void name##_drop (stint_index_t *index, const type *pool, uint32_t slot) \
    {                                                                                      \
        uint64_t at = name##_home (index, pool [slot].key);                                \
        while ((index->entries [at] & STINT_INDEX_SLOT) != slot) {                         \
            assert (index->entries [at]);                                                  \
            at = (at + 1) & index->mask;                                                   \
        }                                                                                  \
        uint64_t gap = at;                                                                 \
        while (index->entries [at = (at + 1) & index->mask]) {                             \
            uint32_t moved = index->entries [at] & STINT_INDEX_SLOT;                       \
            uint64_t distance = index->entries [at] >> 30;                                 \
            uint64_t nearer = (at - gap) & index->mask;                                    \
            if (distance == STINT_INDEX_FAR)                                               \
                distance = (at - name##_home (index, pool [moved].key)) & index->mask;     \
            if (distance >= nearer) {                                                      \
                index->entries [gap] = stint_index_entry (moved, distance - nearer);       \
                gap = at;                                                                  \
            }                                                                              \
        }                                                                                  \
        index->entries [gap] = 0;                                                          \
        index->count--;                                                                    \
    }                                                                                      \
    typedef stint_index_t name##_t

#endif
