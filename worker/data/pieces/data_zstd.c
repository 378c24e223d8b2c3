//  data_zstd: decompresses the frames of zstd files
//  SPDX-License-Identifier: MPL-2.0
//
//  zstd writes a single frame, and pzstd writes many. A search for the first frame of a
//  piece can take damaged data for no frame. The reader of the previous piece therefore
//  makes the same check, and reports the damage.

#include "worker/data/pieces/data_format.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <zstd.h>

#include "common/containers/stint_memory.h"

#define PROBE ((uint64_t) 16 << 20)     //  Largest first frame of a file that is split
#define BLOCKS 8                        //  Number of checked blocks
#define BLOCK_MAX ((size_t) 128 << 10)  //  Largest block

//  Number of bytes that s_is_frame needs to decide, if the file has so many.
#define LOOK ((size_t) 18 + BLOCKS * (BLOCK_MAX + 3) + 8)

static const uint8_t s_magic [] = {0x28, 0xb5, 0x2f, 0xfd};

typedef struct {
    data_input_t *input;
    ZSTD_DStream *stream;
    uint64_t until;                  //  Offset of the first byte behind the piece
    uint64_t frame;                  //  Offset of the current frame
    bool checked;                    //  The first frame behind the piece was checked
    bool within;                     //  The frame is not complete yet
    bool full;                       //  The last part was full, and more may be left
    uint8_t part [DATA_INPUT_PART];  //  Decompressed bytes
} s_zstd_t;

//  Returns the size of the header of a frame, or 0 if the bytes are not one.

static size_t
s_header (const uint8_t *bytes, size_t size)
{
    static const size_t dictionary [] = {0, 1, 2, 4};
    static const size_t content [] = {0, 2, 4, 8};
    if (size < 5 || memcmp (bytes, s_magic, sizeof s_magic) != 0)
        return 0;
    uint8_t about = bytes [4];
    bool single = about & 0x20;  //  The window has the size of the content
    if (about & 0x08)
        return 0;
    size_t number = content [about >> 6];
    size_t window = single ? 0 : 1;
    return 5 + window + dictionary [about & 3] + (window + number == 0 ? 1 : number);
}

//  Returns true if a frame, a skippable frame or the end of the file follows a frame.

static bool
s_may_follow (const uint8_t *bytes, size_t size)
{
    return size < 4 || memcmp (bytes, s_magic, 4) == 0
           || ((bytes [0] & 0xf0) == 0x50 && memcmp (bytes + 1, "\x2a\x4d\x18", 3) == 0);
}

//  Returns true if a frame begins with these bytes. They must have LOOK bytes, or reach to
//  the end of the file. A frame (RFC 8878) begins with four bytes that can also occur by
//  chance in compressed data, about once in 4 GiB. The sizes of its first blocks are
//  therefore checked, too. Each block begins with the size of its content, and the next
//  block begins behind it. Random bytes rarely have a valid size.

static bool
s_is_frame (const uint8_t *bytes, size_t size)
{
    size_t at = s_header (bytes, size);
    if (at == 0)
        return false;
    size_t sum = bytes [4] & 0x04 ? 4 : 0;  //  Size of the checksum
    for (size_t count = 0; count < BLOCKS; count++) {
        if (at + 3 > size)
            return true;  //  The file is cut short, which its reader reports
        uint32_t head = (uint32_t) bytes [at] | (uint32_t) bytes [at + 1] << 8
                        | (uint32_t) bytes [at + 2] << 16;
        uint32_t kind = head >> 1 & 3;
        if (kind == 3 || head >> 3 > BLOCK_MAX)
            return false;
        at += 3 + (kind == 1 ? 1 : head >> 3);  //  Kind 1 repeats a single byte
        if (head & 1)
            return at + sum >= size || s_may_follow (bytes + at + sum, size - at - sum);
    }
    return true;
}

//  Returns true for a skippable frame, too. pzstd begins files with one.

static bool
s_is (const uint8_t *head, size_t size)
{
    return s_header (head, size) > 0
           || (size >= 4 && (head [0] & 0xf0) == 0x50
               && memcmp (head + 1, "\x2a\x4d\x18", 3) == 0);
}

static void *
s_open (data_input_t *input, uint64_t from, uint64_t until)
{
    if (!data_input_seek (input, from, data_input_add (until, LOOK)))
        return NULL;
    if (from > 0 && !data_input_find (input, until, LOOK, s_is_frame, 0x28))
        data_input_finish (input);
    s_zstd_t *self = stint_make (1, sizeof *self);
    self->input = input;
    self->until = until;
    self->stream = ZSTD_createDStream ();
    assert (self->stream);
    return self;
}

static bool
s_fail (s_zstd_t *self, const char *why)
{
    return data_input_fail (self->input, DATA_INPUT,
                            "the zstd frame at byte %" PRIu64 " cannot be decompressed: %s",
                            self->frame, why);
}

//  Begins the next frame. Returns false at the end of the file, or after an error.

static bool
s_begin_frame (s_zstd_t *self)
{
    data_input_t *input = self->input;
    bool check = input->from >= self->until && !self->checked;
    if (!data_input_fill (input, check ? LOOK : DATA_FORMAT_HEAD) || input->size == 0)
        return false;
    self->frame = input->from;
    self->within = true;
    if (!s_is (input->bytes, input->size))
        return s_fail (self, "this is not the beginning of a frame");
    if (!check || s_header (input->bytes, input->size) == 0)
        return true;
    self->checked = true;
    return s_is_frame (input->bytes, input->size)
           || s_fail (self, "its blocks are damaged");
}

static data_flow_status_t
s_next (void *state, data_part_t *part)
{
    s_zstd_t *self = state;
    data_input_t *input = self->input;
    ZSTD_outBuffer out = {self->part, sizeof self->part, 0};
    while (out.pos == 0) {
        if (!self->within && !s_begin_frame (self))
            return input->code == DATA_OK ? DATA_FLOW_END : DATA_FLOW_FAULT;
        if (!data_input_fill (input, 1))
            return DATA_FLOW_FAULT;
        ZSTD_inBuffer in = {input->bytes, input->size, 0};
        size_t left = ZSTD_decompressStream (self->stream, &out, &in);
        bool cut = input->size == 0 && !self->full;
        data_input_skip (input, in.pos);
        self->within = left != 0;
        self->full = out.pos == out.size;
        if (ZSTD_isError (left) ? !s_fail (self, ZSTD_getErrorName (left))
                                : cut && left > 0 && !data_input_fail_cut (input))
            return DATA_FLOW_FAULT;
    }
    *part = (data_part_t){self->part, out.pos, self->frame >= self->until};
    return DATA_FLOW_PART;
}

static void
s_close (void *state)
{
    s_zstd_t *self = state;
    ZSTD_freeDStream (self->stream);
    free (self);
}

//  Returns true if a second frame begins soon. Otherwise the file probably has one frame.

static bool
s_splits (data_input_t *input)
{
    return data_input_seek (input, 1, PROBE)
           && data_input_find (input, PROBE, LOOK, s_is_frame, 0x28);
}

const data_format_t data_zstd = {s_is, s_open, s_next, s_close, s_splits};
