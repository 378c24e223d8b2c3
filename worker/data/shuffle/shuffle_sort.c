//  shuffle_sort: sorts lines by their keys, and equal keys by the whole line
//  SPDX-License-Identifier: MPL-2.0
//
//  Each record holds the next 7 bytes of its line as a number. A radix sort orders the
//  records by this number without a look at the lines. Then only groups with equal numbers
//  read their next 7 bytes and are sorted again. Every byte of a line is therefore read at
//  most once, and a million equal lines take linear time. Groups of a few lines are
//  compared directly.

#include "worker/data/shuffle/shuffle_sort.h"

#include <endian.h>
#include <string.h>

#define FEW 12           //  Largest group that is sorted by insertion
#define RADIX_LEAST 160  //  Smallest group for which eight passes of counting pay
#define STEP 7           //  Bytes of a line in a word

//  A group of lines that are equal before `from`.

typedef struct {
    const uint8_t *base;  //  Offsets of records count from here
    size_t from;          //  Next byte of the key, or of the rest behind the key
    bool rest;            //  The keys are equal, and the rests are compared
} s_depth_t;

uint64_t
shuffle_sort_word (const uint8_t *bytes, size_t left)
{
    uint64_t word;
    memcpy (&word, bytes, sizeof word);
    word = be64toh (word) & ~(uint64_t) 0xff;
    if (left > STEP)
        return word | (STEP + 1);
    return left == 0 ? 0 : (word & ~(uint64_t) 0 << (64 - 8 * left)) | left;
}

//  The rest of a line ends at its newline, which is searched in the next bytes only.

static uint64_t
s_rest_word (const uint8_t *bytes)
{
    size_t left = 0;
    while (left <= STEP && bytes [left] != '\n')
        left++;
    return shuffle_sort_word (bytes, left);
}

static void
s_load (const s_depth_t *depth, shuffle_record_t *record)
{
    if (depth->rest && (record->place >> SHUFFLE_WHOLE_BIT & 1)) {
        record->word = 0;  //  There is no rest, and no reason to read the line
        return;
    }
    uint32_t key = shuffle_sort_key (record);
    const uint8_t *line = depth->base + shuffle_sort_offset (record);
    record->word = depth->rest ? s_rest_word (line + key + depth->from)
                               : shuffle_sort_word (line + depth->from, key - depth->from);
}

int
shuffle_sort_compare (const uint8_t *left, size_t left_key, const uint8_t *right,
                      size_t right_key, size_t from)
{
    size_t least = left_key < right_key ? left_key : right_key;
    int order = memcmp (left + from, right + from, least - from);
    if (order != 0 || left_key != right_key)
        return order != 0 ? order : left_key < right_key ? -1 : 1;
    left += left_key;
    right += right_key;
    size_t left_size = (size_t) ((const uint8_t *) rawmemchr (left, '\n') - left);
    size_t right_size = (size_t) ((const uint8_t *) rawmemchr (right, '\n') - right);
    order = memcmp (left, right, left_size < right_size ? left_size : right_size);
    return order != 0 ? order : (left_size > right_size) - (left_size < right_size);
}

static bool
s_is_before (const s_depth_t *depth, const shuffle_record_t *left,
             const shuffle_record_t *right)
{
    if (left->word != right->word)
        return left->word < right->word;
    size_t left_key = shuffle_sort_key (left);
    size_t right_key = shuffle_sort_key (right);
    return shuffle_sort_compare (depth->base + shuffle_sort_offset (left), left_key,
                                 depth->base + shuffle_sort_offset (right), right_key,
                                 depth->rest ? left_key : depth->from)
           < 0;
}

//  Sorts a few records completely.

static void
s_insert (const s_depth_t *depth, shuffle_record_t *records, size_t count)
{
    for (size_t next = 1; next < count; next++) {
        shuffle_record_t record = records [next];
        size_t at = next;
        for (; at > 0 && s_is_before (depth, &record, &records [at - 1]); at--)
            records [at] = records [at - 1];
        records [at] = record;
    }
}

//  Sorts records by their words: merges sorted halves.

