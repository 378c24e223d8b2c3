//  shuffle_block: the format of sorted lines in files
//  SPDX-License-Identifier: MPL-2.0

#include "worker/data/shuffle/shuffle_block.h"
#include "common/containers/stint_memory.h"
#include "common/os/stint_write.h"

#include <endian.h>
#include <lz4.h>
#include <stdlib.h>
#include <string.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

#define MAGIC "SDB1"
#define COMPRESSED 1  //  Flags
#define NUMBERED 2
#define SEED_SIZE 24        //  Bytes of the head that the seed covers
#define PLAIN_BLOCKS 15     //  Blocks that follow a block that does not compress well
#define COMPRESS_LEAST 256  //  Shorter blocks are not worth a compression

static void
s_put (uint8_t *at, uint32_t value)
{
    value = htole32 (value);
    memcpy (at, &value, sizeof value);
}

static uint32_t
s_get (const uint8_t *at)
{
    uint32_t value;
    memcpy (&value, at, sizeof value);
    return le32toh (value);
}

void
shuffle_writer_init (shuffle_writer_t *self, const shuffle_key_t *key, int file)
{
    *self = (shuffle_writer_t){.key = *key, .file = file};
    self->lines = stint_renew (NULL, &self->room, SHUFFLE_BLOCK_SIZE + SHUFFLE_SLACK);
}

void
shuffle_writer_clear (shuffle_writer_t *self)
{
    free (self->lines);
    free (self->stored);
    self->lines = self->stored = NULL;
}

//  Compresses the lines if that saves at least a quarter; less is not worth the time, even
//  with a disk of 300 MB/s. After a block that saves less, the next ones are not even
//  tried. Returns the size as stored.

static size_t
s_pack (shuffle_writer_t *self)
{
    size_t room = SHUFFLE_BLOCK_HEAD + (size_t) LZ4_compressBound ((int) self->size);
    self->stored = stint_renew (self->stored, &self->stored_room, room);
    uint8_t *to = self->stored + SHUFFLE_BLOCK_HEAD;
    int most = (int) (self->size - self->size / 4);
    int size = 0;
    if (self->plain > 0)
        self->plain--;
    else if (self->size >= COMPRESS_LEAST) {
        size = LZ4_compress_default ((const char *) self->lines, (char *) to,
                                     (int) self->size, most);
        self->plain = size > 0 ? 0 : PLAIN_BLOCKS;
    }
    if (size > 0)
        return (size_t) size;
    memcpy (to, self->lines, self->size);
    return self->size;
}

bool
shuffle_writer_end (shuffle_writer_t *self)
{
    if (self->size == 0 || self->failure != 0)
        return self->failure == 0;
    size_t size = s_pack (self);
    uint8_t *head = self->stored;
    memset (head, 0, SHUFFLE_BLOCK_HEAD);
    memcpy (head, MAGIC, 4);
    head [4] = (uint8_t) ((size < self->size ? COMPRESSED : 0)
                          | (self->key.numbered ? NUMBERED : 0));
    head [5] = self->key.tab;
    s_put (head + 8, self->key.fields);
    s_put (head + 12, (uint32_t) self->size);
    s_put (head + 16, (uint32_t) size);
    uint64_t sum = htole64 (XXH3_64bits_withSeed (head + SHUFFLE_BLOCK_HEAD, size,
                                                  XXH3_64bits (head, SEED_SIZE)));
    memcpy (head + SEED_SIZE, &sum, sizeof sum);
    size += SHUFFLE_BLOCK_HEAD;
    self->failure = stint_write (self->file, head, size);
    self->written += size;
    self->size = 0;
    return self->failure == 0;
}

bool
shuffle_writer_add (shuffle_writer_t *self, const uint8_t *line, size_t size)
{
    if (self->size + size > SHUFFLE_BLOCK_SIZE) {
        if (!shuffle_writer_end (self))
            return false;
        self->lines = stint_renew (self->lines, &self->room, size + SHUFFLE_SLACK);
    }
    memcpy (self->lines + self->size, line, size);
    self->size += size;
    return true;
}

bool
shuffle_block_read (const uint8_t *bytes, shuffle_block_t *block)
{
    uint64_t sum;
    memcpy (&sum, bytes + SEED_SIZE, sizeof sum);
    *block = (shuffle_block_t){.key = {s_get (bytes + 8), bytes [5], bytes [4] & NUMBERED},
                               .compressed = bytes [4] & COMPRESSED,
                               .size = s_get (bytes + 12),
                               .stored_size = s_get (bytes + 16),
                               .sum = le64toh (sum),
                               .seed = XXH3_64bits (bytes, SEED_SIZE)};
    return memcmp (bytes, MAGIC, 4) == 0 && block->size > 0
           && block->size <= SHUFFLE_BLOCK_MAX
           && (block->compressed ? block->stored_size < block->size
                                 : block->stored_size == block->size);
}

bool
shuffle_block_check (const shuffle_block_t *block, const uint8_t *stored)
{
    return XXH3_64bits_withSeed (stored, block->stored_size, block->seed) == block->sum;
}

bool
shuffle_block_unpack (const shuffle_block_t *block, const uint8_t *stored, uint8_t *lines)
{
    if (block->compressed)
        return LZ4_decompress_safe ((const char *) stored, (char *) lines,
                                    (int) block->stored_size, (int) block->size)
               == (int) block->size;
    memcpy (lines, stored, block->size);
    return true;
}
