//  data_bgzf: decompresses the blocks of files that bgzip has written
//  SPDX-License-Identifier: MPL-2.0
//
//  BGZF is described in the specification of SAM, section 4.1. Each block is a member of a
//  gzip file with at most 64 KiB of content. Its header has an extra field "BC" with the
//  size of the block. The last block is empty.

#include "common/containers/stint_memory.h"
#include "worker/data/pieces/data_format.h"

#include <assert.h>
#include <inttypes.h>
#include <libdeflate.h>
#include <stdlib.h>
#include <string.h>

#define HEADER ((size_t) 18)           //  Size of the header of a block
#define BLOCK_MAX ((size_t) 64 << 10)  //  Largest block, compressed or not
#define PART ((size_t) 256 << 10)      //  Most content that is decompressed at once

typedef struct {
    data_input_t *input;
    struct libdeflate_decompressor *inflater;
    uint64_t until;       //  Offset of the first byte behind the piece
    bool empty;           //  The last block was empty
    uint8_t part [PART];  //  Decompressed blocks
} s_bgzf_t;

//  Returns the size of the block whose header these bytes begin with, or 0.

static size_t
s_block (const uint8_t *bytes, size_t size)
{
    static const uint8_t begin [] = {0x1f, 0x8b, 8, 4};
    static const uint8_t extra [] = {6, 0, 'B', 'C', 2, 0};
    if (size < HEADER || memcmp (bytes, begin, sizeof begin) != 0
        || memcmp (bytes + 10, extra, sizeof extra) != 0)
        return 0;
    size_t block = (size_t) bytes [16] + ((size_t) bytes [17] << 8) + 1;
    return block > HEADER + 8 ? block : 0;
}

static bool
s_is (const uint8_t *head, size_t size)
{
    return s_block (head, size) > 0;
}

static void *
s_open (data_input_t *input, uint64_t from, uint64_t until)
{
    if (!data_input_seek (input, from, data_input_add (until, BLOCK_MAX)))
        return NULL;
    bool found = from == 0 || data_input_find (input, until, HEADER, s_is, 0x1f);
    if (!found)
        data_input_finish (input);
    s_bgzf_t *self = stint_make (1, sizeof *self);
    self->input = input;
    self->until = until;
    self->empty = !found;
    self->inflater = libdeflate_alloc_decompressor ();
    assert (self->inflater);
    return self;
}

//  Decompresses the next block to `bytes`, which must have room for BLOCK_MAX bytes.
//  Returns false after an error.

static bool
s_inflate (s_bgzf_t *self, uint8_t *bytes, size_t *size)
{
    data_input_t *input = self->input;
    size_t block = s_block (input->bytes, input->size);
    if (block > input->size || input->size < HEADER)
        return data_input_fail_cut (input);
    enum libdeflate_result result = LIBDEFLATE_BAD_DATA;
    if (block > 0)
        result = libdeflate_gzip_decompress (self->inflater, input->bytes, block, bytes,
                                             BLOCK_MAX, size);
    if (result != LIBDEFLATE_SUCCESS)
        return data_input_fail (input, DATA_INPUT,
                                "the block of BGZF at byte %" PRIu64 " is damaged",
                                input->from);
    self->empty = *size == 0;
    data_input_skip (input, block);
    return true;
}

static data_flow_status_t
s_next (void *state, data_part_t *part)
{
    s_bgzf_t *self = state;
    data_input_t *input = self->input;
    bool behind = false;
    size_t filled = 0;
    while (filled <= PART - BLOCK_MAX) {
        size_t size = 0;
        if (!data_input_fill (input, BLOCK_MAX))
            return DATA_FLOW_FAULT;
        if (input->size == 0 || (filled > 0 && behind != (input->from >= self->until)))
            break;
        behind = input->from >= self->until;
        if (!s_inflate (self, self->part + filled, &size))
            return DATA_FLOW_FAULT;
        filled += size;
    }
    *part = (data_part_t){self->part, filled, behind};
    if (filled > 0)
        return DATA_FLOW_PART;
    if (self->empty)
        return DATA_FLOW_END;
    data_input_fail (
        input, DATA_INPUT,
        "the empty block at the end is missing; the file was probably cut short");
    return DATA_FLOW_FAULT;
}

static void
s_close (void *state)
{
    s_bgzf_t *self = state;
    libdeflate_free_decompressor (self->inflater);
    free (self);
}

//  A block has at most 64 KiB, so every file can be split.

static bool
s_splits (data_input_t *input)
{
    (void) input;
    return true;
}

const data_format_t data_bgzf = {s_is, s_open, s_next, s_close, s_splits};