static void
s_merge_sort (shuffle_record_t *records, shuffle_record_t *spare, size_t count)
{
    if (count <= FEW) {
        for (size_t next = 1; next < count; next++) {
            shuffle_record_t record = records [next];
            size_t at = next;
            for (; at > 0 && record.word < records [at - 1].word; at--)
                records [at] = records [at - 1];
            records [at] = record;
        }
        return;
    }
    size_t half = count / 2;
    s_merge_sort (records, spare, half);
    s_merge_sort (records + half, spare, count - half);
    memcpy (spare, records, half * sizeof *records);
    size_t left = 0;
    size_t right = half;
    for (size_t to = 0; left < half; to++) {
        bool is_right = right < count && records [right].word < spare [left].word;
        records [to] = is_right ? records [right] : spare [left];
        right += is_right;
        left += !is_right;
    }
}

//  Sorts records by their words: distributes them by each octet, from the lowest on. Octets
//  that are equal in all records are skipped.

static void
s_radix_sort (shuffle_record_t *records, shuffle_record_t *spare, size_t count)
{
    size_t counts [8][256] = {{0}};
    for (size_t at = 0; at < count; at++) {
        for (int octet = 0; octet < 8; octet++)
            counts [octet][records [at].word >> (8 * octet) & 0xff]++;
    }
    shuffle_record_t *from = records;
    shuffle_record_t *to = spare;
    for (int octet = 0; octet < 8; octet++) {
        size_t *count_of = counts [octet];
        if (count_of [from [0].word >> (8 * octet) & 0xff] == count)
            continue;
        size_t sum = 0;
        for (int value = 0; value < 256; value++) {
            size_t size = count_of [value];
            count_of [value] = sum;
            sum += size;
        }
        for (size_t at = 0; at < count; at++)
            to [count_of [from [at].word >> (8 * octet) & 0xff]++] = from [at];
        shuffle_record_t *other = from;
        from = to;
        to = other;
    }
    if (from != records)
        memcpy (records, from, count * sizeof *records);
}

//  Sorts records by their words.

static void
s_sort_words (shuffle_record_t *records, shuffle_record_t *spare, size_t count)
{
    size_t equal = 1;
    while (equal < count && records [equal].word == records [0].word)
        equal++;
    if (equal == count)
        return;
    if (count >= RADIX_LEAST)
        s_radix_sort (records, spare, count);
    else
        s_merge_sort (records, spare, count);
}

//  Prepares the next comparison of lines with the same word. Returns false if they are
//  equal.

static bool
s_descend (s_depth_t *depth, uint64_t word)
{
    if ((word & 0xff) > STEP)
        depth->from += STEP;
    else if (depth->rest)
        return false;
    else
        *depth = (s_depth_t){depth->base, 0, true};
    return true;
}

//  Sorts a group. Smaller groups in it are sorted by recursion and the largest by the loop,
//  so that at most 64 calls are open.

static void
s_sort_group (s_depth_t depth, shuffle_record_t *records, shuffle_record_t *spare,
              size_t count)
{
    while (count > FEW) {
        s_sort_words (records, spare, count);
        size_t largest = 0;
        size_t largest_size = 0;
        for (size_t from = 0, end; from < count; from = end) {
            for (end = from + 1; end < count && records [end].word == records [from].word;)
                end++;
            size_t size = end - from;
            size_t now = from;
            if (size > largest_size) {  //  Sort the previous largest group now instead
                now = largest;
                size = largest_size;
                largest = from;
                largest_size = end - from;
            }
            s_depth_t next = depth;
            if (size < 2 || !s_descend (&next, records [now].word))
                continue;
            for (size_t at = now; at < now + size; at++)
                s_load (&next, &records [at]);
            s_sort_group (next, records + now, spare, size);
        }
        if (largest_size < 2 || !s_descend (&depth, records [largest].word))
            return;
        records += largest;
        count = largest_size;
        for (size_t at = 0; at < count; at++)
            s_load (&depth, &records [at]);
    }
    s_insert (&depth, records, count);
}

void
shuffle_sort (const uint8_t *base, shuffle_record_t *records, shuffle_record_t *spare,
              size_t count)
{
    s_sort_group ((s_depth_t){base, 0, false}, records, spare, count);
}
