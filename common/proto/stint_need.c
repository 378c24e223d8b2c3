//  stint_need: requirements of tasks and capabilities of workers, as text
//  SPDX-License-Identifier: MPL-2.0

#include "common/proto/stint_need.h"

#include "common/containers/stint_index.h"
#include "common/proto/stint_wire.h"
#include "common/text/stint_text.h"

#include <string.h>

//  Finds the next word at or behind *at, and moves *at behind it. Returns no bytes if there
//  is none.
static stint_bytes_t
s_next (stint_bytes_t text, size_t *at)
{
    while (*at < text.size && text.data [*at] == ' ')
        ++*at;
    size_t from = *at;
    while (*at < text.size && text.data [*at] != ' ')
        ++*at;
    return stint_text_skip ((stint_bytes_t){text.data, *at}, from);
}

//  Splits NAME or NAME=VALUE. The data of the value is null if there is none. Returns false
//  if a part is not valid.
static bool
s_split (stint_bytes_t word, stint_bytes_t *name, stint_bytes_t *value)
{
    const uint8_t *equals = memchr (word.data, '=', word.size);
    *name = word;
    *value = (stint_bytes_t){NULL, 0};
    if (equals) {
        name->size = (size_t) (equals - word.data);
        *value = stint_text_skip (word, name->size + 1);
    }
    return stint_wire_name_valid (*name) && (!equals || stint_wire_name_valid (*value));
}

//  Parses a word of needs or offers.
static const char *
s_read_word (stint_need_word_t *self, stint_bytes_t word, uint64_t salt)
{
    stint_bytes_t name, value;
    if (!s_split (word, &name, &value))
        return "needs and offers are words like gpu=2, zone=eu or ssd, separated by "
               "spaces: at most 64 of A-Z a-z 0-9 . _ - on each side of the =";
    self->name = stint_index_text (name.data, name.size, salt);
    if (!value.data)
        return NULL;
    if (value.data [0] < '0' || value.data [0] > '9')
        self->label = stint_index_text (value.data, value.size, salt) | 1;
    else if (!stint_text_number (value, STINT_NEED_AMOUNT_MAX, &self->amount))
        return "an amount in needs and offers is a whole number of at most 12 digits, "
               "without a unit; a label does not begin with a digit";
    return NULL;
}

static bool
s_has (const stint_need_t *self, uint64_t name)
{
    uint32_t index = 0;
    while (index < self->count && self->words [index].name != name)
        index++;
    return index < self->count;
}

bool
stint_need_names (stint_bytes_t text, const char *name)
{
    size_t size = strlen (name);
    stint_bytes_t word;
    for (size_t at = 0; (word = s_next (text, &at)).size > 0;) {
        if (word.size >= size && memcmp (word.data, name, size) == 0
            && (word.size == size || word.data [size] == '='))
            return true;
    }
    return false;
}

const char *
stint_need_read (stint_need_t *self, stint_bytes_t text, uint64_t salt)
{
    self->count = 0;
    if (text.size > STINT_NEED_TEXT_MAX)
        return "needs and offers are at most 128 bytes of text";
    stint_bytes_t bytes;
    for (size_t at = 0; (bytes = s_next (text, &at)).size > 0;) {
        stint_need_word_t word = {.from = (uint8_t) (at - bytes.size),
                                  .size = (uint8_t) bytes.size};
        const char *fault = s_read_word (&word, bytes, salt);
        if (fault)
            return fault;
        if (s_has (self, word.name))
            return "needs and offers have each name once";
        bool nothing = !word.label && !word.amount && memchr (bytes.data, '=', bytes.size);
        if (nothing)
            continue;
        if (self->count == STINT_NEED_WORDS_MAX)
            return "needs and offers are at most 16 words";
        self->words [self->count++] = word;
    }
    return NULL;
}

static const char s_bad_prefers [] =
    "prefers of a task are 1 to 8 words like host=alpha or ssd, separated by spaces, in at "
    "most 256 bytes; at most 64 of A-Z a-z 0-9 . _ - are on each side of the =";

const char *
stint_prefers_read (stint_prefers_t *self, stint_bytes_t text)
{
    self->count = 0;
    if (text.size > STINT_PREFERS_TEXT_MAX)
        return s_bad_prefers;
    stint_bytes_t word, name, value;
    for (size_t at = 0; (word = s_next (text, &at)).size > 0;) {
        if (self->count == STINT_PREFERS_WORDS_MAX || !s_split (word, &name, &value))
            return s_bad_prefers;
        self->words [self->count++] = word;
    }
    return self->count > 0 ? NULL : s_bad_prefers;
}
