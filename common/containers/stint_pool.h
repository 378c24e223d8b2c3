//  stint_pool: an array of elements of one type, which are identified by their slots
//  SPDX-License-Identifier: MPL-2.0
//
//  The address space for all elements is reserved at the start, but the system provides
//  memory only as elements are added. An element is identified by its slot, its index in
//  the array (stint_slots.h). Free elements are zero. STINT_POOL_DEFINE (name, type)
//  defines a pool of `type`.

#ifndef STINT_POOL_H
#define STINT_POOL_H

#include "common/containers/stint_slots.h"

#define STINT_POOL_MEMBERS(type)                                                           \
    type *pool; /*  Elements; the first is never used  */                                  \
    union {                                                                                \
        stint_slots_t slots;                                                               \
        struct {                                                                           \
            STINT_SLOTS_COUNTS                                                             \
        };                                                                                 \
    };

#define STINT_POOL_DEFINE(name, type)                                                      \
    typedef struct {                                                                       \
        STINT_POOL_MEMBERS (type)                                                          \
    } name##_t;                                                                            \
    static inline void name##_init (name##_t *self, uint32_t capacity)                     \
    {                                                                                      \
        self->pool = stint_slots_init (&self->slots, capacity, sizeof (type));             \
    }                                                                                      \
    static inline void name##_clear (name##_t *self)                                       \
    {                                                                                      \
        stint_slots_clear (&self->slots);                                                  \
        self->pool = NULL;                                                                 \
    }                                                                                      \
    /*  Returns a zeroed new element's slot; the pool must not be full.  */                \
    __attribute__ ((unused)) static inline uint32_t name##_add (name##_t *self)            \
    {                                                                                      \
        return stint_slots_add (&self->slots);                                             \
    }                                                                                      \
    static inline void name##_remove (name##_t *self, uint32_t slot)                       \
    {                                                                                      \
        self->pool [slot] = (type){0};                                                     \
        stint_slots_remove (&self->slots, slot);                                           \
    }                                                                                      \
    static_assert (sizeof (type) > 0, "ends in a semicolon")

#endif
