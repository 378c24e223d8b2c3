//  json_read: reads JSON objects, one of each line, as programs and people write them
//  SPDX-License-Identifier: MPL-2.0

#include "client/shared/json/json_read.h"
#include "common/text/stint_text.h"

#include <sodium/utils.h>
#include <string.h>

#define DEPTH_MAX 32  //  Most arrays and objects within each other

json_reader_t
json_read_begin (char *text)
{
    return (json_reader_t){.at = text};
}

json_reader_t
json_read_within (const json_member_t *member)
{
    return (json_reader_t){.at = member->object, .within = true};
}

static bool
s_fail (json_reader_t *self, const char *fault)
{
    if (!self->fault)
        self->fault = fault;
    return false;
}

static char
s_peek (json_reader_t *self)
{
    self->at += strspn (self->at, " \t\r\n");
    return *self->at;
}

//  Skips a character. Returns false when another one comes next.

static bool
s_skip (json_reader_t *self, char expected)
{
    if (s_peek (self) != expected)
        return false;
    self->at++;
    return true;
}

//  ---------------------------------------------------------------------------------
//  Strings

//  Reads four hexadecimal digits. Returns -1 when there are none.

static int32_t
s_read_unit (const char *at)
{
    int32_t unit = 0;
    for (int index = 0; index < 4; index++) {
        int value = stint_hex_digit (at [index]);
        if (value < 0)
            return -1;
        unit = unit << 4 | value;
    }
    return unit;
}

//  Decodes \uXXXX, or two of them that are a surrogate pair. Returns the end of the decoded
//  character, or null.

static char *
s_take_unicode (json_reader_t *self, char *to)
{
    int32_t code = s_read_unit (self->at);
    if (code < 0)
        return NULL;
    self->at += 4;
    if (code >= 0xd800 && code <= 0xdfff) {
        bool pair = code < 0xdc00 && self->at [0] == '\\' && self->at [1] == 'u';
        int32_t low = pair ? s_read_unit (self->at + 2) : -1;
        if (low < 0xdc00 || low > 0xdfff)
            return NULL;
        self->at += 6;
        code = 0x10000 + ((code - 0xd800) << 10 | (low - 0xdc00));
    }
    return to + stint_text_put ((uint32_t) code, (uint8_t *) to);
}

//  Decodes what follows a backslash. Returns the end of the decoded character, or null.

static char *
s_take_escape (json_reader_t *self, char *to)
{
    static const char letters [] = "\"\\/bfnrt";
    static const char meanings [] = "\"\\/\b\f\n\r\t";
    char letter = *self->at;
    const char *found = letter ? strchr (letters, letter) : NULL;
    if (!found && letter != 'u')
        return NULL;
    self->at++;
    if (!found)
        return s_take_unicode (self, to);
    *to = meanings [found - letters];
    return to + 1;
}

static bool
s_read_text (json_reader_t *self, stint_bytes_t *text)
{
    if (!s_skip (self, '"'))
        return s_fail (self, "a string is missing");
    char *from = self->at, *to = from;
    while (*self->at != '"') {
        size_t plain = strcspn (self->at, "\"\\");
        if (to != self->at)
            memmove (to, self->at, plain);
        to += plain;
        self->at += plain;
        if (*self->at == '"')
            break;
        if (!*self->at)
            return s_fail (self, "a string is not terminated");
        self->at++;
        to = s_take_escape (self, to);
        if (!to)
            return s_fail (self, "a string has an invalid escape");
    }
    self->at++;
    *to = 0;
    *text = (stint_bytes_t){(const uint8_t *) from, (size_t) (to - from)};
    return true;
}

//  ---------------------------------------------------------------------------------
//  Values

static bool
s_read_number (json_reader_t *self, json_member_t *member)
{
    bool negative = *self->at == '-';
    self->at += negative;
    size_t digits = strspn (self->at, "0123456789");
    if (digits == 0)
        return s_fail (self, "a value is missing");
    uint64_t number = 0;
    bool whole = digits <= 18;
    for (size_t index = 0; index < digits && whole; index++)
        number = number * 10 + (uint64_t) (self->at [index] - '0');
    self->at += digits;
    size_t rest = strspn (self->at, "0123456789.eE+-");
    self->at += rest;
    member->kind = whole && rest == 0 ? JSON_NUMBER : JSON_OTHER;
    member->number = negative ? -(int64_t) number : (int64_t) number;
    return true;
}

