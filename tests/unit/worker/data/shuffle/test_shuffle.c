//  test_shuffle: lines in sorted partitions, against a plain sort
//  SPDX-License-Identifier: MPL-2.0

#include "tests/support/check.h"
#include "worker/data/shuffle/shuffle_block.h"
#include "worker/data/shuffle/shuffle_feed.h"
#include "worker/data/shuffle/shuffle_fetch.h"
#include "worker/data/shuffle/shuffle_merge.h"
#include "worker/data/shuffle/shuffle_number.h"
#include "worker/data/shuffle/shuffle_sort.h"
#include "worker/data/shuffle/shuffle_sorter.h"
#include "worker/data/shuffle/shuffle_store.h"
#include "worker/data/source/data_source.h"

#include <criterion/criterion.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define LINES_MOST 3000
#define PARTITIONS 5

//  A line of the test, and its key as this test finds it.

typedef struct {
    uint8_t bytes [128];
    size_t size;
    size_t key;
} s_line_t;

static char s_fault [DATA_FAULT_SIZE];
static s_line_t s_lines [LINES_MOST];
static uint8_t s_text [LINES_MOST * 128 + SHUFFLE_SLACK];

static uint64_t
s_random (uint64_t *state, uint64_t below)
{
    *state = *state * 6364136223846793005u + 1442695040888963407u;
    return (*state >> 33) % below;
}

//  Finds the key byte by byte.

static size_t
s_key (const s_line_t *line, uint32_t fields)
{
    uint32_t found = 0;
    for (size_t at = 0; at < line->size && fields > 0; at++) {
        if (line->bytes [at] == '\t' && ++found == fields)
            return at;
    }
    return line->size;
}

static int
s_compare_bytes (const uint8_t *left, size_t left_size, const uint8_t *right,
                 size_t right_size)
{
    for (size_t at = 0; at < left_size && at < right_size; at++) {
        if (left [at] != right [at])
            return left [at] < right [at] ? -1 : 1;
    }
    return (left_size > right_size) - (left_size < right_size);
}

static int
s_compare (const void *one, const void *other)
{
    const s_line_t *left = one;
    const s_line_t *right = other;
    int order = s_compare_bytes (left->bytes, left->key, right->bytes, right->key);
    return order != 0
               ? order
               : s_compare_bytes (left->bytes, left->size, right->bytes, right->size);
}

//  Makes random lines from few different bytes, so that many keys and beginnings are equal.

static size_t
s_make_lines (uint64_t *state, uint32_t fields, size_t count)
{
    static const uint8_t letters [] = {'a', 'b', '\t', 0, 1, 255, ' ', 'c'};
    size_t longest = 1 + s_random (state, 100);
    size_t variety = 1 + s_random (state, sizeof letters);
    size_t size = 0;
    for (size_t at = 0; at < count; at++) {
        s_line_t *line = &s_lines [at];
        line->size = s_random (state, longest);
        for (size_t byte = 0; byte < line->size; byte++)
            line->bytes [byte] = letters [s_random (state, variety)];
        line->key = s_key (line, fields);
        memcpy (s_text + size, line->bytes, line->size);
        size += line->size;
        s_text [size++] = '\n';
    }
    return size;
}

//  Compares the partitions in a file with the sorted lines of the test.

static void
s_check (FILE *file, const shuffle_key_t *key, const uint64_t *sizes, size_t count)
{
    uint64_t from = 0;
    size_t seen = 0;
    for (uint32_t partition = 0; partition < PARTITIONS; partition++) {
        shuffle_part_t part = {NULL, fileno (file), from, sizes [partition]};
        shuffle_merge_t *merge = shuffle_merge_new (key, &part, 1);
        shuffle_line_t line;
        const uint8_t *bytes;
        for (size_t at = 0; at < count; at++) {
            const s_line_t *wanted = &s_lines [at];
            if (shuffle_store_partition (wanted->bytes, wanted->key, PARTITIONS)
                != partition)
                continue;
            bytes = shuffle_merge_next (merge, &line);
            cr_assert (bytes && line.size == wanted->size && line.key == wanted->key
                       && memcmp (bytes, wanted->bytes, line.size) == 0);
            seen++;
        }
        cr_assert_null (shuffle_merge_next (merge, &line));
        cr_assert_eq (shuffle_merge_failure (merge), 0);
        shuffle_merge_destroy (&merge);
        from += sizes [partition];
    }
    cr_assert_eq (seen, count);
}

Test (shuffle, any_lines_are_sorted_as_a_plain_sort_does)
{
    uint64_t state = check_seed ();
    for (int round = 0; round < 60; round++) {
        shuffle_key_t key = {(uint32_t) s_random (&state, 4), '\t', false};
        size_t memory = (size_t) 1 << (12 + s_random (&state, 12));
        size_t count = s_random (&state, LINES_MOST);
        shuffle_plan_t plan = {key, SHUFFLE_LINES, PARTITIONS, memory, NULL, false};
        uint64_t sizes [PARTITIONS];
        FILE *file = tmpfile ();
        shuffle_sorter_t *sorter = shuffle_sorter_new (&plan, s_fault);
        size_t size = s_make_lines (&state, key.fields, count);
        cr_assert (shuffle_sorter_add (sorter, s_text, size));
        cr_assert (shuffle_sorter_write (sorter, fileno (file), sizes));
        shuffle_sorter_destroy (&sorter);
        qsort (s_lines, count, sizeof *s_lines, s_compare);
        s_check (file, &key, sizes, count);
        fclose (file);
    }
}

