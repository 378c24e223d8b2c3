//  stint_pool: an array of elements of one type, which are identified by their slots
//  SPDX-License-Identifier: MPL-2.0
//
//  The memory for all elements is reserved at the start, but the system provides it only as
//  elements are added. An element is identified by its slot, its index in this memory; slot
//  0 means no element. STINT_POOL_DEFINE (name, type, link) defines a pool of `type`; free
//  elements are linked through its uint32_t member `link`.

#ifndef STINT_POOL_H
#define STINT_POOL_H

#include <assert.h>
#include <stdint.h>

#include "common/containers/stint_reserve.h"

#define STINT_POOL_MEMBERS(type)                                                           \
    type *pool;        /*  Elements; the first is never used  */                           \
    uint32_t capacity; /*  Most elements at once  */                                       \
    uint32_t used;     /*  Highest slot ever used  */                                      \
    uint32_t free;     /*  First freed slot  */                                            \
    uint32_t count;    /*  Number of elements  */

#define STINT_POOL_DEFINE(name, type, link)                                                \
    typedef struct {                                                                       \
        STINT_POOL_MEMBERS (type)                                                          \
    } name##_t;                                                                            \
    static inline void name##_init (name##_t *self, uint32_t capacity)                     \
    {                                                                                      \
        type *memory = stint_reserve_dense ((size_t) capacity + 1, sizeof (type));         \
        *self = (name##_t){memory, capacity, 0, 0, 0};                                     \
    }                                                                                      \
    static inline void name##_clear (name##_t *self)                                       \
    {                                                                                      \
        stint_release (self->pool, (size_t) self->capacity + 1, sizeof (type));            \
        self->pool = NULL;                                                                 \
    }                                                                                      \
    /*  Returns a zeroed new element's slot; the pool must not be full.  */                \
    static inline uint32_t name##_add (name##_t *self)                                     \
    {                                                                                      \
        assert (self->count < self->capacity);                                             \
        uint32_t slot = self->free;                                                        \
        if (slot)                                                                          \
            self->free = self->pool [slot].link;                                           \
        else                                                                               \
            slot = ++self->used;                                                           \
        self->count++;                                                                     \
        self->pool [slot].link = 0;                                                        \
        /*  The next free element is probably not in the cache  */                         \
        __builtin_prefetch (&self->pool [self->free], 1);                                  \
        return slot;                                                                       \
    }                                                                                      \
    static inline void name##_remove (name##_t *self, uint32_t slot)                       \
    {                                                                                      \
        self->pool [slot] = (type){0};                                                     \
        self->pool [slot].link = self->free;                                               \
        self->free = slot;                                                                 \
        self->count--;                                                                     \
    }                                                                                      \
    static_assert (sizeof (type) > 0, "ends in a semicolon")

#endif
