//  stint_text: converts text files of various systems to UTF-8
//  SPDX-License-Identifier: MPL-2.0

#include "common/text/stint_text.h"

#include <assert.h>
#include <string.h>

#define BROKEN 0xfffd  //  Replaces what cannot be decoded

//  The first bytes of a text in each encoding. The value 1 stands for any byte except null:
//  UTF-16 without a mark and a line end is recognized by two ASCII characters.

static const struct {
    const char *bytes;
    size_t size;
    size_t mark;
    stint_text_form_t form;
} s_beginnings [] = {
    {STINT_TEXT_MARK, 3, 3, STINT_TEXT_PLAIN}, {"\xff\xfe", 2, 2, STINT_TEXT_UTF16_LITTLE},
    {"\xfe\xff", 2, 2, STINT_TEXT_UTF16_BIG},  {"\1\0\1\0", 4, 0, STINT_TEXT_UTF16_LITTLE},
    {"\0\1\0\1", 4, 0, STINT_TEXT_UTF16_BIG},
};

#define BEGINNINGS (sizeof s_beginnings / sizeof s_beginnings [0])

static bool
s_begins (stint_bytes_t bytes, const char *with, size_t size)
{
    for (size_t at = 0; at < size && at < bytes.size; at++) {
        if (with [at] == 1 ? bytes.data [at] == 0 : bytes.data [at] != (uint8_t) with [at])
            return false;
    }
    return true;
}

//  Counts the line ends in bytes, if these are UTF-16 in this form. Returns -1 if they have
//  a unit that text does not have.

static int
s_count_wide_ends (stint_bytes_t bytes, stint_text_form_t form)
{
    const size_t low = form == STINT_TEXT_UTF16_BIG;
    bool paired = false;
    int ends = 0;
    for (size_t at = 0; at + 1 < bytes.size; at += 2) {
        uint32_t unit = (uint32_t) bytes.data [at + 1 - low] << 8 | bytes.data [at + low];
        if (unit < '\t' || paired != (unit >= 0xdc00 && unit < 0xe000))
            return -1;
        paired = unit >= 0xd800 && unit < 0xdc00;
        ends += unit == '\n' || unit == '\r';
    }
    return ends;
}

//  Returns true if bytes are UTF-8 whose only control characters are spaces and nulls.

static bool
s_is_readable (stint_bytes_t bytes)
{
    for (size_t at = 0; at < bytes.size; at++) {
        if (bytes.data [at] < ' ' && !memchr ("\t\r\n", bytes.data [at], 4))
            return false;
    }
    return stint_text_is_utf8 (bytes);
}

//  Recognizes UTF-16 in any script by its line ends, which have a null byte. Other letters
//  may contain the byte of a line end, too. A null may also stand beside a line end by
//  chance, so bytes that are readable as they are stay so.

static stint_text_form_t
s_find_wide (stint_bytes_t bytes, bool last)
{
    int ends = 0;
    bool few = bytes.size < STINT_TEXT_HEAD;
    bytes.size = few ? bytes.size : STINT_TEXT_HEAD;
    for (size_t at = 0; at < bytes.size; at++)
        ends += bytes.data [at] == '\n' || bytes.data [at] == '\r';
    int little = s_count_wide_ends (bytes, STINT_TEXT_UTF16_LITTLE);
    int big = s_count_wide_ends (bytes, STINT_TEXT_UTF16_BIG);
    int most = little > big ? little : big;
    if (most == 0 && ends == 0 && few && !last)
        return STINT_TEXT_UNKNOWN;
    if (most <= 0 || 4 * most < ends || (few && last && bytes.size % 2 == 1)
        || s_is_readable (stint_text_head (bytes, STINT_TEXT_HEAD)))
        return STINT_TEXT_PLAIN;
    return little >= big ? STINT_TEXT_UTF16_LITTLE : STINT_TEXT_UTF16_BIG;
}

stint_text_form_t
stint_text_form (stint_bytes_t bytes, bool last, size_t *mark)
{
    stint_text_form_t wide = s_find_wide (bytes, last);
    bool open = wide == STINT_TEXT_UNKNOWN;
    *mark = 0;
    for (size_t at = 0; at < BEGINNINGS; at++) {
        if (s_beginnings [at].mark == 0 && wide > STINT_TEXT_PLAIN)
            return wide;
        if (!s_begins (bytes, s_beginnings [at].bytes, s_beginnings [at].size))
            continue;
        if (bytes.size >= s_beginnings [at].size) {
            *mark = s_beginnings [at].mark;
            return s_beginnings [at].form;
        }
        open = true;
    }
    return open && !last ? STINT_TEXT_UNKNOWN : STINT_TEXT_PLAIN;
}

stint_bytes_t
stint_text_unmark (stint_bytes_t line)
{
    while (line.size >= 3 && memcmp (line.data, STINT_TEXT_MARK, 3) == 0)
        line = stint_text_skip (line, 3);
    return line;
}

size_t
stint_text_put (uint32_t letter, uint8_t *out)
{
    if (letter < 0x80) {
        out [0] = (uint8_t) letter;
        return 1;
    }
    size_t size = letter < 0x800 ? 2 : letter < 0x10000 ? 3 : 4;
    for (size_t at = size - 1; at > 0; at--, letter >>= 6)
        out [at] = (uint8_t) (0x80 | (letter & 0x3f));
    out [0] = (uint8_t) (0xf00 >> size | letter);
    return size;
}

