//  stint_growing: a hash index that grows with the number of its elements
//  SPDX-License-Identifier: MPL-2.0
//
//  An index with room for millions of elements would spread a thousand of them over a
//  thousand cache lines. A growing index therefore starts small. When the index is a
//  quarter full, an index of twice the size replaces it. Each insertion moves a few
//  elements to the larger index, so no insertion takes long (like the dictionaries of
//  Redis). The index of the largest size is at most half full. When an index has become
//  empty, it starts small again. Each size of the index has its own part of the memory,
//  which is allocated once at the start.
//
//  STINT_GROWING_DEFINE takes the arguments of STINT_INDEX_DEFINE, and defines functions
//  with the same names.

#ifndef STINT_GROWING_H
#define STINT_GROWING_H

#include "common/containers/stint_index.h"

#include <stdbool.h>

#define STINT_GROWING_LEAST 1024  //  Entries of the smallest index: one page of memory
#define STINT_GROWING_STEPS 6     //  Old entries examined for each insertion; 5 is enough

typedef struct {
    stint_index_t now;  //  Index that takes new elements
    stint_index_t old;  //  Previous index, until all its elements have moved
    uint64_t hand;      //  Entries at the start of the previous index that have moved
    uint32_t *memory;   //  All entries; an index of n entries starts at entry n
    uint64_t size;      //  Number of entries in memory
} stint_growing_t;

static inline void
stint_growing_resize (stint_growing_t *self, uint64_t size)
{
    self->now = (stint_index_t){self->memory + size, size - 1, 0, self->now.salt};
}

//  Marks an index as empty, and returns its memory to the system.

static inline void
stint_growing_leave (stint_index_t *index)
{
    stint_reserve_again (index->entries, (index->mask + 1) * sizeof (uint32_t));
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
    self->memory = stint_reserve_dense (self->size, sizeof (uint32_t));
    stint_growing_resize (self, STINT_GROWING_LEAST);
}

static inline void
stint_growing_clear (stint_growing_t *self)
{
    stint_release (self->memory, self->size, sizeof (uint32_t));
    self->memory = NULL;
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
        stint_growing_leave (&self->old);                                                  \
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
            stint_growing_leave (&self->old);                                              \
    }                                                                                      \
    static inline void name##_drop (stint_growing_t *self, const type *pool,               \
                                    uint32_t slot)                                         \
    {                                                                                      \
        bool old = name##_part_find (&self->old, pool, pool [slot].key) == slot;           \
        name##_part_drop (old ? &self->old : &self->now, pool, slot);                      \
        if (self->now.count == 0 && self->old.count == 0) {                                \
            stint_growing_leave (&self->now);                                              \
            stint_growing_resize (self, STINT_GROWING_LEAST);                              \
        }                                                                                  \
    }                                                                                      \
    typedef stint_growing_t name##_t

#endif
