//  stint_heap: a typed intrusive binary heap of elements that live in a pool, least first
//  SPDX-License-Identifier: MPL-2.0
//
//  STINT_HEAP_DEFINE (name, type, key, position) defines functions for heaps of `type`
//  ordered by one or more members `key`. The uint32_t member `position` holds the element's
//  place in the heap, so that an element can be removed from the middle. Adding elements in
//  ascending order takes one comparison for each; the array of a heap grows by doubling,
//  and a large one is halved when it is a quarter full.

#ifndef STINT_HEAP_H
#define STINT_HEAP_H

#include "common/containers/stint_memory.h"

#include <assert.h>
#include <stdint.h>

#define STINT_HEAP_KEPT 1024  //  Largest capacity that is never reduced

typedef struct {
    uint32_t *slots;    //  Slots of the elements; the first is the least
    uint32_t count;     //  Number of elements
    uint32_t capacity;  //  Number of elements that fit into slots
} stint_heap_t;

//  Makes room for one more element of a heap. Aborts if memory runs out.

static inline void
stint_heap_grow (stint_heap_t *self)
{
    if (self->count < self->capacity)
        return;
    self->capacity = self->capacity ? self->capacity * 2 : 4;
    self->slots = stint_resize (self->slots, self->capacity * sizeof *self->slots);
}

static inline void
stint_heap_shrink (stint_heap_t *self)
{
    if (self->capacity <= STINT_HEAP_KEPT || self->count > self->capacity / 4)
        return;
    self->capacity /= 2;
    self->slots = stint_resize (self->slots, self->capacity * sizeof *self->slots);
}

#define STINT_HEAP_DEFINE(name, type, key, position)                                       \
    static inline void name##_place (stint_heap_t *heap, type *pool, uint32_t at,          \
                                     uint32_t slot)                                        \
    {                                                                                      \
        heap->slots [at] = slot;                                                           \
        pool [slot].position = at;                                                         \
    }                                                                                      \
    static inline void name##_up (stint_heap_t *heap, type *pool, uint32_t at)             \
    {                                                                                      \
        uint32_t slot = heap->slots [at];                                                  \
        while (at > 0 && pool [slot].key < pool [heap->slots [(at - 1) / 2]].key) {        \
            name##_place (heap, pool, at, heap->slots [(at - 1) / 2]);                     \
            at = (at - 1) / 2;                                                             \
        }                                                                                  \
        name##_place (heap, pool, at, slot);                                               \
    }                                                                                      \
    static inline void name##_down (stint_heap_t *heap, type *pool, uint32_t at)           \
    {                                                                                      \
        uint32_t slot = heap->slots [at];                                                  \
        for (uint32_t child = at * 2 + 1; child < heap->count; child = at * 2 + 1) {       \
            if (child + 1 < heap->count                                                    \
                && pool [heap->slots [child + 1]].key < pool [heap->slots [child]].key)    \
                child++;                                                                   \
            if (pool [slot].key <= pool [heap->slots [child]].key)                         \
                break;                                                                     \
            name##_place (heap, pool, at, heap->slots [child]);                            \
            at = child;                                                                    \
        }                                                                                  \
        name##_place (heap, pool, at, slot);                                               \
    }                                                                                      \
    static inline void name##_push (stint_heap_t *heap, type *pool, uint32_t slot)         \
    {                                                                                      \
        stint_heap_grow (heap);                                                            \
        heap->slots [heap->count++] = slot;                                                \
        name##_up (heap, pool, heap->count - 1);                                           \
    }                                                                                      \
    static inline void name##_remove (stint_heap_t *heap, type *pool, uint32_t slot)       \
    {                                                                                      \
        uint32_t at = pool [slot].position;                                                \
        assert (at < heap->count && heap->slots [at] == slot);                             \
        uint32_t last = heap->slots [--heap->count];                                       \
        stint_heap_shrink (heap);                                                          \
        if (last == slot)                                                                  \
            return;                                                                        \
        name##_place (heap, pool, at, last);                                               \
        name##_up (heap, pool, at);                                                        \
        name##_down (heap, pool, pool [last].position);                                    \
    }                                                                                      \
    typedef stint_heap_t name##_t

#endif
