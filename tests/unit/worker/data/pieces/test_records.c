//  test_records: the records of pieces, for all kinds of records and compressions
//  SPDX-License-Identifier: MPL-2.0

#include "common/text/stint_text.h"
#include "tests/support/check.h"
#include "tests/support/packed_fixture.h"
#include "worker/data/pieces/data_records.h"
#include "worker/data/source/data_source.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

//  A file in memory, with its path.

typedef struct {
    int file;
    char path [40];
} s_stored_t;

static s_stored_t
s_store (const void *bytes, size_t size)
{
    s_stored_t stored = {memfd_create ("records", MFD_CLOEXEC), ""};
    cr_assert_geq (stored.file, 0);
    cr_assert_eq (write (stored.file, bytes, size), (ssize_t) size);
    snprintf (stored.path, sizeof stored.path, "/proc/self/fd/%d", stored.file);
    return stored;
}

static bool
s_take (void *argument, const uint8_t *bytes, size_t size)
{
    packed_append (argument, bytes, size);
    return true;
}

//  Reads the piece FROM+SIZE RECORDS of a file into `read`.

static data_exit_t
s_read (const s_stored_t *stored, const char *words, packed_file_t *read, char *fault)
{
    char text [200];
    stint_piece_t piece;
    snprintf (text, sizeof text, "%s %s", words, stored->path);
    const char *wrong =
        stint_piece_read ((stint_bytes_t){(uint8_t *) text, strlen (text)}, &piece);
    cr_assert_null (wrong, "%s: %s", text, wrong);
    *fault = '\0';
    return data_records_copy (&piece, s_take, read, fault);
}

//  ---------------------------------------------------------------------------------
//  Random files

typedef struct {
    const char *records;   //  Word of the piece
    const char *end;       //  Bytes at the end of a record; null: CSV
    const char *alphabet;  //  Bytes of the content
} s_kind_t;

static const s_kind_t s_kinds [] = {
    {"lines", "\n", "abc\r\n"},        {"end=0d0a", "\r\n", "x\r\n"},
    {"end=6161", "aa", "ab"},          {"end=616261", "aba", "ab"},
    {"end=6161626161", "aabaa", "ab"}, {"end=0a0a", "\n\n", "x\n\n"},
    {"rows", NULL, "a,\"\"\"\"\n\n"},
};

#define KINDS (sizeof s_kinds / sizeof *s_kinds)

//  Appends a random row of CSV.

static void
s_write_row (packed_file_t *file, const char *alphabet, uint64_t *seed)
{
    for (size_t fields = packed_random (seed, 4) + 1; fields > 0; fields--) {
        bool quoted = packed_random (seed, 2) == 0;
        if (quoted)
            packed_append (file, "\"", 1);
        for (size_t count = packed_random (seed, 8); count > 0; count--) {
            char byte = alphabet [packed_random (seed, strlen (alphabet))];
            if (byte == '"' && quoted)
                packed_append (file, "\"\"", 2);
            else if (quoted || !strchr ("\",\n", byte))
                packed_append (file, &byte, 1);
        }
        if (quoted)
            packed_append (file, "\"", 1);
        packed_append (file, fields == 1 ? "\n" : ",", 1);
    }
}

static packed_file_t
s_write_content (const s_kind_t *kind, const char *first, size_t size, uint64_t *seed)
{
    packed_file_t file = {0};
    if (*first)
        packed_append (&file, first, strlen (first));
    while (!kind->end && file.size < size)
        s_write_row (&file, kind->alphabet, seed);
    while (file.size < size)
        packed_append (&file,
                       kind->alphabet + packed_random (seed, strlen (kind->alphabet)), 1);
    return file;
}

//  Returns the position behind the record that begins at a position of the content.

static size_t
s_next_record (const s_kind_t *kind, const packed_file_t *content, size_t from)
{
    bool quoted = false;
    size_t size = kind->end ? strlen (kind->end) : 1;
    for (size_t at = from; at + size <= content->size; at++) {
        quoted ^= !kind->end && content->bytes [at] == '"';
        if (!quoted
            && memcmp (content->bytes + at, kind->end ? kind->end : "\n", size) == 0)
            return at + size;
    }
    return content->size;
}