static bool
s_read_word (json_reader_t *self, const char *word, json_kind_t kind, int64_t number,
             json_member_t *member)
{
    size_t size = strlen (word);
    if (strncmp (self->at, word, size) != 0)
        return s_fail (self, "a value is missing");
    self->at += size;
    member->kind = kind;
    member->number = number;
    return true;
}

//  Skips a string without decoding it, because json_read_within may read it later.

static bool
s_skip_text (json_reader_t *self)
{
    for (self->at++; *self->at != '"'; self->at++) {
        self->at += *self->at == '\\';
        if (!*self->at)
            return s_fail (self, "a string is not terminated");
    }
    self->at++;
    return true;
}

//  Skips an array or an object: only its brackets and strings matter.

static bool
s_skip_nested (json_reader_t *self)
{
    int depth = 0;
    do {
        char next = s_peek (self);
        if (!next)
            return s_fail (self, "an array or object is not closed");
        if (next == '"') {
            if (!s_skip_text (self))
                return false;
            continue;
        }
        depth += next == '[' || next == '{';
        depth -= next == ']' || next == '}';
        self->at++;
        if (depth > DEPTH_MAX)
            return s_fail (self, "arrays and objects are nested too deep");
    } while (depth > 0);
    return true;
}

static bool
s_read_value (json_reader_t *self, json_member_t *member)
{
    switch (s_peek (self)) {
        case '"':
            member->kind = JSON_TEXT;
            return s_read_text (self, &member->text);
        case 't':
            return s_read_word (self, "true", JSON_BOOLEAN, 1, member);
        case 'f':
            return s_read_word (self, "false", JSON_BOOLEAN, 0, member);
        case 'n':
            return s_read_word (self, "null", JSON_NULL, 0, member);
        case '[':
        case '{':
            member->kind = *self->at == '{' ? JSON_OBJECT : JSON_OTHER;
            member->object = self->at;
            return s_skip_nested (self);
        default:
            return s_read_number (self, member);
    }
}

bool
json_read_next (json_reader_t *self, json_member_t *member)
{
    memset (member, 0, sizeof *member);
    if (self->fault)
        return false;
    if (!self->begun && !s_skip (self, '{'))
        return s_fail (self, "it does not begin with {");
    if (s_skip (self, '}'))
        return self->within || s_peek (self) == 0
                   ? false
                   : s_fail (self, "something follows the }");
    if (self->begun && !s_skip (self, ','))
        return s_fail (self, "a comma or } is missing");
    self->begun = true;
    if (!s_read_text (self, &member->name))
        return false;
    if (!s_skip (self, ':'))
        return s_fail (self, "a colon is missing");
    return s_read_value (self, member);
}

//  ---------------------------------------------------------------------------------
//  Base64

//  Decodes whole groups of four digits. libsodium 1.0.18 takes bytes beyond ASCII for
//  digits.

static bool
s_decode_groups (uint8_t *to, const uint8_t *digits, size_t size)
{
    for (size_t at = 0; at < size; at++)
        if (digits [at] > 0x7f)
            return false;
    int rc = sodium_base642bin (to, size / 4 * 3, (const char *) digits, size, NULL, NULL,
                                NULL, sodium_base64_VARIANT_ORIGINAL_NO_PADDING);
    return rc == 0;
}

bool
json_read_base64 (stint_bytes_t *text)
{
    uint8_t *bytes = (uint8_t *) (uintptr_t) text->data;
    size_t size = text->size;
    for (int padding = 0; padding < 2 && size > 0 && bytes [size - 1] == '='; padding++)
        size--;
    size_t rest = size % 4, whole = size - rest;
    //  libsodium refuses a short last group whose unused bits are set, so complete it
    uint8_t last [] = "AAAA";
    memcpy (last, bytes + whole, rest);
    if (rest == 1 || !s_decode_groups (bytes, bytes, whole)
        || !s_decode_groups (last, last, 4))
        return false;
    memcpy (bytes + whole / 4 * 3, last, rest * 3 / 4);
    text->size = size * 3 / 4;
    return true;
}
