//  data_flow: the content of a range of a file, decompressed if necessary
//  SPDX-License-Identifier: MPL-2.0

#include "worker/data/pieces/data_flow.h"
#include "common/containers/stint_memory.h"

#include <assert.h>
#include <stdlib.h>

#define BEHIND ((uint64_t) 16 << 10)  //  Bytes behind a piece that are requested with it

struct data_flow {
    data_input_t *input;          //  The file as stored
    const data_format_t *format;  //  Functions that decompress it; null: not compressed
    void *state;                  //  Their first argument
    uint64_t until;               //  Offset of the first byte behind the piece
    size_t used;                  //  Size of the last part of a file that is not compressed
};

data_flow_t *
data_flow_new (data_input_t *input, const data_format_t *format, uint64_t from,
               uint64_t until)
{
    void *state = NULL;
    if (format ? !(state = format->open (input, from, until))
               : !data_input_seek (input, from, data_input_add (until, BEHIND)))
        return NULL;
    data_flow_t *self = stint_make (1, sizeof *self);
    *self = (data_flow_t){input, format, state, until, 0};
    return self;
}

void
data_flow_destroy (data_flow_t **self_p)
{
    data_flow_t *self = *self_p;
    if (!self)
        return;
    if (self->format)
        self->format->close (self->state);
    free (self);
    *self_p = NULL;
}

data_flow_status_t
data_flow_next (data_flow_t *self, data_part_t *part)
{
    data_input_t *input = self->input;
    if (self->format)
        return self->format->next (self->state, part);
    data_input_skip (input, self->used);
    self->used = 0;
    if (!data_input_fill (input, 1))
        return DATA_FLOW_FAULT;
    if (input->size == 0)
        return DATA_FLOW_END;
    *part = (data_part_t){input->bytes, input->size, input->from >= self->until};
    if (!part->behind && part->size > self->until - input->from)
        part->size = (size_t) (self->until - input->from);
    self->used = part->size;
    return DATA_FLOW_PART;
}

bool
data_flow_jump (data_flow_t *self, uint64_t from)
{
    assert (!self->format);
    if (from == self->input->from + self->used)
        return true;
    self->used = 0;
    return data_input_seek (self->input, from, data_input_add (self->until, BEHIND));
}
