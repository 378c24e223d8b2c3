//  stint_pack: msgpack for outside data: a validator, a bounded reader and a writer
//  SPDX-License-Identifier: MPL-2.0
//
//  Data from outside must pass stint_pack_valid before it is read: five bytes of msgpack
//  may announce four billion elements. A stint_reader_t is a cursor over validated bytes.
//  The reader neither allocates nor copies; the values it returns point into the message.
//  Reading a value of an unexpected type sets `bad`, returns zero and skips the value, so a
//  caller can read all fields and then check `bad` once.
//
//  A stint_writer_t packs values with msgpack-c into its own buffer, which grows and is
//  reused. Only stint_pack uses msgpack-c.

#ifndef STINT_PACK_H
#define STINT_PACK_H

#include <assert.h>
#include <endian.h>
#include <string.h>

#include "common/stint.h"

#define STINT_PACK_DEPTH 8  //  Containers within containers that are accepted

typedef enum {
    STINT_TYPE_NONE,  //  End of the bytes, or a type that stint does not use
    STINT_TYPE_NIL,
    STINT_TYPE_BOOLEAN,
    STINT_TYPE_NUMBER,  //  An integer, signed or not
    STINT_TYPE_REAL,    //  A float or double; can only be skipped
    STINT_TYPE_TEXT,    //  str
    STINT_TYPE_BYTES,   //  bin
    STINT_TYPE_ARRAY,
    STINT_TYPE_MAP,
    STINT_TYPE_EXTENSION  //  Can only be skipped
} stint_type_t;

//  Returns true if the bytes are exactly one msgpack value, nested at most STINT_PACK_DEPTH
//  deep, with at most items_max values in all, and if no length or count exceeds the bytes.
bool stint_pack_valid (stint_bytes_t bytes, size_t items_max);

//  Returns the size in bytes of the first value, which may be followed by other data.
//  Returns 0 if the value is invalid, is nested deeper than depth_max, or has more than
//  *items values. Subtracts the number of values that it contains from *items.
size_t stint_pack_measure (stint_bytes_t bytes, size_t depth_max, size_t *items);

typedef struct {
    const uint8_t *at;   //  Next value
    const uint8_t *end;  //  End of the bytes
    bool bad;            //  A value did not have the expected type
} stint_reader_t;

//  Returns a reader over validated bytes. Borrows them.
stint_reader_t stint_reader_of (stint_bytes_t bytes);

//  Returns the type of the next value.
stint_type_t stint_read_type (const stint_reader_t *self);

//  Returns true if the next value is of the type bin and has less than 256 bytes, like most
//  payloads and results.
static inline bool stint_read_is_short (const stint_reader_t *self);

//  Returns the next value, which must be an unsigned integer. The usual encodings of task
//  and attempt numbers are decoded inline.
static inline uint64_t stint_read_number (stint_reader_t *self);

//  Returns the next value, which must be an integer within int64_t.
int64_t stint_read_signed (stint_reader_t *self);

//  Returns the next value, which must be a boolean.
bool stint_read_boolean (stint_reader_t *self);

//  Returns the next value, which must be str or bin. Points into the message.
static inline stint_bytes_t stint_read_bytes (stint_reader_t *self);

//  Enters an array or a map and returns how many elements or pairs follow.
static inline uint32_t stint_read_array (stint_reader_t *self);
uint32_t stint_read_map (stint_reader_t *self);

//  Enters a map, and moves the reader to the value with this name. Returns false if the map
//  has no such value.
bool stint_read_find (stint_reader_t *self, const char *name);

//  Skips the next value of any type, and returns its bytes.
stint_bytes_t stint_read_skip (stint_reader_t *self);

typedef struct {
    uint8_t *data;    //  Bytes written so far
    size_t size;      //  Number of bytes written
    size_t capacity;  //  Size of the buffer
} stint_writer_t;

//  Frees the buffer and makes the writer empty. A zeroed writer is valid and empty.
void stint_writer_clear (stint_writer_t *self);

//  Makes room for more bytes. Aborts if memory runs out.
void stint_writer_reserve (stint_writer_t *self, size_t size);

//  Returns all bytes that were written, valid until the next write.
stint_bytes_t stint_writer_bytes (const stint_writer_t *self);

void stint_write_nil (stint_writer_t *self);
void stint_write_boolean (stint_writer_t *self, bool value);
void stint_write_signed (stint_writer_t *self, int64_t value);
void stint_write_text (stint_writer_t *self, const char *text);
void stint_write_string (stint_writer_t *self, stint_bytes_t text);
void stint_write_bytes (stint_writer_t *self, stint_bytes_t bytes);
void stint_write_map (stint_writer_t *self, uint32_t count);

//  Write numbers and arrays; the most frequent encodings are written inline.
static inline void stint_write_number (stint_writer_t *self, uint64_t value);
static inline void stint_write_array (stint_writer_t *self, uint32_t count);

//  Appends bytes unchanged, for example a packed value or a magic number.
void stint_write_raw (stint_writer_t *self, stint_bytes_t bytes);

