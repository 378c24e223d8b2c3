//  stint_growing: a hash index that grows with the number of its elements
//  SPDX-License-Identifier: MPL-2.0
//
//  An index with room for millions of elements would spread a thousand of them over a
//  thousand cache lines. A growing index therefore starts small. When the index is a
//  quarter full, an index of twice the size replaces it. Each insertion moves a few
//  elements to the larger index, so no insertion takes long (like the dictionaries of
//  Redis). The index of the largest size is at most half full. When an index has become
//  empty, it starts small again, and name_shrink replaces one that is nearly empty. Each
//  size of the index has its own part of the address space.
//
//  STINT_GROWING_DEFINE takes the arguments of STINT_INDEX_DEFINE, and defines functions
//  with the same names.

#ifndef STINT_GROWING_H
#define STINT_GROWING_H

#include "common/containers/stint_index.h"
#include "common/containers/stint_region.h"

#include <stdbool.h>

#define STINT_GROWING_LEAST 1024  //  Entries of the smallest index: one page of memory
#define STINT_GROWING_STEPS 6     //  Old entries examined for each insertion; 5 is enough
#define STINT_GROWING_SPARSE 64   //  An index shrinks when it is less full than 1 in this
#define STINT_GROWING_WORTH (1 << 18)  //  Fewest entries that are worth returning early
#define STINT_GROWING_BYTES 32         //  Most bytes for each element, once all have moved

typedef struct {
    stint_index_t now;      //  Index that takes new elements
    stint_index_t old;      //  Previous index, until all its elements have moved
    uint64_t hand;          //  Entries at the start of the previous index that have moved
    stint_region_t region;  //  All entries; an index of n entries starts at entry n
    uint64_t size;          //  Number of entries in the region
} stint_growing_t;

static inline void
stint_growing_resize (stint_growing_t *self, uint64_t size)
{
    uint32_t *entries = self->region.memory;
    stint_region_reach (&self->region, 2 * size * sizeof *entries);
    self->now = (stint_index_t){entries + size, size - 1, 0, self->now.salt};
}

//  Marks an index as empty, and returns its memory to the system.

static inline void
stint_growing_leave (const stint_growing_t *self, stint_index_t *index)
{
    size_t bytes = (index->mask + 1) * sizeof (uint32_t);
    if (index->mask + 1 >= STINT_GROWING_WORTH)
        stint_region_release (&self->region, bytes, 2 * bytes);
    *index = (stint_index_t){.salt = index->salt};
}

//  Reserves memory for a number of elements. The system provides each page of this memory
//  when an element is first stored there. Aborts if memory runs out.

static inline void
stint_growing_init (stint_growing_t *self, uint32_t elements, uint64_t salt)
{
    uint64_t size = STINT_GROWING_LEAST;
    while (size / 2 < elements)
        size *= 2;
    *self = (stint_growing_t){.now = {.salt = salt}, .size = 2 * size};
    stint_region_init (&self->region, self->size * sizeof (uint32_t), true);
    stint_growing_resize (self, STINT_GROWING_LEAST);
}

static inline void
stint_growing_clear (stint_growing_t *self)
{
    stint_region_clear (&self->region);
}

//  Returns true if the index is so full that a larger one must replace it, and a larger
//  size exists.

static inline bool
stint_growing_crowded (const stint_growing_t *self)
{
    return self->now.count > self->now.mask / 4 && self->now.mask + 1 < self->size / 2;
}

static inline uint32_t
stint_growing_count (const stint_growing_t *self)
{
    return self->now.count + self->old.count;
}

//  Returns the most bytes that the index needs for a number of elements.

static inline uint64_t
stint_growing_bytes (const stint_growing_t *self, uint64_t elements)
{
    uint64_t largest = self->size / 2 * sizeof (uint32_t);
    return elements * STINT_GROWING_BYTES < largest ? elements * STINT_GROWING_BYTES
                                                    : largest;
}