//  Counts keys with little and with much memory: the files must be the same.

Test (shuffle, the_memory_does_not_change_the_sums)
{
    uint64_t state = 7;
    uint64_t sizes [2][PARTITIONS];
    char *bytes [2];
    memset (s_text, 0, sizeof s_text);
    for (int turn = 0; turn < 2; turn++) {
        shuffle_plan_t plan = {{1, '\t', false},         SHUFFLE_COUNT, PARTITIONS,
                               turn ? 1 << 24 : 1 << 12, NULL,          false};
        FILE *file = tmpfile ();
        shuffle_sorter_t *sorter = shuffle_sorter_new (&plan, s_fault);
        size_t size =
            turn ? strlen ((char *) s_text) : s_make_lines (&state, 1, LINES_MOST);
        for (size_t at = 0; at < size && !turn; at++)
            s_text [at] = s_text [at] ? s_text [at] : 'x';
        for (int again = 0; again < 3; again++)
            cr_assert (shuffle_sorter_add (sorter, s_text, size));
        cr_assert (shuffle_sorter_write (sorter, fileno (file), sizes [turn]));
        shuffle_sorter_destroy (&sorter);
        size_t whole = (size_t) lseek (fileno (file), 0, SEEK_CUR);
        bytes [turn] = calloc (1, whole + 1);
        cr_assert_eq (pread (fileno (file), bytes [turn], whole, 0), (ssize_t) whole);
        cr_assert_gt (whole, 100);
        if (turn)
            cr_assert_eq (memcmp (bytes [0], bytes [1], whole), 0);
        fclose (file);
    }
    cr_assert_eq (memcmp (sizes [0], sizes [1], sizeof sizes [0]), 0);
    free (bytes [0]);
    free (bytes [1]);
}

Test (shuffle, a_number_is_read_as_it_was_written)
{
    static const int64_t numbers [] = {0, 1, -1, 10, INT64_MAX, INT64_MIN, -90};
    static const char *const wrong [] = {"",
                                         "-",
                                         "+1",
                                         "1 ",
                                         " 1",
                                         "0x1",
                                         "1.5",
                                         "9223372036854775808",
                                         "-9223372036854775809"};
    uint8_t text [SHUFFLE_NUMBER_SIZE];
    int64_t number;
    for (size_t at = 0; at < sizeof numbers / sizeof *numbers; at++) {
        size_t size = shuffle_number_write ('\t', numbers [at], text);
        cr_assert (text [0] == '\t' && text [size - 1] == '\n');
        cr_assert (shuffle_number_read (text + 1, size - 2, &number));
        cr_assert_eq (number, numbers [at]);
    }
    for (size_t at = 0; at < sizeof wrong / sizeof *wrong; at++)
        cr_assert (!shuffle_number_read ((const uint8_t *) wrong [at], strlen (wrong [at]),
                                         &number),
                   "\"%s\" is no number", wrong [at]);
}

//  Returns the key and the number of a line as text.

static const char *
s_split (uint32_t fields, const char *text)
{
    static char found [64];
    shuffle_line_t line = {0, 0, (uint32_t) strlen (text)};
    int64_t number;
    shuffle_key_t key = {fields, '\t', false};
    if (!shuffle_number_split (&key, (const uint8_t *) text, &line, &number))
        return "none";
    snprintf (found, sizeof found, "%.*s=%" PRId64, (int) line.key, text, number);
    return found;
}

Test (shuffle, the_number_is_the_last_field_behind_the_key)
{
    cr_assert_str_eq (s_split (1, "a\t5"), "a=5");
    cr_assert_str_eq (s_split (1, "a\tb\t-5"), "a=-5");
    cr_assert_str_eq (s_split (2, "a\tb\t5"), "a\tb=5");
    cr_assert_str_eq (s_split (0, "a\tb\t5"), "a\tb=5");
    cr_assert_str_eq (s_split (1, "\t5"), "=5");
    cr_assert_str_eq (s_split (2, "a\t5"), "none");
    cr_assert_str_eq (s_split (1, "a"), "none");
    cr_assert_str_eq (s_split (1, "a\t"), "none");
}

//  Writes a part with one line to a file, and damages the byte at an offset.

static void
s_write_part (const char *path, off_t damaged)
{
    FILE *file = fopen (path, "w+");
    shuffle_writer_t writer;
    shuffle_key_t key = {1, '\t', false};
    cr_assert_not_null (file);
    shuffle_writer_init (&writer, &key, fileno (file));
    cr_assert (shuffle_writer_add (&writer, (const uint8_t *) "a\tb\n", 4));
    cr_assert (shuffle_writer_end (&writer));
    shuffle_writer_clear (&writer);
    if (damaged >= 0)
        cr_assert_eq (pwrite (fileno (file), "?", 1, damaged), 1);
    fclose (file);
}

