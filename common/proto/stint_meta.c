//  stint_meta: the metadata of a task: names and texts that travel with it
//  SPDX-License-Identifier: MPL-2.0

#include "common/proto/stint_meta.h"

#include "common/proto/stint_wire.h"
#include "common/text/stint_text.h"

#include <string.h>

#define TRACE_SIZE 55  //  Characters of a traceparent of version 00

static const char s_bad_map [] = "meta of a task is a map of texts to texts";

stint_reader_t
stint_meta_open (stint_bytes_t map, uint32_t *count)
{
    stint_reader_t reader = stint_reader_of (map);
    *count = map.size > 0 ? stint_read_map (&reader) : 0;
    return reader;
}

//  Returns true for UTF-8 without control characters.

static bool
s_is_value (stint_bytes_t text)
{
    while (text.size > 0) {
        uint32_t code;
        text = stint_text_skip (text, stint_text_take (text, &code));
        if (code == STINT_TEXT_BROKEN || stint_text_controls (code))
            return false;
    }
    return true;
}

static bool
s_is_same (stint_bytes_t one, stint_bytes_t other)
{
    return one.size == other.size && memcmp (one.data, other.data, one.size) == 0;
}

//  Reads one text. Bytes (bin) are not accepted, because readers in other languages would
//  not get a text.

static stint_bytes_t
s_read_text (stint_reader_t *reader)
{
    reader->bad |= stint_read_type (reader) != STINT_TYPE_TEXT;
    return stint_read_bytes (reader);
}

const char *
stint_meta_check (stint_bytes_t map)
{
    stint_reader_t reader = stint_reader_of (map);
    if (stint_read_type (&reader) != STINT_TYPE_MAP)
        return s_bad_map;
    stint_bytes_t names [STINT_META_ENTRIES];
    uint32_t count = stint_read_map (&reader);
    size_t bytes = 0;
    if (count > STINT_META_ENTRIES)
        return "meta of a task has at most 16 entries";
    for (uint32_t index = 0; index < count; index++) {
        names [index] = s_read_text (&reader);
        stint_bytes_t value = s_read_text (&reader);
        bytes += names [index].size + value.size;
        if (reader.bad)
            return s_bad_map;
        if (!stint_wire_name_valid (names [index]))
            return "a name in meta of a task has 1 to 64 letters, digits, '.', '_' and "
                   "'-', and does not begin with '.' or '-'";
        if (!s_is_value (value))
            return "a value in meta of a task is not UTF-8, or has control characters";
        for (uint32_t other = 0; other < index; other++) {
            if (s_is_same (names [other], names [index]))
                return "meta of a task has a name twice";
        }
    }
    if (reader.at != reader.end)
        return s_bad_map;
    return bytes > STINT_META_BYTES
               ? "meta of a task has more than 1024 bytes in its names and values"
               : NULL;
}

stint_bytes_t
stint_meta_find (stint_bytes_t map, const char *name)
{
    uint32_t count;
    stint_reader_t reader = stint_meta_open (map, &count);
    for (uint32_t index = 0; index < count; index++) {
        bool found = stint_text_is (stint_read_bytes (&reader), name);
        stint_bytes_t value = stint_read_bytes (&reader);
        if (found)
            return value;
    }
    return (stint_bytes_t){NULL, 0};
}

//  Removes the first word and the space behind it from a text, and returns the word.

static stint_bytes_t
s_take_word (stint_bytes_t *text)
{
    stint_bytes_t word = {text->data, 0};
    while (word.size < text->size && text->data [word.size] != ' ')
        word.size++;
    *text = stint_text_skip (*text, word.size + (word.size < text->size));
    return word;
}

bool
stint_meta_source (stint_bytes_t map, stint_source_t *source)
{
    source->remark = stint_meta_find (map, STINT_META_SOURCE);
    if (source->remark.size == 0)
        return false;
    source->group = s_take_word (&source->remark);
    return stint_wire_name_valid (source->group)
           && stint_text_number (s_take_word (&source->remark), INT64_MAX, &source->task)
           && stint_text_number (s_take_word (&source->remark), UINT32_MAX,
                                 &source->attempts);
}

//  Returns true if the characters from `from` to before `to` are lower-case hexadecimal
//  digits, and sets *zero if all of them are 0.

static bool
s_is_hex (stint_bytes_t text, size_t from, size_t to, bool *zero)
{
    *zero = true;
    for (size_t index = from; index < to; index++) {
        uint8_t letter = text.data [index];
        if (!((letter >= '0' && letter <= '9') || (letter >= 'a' && letter <= 'f')))
            return false;
        *zero &= letter == '0';
    }
    return true;
}

//  A later version may have more fields, which follow after another dash. Version ff is
//  invalid.

bool
stint_meta_is_trace (stint_bytes_t text)
{
    bool version, trace, span, flags;
    if (text.size < TRACE_SIZE || text.data [2] != '-' || text.data [35] != '-'
        || text.data [52] != '-' || !s_is_hex (text, 0, 2, &version)
        || !s_is_hex (text, 3, 35, &trace) || !s_is_hex (text, 36, 52, &span)
        || !s_is_hex (text, 53, TRACE_SIZE, &flags))
        return false;
    bool whole = version ? text.size == TRACE_SIZE
                         : text.size == TRACE_SIZE || text.data [TRACE_SIZE] == '-';
    return whole && !trace && !span && memcmp (text.data, "ff", 2) != 0;
}

//  Appends bytes as far as there is room. Returns the new length.

static size_t
s_append (char *text, size_t size, size_t length, stint_bytes_t bytes)
{
    size_t room = size - 1 - length;
    size_t count = bytes.size < room ? bytes.size : room;
    if (count > 0)
        memcpy (text + length, bytes.data, count);
    return length + count;
}

void
stint_meta_tell (stint_bytes_t map, char *text, size_t size)
{
    size_t length = 0;
    for (int round = 0; round < 2; round++) {
        uint32_t count;
        stint_reader_t reader = stint_meta_open (map, &count);
        for (uint32_t index = 0; index < count; index++) {
            stint_bytes_t name = stint_read_bytes (&reader);
            stint_bytes_t value = stint_read_bytes (&reader);
            if (stint_text_is (name, STINT_TRACE_PARENT) != (round == 0))
                continue;
            if (length > 0)
                length = s_append (text, size, length, stint_bytes_of (" "));
            length = s_append (text, size, length, name);
            length = s_append (text, size, length, stint_bytes_of ("="));
            length = s_append (text, size, length, value);
        }
    }
    text [length] = '\0';
}
