//  stint_list: typed intrusive lists of elements that live in a pool
//  SPDX-License-Identifier: MPL-2.0
//
//  An element is identified by its slot, that is, its index in the pool; slot 0 means no
//  element. Links between elements are slots of four bytes instead of pointers of eight,
//  which saves memory for ten million tasks. STINT_LIST_DEFINE (name, type, node) defines
//  functions for lists of `type` linked through its member `node`. The node of an element
//  that is on no list is zeroed, like that of a new element. An assertion fails if an
//  element that is already on a list is added, or if an element that is on no list is
//  removed.

#ifndef STINT_LIST_H
#define STINT_LIST_H

#include <assert.h>
#include <stdbool.h>
#include <stdint.h>

typedef struct {
    uint32_t next;  //  Slot of the next element; 0 at the end
    uint32_t prev;  //  Previous slot; own slot at the beginning; 0: on no list
} stint_node_t;

typedef struct {
    uint32_t head;   //  First slot, 0 when empty
    uint32_t tail;   //  Last slot, 0 when empty
    uint32_t count;  //  Number of elements
} stint_list_t;

#define STINT_LIST_DEFINE(name, type, node)                                                \
    static inline bool name##_linked (const type *pool, uint32_t slot)                     \
    {                                                                                      \
        return pool [slot].node.prev != 0;                                                 \
    }                                                                                      \
    /*  Returns the element before one that is on a list, or 0.  */                        \
    static inline uint32_t name##_before (const type *pool, uint32_t slot)                 \
    {                                                                                      \
        return pool [slot].node.prev == slot ? 0 : pool [slot].node.prev;                  \
    }                                                                                      \
    /*  Inserts an element before another one, or at the end if that is 0.  */             \
    static inline void name##_insert (stint_list_t *list, type *pool, uint32_t slot,       \
                                      uint32_t before)                                     \
    {                                                                                      \
        assert (slot && !name##_linked (pool, slot));                                      \
        uint32_t prev = before ? name##_before (pool, before) : list->tail;                \
        pool [slot].node = (stint_node_t){before, prev ? prev : slot};                     \
        *(prev ? &pool [prev].node.next : &list->head) = slot;                             \
        *(before ? &pool [before].node.prev : &list->tail) = slot;                         \
        list->count++;                                                                     \
    }                                                                                      \
    static inline void name##_append (stint_list_t *list, type *pool, uint32_t slot)       \
    {                                                                                      \
        name##_insert (list, pool, slot, 0);                                               \
    }                                                                                      \
    static inline void name##_remove (stint_list_t *list, type *pool, uint32_t slot)       \
    {                                                                                      \
        assert (list->count > 0 && name##_linked (pool, slot));                            \
        uint32_t next = pool [slot].node.next, prev = name##_before (pool, slot);          \
        *(prev ? &pool [prev].node.next : &list->head) = next;                             \
        *(next ? &pool [next].node.prev : &list->tail) = prev ? prev : next;               \
        pool [slot].node = (stint_node_t){0, 0};                                           \
        list->count--;                                                                     \
    }                                                                                      \
    /*  Moves an element that is on the list to its end.  */                               \
    __attribute__ ((unused)) static inline void name##_rotate (stint_list_t *list,         \
                                                               type *pool, uint32_t slot)  \
    {                                                                                      \
        if (list->tail != slot) {                                                          \
            name##_remove (list, pool, slot);                                              \
            name##_append (list, pool, slot);                                              \
        }                                                                                  \
    }                                                                                      \
    /*  Puts an element at the end, whether it is on the list or on none.  */              \
    __attribute__ ((unused)) static inline void name##_renew (stint_list_t *list,          \
                                                              type *pool, uint32_t slot)   \
    {                                                                                      \
        if (name##_linked (pool, slot))                                                    \
            name##_remove (list, pool, slot);                                              \
        name##_append (list, pool, slot);                                                  \
    }                                                                                      \
    /*  Puts an element at the end of the list, or takes it off, unless that is so.  */    \
    __attribute__ ((unused)) static inline void name##_set (                               \
        stint_list_t *list, type *pool, uint32_t slot, bool on)                            \
    {                                                                                      \
        if (on && !name##_linked (pool, slot))                                             \
            name##_append (list, pool, slot);                                              \
        else if (!on && name##_linked (pool, slot))                                        \
            name##_remove (list, pool, slot);                                              \
    }                                                                                      \
    typedef stint_list_t name##_t

#endif