//  Write an array whose length is not known yet: stint_write_array_open returns the
//  position of the array, where stint_write_array_close writes the length. The header of
//  such an array always takes five bytes.
size_t stint_write_array_open (stint_writer_t *self);
void stint_write_array_close (stint_writer_t *self, size_t where, uint32_t count);

//  Write a map: stint_write_map_open returns its position, and stint_write_map_close counts
//  the keys and values that were written since. The header has its shortest form, so
//  closing may move the contents of the map. Inner maps and arrays are closed first.
size_t stint_write_map_open (stint_writer_t *self);
void stint_write_map_close (stint_writer_t *self, size_t where);

//  ---------------------------------------------------------------------------------
//  Most values are numbers of one octet, task and attempt numbers of five or nine octets,
//  and short bodies. These values are packed and read inline, because a function call for
//  each took a tenth of the CPU time of clients and workers. stint_pack.c handles all other
//  values.

uint64_t stint_read_long_number (stint_reader_t *self);
stint_bytes_t stint_read_long_bytes (stint_reader_t *self);
uint32_t stint_read_long_array (stint_reader_t *self);
uint8_t *stint_put_short_number (uint8_t *at, uint16_t value);
uint8_t *stint_put_long_bytes (uint8_t *at, stint_bytes_t bytes);
void stint_write_long_array (stint_writer_t *self, uint32_t count);

static inline bool
stint_read_is_short (const stint_reader_t *self)
{
    return self->at < self->end && *self->at == 0xc4;
}

static inline uint64_t
stint_read_number (stint_reader_t *self)
{
    if (self->end - self->at < 9)
        return stint_read_long_number (self);
    if (*self->at < 0x80)
        return *self->at++;
    if (*self->at == 0xce) {
        uint32_t number;
        memcpy (&number, self->at + 1, sizeof number);
        self->at += 5;
        return be32toh (number);
    }
    if (*self->at == 0xcf) {
        uint64_t number;
        memcpy (&number, self->at + 1, sizeof number);
        self->at += 9;
        return be64toh (number);
    }
    return stint_read_long_number (self);
}

static inline stint_bytes_t
stint_read_bytes (stint_reader_t *self)
{
    if (self->end - self->at < 2 || self->at [0] != 0xc4
        || self->end - self->at - 2 < self->at [1])
        return stint_read_long_bytes (self);
    stint_bytes_t bytes = {self->at + 2, self->at [1]};
    self->at += 2 + bytes.size;
    return bytes;
}

static inline uint32_t
stint_read_array (stint_reader_t *self)
{
    if (self->at < self->end && (*self->at & 0xf0) == 0x90)
        return *self->at++ & 0x0f;
    return stint_read_long_array (self);
}

//  The stint_put functions write values to reserved memory at `at`, and return the position
//  behind the value. stint_write_start reserves the memory: STINT_PUT_MAX for each value,
//  and the bytes themselves; stint_write_stop sets the end of the used part.

#define STINT_PUT_MAX 9  //  Bytes of a number, or of the header of a bin

static inline uint8_t *
stint_write_start (stint_writer_t *self, size_t size)
{
    if (self->capacity - self->size < size)
        stint_writer_reserve (self, size);
    return self->data + self->size;
}

static inline void
stint_write_stop (stint_writer_t *self, const uint8_t *at)
{
    self->size = (size_t) (at - self->data);
    assert (self->size <= self->capacity);
}

static inline uint8_t *
stint_put_number (uint8_t *at, uint64_t value)
{
    if (value < 0x80) {
        *at = (uint8_t) value;
        return at + 1;
    }
    if (value <= UINT16_MAX)
        return stint_put_short_number (at, (uint16_t) value);
    if (value <= UINT32_MAX) {
        uint32_t number = htobe32 ((uint32_t) value);
        *at = 0xce;
        memcpy (at + 1, &number, sizeof number);
        return at + 5;
    }
    uint64_t number = htobe64 (value);
    *at = 0xcf;
    memcpy (at + 1, &number, sizeof number);
    return at + 9;
}

static inline uint8_t *
stint_put_array (uint8_t *at, uint32_t count)
{
    assert (count < 16);
    *at = (uint8_t) (0x90 | count);
    return at + 1;
}

static inline uint8_t *
stint_put_bytes (uint8_t *at, stint_bytes_t bytes)
{
    if (bytes.size > UINT8_MAX)
        return stint_put_long_bytes (at, bytes);
    at [0] = 0xc4;
    at [1] = (uint8_t) bytes.size;
    if (bytes.size > 0)
        memcpy (at + 2, bytes.data, bytes.size);
    return at + 2 + bytes.size;
}

static inline void
stint_write_number (stint_writer_t *self, uint64_t value)
{
    if (self->capacity - self->size < STINT_PUT_MAX)
        stint_writer_reserve (self, STINT_PUT_MAX);
    self->size = (size_t) (stint_put_number (self->data + self->size, value) - self->data);
}

static inline void
stint_write_array (stint_writer_t *self, uint32_t count)
{
    if (count < 16 && self->size < self->capacity)
        self->data [self->size++] = (uint8_t) (0x90 | count);
    else
        stint_write_long_array (self, count);
}

#endif
