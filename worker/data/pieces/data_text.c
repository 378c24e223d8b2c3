//  data_text: converts text in UTF-16, or with CR at the end of its lines, to UTF-8 with LF
//  SPDX-License-Identifier: MPL-2.0
//
//  Such a file is read like a compressed one without blocks: the first piece has all of it.

#include "common/containers/stint_memory.h"
#include "common/text/stint_content.h"
#include "common/text/stint_text.h"
#include "worker/data/pieces/data_format.h"

#include <stdlib.h>

#define TAKEN_MAX (2 * STINT_CONTENT_LINE + 2)  //  Most stored bytes of a part

typedef struct {
    data_input_t *input;
    stint_text_t text;                           //  State of the decoder
    bool begun;                                  //  The first part was converted
    bool returns;                                //  Lines end in CR
    uint8_t part [STINT_TEXT_ROOM (TAKEN_MAX)];  //  Converted bytes
} s_text_t;

static stint_bytes_t
s_window (const data_input_t *input)
{
    return (stint_bytes_t){input->bytes, input->size};
}

bool
data_text_differs (data_input_t *input, bool lines)
{
    size_t mark;
    if (stint_text_form (s_window (input), true, &mark) != STINT_TEXT_PLAIN)
        return true;
    return lines && input->size > 0 && !memchr (input->bytes, '\n', input->size)
           && data_input_fill (input, STINT_CONTENT_LINE)
           && stint_content_has_returns (s_window (input));
}

static void *
s_open (data_input_t *input, uint64_t from, uint64_t until)
{
    size_t mark;
    (void) until;
    if (!data_input_seek (input, from, UINT64_MAX) || !data_input_fill (input, TAKEN_MAX))
        return NULL;
    s_text_t *self = stint_make (1, sizeof *self);
    self->input = input;
    self->text.form = stint_text_form (s_window (input), true, &mark);
    data_input_skip (input, mark);
    return self;
}

//  Converts bytes of the window, and returns the size of the result. An empty window is the
//  end of the file.

static size_t
s_convert (s_text_t *self)
{
    stint_bytes_t bytes = s_window (self->input);
    size_t size = bytes.size = bytes.size < TAKEN_MAX ? bytes.size : TAKEN_MAX;
    if (self->text.form != STINT_TEXT_PLAIN)
        size = stint_text_decode (&self->text, bytes, bytes.size == 0, self->part);
    else if (size > 0)
        memcpy (self->part, bytes.data, size);
    data_input_skip (self->input, bytes.size);
    if (!self->begun)
        self->returns = stint_content_has_returns ((stint_bytes_t){self->part, size});
    self->begun = true;
    for (size_t at = 0; self->returns && at < size; at++)
        self->part [at] = self->part [at] == '\r' ? '\n' : self->part [at];
    return size;
}

static data_flow_status_t
s_next (void *state, data_part_t *part)
{
    s_text_t *self = state;
    for (bool more = true; more;) {
        if (!data_input_fill (self->input, 1))
            return DATA_FLOW_FAULT;
        more = self->input->size > 0;
        *part = (data_part_t){self->part, s_convert (self), false};
        if (part->size > 0)
            return DATA_FLOW_PART;
    }
    return DATA_FLOW_END;
}

const data_format_t data_text = {NULL, s_open, s_next, free, NULL};
