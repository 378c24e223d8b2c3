//  shuffle_store: lines in memory, divided by their keys into partitions
//  SPDX-License-Identifier: MPL-2.0
//
//  The lines of a partition are in chunks, one behind the other. A partition can therefore
//  be sorted and written while its lines are in the cache, and only one partition at a time
//  needs records for sorting.

#include "worker/data/shuffle/shuffle_store.h"
#include "common/containers/stint_memory.h"
#include "common/containers/stint_reserve.h"
#include "worker/data/shuffle/shuffle_sort.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

#define CHUNK_LEAST ((size_t) 4 << 10)   //  Bytes of the first chunk of a partition
#define CHUNK_MOST ((size_t) 128 << 10)  //  Bytes of the last ones with few partitions
#define CHUNK_SHARE 8  //  All last chunks together use at most this fraction of the memory
#define BATCH 64       //  Lines that are found at once
#define AHEAD 8        //  Distance of the line that is prefetched

//  A chunk of lines, at its offset in the memory.

typedef struct {
    uint64_t from;  //  Offset of its first byte
    uint64_t size;  //  Bytes of its lines
    uint32_t next;  //  Index of the next chunk of the partition, or 0
} s_chunk_t;

typedef struct {
    uint8_t *at;     //  Place for the next line
    size_t room;     //  Bytes left in the last chunk
    uint32_t first;  //  Index of the first chunk, or 0
    uint32_t last;   //  Index of the last chunk, or 0
    uint64_t lines;  //  Number of lines
} s_partition_t;

struct shuffle_store {
    shuffle_key_t key;          //  How to find the key of a line
    uint32_t partitions;        //  Number of partitions
    s_partition_t *partition;   //  All partitions
    s_chunk_t *chunks;          //  All chunks; the first is never used
    uint32_t chunks_count;      //  Number of chunks, with the first
    uint32_t chunks_room;       //  Chunks allocated
    size_t chunk_size;          //  Largest size of a chunk, except for a longer line
    uint8_t *memory;            //  Memory for chunks, longer than any that is used
    size_t limit;               //  Largest number of bytes of chunks and records
    size_t used;                //  Bytes of memory that chunks have
    uint64_t lines_most;        //  Number of lines in the largest partition
    shuffle_record_t *records;  //  Records for sorting, and as many spare ones
    size_t records_room;        //  Bytes allocated for them
};

static size_t
s_mapped_size (const shuffle_store_t *self)
{
    return self->limit + 2 * (size_t) SHUFFLE_LINE_MAX;
}

shuffle_store_t *
shuffle_store_new (const shuffle_key_t *key, uint32_t partitions, size_t memory)
{
    shuffle_store_t *self = stint_make (1, sizeof *self);
    self->key = *key;
    self->partitions = partitions;
    self->limit = memory;
    self->partition = stint_make (partitions, sizeof *self->partition);
    self->chunk_size = memory / CHUNK_SHARE / partitions;
    if (self->chunk_size < CHUNK_LEAST)
        self->chunk_size = CHUNK_LEAST;
    if (self->chunk_size > CHUNK_MOST)
        self->chunk_size = CHUNK_MOST;
    self->memory = stint_reserve_large (s_mapped_size (self));
    self->chunks_count = 1;
    return self;
}

void
shuffle_store_destroy (shuffle_store_t **self_p)
{
    shuffle_store_t *self = *self_p;
    if (!self)
        return;
    munmap (self->memory, s_mapped_size (self));
    free (self->partition);
    free (self->chunks);
    free (self->records);
    free (self);
    *self_p = NULL;
}

uint32_t
shuffle_store_partition (const uint8_t *key, size_t size, uint32_t partitions)
{
    return (uint32_t) ((XXH3_64bits (key, size) >> 32) * partitions >> 32);
}

static size_t
s_used (const shuffle_store_t *self, size_t more)
{
    return self->used + more + 2 * self->lines_most * sizeof (shuffle_record_t);
}

