//  data_gzip: decompresses gzip files, which have no blocks
//  SPDX-License-Identifier: MPL-2.0

#include "common/containers/stint_memory.h"
#include "worker/data/pieces/data_format.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <zlib.h>

typedef struct {
    data_input_t *input;
    z_stream stream;                 //  Decompressor of zlib
    bool within;                     //  The member is not complete yet
    bool ended;                      //  The file is complete
    uint8_t part [DATA_INPUT_PART];  //  Decompressed bytes
} s_gzip_t;

static bool
s_is (const uint8_t *head, size_t size)
{
    return size >= 3 && head [0] == 0x1f && head [1] == 0x8b && head [2] == 8;
}

static void *
s_open (data_input_t *input, uint64_t from, uint64_t until)
{
    if (!data_input_seek (input, from, until))
        return NULL;
    s_gzip_t *self = stint_make (1, sizeof *self);
    self->input = input;
    self->ended = from > 0;  //  The first piece has everything
    int status = inflateInit2 (&self->stream, 16 + MAX_WBITS);
    assert (status == Z_OK);
    (void) status;
    return self;
}

//  Skips zeros up to the end of the file, or to another byte. Returns false after an error.

static bool
s_skip_zeros (data_input_t *input)
{
    while (data_input_fill (input, 1) && input->size > 0 && input->bytes [0] == 0) {
        size_t count = 1;
        while (count < input->size && input->bytes [count] == 0)
            count++;
        data_input_skip (input, count);
    }
    return input->code == DATA_OK;
}

//  Begins the next member of the file, if there is one. gzip accepts zeros behind the last
//  one, which tapes have.

static bool
s_begin_member (s_gzip_t *self)
{
    data_input_t *input = self->input;
    uint64_t from = input->from;
    if (!data_input_fill (input, 3))
        return false;
    bool valid = s_is (input->bytes, input->size);
    if (!valid && from > 0 && !s_skip_zeros (input))
        return false;
    self->ended = input->size == 0;
    self->within = !self->ended;
    if (!self->ended && !valid)
        return data_input_fail (input, DATA_INPUT,
                                "bytes that are not gzip follow the compressed data, from "
                                "byte %" PRIu64 " on",
                                from);
    return self->ended || inflateReset (&self->stream) == Z_OK;
}

//  Decompresses from the window. Returns false after an error.

static bool
s_inflate (s_gzip_t *self)
{
    data_input_t *input = self->input;
    if (!data_input_fill (input, 1))
        return false;
    size_t size = input->size;
    self->stream.next_in = (uint8_t *) input->bytes;
    self->stream.avail_in = (uInt) size;
    self->stream.next_out = self->part;
    self->stream.avail_out = sizeof self->part;
    int status = inflate (&self->stream, Z_NO_FLUSH);
    data_input_skip (input, size - self->stream.avail_in);
    self->within = status != Z_STREAM_END;
    if (status != Z_OK && status != Z_STREAM_END && status != Z_BUF_ERROR)
        return data_input_fail (
            input, DATA_INPUT, "the gzip data is damaged near byte %" PRIu64 ": %s",
            input->from, self->stream.msg ? self->stream.msg : "invalid data");
    //  zlib may have had output left without any input
    if (self->within && size == 0 && self->stream.avail_out == sizeof self->part)
        return data_input_fail_cut (input);
    return true;
}

static data_flow_status_t
s_next (void *state, data_part_t *part)
{
    s_gzip_t *self = state;
    while (!self->ended) {
        if (!(self->within ? s_inflate (self) : s_begin_member (self)))
            return DATA_FLOW_FAULT;
        size_t size = sizeof self->part - self->stream.avail_out;
        if (self->stream.next_out && size > 0) {
            *part = (data_part_t){self->part, size, false};
            self->stream.next_out = NULL;
            return DATA_FLOW_PART;
        }
    }
    return DATA_FLOW_END;
}

static void
s_close (void *state)
{
    s_gzip_t *self = state;
    inflateEnd (&self->stream);
    free (self);
}

const data_format_t data_gzip = {s_is, s_open, s_next, s_close, NULL};
