//  frames: the format for the output and the exit code of a command
//  SPDX-License-Identifier: MPL-2.0

#include "common/run/frames.h"
#include "common/text/stint_text.h"

#include <string.h>

static const char *const s_names [] = {
    [FRAMES_OUTPUT] = "out ", [FRAMES_ERROR] = "err ", [FRAMES_EXIT] = "exit "};

//  Parses the header line of a frame. Returns the size of the line, or 0 if the line is
//  invalid.

static size_t
s_read_line (const char *line, size_t size, frames_status_t *kind, size_t *number)
{
    for (*kind = FRAMES_OUTPUT; *kind <= FRAMES_EXIT; (*kind)++) {
        size_t name = strlen (s_names [*kind]);
        if (size <= name || memcmp (line, s_names [*kind], name) != 0)
            continue;
        stint_bytes_t digits = {(const uint8_t *) line + name, size - name};
        return stint_text_number (digits, SIZE_MAX, number) ? size + 1 : 0;
    }
    return 0;
}

frames_status_t
frames_next (frames_t *self, stint_bytes_t bytes, stint_bytes_t *part, int *code)
{
    if (bytes.size == 0)
        return FRAMES_MORE;
    if (self->left == 0) {
        size_t most = bytes.size < FRAMES_HEADER ? bytes.size : FRAMES_HEADER;
        const uint8_t *end = memchr (bytes.data, '\n', most);
        size_t number = 0;
        size_t line = end ? s_read_line ((const char *) bytes.data,
                                         (size_t) (end - bytes.data), &self->kind, &number)
                          : 0;
        if (line == 0)
            return end || most == FRAMES_HEADER ? FRAMES_BAD : FRAMES_MORE;
        self->at += line;
        if (self->kind == FRAMES_EXIT) {
            *code = (int) (number & 0xff);
            return FRAMES_EXIT;
        }
        self->left = number;
        bytes = stint_text_skip (bytes, line);
    }
    size_t size = bytes.size < self->left ? bytes.size : self->left;
    *part = (stint_bytes_t){bytes.data, size};
    self->at += size;
    self->left -= size;
    return self->kind;
}

bool
frames_put (FILE *file, frames_status_t kind, stint_bytes_t bytes)
{
    fprintf (file, "%s%zu\n", s_names [kind], bytes.size);
    if (bytes.size > 0)
        fwrite (bytes.data, 1, bytes.size, file);
    return fflush (file) == 0 && !ferror (file);
}

bool
frames_put_exit (FILE *file, int code)
{
    fprintf (file, "%s%d\n", s_names [FRAMES_EXIT], code);
    return fflush (file) == 0;
}

size_t
frames_take_origin (stint_bytes_t *result)
{
    size_t offset = 0;
    size_t word = strlen (FRAMES_ORIGIN);
    if (result->size < word || memcmp (result->data, FRAMES_ORIGIN, word) != 0)
        return 0;
    stint_bytes_t rest = stint_text_skip (*result, word);
    const uint8_t *end = memchr (rest.data, '\n', rest.size);
    stint_bytes_t digits = {rest.data, end ? (size_t) (end - rest.data) : 0};
    if (!end || !stint_text_number (digits, SIZE_MAX, &offset) || offset == 0)
        return 0;
    *result = stint_text_skip (rest, digits.size + 1);
    return offset;
}