//  Reads a file in pieces of `size` bytes. Each must begin and end at the border of a
//  record, and all together must have each record once.

static void
s_check_pieces (const s_kind_t *kind, const packed_file_t *content,
                const s_stored_t *stored, size_t stored_size, size_t size, bool header)
{
    char fault [DATA_FAULT_SIZE];
    size_t at = 0;
    size_t first = s_next_record (kind, content, 0);
    for (size_t from = 0; from <= stored_size; from += size) {
        char words [100];
        packed_file_t read = {0};
        size_t left = stored_size - from;
        char length [24] = "*";
        if (left > 0)
            snprintf (length, sizeof length, "%zu", size < left ? size : left);
        snprintf (words, sizeof words, "%zu+%s %s%s", from, length, kind->records,
                  header ? ",header" : "");
        data_exit_t code = s_read (stored, words, &read, fault);
        cr_assert_eq (code, DATA_OK, "%s: exit code %d: %s", words, (int) code, fault);
        size_t skip = header && from > 0 && read.size > 0 ? first : 0;
        cr_assert_geq (read.size, skip);
        cr_assert (skip == 0 || memcmp (read.bytes, content->bytes, skip) == 0,
                   "%s: header", words);
        size_t end = at + read.size - skip;
        cr_assert_leq (end, content->size, "%s: too many records", words);
        cr_assert (end == at
                       || memcmp (read.bytes + skip, content->bytes + at, end - at) == 0,
                   "%s: other records than at %zu", words, at);
        while (at < end)
            at = s_next_record (kind, content, at);
        cr_assert_eq (at, end, "%s: ends within a record, at %zu", words, end);
        free (read.bytes);
    }
    cr_assert_eq (at, content->size, "the last records from %zu on are in no piece", at);
}

Test (records, each_record_of_a_random_file_is_in_one_piece)
{
    uint64_t seed = check_seed ();
    for (size_t run = 0; run < 400; run++) {
        const s_kind_t *kind = &s_kinds [run % KINDS];
        packed_t format = (packed_t) packed_random (&seed, PACKED_COUNT);
        bool header = packed_random (&seed, 2) == 0;
        //  A header of rows must not look like a title, and lines without LF end in CR
        const char *first = kind == s_kinds        ? "a\r\n"
                            : !kind->end && header ? "\"a\n\",b\n"
                                                   : "";
        packed_file_t content =
            s_write_content (kind, first, packed_random (&seed, 150), &seed);
        packed_file_t packed = {0};
        packed_write (format, (stint_bytes_t){content.bytes, content.size}, 60, &seed,
                      &packed);
        s_stored_t stored = s_store (packed.bytes, packed.size);
        size_t size = packed_random (&seed, packed.size + 2) + 1;
        fprintf (stderr, "%s %s %zu of %zu\n", packed_names [format], kind->records, size,
                 packed.size);
        s_check_pieces (kind, &content, &stored, packed.size, size, header);
        close (stored.file);
        free (content.bytes);
        free (packed.bytes);
    }
}

Test (records, blocks_of_bzip2_begin_at_any_bit)
{
    uint64_t seed = check_seed ();
    static const s_kind_t kind = {"lines", "\n", "abcdefghijklmnopqrstuvwxyz 0123456789\n"};
    packed_file_t content = s_write_content (&kind, "", 450000, &seed);
    packed_file_t packed = {0};
    packed_write (PACKED_BZIP2, (stint_bytes_t){content.bytes, content.size}, 900000, &seed,
                  &packed);
    s_stored_t stored = s_store (packed.bytes, packed.size);
    size_t size = packed_random (&seed, packed.size / 4) + packed.size / 16;
    s_check_pieces (&kind, &content, &stored, packed.size, size, false);
    close (stored.file);
    free (content.bytes);
    free (packed.bytes);
}

//  Both files are longer than the bytes that are converted at once.