Test (shuffle, a_damaged_part_is_lost)
{
    char path [48];
    snprintf (path, sizeof path, "%s/XXXXXX", check_folder ());
    shuffle_key_t key = {1, '\t', false};
    shuffle_key_t other = {2, '\t', false};
    uint64_t size = SHUFFLE_BLOCK_HEAD + 4;
    cr_assert_geq (mkstemp (path), 0);
    for (size_t memory = 1; memory <= 1 << 20; memory <<= 20) {
        shuffle_fetch_t fetch;
        shuffle_fetch_init (&fetch, memory, s_fault);
        for (off_t at = 0; at < (off_t) size; at++) {
            s_write_part (path, at);
            cr_assert_eq (shuffle_fetch_add (&fetch, 0, &key, path, 0, size), SHUFFLE_LOST,
                          "byte %d is damaged", (int) at);
        }
        s_write_part (path, -1);
        cr_assert_eq (shuffle_fetch_add (&fetch, 0, &key, path, 0, size), SHUFFLE_FETCHED);
        cr_assert_eq (shuffle_fetch_add (&fetch, 0, &key, path, 0, size + 1), SHUFFLE_LOST);
        cr_assert_eq (shuffle_fetch_add (&fetch, 0, &key, path, 1, size), SHUFFLE_LOST);
        cr_assert_eq (shuffle_fetch_add (&fetch, 0, &key, "/none", 0, size), SHUFFLE_LOST);
        cr_assert_eq (shuffle_fetch_add (&fetch, 0, &other, path, 0, size), SHUFFLE_FAILED);
        cr_assert_eq (fetch.side [0].count, 1);
        shuffle_fetch_clear (&fetch);
    }
    unlink (path);
}

//  More parts than may be merged at once: some are merged before the others.

Test (shuffle, many_parts_are_merged_in_several_steps)
{
    char path [48];
    snprintf (path, sizeof path, "%s/XXXXXX", check_folder ());
    shuffle_key_t key = {1, '\t', false};
    shuffle_fetch_t fetch;
    shuffle_line_t line;
    cr_assert_geq (mkstemp (path), 0);
    s_write_part (path, -1);
    shuffle_fetch_init (&fetch, 300, s_fault);
    for (int part = 0; part < 100; part++)
        cr_assert_eq (shuffle_fetch_add (&fetch, 1, &key, path, 0, SHUFFLE_BLOCK_HEAD + 4),
                      SHUFFLE_FETCHED);
    cr_assert (shuffle_fetch_shorten (&fetch, 1, 1));
    shuffle_side_t *side = &fetch.side [1];
    cr_assert_leq (side->count, 16);
    shuffle_merge_t *merge = shuffle_merge_new (&side->key, side->parts, side->count);
    for (int part = 0; part < 100; part++) {
        const uint8_t *bytes = shuffle_merge_next (merge, &line);
        cr_assert (bytes && memcmp (bytes, "a\tb\n", 4) == 0);
    }
    cr_assert_null (shuffle_merge_next (merge, &line));
    cr_assert_eq (shuffle_merge_failure (merge), 0);
    shuffle_merge_destroy (&merge);
    shuffle_fetch_clear (&fetch);
    unlink (path);
}

//  Receives lines, and counts their bytes.

static bool
s_count (void *argument, const uint8_t *lines, size_t size)
{
    cr_assert_eq (lines [size - 1], '\n');
    *(size_t *) argument += size;
    return true;
}

Test (shuffle, a_feed_passes_complete_lines_and_refuses_a_long_one)
{
    size_t size = 0;
    shuffle_feed_t feed = {.take = s_count, .argument = &size};
    cr_assert (shuffle_feed_copy (&feed, (const uint8_t *) "ab", 2));
    cr_assert_eq (size, 0);
    cr_assert (shuffle_feed_copy (&feed, (const uint8_t *) "c\nd", 3));
    cr_assert_eq (size, 4);
    cr_assert (shuffle_feed_end (&feed));
    cr_assert_eq (size, 6);

    uint8_t *part = calloc (1, 1 << 20);
    size_t parts = 0;
    shuffle_feed_t other = {.take = s_count, .argument = &size};
    while (shuffle_feed_copy (&other, part, 1 << 20))
        parts++;
    cr_assert_eq (parts, 63);
    cr_assert (other.too_long);
    cr_assert (!shuffle_feed_end (&other));

    //  A line of exactly the limit passes, and one more byte does not
    for (size_t more = 0; more < 2; more++) {
        shuffle_feed_t third = {.take = s_count, .argument = &size};
        for (parts = 0; parts < 63; parts++)
            cr_assert (shuffle_feed_copy (&third, part, 1 << 20));
        cr_assert (shuffle_feed_copy (&third, part, (1 << 20) - 2 + more));
        cr_assert_eq (shuffle_feed_copy (&third, (const uint8_t *) "a\n", 2), more == 0);
        cr_assert_eq (third.too_long, more == 1);
        cr_assert_eq (shuffle_feed_end (&third), more == 0);
    }
    free (part);
}
