//  answer: finds values by name in an answer of the broker
//  SPDX-License-Identifier: MPL-2.0

#include "client/shared/print/answer.h"

#include <assert.h>
#include <string.h>

#include "common/proto/stint_pack.h"
#include "common/text/stint_text.h"

static const stint_bytes_t s_empty = {NULL, 0};

stint_bytes_t
answer_value (stint_bytes_t map, const char *name)
{
    stint_reader_t reader = stint_reader_of (map);
    bool found =
        stint_read_type (&reader) == STINT_TYPE_MAP && stint_read_find (&reader, name);
    return found ? stint_read_skip (&reader) : s_empty;
}

//  Returns a reader of the value with this name, or of no bytes.

static stint_reader_t
s_find (stint_bytes_t map, const char *name)
{
    return stint_reader_of (answer_value (map, name));
}

bool
answer_has_number (stint_bytes_t map, const char *name)
{
    stint_reader_t reader = s_find (map, name);
    stint_read_number (&reader);
    return !reader.bad;
}

uint64_t
answer_number (stint_bytes_t map, const char *name)
{
    stint_reader_t reader = s_find (map, name);
    return stint_read_number (&reader);
}

bool
answer_continues (stint_bytes_t map, uint64_t *after)
{
    uint64_t begun = *after;
    *after = answer_number (map, FIELD_AFTER);
    return *after > begun && *after < answer_number (map, FIELD_LAST);
}

stint_bytes_t
answer_bytes (stint_bytes_t map, const char *name)
{
    stint_reader_t reader = s_find (map, name);
    return stint_read_bytes (&reader);
}

char *
answer_text (stint_bytes_t map, const char *name, char *text, size_t size)
{
    stint_bytes_t bytes = answer_bytes (map, name);
    size_t length = bytes.size < size ? bytes.size : size - 1;
    if (length > 0)
        memcpy (text, bytes.data, length);
    text [length] = 0;
    return text;
}

bool
answer_is (stint_bytes_t map, const char *name, const char *text)
{
    stint_reader_t reader = s_find (map, name);
    stint_bytes_t bytes = stint_read_bytes (&reader);
    return !reader.bad && stint_text_is (bytes, text);
}

uint32_t
answer_count (stint_bytes_t map, const char *name)
{
    stint_reader_t reader = s_find (map, name);
    return stint_read_array (&reader);
}

stint_bytes_t
answer_elements (stint_bytes_t map, const char *name)
{
    stint_reader_t reader = s_find (map, name);
    stint_read_array (&reader);
    return reader.bad ? s_empty
                      : (stint_bytes_t){reader.at, (size_t) (reader.end - reader.at)};
}

stint_bytes_t
answer_take (stint_bytes_t *elements)
{
    assert (elements);
    if (elements->size == 0)
        return s_empty;

    stint_reader_t reader = stint_reader_of (*elements);
    stint_bytes_t element = stint_read_skip (&reader);
    elements->data = reader.at;
    elements->size = (size_t) (reader.end - reader.at);
    return element;
}

bool
answer_next (stint_bytes_t *elements, stint_bytes_t *element)
{
    *element = answer_take (elements);
    return element->size > 0;
}

stint_bytes_t
answer_first (stint_bytes_t map, const char *name)
{
    stint_bytes_t elements = answer_elements (map, name);
    return answer_take (&elements);
}

stint_bytes_t
answer_find (stint_bytes_t map, const char *list, const char *name, const char *text)
{
    stint_bytes_t elements = answer_elements (map, list);
    for (stint_bytes_t element; answer_next (&elements, &element);) {
        if (answer_is (element, name, text))
            return element;
    }
    return s_empty;
}
