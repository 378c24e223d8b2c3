//  data_bzip2: decompresses bzip2 files from any block on
//  SPDX-License-Identifier: MPL-2.0
//
//  Blocks begin at any bit, and libbz2 only reads whole streams. It therefore gets a stream
//  that consists of a new header and of the file from the block on, moved by some bits. The
//  checksum at the end of the stream would not match, and is left out. Each block has a
//  checksum of its own.
//
//  libbz2 writes a block only after it has read all of it. If it has written nothing when
//  it reaches the beginning of the next block, then this beginning is a coincidence within
//  compressed data.

#include "worker/data/pieces/data_format.h"

#include <assert.h>
#include <bzlib.h>
#include <endian.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "common/containers/stint_memory.h"

#define FEED ((size_t) 64 << 10)    //  Most bytes that libbz2 gets at once
#define AHEAD ((uint64_t) 1 << 20)  //  Bytes behind a piece that are requested with it
#define LOOK 8  //  Bytes that are necessary to find a mark in the first of them

//  A block begins with the 48 bits BLOCK at any bit of the file. Behind the last block of a
//  stream are the 48 bits STREAM and a checksum.
#define BLOCK UINT64_C (0x314159265359)
#define STREAM UINT64_C (0x177245385090)
#define BITS UINT64_C (0xffffffffffff)

typedef struct {
    size_t bit;   //  Number of bits before the mark
    bool stream;  //  The mark is the one behind the last block of a stream
} s_mark_t;

typedef struct {
    data_input_t *input;
    bz_stream stream;
    uint64_t until;           //  Offset of the first byte behind the piece
    uint64_t block;           //  Offset of the byte in which the current block begins
    bool open;                //  `stream` is in use
    unsigned shift;           //  Number of bits of the next byte that libbz2 has read
    size_t seek;              //  Number of bits of the window that were searched for marks
    bool written;             //  The block has content
    bool marked;              //  libbz2 has all bytes up to the next mark
    bool last;                //  This mark ends the stream
    uint64_t follow;          //  Offset of the next block, or stream, behind the mark
    uint8_t feed [FEED + 1];  //  Moved bytes for libbz2
    uint8_t part [DATA_INPUT_PART];  //  Decompressed bytes
} s_bzip2_t;

static bool
s_is (const uint8_t *head, size_t size)
{
    return size >= 10 && memcmp (head, "BZh", 3) == 0 && head [3] >= '1' && head [3] <= '9'
           && (memcmp (head + 4, "1AY&SY", 6) == 0
               || memcmp (head + 4, "\x17\x72\x45\x38\x50\x90", 6) == 0);
}

//  Finds the first mark that begins at or behind bit `from`, except for marks that begin in
//  the last LOOK - 1 bytes. Returns false if there is none. A mark covers five bytes
//  completely, wherever it begins. The third of these bytes can only have 16 values, one
//  for each mark and for each of the eight bits where it may begin. All other bytes are
//  skipped quickly.

static bool
s_find_mark (const uint8_t *bytes, size_t size, size_t from, s_mark_t *mark)
{
    uint8_t possible [256] = {0};
    for (unsigned shift = 0; shift < 8; shift++) {
        possible [BLOCK >> (16 + shift) & 0xff] = 1;
        possible [STREAM >> (16 + shift) & 0xff] = 1;
    }
    for (size_t at = from / 8; at + LOOK <= size; at++) {
        if (!possible [bytes [at + 3]])
            continue;
        uint64_t word;
        memcpy (&word, bytes + at, sizeof word);
        word = be64toh (word);
        for (unsigned shift = at == from / 8 ? from % 8 : 0; shift < 8; shift++) {
            uint64_t bits = word >> (16 - shift) & BITS;
            if (bits == BLOCK || bits == STREAM) {
                *mark = (s_mark_t){at * 8 + shift, bits == STREAM};
                return true;
            }
        }
    }
    return false;
}

//  Begins a stream for libbz2 with the block at a bit of the window.

static void
s_begin_block (s_bzip2_t *self, size_t bit)
{
    data_input_skip (self->input, bit / 8);
    self->block = self->input->from;
    self->shift = bit % 8;
    self->seek = self->shift + 48;
    self->marked = false;
    self->written = false;
    self->stream = (bz_stream){.next_in = "BZh9", .avail_in = 4};
    int status = BZ2_bzDecompressInit (&self->stream, 0, 0);
    assert (status == BZ_OK);
    (void) status;
    self->open = true;
}

//  Searches for the first block that begins before `until`. Returns false if there is none.

