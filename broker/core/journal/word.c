//  word: compares bytes of a message with a word, or with a list of words
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/journal/word.h"

//  Returns how many bytes the first word of a list has.

static size_t
s_first (const char *list)
{
    size_t size = 0;
    while (list [size] && list [size] != '|')
        size++;
    return size;
}

stint_bytes_t
word_at (const char *list, uint64_t place)
{
    size_t size = s_first (list);
    for (; place > 0 && list [size]; place--) {
        list += size + 1;
        size = s_first (list);
    }
    return (stint_bytes_t){(const uint8_t *) list, place > 0 ? 0 : size};
}

uint64_t
word_place (stint_bytes_t word, const char *list)
{
    uint64_t place = 0;
    stint_bytes_t at = word_at (list, 0);
    while (word.size > 0 && at.size > 0
           && (at.size != word.size || memcmp (at.data, word.data, word.size) != 0))
        at = word_at (list, ++place);
    return place;
}
