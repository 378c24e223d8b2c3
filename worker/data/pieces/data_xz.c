//  data_xz: decompresses xz files from any block on
//  SPDX-License-Identifier: MPL-2.0
//
//  An index at the end of the file has the position of each block. xz writes several blocks
//  with the option -T or --block-size.

#include "common/containers/stint_memory.h"
#include "worker/data/pieces/data_format.h"

#include <assert.h>
#include <inttypes.h>
#include <lzma.h>
#include <stdlib.h>
#include <string.h>

#define MEMORY_MAX (UINT64_C (1) << 30)  //  Most memory for decompression

typedef struct {
    data_input_t *input;
    lzma_index *index;               //  All blocks of the file
    lzma_index_iter next;            //  The current block
    lzma_block block;                //  Its properties
    lzma_stream stream;              //  Decompressor
    uint64_t until;                  //  Offset of the first byte behind the piece
    bool within;                     //  The block is not complete yet
    bool ended;                      //  The last block is complete
    uint8_t part [DATA_INPUT_PART];  //  Decompressed bytes
} s_xz_t;

static bool
s_is (const uint8_t *head, size_t size)
{
    return size >= 6
           && memcmp (head,
                      "\xfd"
                      "7zXZ\0",
                      6)
                  == 0;
}

//  Reads the index at the end of the file. Returns null after an error.

static lzma_index *
s_read_index (data_input_t *input)
{
    lzma_stream stream = LZMA_STREAM_INIT;
    lzma_index *index = NULL;
    uint64_t size = data_source_size (input->source);
    lzma_ret status = lzma_file_info_decoder (&stream, &index, MEMORY_MAX, size);
    assert (status == LZMA_OK);
    bool good = data_input_seek (input, 0, DATA_FORMAT_HEAD);
    while (good && (status == LZMA_OK || status == LZMA_SEEK_NEEDED)) {
        if (status == LZMA_SEEK_NEEDED)
            good = data_input_seek (input, stream.seek_pos, size);
        good = good && data_input_fill (input, 1);
        size_t ready = input->size;
        stream.next_in = input->bytes;
        stream.avail_in = ready;
        if (good)
            status =
                lzma_code (&stream, input->ended && ready == 0 ? LZMA_FINISH : LZMA_RUN);
        data_input_skip (input, ready - stream.avail_in);
    }
    lzma_end (&stream);
    if (good && status == LZMA_STREAM_END)
        return index;
    data_input_fail (
        input, DATA_INPUT,
        "the index at the end of the xz file is missing or damaged; the file was "
        "probably cut short");
    return NULL;
}

//  Goes to the next block that begins at or behind an offset.

static void
s_find_block (s_xz_t *self, uint64_t from)
{
    do
        self->ended = lzma_index_iter_next (&self->next, LZMA_INDEX_ITER_NONEMPTY_BLOCK);
    while (!self->ended && self->next.block.compressed_file_offset < from);
}

static void *
s_open (data_input_t *input, uint64_t from, uint64_t until)
{
    lzma_index *index = s_read_index (input);
    if (!index)
        return NULL;
    s_xz_t *self = stint_make (1, sizeof *self);
    self->input = input;
    self->index = index;
    self->until = until;
    lzma_index_iter_init (&self->next, index);
    s_find_block (self, from);
    uint64_t first = self->next.block.compressed_file_offset;
    if (!self->ended && from > 0 && first >= until)
        self->ended = true;
    if (!self->ended)
        data_input_seek (input, first, data_input_add (until, DATA_INPUT_PART));
    return self;
}

static bool
s_fail (s_xz_t *self, lzma_ret status)
{
    const char *why = status == LZMA_OPTIONS_ERROR ? "needs another version of xz"
                      : status == LZMA_MEM_ERROR   ? "needs more than 1 GiB of memory"
                                                   : "is damaged";
    return data_input_fail (self->input, DATA_INPUT,
                            "the block of xz at byte %" PRIu64 " %s",
                            (uint64_t) self->next.block.compressed_file_offset, why);
}

//  Reads the header of the current block. Returns false after an error.

static bool
s_begin_block (s_xz_t *self)
{
    data_input_t *input = self->input;
    uint64_t offset = self->next.block.compressed_file_offset;
    while (input->from < offset && data_input_fill (input, 1) && input->size > 0) {
        uint64_t gap = offset - input->from;
        data_input_skip (input, gap < input->size ? (size_t) gap : input->size);
    }
    if (!data_input_fill (input, LZMA_BLOCK_HEADER_SIZE_MAX))
        return false;
    lzma_filter filters [LZMA_FILTERS_MAX + 1];
    size_t header = input->size > 0 ? lzma_block_header_size_decode (input->bytes [0]) : 0;
    self->block = (lzma_block){.version = 1,
                               .check = self->next.stream.flags->check,
                               .header_size = (uint32_t) header,
                               .filters = filters};
    if (header > input->size || header < LZMA_BLOCK_HEADER_SIZE_MIN)
        return s_fail (self, LZMA_DATA_ERROR);
    lzma_ret status = lzma_block_header_decode (&self->block, NULL, input->bytes);
    if (status != LZMA_OK)
        return s_fail (self, status);
    status = lzma_block_compressed_size (&self->block, self->next.block.unpadded_size);
    if (status == LZMA_OK && lzma_raw_decoder_memusage (filters) > MEMORY_MAX)
        status = LZMA_MEM_ERROR;
    if (status == LZMA_OK)
        status = lzma_block_decoder (&self->stream, &self->block);
    lzma_filters_free (filters, NULL);
    self->block.filters = NULL;
    data_input_skip (input, header);
    self->within = true;
    return status == LZMA_OK || s_fail (self, status);
}

//  Decompresses the next part of the current block. Returns false after an error.

static bool
s_decode (s_xz_t *self)
{
    data_input_t *input = self->input;
    if (!data_input_fill (input, 1))
        return false;
    size_t size = input->size;
    self->stream.next_in = input->bytes;
    self->stream.avail_in = size;
    self->stream.next_out = self->part;
    self->stream.avail_out = sizeof self->part;
    lzma_ret status = lzma_code (&self->stream, LZMA_RUN);
    data_input_skip (input, size - self->stream.avail_in);
    if (status == LZMA_STREAM_END)
        self->within = false;
    return status == LZMA_OK || status == LZMA_STREAM_END || s_fail (self, status);
}

static data_flow_status_t
s_next (void *state, data_part_t *part)
{
    s_xz_t *self = state;
    while (!self->ended) {
        if (!self->within && !s_begin_block (self))
            return DATA_FLOW_FAULT;
        if (!s_decode (self))
            return DATA_FLOW_FAULT;
        *part = (data_part_t){self->part, sizeof self->part - self->stream.avail_out,
                              self->next.block.compressed_file_offset >= self->until};
        if (!self->within)
            s_find_block (self, 0);
        if (part->size > 0)
            return DATA_FLOW_PART;
    }
    return DATA_FLOW_END;
}

static void
s_close (void *state)
{
    s_xz_t *self = state;
    lzma_end (&self->stream);
    lzma_index_end (self->index, NULL);
    free (self);
}

static bool
s_splits (data_input_t *input)
{
    lzma_index *index = s_read_index (input);
    bool splits = index && lzma_index_block_count (index) > 1;
    lzma_index_end (index, NULL);
    return splits;
}

const data_format_t data_xz = {s_is, s_open, s_next, s_close, s_splits};
