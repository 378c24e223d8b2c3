//  word: compares bytes of a message with words, and keeps short texts
//  SPDX-License-Identifier: MPL-2.0

#ifndef BROKER_WORD_H
#define BROKER_WORD_H

#include "common/containers/stint_index.h"
#include "common/stint.h"

#include <assert.h>
#include <string.h>

//  Returns true when the bytes equal a text that is not empty.

static inline bool
word_is (stint_bytes_t bytes, const char *text)
{
    return bytes.size > 0 && bytes.size == strlen (text)
           && memcmp (bytes.data, text, bytes.size) == 0;
}

//  Returns the key of a text of a group for an index, which is never 0. No client can find
//  two texts with the same key, because the salt is secret.

static inline uint64_t
word_key (uint64_t salt, uint32_t group, stint_bytes_t text)
{
    return stint_index_text (text.data, text.size, stint_index_mix (salt ^ group)) | 1;
}

//  Returns the slot that an index has found for a text, or 0 if the element there has
//  another text with the same key.

static inline uint32_t
word_check (uint32_t slot, const char *found, stint_bytes_t text)
{
    bool same = strlen (found) == text.size
                && (text.size == 0 || memcmp (found, text.data, text.size) == 0);
    return same ? slot : 0;
}

//  Returns the place of a word in a list such as "first|replace|refuse", from 0. An empty
//  word has the place 0, and an unknown one a place behind the list.
uint64_t word_place (stint_bytes_t word, const char *list);

//  Returns the word at a place of a list, or an empty text.
stint_bytes_t word_at (const char *list, uint64_t place);

//  Copies a text, and fills the rest of its `room` bytes with nulls, at least one.

static inline void
word_copy (char *to, size_t room, stint_bytes_t text)
{
    assert (text.size < room);
    memset (to, 0, room);
    if (text.size > 0)
        memcpy (to, text.data, text.size);
}

#endif
