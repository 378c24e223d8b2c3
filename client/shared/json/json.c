//  json: writes packed answers, names and payloads as JSON
//  SPDX-License-Identifier: MPL-2.0

#include "client/shared/json/json.h"

#include <assert.h>
#include <inttypes.h>

#include "common/proto/stint_pack.h"
#include "common/text/stint_text.h"

//  Limit of values in an answer. A real answer has at most 1000 maps of about 30 values.
#define ITEMS_MAX ((size_t) 1 << 22)

static void
s_put_escaped (FILE *file, uint8_t byte)
{
    static const char bytes [] = "\"\\\n\r\t";
    static const char letters [] = "\"\\nrt";
    const char *found = byte ? strchr (bytes, byte) : NULL;
    if (found)
        fprintf (file, "\\%c", letters [found - bytes]);
    else
        fprintf (file, "\\u%04x", (unsigned) byte);
}

static bool
s_is_plain (uint8_t byte)
{
    return byte >= 0x20 && byte < 0x7f && byte != '"' && byte != '\\';
}

void
json_put_text (FILE *file, stint_bytes_t text)
{
    assert (file);
    putc ('"', file);
    while (text.size > 0) {
        size_t size = 0;
        while (size < text.size && s_is_plain (text.data [size]))
            size++;
        if (size > 0)
            fwrite (text.data, 1, size, file);
        else {
            uint32_t code;
            size = stint_text_take (text, &code);
            if (code == STINT_TEXT_BROKEN)
                fputs ("\xef\xbf\xbd", file);  //  U+FFFD
            else if (size == 1)
                s_put_escaped (file, text.data [0]);
            else
                fwrite (text.data, 1, size, file);
        }
        text = stint_text_skip (text, size);
    }
    putc ('"', file);
}

void
json_put_string (FILE *file, const char *before, const char *text)
{
    fputs (before, file);
    json_put_text (file, stint_bytes_of (text));
}

void
json_put_base64 (FILE *file, stint_bytes_t bytes)
{
    static const char digits [] =
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
    char line [4096];
    size_t used = 0;
    putc ('"', file);
    for (size_t at = 0; at < bytes.size; at += 3) {
        size_t left = bytes.size - at;
        uint32_t three = (uint32_t) bytes.data [at] << 16;
        if (left > 1)
            three |= (uint32_t) bytes.data [at + 1] << 8;
        if (left > 2)
            three |= bytes.data [at + 2];
        line [used++] = digits [three >> 18];
        line [used++] = digits [three >> 12 & 63];
        line [used++] = left > 1 ? digits [three >> 6 & 63] : '=';
        line [used++] = left > 2 ? digits [three & 63] : '=';
        if (used == sizeof line || left <= 3) {
            fwrite (line, 1, used, file);
            used = 0;
        }
    }
    putc ('"', file);
}

void
json_put_body (FILE *file, const char *name, stint_bytes_t bytes)
{
    if (stint_text_is_utf8 (bytes)) {
        fprintf (file, "\"%s\":", name);
        json_put_text (file, bytes);
    }
    else {
        fprintf (file, "\"%s_base64\":", name);
        json_put_base64 (file, bytes);
    }
}

void
json_put_long (FILE *file, const char *name, uint64_t number)
{
    fprintf (file, "\"%s\":%" PRIu64 ",\"%s_text\":\"%" PRIu64 "\"", name, number, name,
             number);
}

//  Writes a packed number as JSON. Positive numbers may need all bits of uint64_t,
//  negative ones all bits of int64_t.

static void
s_put_number (FILE *file, stint_reader_t *reader)
{
    stint_reader_t ahead = *reader;
    uint64_t number = stint_read_number (&ahead);
    if (!ahead.bad) {
        *reader = ahead;
        fprintf (file, "%" PRIu64, number);
    }
    else
        fprintf (file, "%" PRId64, stint_read_signed (reader));
}

static void
s_put_key (FILE *file, stint_reader_t *reader)
{
    stint_type_t type = stint_read_type (reader);
    if (type == STINT_TYPE_TEXT || type == STINT_TYPE_BYTES)
        json_put_text (file, stint_read_bytes (reader));
    else if (type == STINT_TYPE_NUMBER) {
        putc ('"', file);
        s_put_number (file, reader);
        putc ('"', file);
    }
    else {
        stint_read_skip (reader);
        fputs ("\"\"", file);
    }
}

static void s_put_value (FILE *file, stint_reader_t *reader, const json_name_t *names);