#define STINT_GROWING_DEFINE(name, type, key, hash)                                        \
    STINT_INDEX_DEFINE (name##_part, type, key, hash);                                     \
    /*  Returns the slot of the element with a key, or 0.  */                              \
    static inline uint32_t name##_find (const stint_growing_t *self, const type *pool,     \
                                        uint64_t value)                                    \
    {                                                                                      \
        uint32_t slot = name##_part_find (&self->now, pool, value);                        \
        return slot ? slot : name##_part_find (&self->old, pool, value);                   \
    }                                                                                      \
    /*  Prefetches the entry of a key.  */                                                 \
    __attribute__ ((unused)) static inline void name##_expect (                            \
        const stint_growing_t *self, uint64_t value)                                       \
    {                                                                                      \
        name##_part_expect (&self->now, value);                                            \
    }                                                                                      \
    static inline void name##_step (stint_growing_t *self, const type *pool)               \
    {                                                                                      \
        uint32_t slot = self->old.entries [self->hand] & STINT_INDEX_SLOT;                 \
        if (slot) { /*  Dropping may move another element here  */                         \
            name##_part_drop (&self->old, pool, slot);                                     \
            name##_part_put (&self->now, pool, slot);                                      \
        }                                                                                  \
        else                                                                               \
            self->hand++;                                                                  \
    }                                                                                      \
    /*  Moves all elements that are left in the previous index.  */                        \
    __attribute__ ((unused)) static inline void name##_settle (stint_growing_t *self,      \
                                                               const type *pool)           \
    {                                                                                      \
        uint32_t *old = self->old.entries;                                                 \
        for (; self->old.count > 0; old [self->hand++] = 0) {                              \
            uint32_t slot = old [self->hand] & STINT_INDEX_SLOT;                           \
            self->old.count -= slot > 0;                                                   \
            if (slot)                                                                      \
                name##_part_put (&self->now, pool, slot);                                  \
        }                                                                                  \
        stint_growing_leave (self, &self->old);                                            \
    }                                                                                      \
    static inline void name##_put (stint_growing_t *self, const type *pool, uint32_t slot) \
    {                                                                                      \
        if (stint_growing_crowded (self)) {                                                \
            assert (self->old.count == 0);                                                 \
            self->old = self->now;                                                         \
            self->hand = 0;                                                                \
            stint_growing_resize (self, 2 * (self->old.mask + 1));                         \
        }                                                                                  \
        name##_part_put (&self->now, pool, slot);                                          \
        for (int step = 0; step < STINT_GROWING_STEPS && self->old.count > 0; step++)      \
            name##_step (self, pool);                                                      \
        if (self->old.count == 0 && self->old.entries)                                     \
            stint_growing_leave (self, &self->old);                                        \
    }                                                                                      \
    static inline void name##_drop (stint_growing_t *self, const type *pool,               \
                                    uint32_t slot)                                         \
    {                                                                                      \
        bool old = name##_part_find (&self->old, pool, pool [slot].key) == slot;           \
        name##_part_drop (old ? &self->old : &self->now, pool, slot);                      \
        if (self->now.count == 0 && self->old.count == 0) {                                \
            stint_growing_leave (self, &self->now);                                        \
            stint_growing_resize (self, STINT_GROWING_LEAST);                              \
        }                                                                                  \
    }                                                                                      \
    /*  Replaces an index that is nearly empty, and returns the memory of larger ones.  */ \
    __attribute__ ((unused)) static inline void name##_shrink (stint_growing_t *self,      \
                                                               const type *pool)           \
    {                                                                                      \
        uint64_t size = STINT_GROWING_LEAST;                                               \
        while (size / 8 < stint_growing_count (self))                                      \
            size *= 2;                                                                     \
        if (size * (STINT_GROWING_SPARSE / 8) <= self->now.mask + 1) {                     \
            name##_settle (self, pool);                                                    \
            self->old = self->now;                                                         \
            self->hand = 0;                                                                \
            stint_growing_resize (self, size);                                             \
            name##_settle (self, pool);                                                    \
        }                                                                                  \
        stint_region_cut (&self->region, 2 * (self->now.mask + 1) * sizeof (uint32_t));    \
    }                                                                                      \
    typedef stint_growing_t name##_t

#endif
