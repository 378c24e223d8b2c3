//  stint_json: a streaming JSON writer
//  SPDX-License-Identifier: MPL-2.0

#include "common/text/stint_json.h"

#include <inttypes.h>
#include <sodium/utils.h>

#include "common/text/stint_text.h"

#define BASE64 sodium_base64_VARIANT_ORIGINAL
#define BASE64_CHUNK 3072  //  A multiple of 3, so that only the last chunk is padded

//  Returns the number of leading ASCII characters that need no escape.

static size_t
s_count_plain (const stint_json_t *self, stint_bytes_t text)
{
    uint8_t min = self->escape_blanks ? '!' : ' ';
    uint8_t max = self->keep_delete ? 0x7f : '~';
    for (size_t at = 0; at < text.size; at++) {
        uint8_t byte = text.data [at];
        if (byte < min || byte > max || byte == '"' || byte == '\\')
            return at;
    }
    return text.size;
}

static void
s_put_escape (FILE *file, uint32_t code)
{
    static const char letters [] = {
        ['"'] = '"', ['\\'] = '\\', ['\n'] = 'n', ['\r'] = 'r', ['\t'] = 't'};
    if (code < sizeof letters && letters [code]) {
        putc ('\\', file);
        putc (letters [code], file);
    }
    else if (code < 0x10000)
        fprintf (file, "\\u%04x", code);
    else
        fprintf (file, "\\u%04x\\u%04x", 0xd800 + ((code - 0x10000) >> 10),
                 0xdc00 + (code & 0x3ff));
}

//  Writes the first character of a text, which is not plain ASCII, and returns its size.

static size_t
s_put_character (const stint_json_t *self, stint_bytes_t text)
{
    uint32_t code;
    size_t size = stint_text_take (text, &code);
    if (code == STINT_TEXT_BROKEN)
        fputs (self->ascii ? "\\ufffd" : "\xef\xbf\xbd", self->file);
    else if (size == 1 || self->ascii)
        s_put_escape (self->file, code);
    else
        fwrite (text.data, 1, size, self->file);
    return size;
}

static void
s_begin_value (stint_json_t *self, const char *name)
{
    if (name)
        stint_json_key (self, stint_bytes_of (name));
    if (self->comma)
        putc (',', self->file);
    self->comma = true;
}

stint_json_t
stint_json_begin (FILE *file)
{
    stint_json_t self = {.file = file};
    stint_json_object (&self, NULL);
    return self;
}

void
stint_json_end_line (stint_json_t *self)
{
    fputs ("}\n", self->file);
    self->comma = false;
}

void
stint_json_key (stint_json_t *self, stint_bytes_t name)
{
    stint_json_bytes (self, NULL, name);
    putc (':', self->file);
    self->comma = false;
}

void
stint_json_object (stint_json_t *self, const char *name)
{
    stint_json_raw (self, name, "{");
    self->comma = false;
}

void
stint_json_object_end (stint_json_t *self)
{
    putc ('}', self->file);
    self->comma = true;
}

void
stint_json_array (stint_json_t *self, const char *name)
{
    stint_json_raw (self, name, "[");
    self->comma = false;
}

void
stint_json_array_end (stint_json_t *self)
{
    putc (']', self->file);
    self->comma = true;
}

void
stint_json_bytes (stint_json_t *self, const char *name, stint_bytes_t text)
{
    s_begin_value (self, name);
    putc ('"', self->file);
    while (text.size > 0) {
        size_t size = s_count_plain (self, text);
        if (size > 0)
            fwrite (text.data, 1, size, self->file);
        else
            size = s_put_character (self, text);
        text = stint_text_skip (text, size);
    }
    putc ('"', self->file);
}

void
stint_json_text (stint_json_t *self, const char *name, const char *text)
{
    stint_json_bytes (self, name, stint_bytes_of (text));
}

void
stint_json_base64 (stint_json_t *self, const char *name, stint_bytes_t bytes)
{
    char text [BASE64_CHUNK / 3 * 4 + 1];
    s_begin_value (self, name);
    putc ('"', self->file);
    while (bytes.size > 0) {
        size_t size = bytes.size < BASE64_CHUNK ? bytes.size : BASE64_CHUNK;
        sodium_bin2base64 (text, sodium_base64_encoded_len (size, BASE64), bytes.data, size,
                           BASE64);
        fputs (text, self->file);
        bytes = stint_text_skip (bytes, size);
    }
    putc ('"', self->file);
}

void
stint_json_number (stint_json_t *self, const char *name, uint64_t number)
{
    s_begin_value (self, name);
    fprintf (self->file, "%" PRIu64, number);
}

void
stint_json_signed (stint_json_t *self, const char *name, int64_t number)
{
    s_begin_value (self, name);
    fprintf (self->file, "%" PRId64, number);
}

void
stint_json_boolean (stint_json_t *self, const char *name, bool value)
{
    stint_json_raw (self, name, value ? "true" : "false");
}

void
stint_json_raw (stint_json_t *self, const char *name, const char *json)
{
    s_begin_value (self, name);
    fputs (json, self->file);
}