static bool
s_find_block (s_bzip2_t *self)
{
    data_input_t *input = self->input;
    s_mark_t mark;
    size_t seek = 0;
    while (input->from < self->until && data_input_fill (input, FEED)
           && input->size >= LOOK) {
        if (!s_find_mark (input->bytes, input->size, seek, &mark)) {
            data_input_skip (input, input->size - LOOK + 1);
            seek = 0;
        }
        else if (mark.stream)
            seek = mark.bit + 48;
        else if (input->from + mark.bit / 8 >= self->until)
            return false;
        else {
            s_begin_block (self, mark.bit);
            return true;
        }
    }
    return false;
}

static void *
s_open (data_input_t *input, uint64_t from, uint64_t until)
{
    if (!data_input_seek (input, from, data_input_add (until, AHEAD)))
        return NULL;
    s_bzip2_t *self = stint_make (1, sizeof *self);
    self->input = input;
    self->until = until;
    if (from > 0 && !s_find_block (self))
        data_input_finish (input);
    return self;
}

//  Begins the next stream of the file. Returns false at the end of the file, or after an
//  error.

static bool
s_begin_stream (s_bzip2_t *self)
{
    data_input_t *input = self->input;
    while (data_input_fill (input, 14) && input->size > 0) {
        if (!s_is (input->bytes, input->size))
            return data_input_fail (
                input, DATA_INPUT,
                "the bytes from %" PRIu64 " on are not compressed with bzip2", input->from);
        if (input->bytes [4] == '1') {
            s_begin_block (self, 32);
            return true;
        }
        //  The stream has no blocks
        data_input_skip (input, input->size < 14 ? input->size : 14);
    }
    return false;
}

//  Gives libbz2 the next bytes, at most up to the next mark. Returns false after an error.

static bool
s_feed (s_bzip2_t *self)
{
    data_input_t *input = self->input;
    if (!data_input_fill (input, FEED))
        return false;
    if (input->size == 0)
        return data_input_fail_cut (input);
    s_mark_t mark;
    size_t size = input->size < FEED ? input->size : FEED;
    size_t count = size < FEED ? size : size - LOOK;
    size_t searched = size < LOOK ? 0 : (size - LOOK + 1) * 8;
    self->marked = s_find_mark (input->bytes, size, self->seek, &mark);
    if (self->marked) {
        count = (mark.bit - self->shift + 7) / 8;
        searched = mark.bit + 48;
        self->last = mark.stream;
        self->follow = input->from + (mark.stream ? (mark.bit + 80 + 7) / 8 : mark.bit / 8);
    }
    self->seek = (searched > self->seek ? searched : self->seek) - count * 8;
    for (size_t at = 0; at < count; at++) {
        unsigned next = at + 1 < input->size ? input->bytes [at + 1] : 0;
        self->feed [at] =
            (uint8_t) (((unsigned) input->bytes [at] << 8 | next) >> (8 - self->shift));
    }
    self->stream.next_in = (char *) self->feed;
    self->stream.avail_in = (unsigned) count;
    data_input_skip (input, count);
    return true;
}

//  Continues behind a mark, when libbz2 has written all content before it.

static bool
s_pass_mark (s_bzip2_t *self)
{
    data_input_t *input = self->input;
    self->marked = false;
    if (!self->written)
        return true;
    self->written = false;
    if (!self->last) {
        self->block = self->follow;
        return true;
    }
    BZ2_bzDecompressEnd (&self->stream);
    self->open = false;
    size_t skip = (size_t) (self->follow - input->from);
    if (!data_input_fill (input, skip))
        return false;
    if (input->size < skip)
        return data_input_fail_cut (input);
    data_input_skip (input, skip);
    return true;
}

static data_flow_status_t
s_next (void *state, data_part_t *part)
{
    s_bzip2_t *self = state;
    bool good = true;
    while (good && (self->open || s_begin_stream (self))) {
        self->stream.next_out = (char *) self->part;
        self->stream.avail_out = sizeof self->part;
        int status = BZ2_bzDecompress (&self->stream);
        size_t size = sizeof self->part - self->stream.avail_out;
        if (status != BZ_OK)
            good = data_input_fail (self->input, DATA_INPUT,
                                    "the block of bzip2 at byte %" PRIu64 " is damaged",
                                    self->block);
        else if (size > 0) {
            self->written = true;
            *part = (data_part_t){self->part, size, self->block >= self->until};
            return DATA_FLOW_PART;
        }
        else
            good = self->marked ? s_pass_mark (self) : s_feed (self);
    }
    return self->input->code == DATA_OK ? DATA_FLOW_END : DATA_FLOW_FAULT;
}

static void
s_close (void *state)
{
    s_bzip2_t *self = state;
    if (self->open)
        BZ2_bzDecompressEnd (&self->stream);
    free (self);
}

//  A block has at most about 900 kB, so every file can be split.

static bool
s_splits (data_input_t *input)
{
    (void) input;
    return true;
}

const data_format_t data_bzip2 = {s_is, s_open, s_next, s_close, s_splits};
