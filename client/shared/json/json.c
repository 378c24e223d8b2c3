//  json: writes packed answers, names and payloads as JSON
//  SPDX-License-Identifier: MPL-2.0

#include "client/shared/json/json.h"

#include <inttypes.h>

#include "common/proto/stint_fields.h"
#include "common/proto/stint_pack.h"
#include "common/text/stint_text.h"

//  Limit of values in an answer. A real answer has at most 1000 maps of about 30 values.
#define ITEMS_MAX ((size_t) 1 << 22)
#define NAME_SIZE 64    //  For the name of a member with its suffix
#define DIGITS_SIZE 24  //  For a number of 64 bits

void
json_body (stint_json_t *json, const char *name, stint_bytes_t bytes)
{
    if (stint_text_is_utf8 (bytes)) {
        stint_json_bytes (json, name, bytes);
        return;
    }
    char suffixed [NAME_SIZE];
    snprintf (suffixed, sizeof suffixed, "%s_base64", name);
    stint_json_base64 (json, suffixed, bytes);
}

void
json_long (stint_json_t *json, const char *name, uint64_t number)
{
    char suffixed [NAME_SIZE], digits [DIGITS_SIZE];
    snprintf (suffixed, sizeof suffixed, "%s_text", name);
    snprintf (digits, sizeof digits, "%" PRIu64, number);
    stint_json_number (json, name, number);
    stint_json_text (json, suffixed, digits);
}

//  Reads a packed number and returns its digits. Positive numbers may need all bits of
//  uint64_t, negative ones all bits of int64_t.

static const char *
s_read_digits (stint_reader_t *reader, char digits [DIGITS_SIZE])
{
    stint_reader_t ahead = *reader;
    uint64_t number = stint_read_number (&ahead);
    if (!ahead.bad) {
        *reader = ahead;
        snprintf (digits, DIGITS_SIZE, "%" PRIu64, number);
    }
    else
        snprintf (digits, DIGITS_SIZE, "%" PRId64, stint_read_signed (reader));
    return digits;
}

static void
s_put_key (stint_json_t *json, stint_reader_t *reader)
{
    char digits [DIGITS_SIZE];
    stint_bytes_t key = {0};
    stint_type_t type = stint_read_type (reader);
    if (type == STINT_TYPE_TEXT || type == STINT_TYPE_BYTES)
        key = stint_read_bytes (reader);
    else if (type == STINT_TYPE_NUMBER)
        key = stint_bytes_of (s_read_digits (reader, digits));
    else
        stint_read_skip (reader);
    stint_json_key (json, key);
}

static void s_put_value (stint_json_t *json, stint_reader_t *reader,
                         const json_name_t *names);

static void
s_put_array (stint_json_t *json, stint_reader_t *reader, const json_name_t *names)
{
    uint32_t count = stint_read_array (reader);
    stint_json_array (json, NULL);
    for (uint32_t at = 0; at < count; at++)
        s_put_value (json, reader, names);
    stint_json_array_end (json);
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
s_put_long (stint_json_t *json, stint_reader_t *reader)
{
    static const char *const longs [] = {FIELD_FENCE, FIELD_TOKEN, FIELD_WRITER,
                                         FIELD_WORKER};
    stint_reader_t ahead = *reader;
    if (stint_read_type (&ahead) != STINT_TYPE_TEXT)
        return false;
    stint_bytes_t key = stint_read_bytes (&ahead);
    uint64_t number = stint_read_number (&ahead);
    for (size_t at = 0; at < sizeof longs / sizeof longs [0] && !ahead.bad; at++) {
        if (!stint_text_is (key, longs [at]))
            continue;
        json_long (json, longs [at], number);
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
    return stint_text_is (key, FIELD_META) && stint_read_type (&ahead) == STINT_TYPE_MAP;
}

static void
s_put_entries (stint_json_t *json, stint_reader_t *reader, const json_name_t *names)
{
    uint32_t count = stint_read_map (reader);
    for (uint32_t at = 0; at < count; at++) {
        const char *shown = NULL;
        bool named = s_find_name (reader, names, &shown);
        if (named && !shown) {
            stint_read_skip (reader);
            stint_read_skip (reader);
            continue;
        }
        bool meta = s_is_meta (reader);
        if (!named && s_put_long (json, reader))
            continue;
        if (named) {
            stint_read_skip (reader);
            stint_json_key (json, stint_bytes_of (shown));
        }
        else
            s_put_key (json, reader);
        s_put_value (json, reader, meta ? NULL : names);
    }
}

//  Writes a packed value as JSON. The recursion is limited, because stint_pack_valid
//  limits the nesting to STINT_PACK_DEPTH.

static void
s_put_value (stint_json_t *json, stint_reader_t *reader, const json_name_t *names)
{
    char digits [DIGITS_SIZE];
    switch (stint_read_type (reader)) {
        case STINT_TYPE_BOOLEAN:
            stint_json_boolean (json, NULL, stint_read_boolean (reader));
            break;
        case STINT_TYPE_NUMBER:
            stint_json_raw (json, NULL, s_read_digits (reader, digits));
            break;
        case STINT_TYPE_TEXT:
        case STINT_TYPE_BYTES:
            stint_json_bytes (json, NULL, stint_read_bytes (reader));
            break;
        case STINT_TYPE_ARRAY:
            s_put_array (json, reader, names);
            break;
        case STINT_TYPE_MAP:
            stint_json_object (json, NULL);
            s_put_entries (json, reader, names);
            stint_json_object_end (json);
            break;
        case STINT_TYPE_NIL:
        case STINT_TYPE_REAL:
        case STINT_TYPE_EXTENSION:
        case STINT_TYPE_NONE:
            stint_read_skip (reader);
            stint_json_raw (json, NULL, "null");
    }
}

bool
json_packed (stint_json_t *json, const char *name, stint_bytes_t packed,
             const json_name_t *names)
{
    if (name)
        stint_json_key (json, stint_bytes_of (name));
    if (!stint_pack_valid (packed, ITEMS_MAX)) {
        stint_json_raw (json, NULL, "null");
        return false;
    }
    stint_reader_t reader = stint_reader_of (packed);
    s_put_value (json, &reader, names);
    return true;
}

bool
json_entries (stint_json_t *json, stint_bytes_t map, const json_name_t *names)
{
    stint_reader_t reader = stint_reader_of (map);
    if (!stint_pack_valid (map, ITEMS_MAX) || stint_read_type (&reader) != STINT_TYPE_MAP)
        return false;

    s_put_entries (json, &reader, names);
    return true;
}
