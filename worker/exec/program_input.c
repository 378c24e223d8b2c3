//  program_input: what a program reads for its task on standard input
//  SPDX-License-Identifier: MPL-2.0

#include "worker/exec/program_input.h"
#include "worker/exec/meta_variables.h"
#include <errno.h>
#include <stdlib.h>
#include <string.h>

//  Writes what precedes the payload of a resident program. Returns the number of parts.

static size_t
s_begin_resident (program_input_t *self, const exec_settings_t *settings,
                  const program_task_t *task)
{
    size_t count = 0;
    bool lines = settings->manner == EXEC_LINES;
    if (!lines) {
        size_t size = coproc_ask (task, self->ask);
        if (settings->meta)
            self->ask [size - 1] = ' ';  //  The line goes on with the metadata
        self->parts [count++] = (struct iovec){self->ask, size};
    }
    if (settings->meta) {
        self->meta = meta_variables_word (task->meta, lines ? '\t' : '\n');
        self->parts [count++] = (struct iovec){self->meta, strlen (self->meta)};
    }
    return count;
}

int
program_input_begin (program_input_t *self, const exec_settings_t *settings,
                     const program_task_t *task)
{
    stint_bytes_t payload = task->payload;
    program_input_clear (self);
    self->written = 0;
    memset (self->parts, 0, sizeof self->parts);
    size_t count =
        settings->manner == EXEC_ONCE ? 0 : s_begin_resident (self, settings, task);
    self->parts [count++] = (struct iovec){(void *) payload.data, payload.size};
    if (settings->manner != EXEC_LINES)
        return 0;
    const uint8_t *end = payload.size ? memchr (payload.data, '\n', payload.size) : NULL;
    if (!end)
        self->parts [count] = (struct iovec){"\n", 1};
    return !end || end == payload.data + payload.size - 1 ? 0 : EBADMSG;
}

bool
program_input_remains (const program_input_t *self)
{
    size_t size = 0;
    for (size_t index = 0; index < PROGRAM_INPUT_PARTS; index++)
        size += self->parts [index].iov_len;
    return size > 0;
}

bool
program_input_write (program_input_t *self, int descriptor)
{
    while (program_input_remains (self)) {
        ssize_t size = writev (descriptor, self->parts, PROGRAM_INPUT_PARTS);
        if (size < 0)
            return errno == EAGAIN;
        self->written += (size_t) size;
        for (size_t index = 0; index < PROGRAM_INPUT_PARTS; index++) {
            struct iovec *part = &self->parts [index];
            size_t taken = (size_t) size < part->iov_len ? (size_t) size : part->iov_len;
            part->iov_base = (uint8_t *) part->iov_base + taken;
            part->iov_len -= taken;
            size -= (ssize_t) taken;
        }
    }
    return true;
}

void
program_input_clear (program_input_t *self)
{
    free (self->meta);
    self->meta = NULL;
}
