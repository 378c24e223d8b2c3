//  shuffle_fetch: collects the parts of a partition
//  SPDX-License-Identifier: MPL-2.0

#include "worker/data/shuffle/shuffle_fetch.h"
#include "common/containers/stint_memory.h"
#include "common/containers/stint_reserve.h"
#include "common/os/stint_write.h"
#include "worker/data/shuffle/shuffle_block.h"
#include "worker/data/shuffle/shuffle_file.h"
#include "worker/data/source/data_source.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define MERGE_LEAST 16  //  Parts that are merged at once with little memory

//  Parts that were merged and must be read: lines of a block, and the state of an input.
#define MERGE_COST (SHUFFLE_BLOCK_SIZE + 1024)

//  Reads a part block by block.

typedef struct {
    data_source_t *source;  //  File with the part; null: it was read ahead
    const uint8_t *ahead;   //  The next bytes of a part that was read ahead
    const char *location;   //  Location of this file
    char *fault;            //  Receives error messages
    uint64_t left;          //  Bytes of the part that were not read yet
} s_reader_t;

static size_t
s_mapped_size (const shuffle_fetch_t *self)
{
    return self->limit + SHUFFLE_SLACK;
}

void
shuffle_fetch_init (shuffle_fetch_t *self, size_t memory, char *fault)
{
    *self = (shuffle_fetch_t){.limit = memory, .fault = fault, .file = -1};
    self->memory = stint_reserve_large (s_mapped_size (self));
}

void
shuffle_fetch_clear (shuffle_fetch_t *self)
{
    munmap (self->memory, s_mapped_size (self));
    for (size_t side = 0; side < SHUFFLE_SIDES; side++)
        free (self->side [side].parts);
    stint_close (&self->file);
}

static bool
s_damaged (const s_reader_t *reader)
{
    return data_fault (reader->fault, DATA_LOST, "%s is damaged", reader->location);
}

//  Reads exactly `size` bytes. Returns false after an error.

static bool
s_read (s_reader_t *reader, uint8_t *bytes, size_t size)
{
    if (reader->left < size)
        return s_damaged (reader);
    reader->left -= size;
    if (!reader->source) {
        memcpy (bytes, reader->ahead, size);
        reader->ahead += size;
        return true;
    }
    while (size > 0) {
        ssize_t part = data_source_read (reader->source, bytes, size);
        if (part < 0)
            return false;
        if (part == 0)
            return data_fault (reader->fault, DATA_LOST, "%s is cut off", reader->location);
        bytes += part;
        size -= (size_t) part;
    }
    return true;
}

//  Checks that the parts of a side belong together, and were sorted by the expected key.

static bool
s_check_key (shuffle_fetch_t *self, shuffle_side_t *side, const shuffle_key_t *expected,
             const shuffle_key_t *key, const char *location)
{
    self->failed = true;
    if (key->fields != expected->fields || key->tab != expected->tab)
        return data_fault (self->fault, DATA_INPUT,
                           "%s was made with another --key or --tab: %u and byte %u",
                           location, key->fields, key->tab);
    if (side->count > 0 && side->key.numbered != key->numbered)
        return data_fault (
            self->fault, DATA_INPUT,
            "%s was made with another --count, --sum or --combine than others", location);
    self->failed = false;
    side->key = *key;
    return true;
}

//  Reads the blocks of a part into memory, behind the other parts.

static bool
s_load (shuffle_fetch_t *self, s_reader_t *reader, shuffle_key_t *key)
{
    uint8_t *bytes = self->memory + self->used;
    size_t size = (size_t) reader->left;
    if (!s_read (reader, bytes, size))
        return false;
    for (size_t at = 0; at < size;) {
        shuffle_block_t block;
        if (size - at < SHUFFLE_BLOCK_HEAD || !shuffle_block_read (bytes + at, &block))
            return s_damaged (reader);
        at += SHUFFLE_BLOCK_HEAD;
        if (size - at < block.stored_size || !shuffle_block_check (&block, bytes + at))
            return s_damaged (reader);
        at += block.stored_size;
        *key = block.key;
    }
    return true;
}

//  Prepares to write behind the parts in the temporary file. An earlier part may have
//  failed there.

static bool
s_begin_file (shuffle_fetch_t *self)
{
    if (self->file < 0)
        self->file = shuffle_file_temporary (self->fault);
    self->failed = self->file < 0 || lseek (self->file, (off_t) self->size, SEEK_SET) < 0;
    return !self->failed;
}

static bool
s_fail_file (shuffle_fetch_t *self, int why)
{
    self->failed = true;
    return data_fault (self->fault, DATA_LATER, "temporary file: %s; set TMPDIR",
                       strerror (why));
}

//  Copies the blocks of a part to the temporary file.