Test (records, the_first_piece_has_all_of_a_text_that_is_converted)
{
    static const stint_bytes_t lines [] = {{(const uint8_t *) "a\0b\0\xe9\0\r\0", 8},
                                           {(const uint8_t *) "ab\xc3\xa9\r", 5}};
    const size_t count = 600000;
    for (size_t kind = 0; kind < 2; kind++) {
        char fault [DATA_FAULT_SIZE];
        packed_file_t file = {0};
        packed_file_t read = {0};
        for (size_t at = 0; at < count; at++)
            packed_append (&file, lines [kind].data, lines [kind].size);
        s_stored_t stored = s_store (file.bytes, file.size);
        cr_assert_eq (s_read (&stored, "1001+* lines", &read, fault), DATA_OK, "%s", fault);
        cr_assert_eq (read.size, 0);
        cr_assert_eq (s_read (&stored, "0+1001 lines", &read, fault), DATA_OK, "%s", fault);
        cr_assert_eq (read.size, 5 * count);
        cr_assert (memcmp (read.bytes, "ab\xc3\xa9\n", 5) == 0);
        cr_assert (memcmp (read.bytes, read.bytes + 5, read.size - 5) == 0);
        close (stored.file);
        free (read.bytes);
        free (file.bytes);
    }
}

//  ---------------------------------------------------------------------------------
//  Files that are not whole

//  Expects that the last piece of a file is refused with a message that has the text.

static void
s_expect_fault (const packed_file_t *file, const char *words, const char *text)
{
    char fault [DATA_FAULT_SIZE];
    packed_file_t read = {0};
    s_stored_t stored = s_store (file->bytes, file->size);
    data_exit_t code = s_read (&stored, words, &read, fault);
    cr_assert_eq (code, DATA_INPUT, "%s: exit code %d", words, (int) code);
    cr_assert (strstr (fault, text), "%s: %s", words, fault);
    close (stored.file);
    free (read.bytes);
}

//  Expects these records from the two pieces of a file, wherever it is cut.

static void
s_expect_halves (const char *records, const char *content, const char *wanted)
{
    size_t size = strlen (content);
    s_stored_t stored = s_store (content, size);
    for (size_t cut = 1; cut < size; cut++) {
        char words [64];
        char fault [DATA_FAULT_SIZE];
        packed_file_t read = {0};
        snprintf (words, sizeof words, "0+%zu %s", cut, records);
        cr_assert_eq (s_read (&stored, words, &read, fault), DATA_OK, "%s", fault);
        snprintf (words, sizeof words, "%zu+%zu %s", cut, size - cut, records);
        cr_assert_eq (s_read (&stored, words, &read, fault), DATA_OK, "%s", fault);
        packed_append (&read, "", 1);
        cr_expect_str_eq ((const char *) read.bytes, wanted, "cut at %zu", cut);
        free (read.bytes);
    }
    close (stored.file);
}

Test (records, joined_files_lose_their_byte_order_marks)
{
    s_expect_halves ("lines", "a\n" STINT_TEXT_MARK "b" STINT_TEXT_MARK "\n\xef\xbb",
                     "a\nb" STINT_TEXT_MARK "\n\xef\xbb");
    s_expect_halves ("rows", "a,1\n" STINT_TEXT_MARK "\"b, c\",2\nd,3\n",
                     "a,1\n\"b, c\",2\nd,3\n");
}

Test (records, lone_quotes_between_tabs_hide_no_row)
{
    const char *table = "a\t36\" x\t1\nb\t\"open\t2\nc\t\"Hi\" she said\t3\nd\te\t4\n";
    s_expect_halves ("rows", table, table);
}

Test (records, a_file_that_has_shrunk_is_no_shorter_piece)
{
    packed_file_t file = {0};
    packed_append (&file, "a\nb\nc\n", 6);
    s_expect_fault (&file, "0+7 lines", "has only 6 bytes");
    s_expect_fault (&file, "6+2 bytes", "has only 6 bytes");
    free (file.bytes);
}

Test (records, bgzf_without_its_last_block_was_cut_short)
{
    char words [60];
    uint64_t seed = 1;
    packed_file_t file = {0};
    packed_file_t empty = {0};
    stint_bytes_t content = {(const uint8_t *) "a\nb\nc\n", 6};
    packed_write (PACKED_BGZF, content, 2, &seed, &file);
    content.size = 0;
    packed_write (PACKED_BGZF, content, 2, &seed, &empty);
    file.size -= empty.size / 2;  //  It has two empty blocks
    snprintf (words, sizeof words, "0+%zu lines", file.size);
    s_expect_fault (&file, words, "the empty block at the end is missing");
    free (file.bytes);
    free (empty.bytes);
}

