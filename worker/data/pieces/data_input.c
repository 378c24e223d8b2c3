//  data_input: reads a file through a window of bytes
//  SPDX-License-Identifier: MPL-2.0

#include "worker/data/pieces/data_input.h"
#include "common/containers/stint_memory.h"

#include <assert.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

data_input_t *
data_input_new (const char *location, char *fault, data_exit_t *code)
{
    data_source_t *source = data_source_open (location, fault);
    if (!source) {
        *code = data_fault_exit (fault);
        return NULL;
    }
    data_input_t *self = stint_make (1, sizeof *self);
    self->room = DATA_INPUT_PART;
    self->store = stint_resize (NULL, self->room);
    self->bytes = self->store;
    self->source = source;
    data_shown (location, self->location);
    self->fault = fault;
    return self;
}

void
data_input_destroy (data_input_t **self_p)
{
    data_input_t *self = *self_p;
    if (!self)
        return;
    data_source_close (&self->source);
    free (self->store);
    free (self);
    *self_p = NULL;
}

bool
data_input_fail (data_input_t *self, data_exit_t code, const char *format, ...)
{
    if (self->code != DATA_OK)
        return false;
    va_list arguments;
    va_start (arguments, format);
    char message [DATA_FAULT_SIZE];
    vsnprintf (message, sizeof message, format, arguments);
    va_end (arguments);
    self->code = code;
    return data_fault (self->fault, code, "%s: %s", self->location, message);
}

bool
data_input_seek (data_input_t *self, uint64_t from, uint64_t until)
{
    //  A small file was read whole when its format was recognized
    if (self->ended && self->size > 0 && self->from == from)
        return self->code == DATA_OK;
    self->bytes = self->store;
    self->size = 0;
    self->from = from;
    //  Files of the kernel, as in /proc, say that they are empty.
    self->ended = from > 0 && from >= data_source_size (self->source);
    if (!self->ended && !data_source_begin (self->source, from, until))
        self->code = data_fault_exit (self->fault);
    return self->code == DATA_OK;
}

//  Moves the bytes of the window to the beginning of the memory, and makes room for
//  `least` bytes and a whole read.

static void
s_make_room (data_input_t *self, size_t least)
{
    size_t room = least + DATA_INPUT_PART;
    if (self->room < room) {
        uint8_t *store = stint_resize (NULL, room);
        if (self->size > 0)
            memcpy (store, self->bytes, self->size);
        free (self->store);
        self->store = store;
        self->room = room;
    }
    else if (self->size > 0 && self->bytes != self->store)
        memmove (self->store, self->bytes, self->size);
    self->bytes = self->store;
}

bool
data_input_fill (data_input_t *self, size_t least)
{
    if (self->size >= least || self->ended)
        return self->code == DATA_OK;
    s_make_room (self, least);
    while (self->size < least && !self->ended) {
        ssize_t size = data_source_read (self->source, self->store + self->size,
                                         self->room - self->size);
        if (size < 0) {
            self->code = data_fault_exit (self->fault);
            return false;
        }
        self->ended = size == 0;
        self->size += (size_t) size;
    }
    if (self->ended && self->from + self->size < data_source_size (self->source))
        return data_input_fail (self, DATA_LATER,
                                "the file has become shorter while it was read");
    return true;
}

void
data_input_skip (data_input_t *self, size_t size)
{
    assert (size <= self->size);
    self->bytes += size;
    self->size -= size;
    self->from += size;
}

bool
data_input_find (data_input_t *self, uint64_t until, size_t least,
                 bool (*is) (const uint8_t *bytes, size_t size), uint8_t first)
{
    while (self->from < until && data_input_fill (self, least) && self->size > 0) {
        if (is (self->bytes, self->size))
            return true;
        const uint8_t *next = memchr (self->bytes + 1, first, self->size - 1);
        data_input_skip (self, next ? (size_t) (next - self->bytes) : self->size);
    }
    return false;
}

bool
data_input_fail_cut (data_input_t *self)
{
    return data_input_fail (self, DATA_INPUT,
                            "the file ends within its compressed data, at byte %" PRIu64
                            "; it was probably cut short",
                            self->from + self->size);
}

uint64_t
data_input_add (uint64_t offset, uint64_t size)
{
    return offset > UINT64_MAX - size ? UINT64_MAX : offset + size;
}

void
data_input_finish (data_input_t *self)
{
    data_input_skip (self, self->size);
    self->ended = true;
}
