//  stint_table: a pool whose elements are found by a key
//  SPDX-License-Identifier: MPL-2.0
//
//  STINT_TABLE_DEFINE (name, type, key, hash) defines a pool of `type`, as
//  STINT_POOL_DEFINE does, with an index over its uint64_t member `key`, as
//  STINT_INDEX_DEFINE does. With STINT_GROWING_TABLE_DEFINE the index grows with the number
//  of elements.

#ifndef STINT_TABLE_H
#define STINT_TABLE_H

#include "common/containers/stint_growing.h"
#include "common/containers/stint_pool.h"

#define STINT_TABLE_DEFINE(...) STINT_TABLE_WITH (INDEX, index, __VA_ARGS__)
#define STINT_GROWING_TABLE_DEFINE(...) STINT_TABLE_WITH (GROWING, growing, __VA_ARGS__)

#define STINT_TABLE_WITH(INDEX, index, name, type, key, hash)                              \
    STINT_POOL_DEFINE (name##_rows, type);                                                 \
    STINT_##INDEX##_DEFINE (name##_keys, type, key, hash);                                 \
    typedef struct {                                                                       \
        union {                                                                            \
            name##_rows_t rows;                                                            \
            struct {                                                                       \
                STINT_POOL_MEMBERS (type)                                                  \
            };                                                                             \
        };                                                                                 \
        name##_keys_t keys;                                                                \
    } name##_t;                                                                            \
    static inline void name##_init (name##_t *self, uint32_t capacity, uint64_t salt)      \
    {                                                                                      \
        name##_rows_init (&self->rows, capacity);                                          \
        stint_##index##_init (&self->keys, capacity, salt);                                \
    }                                                                                      \
    static inline void name##_clear (name##_t *self)                                       \
    {                                                                                      \
        name##_rows_clear (&self->rows);                                                   \
        stint_##index##_clear (&self->keys);                                               \
    }                                                                                      \
    /*  Returns the slot of the element with a key, or 0.  */                              \
    static inline uint32_t name##_find (const name##_t *self, uint64_t value)              \
    {                                                                                      \
        return name##_keys_find (&self->keys, self->pool, value);                          \
    }                                                                                      \
    /*  Returns the slot of a new element, which is zero but for its key.  */              \
    static inline uint32_t name##_add (name##_t *self, uint64_t value)                     \
    {                                                                                      \
        uint32_t slot = name##_rows_add (&self->rows);                                     \
        self->pool [slot].key = value;                                                     \
        name##_keys_put (&self->keys, self->pool, slot);                                   \
        return slot;                                                                       \
    }                                                                                      \
    static inline void name##_remove (name##_t *self, uint32_t slot)                       \
    {                                                                                      \
        name##_keys_drop (&self->keys, self->pool, slot);                                  \
        name##_rows_remove (&self->rows, slot);                                            \
    }                                                                                      \
    static_assert (sizeof (type) > 0, "ends in a semicolon")

#endif