static bool
s_copy (shuffle_fetch_t *self, s_reader_t *reader, shuffle_key_t *key)
{
    uint8_t *bytes = NULL;
    size_t room = 0;
    bool done = s_begin_file (self);
    while (done && reader->left > 0) {
        uint8_t head [SHUFFLE_BLOCK_HEAD];
        shuffle_block_t block;
        done = s_read (reader, head, sizeof head)
               && (shuffle_block_read (head, &block) || s_damaged (reader));
        if (!done)
            break;
        *key = block.key;
        size_t size = sizeof head + block.stored_size;
        bytes = stint_renew (bytes, &room, size);
        memcpy (bytes, head, sizeof head);
        done = s_read (reader, bytes + sizeof head, block.stored_size)
               && (shuffle_block_check (&block, bytes + sizeof head) || s_damaged (reader));
        int why = done ? stint_write (self->file, bytes, size) : 0;
        if (why != 0)
            done = s_fail_file (self, why);
    }
    free (bytes);
    return done;
}

static void
s_add_part (shuffle_side_t *side, const shuffle_part_t *part)
{
    side->parts = stint_grow (side->parts, side->count, sizeof *part);
    side->parts [side->count++] = *part;
}

//  Reads a part from an open file.

static bool
s_add (shuffle_fetch_t *self, shuffle_side_t *side, const shuffle_key_t *expected,
       s_reader_t *reader)
{
    shuffle_key_t key = {0};
    uint64_t size = reader->left;
    bool fits = size <= self->limit - self->used;
    shuffle_part_t part = {fits ? self->memory + self->used : NULL, -1, self->size, size};
    bool done = fits ? s_load (self, reader, &key) : s_copy (self, reader, &key);
    if (!done || !s_check_key (self, side, expected, &key, reader->location))
        return false;
    if (fits)
        self->used += size;
    else {
        part.file = self->file;
        self->size += size;
    }
    s_add_part (side, &part);
    return true;
}

shuffle_fetched_t
shuffle_fetch_add (shuffle_fetch_t *self, size_t side, const shuffle_key_t *key,
                   const char *location, uint64_t from, uint64_t size)
{
    if (size == 0)
        return SHUFFLE_FETCHED;
    //  After another error than these, the source itself has failed
    data_fault (self->fault, DATA_LOST, "%s is shorter than %" PRIu64 " bytes", location,
                from + size);
    s_reader_t reader = {data_source_open (location, self->fault), NULL, location,
                         self->fault, size};
    if (!reader.source)
        return SHUFFLE_LOST;
    bool done = data_source_size (reader.source) >= size
                && data_source_size (reader.source) - size >= from
                && data_source_begin (reader.source, from, from + size)
                && s_add (self, &self->side [side], key, &reader);
    data_source_close (&reader.source);
    return done ? SHUFFLE_FETCHED : self->failed ? SHUFFLE_FAILED : SHUFFLE_LOST;
}

shuffle_fetched_t
shuffle_fetch_take (shuffle_fetch_t *self, size_t side, const shuffle_key_t *key,
                    const char *location, const uint8_t *bytes, uint64_t size)
{
    s_reader_t reader = {NULL, bytes, location, self->fault, size};
    return s_add (self, &self->side [side], key, &reader) ? SHUFFLE_FETCHED
           : self->failed                                 ? SHUFFLE_FAILED
                                                          : SHUFFLE_LOST;
}

//  Merges the first parts of a side, and puts the result behind the others.

static bool
s_merge_first (shuffle_fetch_t *self, shuffle_side_t *side, size_t count)
{
    shuffle_line_t line;
    shuffle_writer_t writer;
    const uint8_t *bytes;
    if (!s_begin_file (self))
        return false;
    shuffle_merge_t *merge = shuffle_merge_new (&side->key, side->parts, count);
    shuffle_writer_init (&writer, &side->key, self->file);
    while ((bytes = shuffle_merge_next (merge, &line))
           && shuffle_writer_add (&writer, bytes, line.size + 1))
        continue;
    shuffle_writer_end (&writer);
    int why = writer.failure != 0 ? writer.failure : shuffle_merge_failure (merge);
    shuffle_writer_clear (&writer);
    shuffle_merge_destroy (&merge);
    if (why != 0)
        return s_fail_file (self, why);
    side->count -= count;
    memmove (side->parts, side->parts + count, side->count * sizeof *side->parts);
    s_add_part (side, &(shuffle_part_t){NULL, self->file, self->size, writer.written});
    self->size += writer.written;
    return true;
}

bool
shuffle_fetch_shorten (shuffle_fetch_t *self, size_t side, size_t memory)
{
    size_t most = memory / MERGE_COST;
    if (most < MERGE_LEAST)
        most = MERGE_LEAST;
    bool done = true;
    while (done && self->side [side].count > most)
        done = s_merge_first (self, &self->side [side], most);
    return done;
}