//  Decodes one 16-bit unit of UTF-16.

static size_t
s_take (stint_text_t *self, uint32_t unit, uint8_t *out)
{
    uint32_t high = self->high;
    bool second = unit >= 0xdc00 && unit < 0xe000;
    self->high = 0;
    if (high && second)
        return stint_text_put (0x10000 + ((high - 0xd800) << 10) + (unit - 0xdc00), out);
    size_t size = high ? stint_text_put (BROKEN, out) : 0;
    if (unit >= 0xd800 && unit < 0xdc00)
        self->high = unit;
    else
        size += stint_text_put (second ? BROKEN : unit, out + size);
    return size;
}

size_t
stint_text_decode (stint_text_t *self, stint_bytes_t bytes, bool last, uint8_t *out)
{
    size_t size = 0;
    for (size_t at = 0; at < bytes.size; at++) {
        uint8_t byte = bytes.data [at];
        if (self->has_half)
            size += s_take (self,
                            self->form == STINT_TEXT_UTF16_BIG
                                ? (uint32_t) self->half << 8 | byte
                                : (uint32_t) byte << 8 | self->half,
                            out + size);
        self->half = byte;
        self->has_half = !self->has_half;
    }
    if (last && (self->has_half || self->high)) {
        size += stint_text_put (BROKEN, out + size);
        self->has_half = false;
        self->high = 0;
    }
    return size;
}

//  ---------------------------------------------------------------------------------
//  UTF-8

//  Returns how many bytes follow the first byte of a character, and the valid range of the
//  second byte (Unicode 15, table 3-7). Returns -1 if a character cannot begin with this
//  byte.
static int
s_follow (uint8_t first, uint8_t *low, uint8_t *high)
{
    *low = 0x80;
    *high = 0xbf;
    if (first < 0x80)
        return 0;
    if (first >= 0xc2 && first <= 0xdf)
        return 1;
    if (first >= 0xe0 && first <= 0xef) {
        *low = first == 0xe0 ? 0xa0 : 0x80;
        *high = first == 0xed ? 0x9f : 0xbf;
        return 2;
    }
    if (first >= 0xf0 && first <= 0xf4) {
        *low = first == 0xf0 ? 0x90 : 0x80;
        *high = first == 0xf4 ? 0x8f : 0xbf;
        return 3;
    }
    return -1;
}

size_t
stint_text_take (stint_bytes_t bytes, uint32_t *code)
{
    assert (bytes.size > 0);
    uint8_t low;
    uint8_t high;
    int follow = s_follow (bytes.data [0], &low, &high);
    uint32_t sum = follow > 0 ? bytes.data [0] & (0x3fu >> follow) : bytes.data [0];
    size_t size = 1;
    while (follow > 0 && size < bytes.size && bytes.data [size] >= low
           && bytes.data [size] <= high) {
        low = 0x80;
        high = 0xbf;
        sum = sum << 6 | (bytes.data [size] & 0x3fu);
        size++;
        follow--;
    }
    *code = follow == 0 ? sum : STINT_TEXT_BROKEN;
    return size;
}

bool
stint_text_is_utf8 (stint_bytes_t bytes)
{
    uint32_t code = 0;
    while (bytes.size > 0 && code != STINT_TEXT_BROKEN)
        bytes = stint_text_skip (bytes, stint_text_take (bytes, &code));
    return code != STINT_TEXT_BROKEN;
}

bool
stint_text_number (stint_bytes_t text, uint64_t most, uint64_t *number)
{
    *number = 0;
    for (size_t at = 0; at < text.size; at++) {
        uint64_t digit = (uint64_t) text.data [at] - '0';
        if (digit > 9 || digit > most || *number > (most - digit) / 10)
            return false;
        *number = *number * 10 + digit;
    }
    return true;
}

bool
stint_text_is (stint_bytes_t text, const char *word)
{
    return text.size == strlen (word) && memcmp (text.data, word, text.size) == 0;
}

static bool
s_continues (uint8_t byte)
{
    return (byte & 0xc0) == 0x80;
}

stint_bytes_t
stint_text_head (stint_bytes_t text, size_t most)
{
    if (text.size < most)
        return text;
    uint8_t low;
    uint8_t high;
    size_t last = 1;  //  Bytes of the last character before the cut
    while (last < 3 && last < most && s_continues (text.data [most - last]))
        last++;
    bool part = most > 0 && s_follow (text.data [most - last], &low, &high) >= (int) last;
    return (stint_bytes_t){text.data, part ? most - last : most};
}

stint_bytes_t
stint_text_tail (stint_bytes_t text, size_t most)
{
    if (text.size < most)
        return text;
    text = stint_text_skip (text, text.size - most);
    for (int step = 0; step < 3 && text.size > 0 && s_continues (*text.data); step++)
        text = stint_text_skip (text, 1);
    return text;
}

void
stint_text_copy_line (char *to, size_t size, stint_bytes_t text)
{
    size_t length = stint_text_head (text, size - 1).size;
    for (size_t index = 0; index < length; index++) {
        uint8_t letter = text.data [index];
        to [index] = letter < 0x20 || letter == 0x7f ? '?' : (char) letter;
    }
    to [length] = '\0';
}

stint_bytes_t
stint_bytes_of (const char *text)
{
    assert (text);
    return (stint_bytes_t){(const uint8_t *) text, strlen (text)};
}