//  Returns the size of the next chunk of a partition. Each is larger than the one before it
//  by a half, so that a few lines in many partitions need little memory.

static size_t
s_next_size (const shuffle_store_t *self, const s_partition_t *partition)
{
    size_t last = partition->last ? self->chunks [partition->last].size : 0;
    size_t size = last + last / 2;
    return size < CHUNK_LEAST        ? CHUNK_LEAST
           : size > self->chunk_size ? self->chunk_size
                                     : size;
}

//  Adds a chunk with room for a line. Returns false if the store is full.

static bool
s_extend (shuffle_store_t *self, s_partition_t *partition, size_t size)
{
    size_t room = s_next_size (self, partition);
    if (room < size)
        room = size;
    if (self->used > 0 && s_used (self, room) > self->limit)
        return false;
    if (self->chunks_count >= self->chunks_room) {
        self->chunks_room = 2 * self->chunks_room + 64;
        self->chunks =
            stint_resize (self->chunks, self->chunks_room * sizeof *self->chunks);
    }
    uint32_t index = self->chunks_count++;
    self->chunks [index] = (s_chunk_t){self->used, 0, 0};
    if (partition->last)
        self->chunks [partition->last].next = index;
    else
        partition->first = index;
    partition->last = index;
    partition->at = self->memory + self->used;
    partition->room = room;
    self->used += room;
    return true;
}

bool
shuffle_store_add (shuffle_store_t *self, const uint8_t *line, size_t key, size_t size)
{
    s_partition_t *partition =
        &self->partition [shuffle_store_partition (line, key, self->partitions)];
    if (partition->room < size && !s_extend (self, partition, size))
        return false;
    memcpy (partition->at, line, size);
    partition->at += size;
    partition->room -= size;
    self->chunks [partition->last].size += size;
    if (++partition->lines > self->lines_most)
        self->lines_most = partition->lines;
    return true;
}

//  Creates a record for each line of a partition. Returns their number.

static size_t
s_find_records (shuffle_store_t *self, const s_partition_t *partition)
{
    shuffle_line_t lines [BATCH];
    size_t count = 0;
    self->records = stint_renew (self->records, &self->records_room,
                                 2 * partition->lines * sizeof *self->records);
    for (uint32_t index = partition->first; index; index = self->chunks [index].next) {
        const s_chunk_t *chunk = &self->chunks [index];
        const uint8_t *bytes = self->memory + chunk->from;
        size_t at = 0;
        size_t found;
        while (
            (found = shuffle_line_find (&self->key, bytes, chunk->size, &at, lines, BATCH)))
            for (size_t next = 0; next < found; next++)
                self->records [count++] = shuffle_sort_record (
                    self->memory, chunk->from + lines [next].from, &lines [next]);
    }
    assert (count == partition->lines);
    return count;
}

bool
shuffle_store_sort (shuffle_store_t *self, uint32_t partition, shuffle_take_fn *take,
                    void *argument)
{
    size_t count = s_find_records (self, &self->partition [partition]);
    const shuffle_record_t *records = self->records;
    shuffle_sort (self->memory, self->records, self->records + count, count);
    for (size_t at = 0; at < count; at++) {
        if (at + AHEAD < count)
            __builtin_prefetch (self->memory + shuffle_sort_offset (&records [at + AHEAD]));
        const uint8_t *line = self->memory + shuffle_sort_offset (&records [at]);
        const uint8_t *end = rawmemchr (line + shuffle_sort_key (&records [at]), '\n');
        if (!take (argument, line, (size_t) (end + 1 - line)))
            return false;
    }
    return true;
}

void
shuffle_store_empty (shuffle_store_t *self)
{
    memset (self->partition, 0, self->partitions * sizeof *self->partition);
    self->chunks_count = 1;
    self->used = 0;
    self->lines_most = 0;
}