Test (records, gzip_may_end_in_zeros_only)
{
    char fault [DATA_FAULT_SIZE];
    uint64_t seed = 1;
    packed_file_t file = {0};
    packed_file_t read = {0};
    const stint_bytes_t content = {(const uint8_t *) "a\nb\n", 4};
    packed_write (PACKED_GZIP, content, 100, &seed, &file);
    packed_append (&file, (const uint8_t [4096]){0}, 4096);
    s_stored_t stored = s_store (file.bytes, file.size);
    cr_assert_eq (s_read (&stored, "0+* lines", &read, fault), DATA_OK, "%s", fault);
    cr_assert_eq (read.size, 4);
    close (stored.file);
    packed_write (PACKED_GZIP, content, 100, &seed, &file);
    s_expect_fault (&file, "0+* lines", "bytes that are not gzip follow");
    free (read.bytes);
    free (file.bytes);
}

//  ---------------------------------------------------------------------------------
//  Rows of CSV

//  Writes a CSV file of at least `size` bytes: a first row, and then equal rows.

static packed_file_t
s_repeat (const char *first, const char *row, size_t size)
{
    packed_file_t file = {0};
    packed_append (&file, first, strlen (first));
    while (file.size < size)
        packed_append (&file, row, strlen (row));
    return file;
}

//  Reads a piece in the middle of such a file, and returns the exit code.

static data_exit_t
s_read_middle (const char *first, const char *row, packed_file_t *read)
{
    char fault [DATA_FAULT_SIZE];
    packed_file_t file = s_repeat (first, row, 3000000);
    s_stored_t stored = s_store (file.bytes, file.size);
    data_exit_t code = s_read (&stored, "1000001+100 rows", read, fault);
    fprintf (stderr, "%.20s: %s\n", row, fault);
    close (stored.file);
    free (file.bytes);
    return code;
}

Test (records, rows_are_found_without_any_quotes)
{
    static const char *const rows [] = {"1,2,3\n", "1;2,5;3\r\n", "1,2,3\n\n", "1\n",
                                        "1\t2\n",  "1,\"\",3\n",  "1,2\r"};
    static const char *const firsts [] = {"a,b,c\n",  "a;b;c\r\n", "A title\n", "a\n",
                                          "sep=\t\n", "a,b,c\n",   "a,b\r"};
    for (size_t at = 0; at < sizeof rows / sizeof *rows; at++) {
        packed_file_t read = {0};
        cr_assert_eq (s_read_middle (firsts [at], rows [at], &read), DATA_OK);
        cr_assert (read.size >= 90 && read.size < 120, "%zu: %zu bytes", at, read.size);
        cr_assert (*read.bytes == '1' || *read.bytes == '\n');
        free (read.bytes);
    }
}

Test (records, a_large_text_in_quotes_is_not_taken_for_rows)
{
    packed_file_t read = {0};
    cr_assert_eq (s_read_middle ("a,b\n1,\"", "some text, of a letter\nand so on\n", &read),
                  DATA_INPUT);
    cr_assert_eq (read.size, 0);
}

Test (records, rows_that_may_be_within_quotes_are_refused)
{
    char fault [DATA_FAULT_SIZE];
    packed_file_t read = {0};
    packed_file_t file = s_repeat ("a,b\n", "\",\",\",\"\n", 10000000);
    s_stored_t stored = s_store (file.bytes, file.size);
    cr_assert_eq (s_read (&stored, "1001+1000 rows", &read, fault), DATA_INPUT);
    cr_assert_eq (read.size, 0);
    cr_assert (strstr (fault, "8 MiB") && strstr (fault, "one piece"), "%s", fault);
    cr_assert_eq (s_read (&stored, "0+* rows", &read, fault), DATA_OK);
    cr_assert_eq (read.size, file.size);
    close (stored.file);
    free (read.bytes);
    free (file.bytes);
}
