//  remote_text: a text that grows, and percent-encoding for URLs
//  SPDX-License-Identifier: MPL-2.0

#include "worker/data/source/remote_text.h"
#include "common/containers/stint_memory.h"
#include "common/text/stint_text.h"

#include <assert.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static void
s_reserve (remote_text_t *self, size_t size)
{
    if (self->size + size < self->room)
        return;
    self->room = 2 * (self->size + size) + 64;
    self->data = stint_resize (self->data, self->room);
}

void
remote_text_add (remote_text_t *self, const void *bytes, size_t size)
{
    s_reserve (self, size);
    if (size > 0)
        memcpy (self->data + self->size, bytes, size);
    self->size += size;
    self->data [self->size] = '\0';
}

void
remote_text_print (remote_text_t *self, const char *format, ...)
{
    va_list arguments;
    char *text = NULL;
    va_start (arguments, format);
    int size = vasprintf (&text, format, arguments);
    va_end (arguments);
    assert (size >= 0);
    remote_text_add (self, text, (size_t) size);
    free (text);
}

static bool
s_is_plain (char character)
{
    return (character >= 'a' && character <= 'z') || (character >= 'A' && character <= 'Z')
           || (character >= '0' && character <= '9') || strchr ("-._~", character);
}

void
remote_text_encode (remote_text_t *self, const char *text, const char *kept)
{
    for (; *text; text++) {
        if (s_is_plain (*text) || strchr (kept, *text))
            remote_text_add (self, text, 1);
        else
            remote_text_print (self, "%%%02X", (unsigned char) *text);
    }
}

void
remote_text_reset (remote_text_t *self)
{
    self->size = 0;
    if (self->data)
        self->data [0] = '\0';
}

void
remote_text_clear (remote_text_t *self)
{
    free (self->data);
    *self = (remote_text_t){0};
}

const char *
remote_text (const remote_text_t *self)
{
    return self->data ? self->data : "";
}

void
remote_text_decode (char *text)
{
    char *to = text;
    for (; *text; text++) {
        int high = *text == '%' ? stint_hex_digit (text [1]) : -1;
        int low = high < 0 ? -1 : stint_hex_digit (text [2]);
        if (low >= 0) {
            *to++ = (char) (high << 4 | low);
            text += 2;
        }
        else
            *to++ = *text == '+' ? ' ' : *text;
    }
    *to = '\0';
}
