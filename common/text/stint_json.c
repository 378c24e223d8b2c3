//  stint_json: a streaming JSON writer
//  SPDX-License-Identifier: MPL-2.0

#include "common/text/stint_json.h"

#include <inttypes.h>
#include <sodium/utils.h>
#include <string.h>

#include "common/text/stint_text.h"

#define BASE64 sodium_base64_VARIANT_ORIGINAL
#define BASE64_CHUNK 3072  //  A multiple of 3, so that only the last chunk is padded
#define DIGITS_SIZE 24     //  Size of a 64-bit number as text

static void
s_write (const stint_json_t *self, const void *bytes, size_t size)
{
    if (self->file)
        fwrite_unlocked (bytes, 1, size, self->file);
    else
        self->sink (self->argument, (stint_bytes_t){bytes, size});
}

static void
s_put (const stint_json_t *self, const char *text)
{
    s_write (self, text, strlen (text));
}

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
s_put_escape (const stint_json_t *self, uint32_t code)
{
    static const char letters [] = {
        ['"'] = '"', ['\\'] = '\\', ['\n'] = 'n', ['\r'] = 'r', ['\t'] = 't'};
    char escape [sizeof "\\uffff"];
    if (code < sizeof letters && letters [code])
        s_write (self, (char []){'\\', letters [code]}, 2);
    else if (code < 0x10000) {
        snprintf (escape, sizeof escape, "\\u%04x", code);
        s_put (self, escape);
    }
    else {
        s_put_escape (self, 0xd800 + ((code - 0x10000) >> 10));
        s_put_escape (self, 0xdc00 + (code & 0x3ff));
    }
}

//  Writes the first character of a text, which is not plain ASCII, and returns its size.

static size_t
s_put_character (const stint_json_t *self, stint_bytes_t text)
{
    uint32_t code;
    size_t size = stint_text_take (text, &code);
    if (code == STINT_TEXT_BROKEN)
        s_put (self, self->ascii ? "\\ufffd" : "\xef\xbf\xbd");
    else if (size == 1 || self->ascii)
        s_put_escape (self, code);
    else
        s_write (self, text.data, size);
    return size;
}

static void
s_begin_value (stint_json_t *self, const char *name)
{
    if (name)
        stint_json_key (self, stint_bytes_of (name));
    if (self->comma)
        s_put (self, ",");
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
    s_put (self, "}\n");
    self->comma = false;
}

void
stint_json_key (stint_json_t *self, stint_bytes_t name)
{
    stint_json_bytes (self, NULL, name);
    s_put (self, ":");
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
    s_put (self, "}");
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
    s_put (self, "]");
    self->comma = true;
}

void
stint_json_bytes (stint_json_t *self, const char *name, stint_bytes_t text)
{
    s_begin_value (self, name);
    s_put (self, "\"");
    while (text.size > 0) {
        size_t size = s_count_plain (self, text);
        if (size > 0)
            s_write (self, text.data, size);
        else
            size = s_put_character (self, text);
        text = stint_text_skip (text, size);
    }
    s_put (self, "\"");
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
    s_put (self, "\"");
    while (bytes.size > 0) {
        size_t size = bytes.size < BASE64_CHUNK ? bytes.size : BASE64_CHUNK;
        sodium_bin2base64 (text, sodium_base64_encoded_len (size, BASE64), bytes.data, size,
                           BASE64);
        s_put (self, text);
        bytes = stint_text_skip (bytes, size);
    }
    s_put (self, "\"");
}

void
stint_json_number (stint_json_t *self, const char *name, uint64_t number)
{
    char digits [DIGITS_SIZE];
    snprintf (digits, sizeof digits, "%" PRIu64, number);
    stint_json_raw (self, name, digits);
}

void
stint_json_signed (stint_json_t *self, const char *name, int64_t number)
{
    char digits [DIGITS_SIZE];
    snprintf (digits, sizeof digits, "%" PRId64, number);
    stint_json_raw (self, name, digits);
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
    s_put (self, json);
}