static void
s_put_array (FILE *file, stint_reader_t *reader, const json_name_t *names)
{
    uint32_t count = stint_read_array (reader);
    putc ('[', file);
    for (uint32_t at = 0; at < count; at++) {
        if (at > 0)
            putc (',', file);
        s_put_value (file, reader, names);
    }
    putc (']', file);
}

//  Finds the JSON name of the next entry in `names`. Returns false if the name is not in
//  the list.

static bool
s_find_name (const stint_reader_t *reader, const json_name_t *names, const char **shown)
{
    stint_reader_t ahead = *reader;
    if (!names || stint_read_type (&ahead) != STINT_TYPE_TEXT)
        return false;
    stint_bytes_t key = stint_read_bytes (&ahead);
    for (; names->name; names++) {
        if (stint_text_is (key, names->name)) {
            *shown = names->shown;
            return true;
        }
    }
    return false;
}

//  Writes the next entry if it is a number that may need more than the 53 bits of a double.
//  For any other entry, returns false and does not move the reader.

static bool
s_put_long (FILE *file, stint_reader_t *reader)
{
    static const char *const longs [] = {"fence", "token", "writer", "worker"};
    stint_reader_t ahead = *reader;
    if (stint_read_type (&ahead) != STINT_TYPE_TEXT)
        return false;
    stint_bytes_t key = stint_read_bytes (&ahead);
    uint64_t number = stint_read_number (&ahead);
    for (size_t at = 0; at < sizeof longs / sizeof longs [0] && !ahead.bad; at++) {
        if (!stint_text_is (key, longs [at]))
            continue;
        json_put_long (file, longs [at], number);
        *reader = ahead;
        return true;
    }
    return false;
}

//  Returns true if the next entry is the metadata of a task. Its names are those of users,
//  so none of them is renamed or omitted.

static bool
s_is_meta (const stint_reader_t *reader)
{
    stint_reader_t ahead = *reader;
    stint_bytes_t key = stint_read_bytes (&ahead);
    return stint_text_is (key, "meta") && stint_read_type (&ahead) == STINT_TYPE_MAP;
}

static void
s_put_entries (FILE *file, stint_reader_t *reader, const json_name_t *names)
{
    uint32_t count = stint_read_map (reader);
    bool first = true;
    for (uint32_t at = 0; at < count; at++) {
        const char *shown = NULL;
        bool named = s_find_name (reader, names, &shown);
        if (named && !shown) {
            stint_read_skip (reader);
            stint_read_skip (reader);
            continue;
        }
        if (!first)
            putc (',', file);
        first = false;
        bool meta = s_is_meta (reader);
        if (!named && s_put_long (file, reader))
            continue;
        if (named) {
            stint_read_skip (reader);
            json_put_text (file, stint_bytes_of (shown));
        }
        else
            s_put_key (file, reader);
        putc (':', file);
        s_put_value (file, reader, meta ? NULL : names);
    }
}

//  Writes a packed value as JSON. The recursion is limited, because stint_pack_valid
//  limits the nesting to STINT_PACK_DEPTH.

static void
s_put_value (FILE *file, stint_reader_t *reader, const json_name_t *names)
{
    switch (stint_read_type (reader)) {
        case STINT_TYPE_BOOLEAN:
            fputs (stint_read_boolean (reader) ? "true" : "false", file);
            break;
        case STINT_TYPE_NUMBER:
            s_put_number (file, reader);
            break;
        case STINT_TYPE_TEXT:
        case STINT_TYPE_BYTES:
            json_put_text (file, stint_read_bytes (reader));
            break;
        case STINT_TYPE_ARRAY:
            s_put_array (file, reader, names);
            break;
        case STINT_TYPE_MAP:
            putc ('{', file);
            s_put_entries (file, reader, names);
            putc ('}', file);
            break;
        case STINT_TYPE_NIL:
        case STINT_TYPE_REAL:
        case STINT_TYPE_EXTENSION:
        case STINT_TYPE_NONE:
            stint_read_skip (reader);
            fputs ("null", file);
    }
}

bool
json_put_packed (FILE *file, stint_bytes_t packed, const json_name_t *names)
{
    if (!stint_pack_valid (packed, ITEMS_MAX)) {
        fputs ("null", file);
        return false;
    }
    stint_reader_t reader = stint_reader_of (packed);
    s_put_value (file, &reader, names);
    return true;
}

bool
json_put_entries (FILE *file, stint_bytes_t map, const json_name_t *names)
{
    stint_reader_t reader = stint_reader_of (map);
    if (!stint_pack_valid (map, ITEMS_MAX) || stint_read_type (&reader) != STINT_TYPE_MAP)
        return false;

    s_put_entries (file, &reader, names);
    return true;
}
