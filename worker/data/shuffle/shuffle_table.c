//  shuffle_table: adds up a number for each key
//  SPDX-License-Identifier: MPL-2.0
//
//  An open-addressing hash table with linear probing, which is at most half full. A key of
//  up to 16 bytes is stored in its entry, so that a short word needs one line of the cache
//  and two comparisons of numbers. Longer keys are in a separate buffer, and their entry
//  has the XXH3 hash of the key. The entries of a batch are prefetched before the first is
//  used.

#include "worker/data/shuffle/shuffle_table.h"
#include "common/containers/stint_memory.h"
#include "common/containers/stint_reserve.h"
#include "common/proto/stint_pack.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

#define INSIDE 16                 //  Longest key in an entry
#define ENTRIES_LEAST (1u << 12)  //  Entries of a new table

typedef struct {
    uint64_t head;   //  First 8 bytes of the key; of a long key, its hash
    uint64_t tail;   //  Next 8 bytes of the key; of a long key, its offset
    int64_t sum;     //  Sum of the numbers
    uint64_t state;  //  0: the entry is free; otherwise, bytes of the key plus 1
} s_entry_t;

struct shuffle_table {
    s_entry_t *entries;   //  Hash table
    size_t mask;          //  Number of entries minus 1
    size_t used;          //  Number of keys
    stint_writer_t keys;  //  Long keys, one behind the other
    size_t memory;        //  Largest number of bytes of entries and keys
};

//  A key as its entry stores it, and its hash.

typedef struct {
    uint64_t head;
    uint64_t tail;
    uint64_t hash;
} s_name_t;

shuffle_table_t *
shuffle_table_new (size_t memory)
{
    shuffle_table_t *self = stint_make (1, sizeof *self);
    self->entries = stint_reserve_large (ENTRIES_LEAST * sizeof *self->entries);
    self->mask = ENTRIES_LEAST - 1;
    self->memory = memory;
    return self;
}

void
shuffle_table_destroy (shuffle_table_t **self_p)
{
    shuffle_table_t *self = *self_p;
    if (!self)
        return;
    munmap (self->entries, (self->mask + 1) * sizeof *self->entries);
    stint_writer_clear (&self->keys);
    free (self);
    *self_p = NULL;
}

//  Mixes both halves of a short key. The upper half of the product depends on all bits. The
//  sum keeps keys apart for which one of the factors is 0.

static inline uint64_t
s_mix (uint64_t head, uint64_t tail)
{
    __extension__ typedef unsigned __int128 wide_t;
    wide_t product =
        (wide_t) (head ^ 0x9e3779b97f4a7c15) * (tail ^ 0xd6e8feb86659fd93 ^ head >> 32);
    return (uint64_t) product ^ (uint64_t) (product >> 64) ^ (head + tail);
}

static inline s_name_t
s_name (const uint8_t *key, size_t size)
{
    static const uint8_t ones [2 * INSIDE] = {255, 255, 255, 255, 255, 255, 255, 255,
                                              255, 255, 255, 255, 255, 255, 255, 255};
    s_name_t name;
    if (size > INSIDE) {
        name.hash = name.head = XXH3_64bits (key, size);
        name.tail = 0;
        return name;
    }
    uint64_t masks [2];
    memcpy (&name, key, INSIDE);
    memcpy (masks, ones + INSIDE - size, INSIDE);
    name.head &= masks [0];
    name.tail &= masks [1];
    name.hash = s_mix (name.head, name.tail);
    return name;
}

static uint64_t
s_entry_hash (const s_entry_t *entry)
{
    return entry->state > INSIDE + 1 ? entry->head : s_mix (entry->head, entry->tail);
}

//  Moves all entries into a table of twice the size.

static void
s_grow (shuffle_table_t *self)
{
    size_t old_count = self->mask + 1;
    s_entry_t *old = self->entries;
    self->entries = stint_reserve_large (2 * old_count * sizeof *old);
    self->mask = 2 * old_count - 1;
    for (size_t from = 0; from < old_count; from++) {
        if (old [from].state == 0)
            continue;
        size_t at = s_entry_hash (&old [from]) & self->mask;
        while (self->entries [at].state != 0)
            at = (at + 1) & self->mask;
        self->entries [at] = old [from];
    }
    munmap (old, old_count * sizeof *old);
}

//  Returns the entry of a key, which is created if it does not exist.

static inline s_entry_t *
s_find (shuffle_table_t *self, const s_name_t *name, const uint8_t *key, size_t size)
{
    for (size_t at = name->hash & self->mask;; at = (at + 1) & self->mask) {
        s_entry_t *entry = &self->entries [at];
        if (entry->state == size + 1 && entry->head == name->head
            && (size <= INSIDE ? entry->tail == name->tail
                               : memcmp (self->keys.data + entry->tail, key, size) == 0))
            return entry;
        if (entry->state == 0) {
            uint64_t tail = size <= INSIDE ? name->tail : self->keys.size;
            if (size > INSIDE)
                stint_write_raw (&self->keys, (stint_bytes_t){key, size});
            *entry = (s_entry_t){name->head, tail, 0, size + 1};
            self->used++;
            return entry;
        }
    }
}

bool
shuffle_table_add (shuffle_table_t *self, const uint8_t *bytes, const shuffle_line_t *lines,
                   const int64_t *numbers, size_t count)
{
    s_name_t names [SHUFFLE_TABLE_BATCH];
    assert (count <= SHUFFLE_TABLE_BATCH);
    if (2 * (self->used + count) > self->mask)
        s_grow (self);
    for (size_t at = 0; at < count; at++) {
        names [at] = s_name (bytes + lines [at].from, lines [at].key);
        __builtin_prefetch (&self->entries [names [at].hash & self->mask], 1);
    }
    bool wrong = false;
    for (size_t at = 0; at < count; at++) {
        s_entry_t *entry =
            s_find (self, &names [at], bytes + lines [at].from, lines [at].key);
        wrong |=
            __builtin_add_overflow (entry->sum, numbers ? numbers [at] : 1, &entry->sum);
    }
    return !wrong;
}

//  While a table grows, the old and the new entries exist: three times the current size.

bool
shuffle_table_is_full (const shuffle_table_t *self)
{
    size_t size = (self->mask + 1) * sizeof *self->entries;
    if (2 * (self->used + SHUFFLE_TABLE_BATCH) > self->mask)
        size *= 3;
    return size + self->keys.size > self->memory && self->used > 0;
}

bool
shuffle_table_empty (shuffle_table_t *self, shuffle_table_take_fn *take, void *argument)
{
    bool more = true;
    for (size_t at = 0; at <= self->mask && more; at++) {
        const s_entry_t *entry = &self->entries [at];
        if (entry->state == 0)
            continue;
        size_t size = entry->state - 1;
        const uint8_t *key =
            size <= INSIDE ? (const uint8_t *) entry : self->keys.data + entry->tail;
        more = take (argument, key, size, entry->sum);
    }
    memset (self->entries, 0, (self->mask + 1) * sizeof *self->entries);
    self->used = 0;
    self->keys.size = 0;
    return more;
}
