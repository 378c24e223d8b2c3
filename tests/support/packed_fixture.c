//  packed_fixture: compressed files in memory, with blocks of random sizes
//  SPDX-License-Identifier: MPL-2.0

#include "tests/support/packed_fixture.h"

#include <bzlib.h>
#include <criterion/criterion.h>
#include <libdeflate.h>
#include <lzma.h>
#include <stdlib.h>
#include <string.h>
#include <zstd.h>

const char *const packed_names [PACKED_COUNT] = {"plain", "gzip", "bgzf",
                                                 "bzip2", "xz",   "zstd"};

size_t
packed_random (uint64_t *seed, size_t limit)
{
    *seed = *seed * UINT64_C (6364136223846793005) + UINT64_C (1442695040888963407);
    return (size_t) ((*seed >> 33) % limit);
}

void
packed_append (packed_file_t *file, const void *bytes, size_t size)
{
    if (file->size + size > file->room) {
        file->room = (file->size + size) * 2;
        file->bytes = realloc (file->bytes, file->room);
        cr_assert (file->bytes);
    }
    if (size > 0)
        memcpy (file->bytes + file->size, bytes, size);
    file->size += size;
}

//  Appends a member of a gzip file, with the extra field of BGZF if asked for.

static void
s_write_gzip (stint_bytes_t content, bool bgzf, packed_file_t *file)
{
    struct libdeflate_compressor *compressor = libdeflate_alloc_compressor (6);
    size_t room = libdeflate_gzip_compress_bound (compressor, content.size);
    uint8_t *bytes = malloc (room);
    size_t size =
        libdeflate_gzip_compress (compressor, content.data, content.size, bytes, room);
    cr_assert (size > 0);
    if (bgzf) {
        size_t last = size + 8 - 1;
        uint8_t extra [] = {6, 0, 'B', 'C', 2, 0, last & 0xff, (uint8_t) (last >> 8)};
        bytes [3] = 4;
        packed_append (file, bytes, 10);
        packed_append (file, extra, sizeof extra);
        packed_append (file, bytes + 10, size - 10);
    }
    else
        packed_append (file, bytes, size);
    free (bytes);
    libdeflate_free_compressor (compressor);
}

static void
s_write_bzip2 (stint_bytes_t content, packed_file_t *file)
{
    unsigned size = (unsigned) content.size * 2 + 1000;
    char *bytes = malloc (size);
    int status = BZ2_bzBuffToBuffCompress (bytes, &size, (char *) content.data,
                                           (unsigned) content.size, 1, 0, 0);
    cr_assert_eq (status, BZ_OK);
    packed_append (file, bytes, size);
    free (bytes);
}

//  Appends a stream of xz with two blocks.

static void
s_write_xz (stint_bytes_t content, size_t first, packed_file_t *file)
{
    lzma_stream stream = LZMA_STREAM_INIT;
    size_t room = content.size * 2 + 10000;
    uint8_t *bytes = malloc (room);
    cr_assert_eq (lzma_easy_encoder (&stream, 0, LZMA_CHECK_CRC32), LZMA_OK);
    stream.next_out = bytes;
    stream.avail_out = room;
    stream.next_in = content.data;
    stream.avail_in = first;
    cr_assert_eq (lzma_code (&stream, LZMA_FULL_FLUSH), LZMA_STREAM_END);
    stream.avail_in = content.size - first;
    cr_assert_eq (lzma_code (&stream, LZMA_FINISH), LZMA_STREAM_END);
    packed_append (file, bytes, room - stream.avail_out);
    lzma_end (&stream);
    free (bytes);
}

static void
s_write_zstd (stint_bytes_t content, bool skippable, packed_file_t *file)
{
    size_t room = ZSTD_compressBound (content.size);
    uint8_t *bytes = malloc (room);
    size_t size = ZSTD_compress (bytes, room, content.data, content.size, 1);
    cr_assert (!ZSTD_isError (size));
    if (skippable)
        packed_append (file, "\x50\x2a\x4d\x18\x04\0\0\0abcd", 12);
    packed_append (file, bytes, size);
    free (bytes);
}

void
packed_write (packed_t kind, stint_bytes_t content, size_t block, uint64_t *seed,
              packed_file_t *file)
{
    if (kind == PACKED_NOT) {
        packed_append (file, content.data, content.size);
        return;
    }
    stint_bytes_t left = {content.data ? content.data : (const uint8_t *) "", content.size};
    do {
        size_t size = packed_random (seed, block) + 1;
        stint_bytes_t part = {left.data, size < left.size ? size : left.size};
        if (kind == PACKED_GZIP || kind == PACKED_BGZF)
            s_write_gzip (part, kind == PACKED_BGZF, file);
        else if (kind == PACKED_BZIP2)
            s_write_bzip2 (part, file);
        else if (kind == PACKED_XZ)
            s_write_xz (part, packed_random (seed, part.size + 1), file);
        else
            s_write_zstd (part, packed_random (seed, 3) == 0, file);
        left.data += part.size;
        left.size -= part.size;
    } while (left.size > 0);
    if (kind == PACKED_BGZF)
        s_write_gzip ((stint_bytes_t){content.data, 0}, true, file);
}
