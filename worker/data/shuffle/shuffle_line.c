//  shuffle_line: finds lines and their keys in bytes
//  SPDX-License-Identifier: MPL-2.0
//
//  The search compares 64 bytes at once, and sets a bit for each byte that is found. A call
//  of memchr for each line would take longer than everything else for short words.

#include "worker/data/shuffle/shuffle_line.h"

#include <string.h>

#include "common/text/stint_csv.h"
#include "common/text/stint_text.h"

#ifdef __SSE2__
#include <emmintrin.h>
#endif

#define NO_KEY SIZE_MAX  //  The end of the key was not found yet

//  Returns a bit for each of the next 64 bytes that equals `wanted`.

static inline uint64_t
s_match (const uint8_t *bytes, uint8_t wanted)
{
    uint64_t found = 0;
#ifdef __SSE2__
    __m128i pattern = _mm_set1_epi8 ((char) wanted);
    for (int part = 0; part < 4; part++) {
        __m128i block = _mm_loadu_si128 ((const __m128i *) (const void *) bytes + part);
        uint32_t bits = (uint32_t) _mm_movemask_epi8 (_mm_cmpeq_epi8 (block, pattern));
        found |= (uint64_t) bits << (16 * part);
    }
#else
    for (int at = 0; at < 64; at++)
        found |= (uint64_t) (bytes [at] == wanted) << at;
#endif
    return found;
}

//  Removes a field and the separator behind it. Returns false if the field is the last one.

static bool
s_skip_field (const shuffle_key_t *key, stint_bytes_t *rest)
{
    stint_bytes_t field = {rest->data, 0};
    if (shuffle_line_has_quotes (key)) {
        //  A closing quote may stand before the CR of a line end
        stint_bytes_t row = *rest;
        row.size -= row.size > 0 && row.data [row.size - 1] == '\r';
        if (!stint_csv_take (&row, (char) key->tab, &field))
            return false;
    }
    else {
        const uint8_t *end = memchr (rest->data, key->tab, rest->size);
        if (!end)
            return false;
        field.size = (size_t) (end - rest->data);
    }
    *rest = stint_text_skip (*rest, field.size + 1);
    return true;
}

size_t
shuffle_line_key (const shuffle_key_t *key, stint_bytes_t line)
{
    stint_bytes_t rest = line;
    for (uint32_t count = 0; count < key->fields; count++) {
        if (!s_skip_field (key, &rest))
            return line.size;
    }
    return key->fields > 0 ? line.size - rest.size - 1 : line.size;
}

size_t
shuffle_line_find (const shuffle_key_t *key, const uint8_t *bytes, size_t size, size_t *at,
                   shuffle_line_t *lines, size_t room)
{
    size_t count = 0;
    size_t from = *at;
    size_t key_end = NO_KEY;
    uint32_t fields = 0;
    bool has_fields = key->fields > 0 || key->numbered;
    bool has_quotes = !key->numbered && shuffle_line_has_quotes (key);
    for (size_t base = from; base < size; base += 64) {
        uint64_t inside = size - base < 64 ? ((uint64_t) 1 << (size - base)) - 1 : ~0ull;
        uint64_t ends = s_match (bytes + base, '\n') & inside;
        uint64_t marks = has_fields ? s_match (bytes + base, key->tab) & inside : 0;
        for (marks |= ends; marks != 0; marks &= marks - 1) {
            size_t here = base + (size_t) __builtin_ctzll (marks);
            if (!(ends & marks & -marks)) {
                if (++fields == key->fields || key->numbered)
                    key_end = here;
                continue;
            }
            if (has_quotes && key_end != NO_KEY
                && memchr (bytes + from, '"', key_end - from))
                key_end =
                    from
                    + shuffle_line_key (key, (stint_bytes_t){bytes + from, here - from});
            lines [count++] = (shuffle_line_t){
                (uint32_t) from, (uint32_t) ((key_end == NO_KEY ? here : key_end) - from),
                (uint32_t) (here - from)};
            from = here + 1;
            key_end = NO_KEY;
            fields = 0;
            if (count == room) {
                *at = from;
                return count;
            }
        }
    }
    *at = from;
    return count;
}
