//  stint_chains: a hash index of eight bytes for each element, at any size
//  SPDX-License-Identifier: MPL-2.0
//
//  Linear hashing (Litwin, 1980) with chaining: the index has as many chains as elements,
//  and grows by splitting one chain at a time, in a fixed order. It shrinks by merging
//  them again. A lookup is slower than in stint_growing.h, which takes up to 32 bytes.
//
//  The elements lie in an array, and begin with a uint32_t that has the slot of the next
//  element of their chain. The caller walks a chain and compares the keys.

#ifndef STINT_CHAINS_H
#define STINT_CHAINS_H

#include "common/containers/stint_region.h"

//  Returns the hash of the element in a slot.
typedef uint64_t (stint_chains_hash_fn) (const void *table, uint32_t slot);

typedef struct {
    stint_region_t heads;  //  The first slot of each chain; 0: it is empty
    void *elements;        //  The array of elements
    size_t element_size;   //  Bytes of an element
    uint32_t count;        //  Number of elements
    uint32_t size;         //  Number of chains
    uint32_t half;         //  Greatest power of two up to `size`
} stint_chains_t;

static inline void
stint_chains_init (stint_chains_t *self, uint32_t capacity, void *elements, size_t size)
{
    *self = (stint_chains_t){.elements = elements, .element_size = size};
    self->size = self->half = 1;
    stint_region_init (&self->heads, ((size_t) capacity + 1) * sizeof (uint32_t), true);
    stint_region_reach (&self->heads, sizeof (uint32_t));
}

static inline void
stint_chains_clear (stint_chains_t *self)
{
    stint_region_clear (&self->heads);
}

//  Return the link to the first element with a hash, and the link behind an element.

static inline uint32_t *
stint_chains_head (const stint_chains_t *self, uint64_t hash)
{
    uint64_t at = hash >> 32 & (2 * (uint64_t) self->half - 1);
    return (uint32_t *) self->heads.memory + (at < self->size ? at : at - self->half);
}

static inline uint32_t *
stint_chains_next (const stint_chains_t *self, uint32_t slot)
{
    return (void *) ((char *) self->elements + slot * self->element_size);
}

static inline void
stint_chains_link (const stint_chains_t *self, uint32_t slot, uint64_t hash)
{
    uint32_t *head = stint_chains_head (self, hash);
    *stint_chains_next (self, slot) = *head;
    *head = slot;
}

//  Adds an element. `hash_of` is called with `table` for the elements that move.

static inline void
stint_chains_put (stint_chains_t *self, uint32_t slot, uint64_t hash,
                  stint_chains_hash_fn *hash_of, const void *table)
{
    stint_chains_link (self, slot, hash);
    if (++self->count <= self->size)
        return;
    uint32_t *heads = self->heads.memory;
    uint32_t moved = heads [self->size - self->half];
    heads [self->size - self->half] = 0;
    stint_region_reach (&self->heads, ++self->size * sizeof *heads);
    if (self->size == 2 * self->half)
        self->half *= 2;
    __builtin_prefetch (stint_chains_next (self, heads [self->size - self->half]));
    for (uint32_t next; moved; moved = next) {
        next = *stint_chains_next (self, moved);
        stint_chains_link (self, moved, hash_of (table, moved));
    }
}

//  Appends the last chain to the one from which it was split.

static inline void
stint_chains_merge (stint_chains_t *self)
{
    uint32_t *heads = self->heads.memory;
    if (self->size-- == self->half)
        self->half /= 2;
    if (!heads [self->size])
        return;
    uint32_t *link = &heads [self->size - self->half];
    while (*link)
        link = stint_chains_next (self, *link);
    *link = heads [self->size];
    heads [self->size] = 0;
}

static inline void
stint_chains_drop (stint_chains_t *self, uint32_t slot, uint64_t hash)
{
    uint32_t *link = stint_chains_head (self, hash);
    for (; *link != slot; link = stint_chains_next (self, *link))
        assert (*link);
    *link = *stint_chains_next (self, slot);
    for (self->count--; self->size > 2 * self->count + 1;)
        stint_chains_merge (self);
}

//  Returns the memory of merged chains to the system.

static inline void
stint_chains_shrink (stint_chains_t *self)
{
    stint_region_cut (&self->heads, self->size * sizeof (uint32_t));
}

#endif
