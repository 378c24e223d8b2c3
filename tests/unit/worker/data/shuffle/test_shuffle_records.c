//  Tests how records become lines
//  SPDX-License-Identifier: MPL-2.0

#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "worker/data/shuffle/shuffle_records.h"

#define ROOM 4096  //  Size of the text that a test can get

static bool
s_take (void *argument, const uint8_t *lines, size_t size)
{
    strncat (argument, (const char *) lines, size);
    return true;
}

//  Returns the lines of records that arrive in two parts, or the error message. The caller
//  frees the text.

static char *
s_lines (const char *records, const char *bytes, size_t size, size_t cut)
{
    stint_piece_t piece = {.size = size};
    cr_assert (stint_piece_read_records (stint_bytes_of (records), &piece));
    char *text = calloc (1, ROOM);
    cr_assert_not_null (text);
    shuffle_feed_t feed = {.take = s_take, .argument = text};
    shuffle_records_t lines = {.piece = &piece, .feed = &feed};
    bool more = shuffle_records_take (&lines, (const uint8_t *) bytes, cut);
    if (more && cut < size)
        more = shuffle_records_take (&lines, (const uint8_t *) bytes + cut, size - cut);
    shuffle_feed_end (&feed);
    cr_expect_eq (more, !lines.fault);
    if (lines.fault)
        snprintf (text, ROOM, "%s", lines.fault);
    return text;
}

//  The records must become these lines, wherever the bytes are cut.

#define EXPECT_LINES(records, bytes, wanted)                                               \
    for (size_t cut = 1; cut < sizeof (bytes); cut++) {                                    \
        char *text = s_lines (records, bytes, sizeof (bytes) - 1, cut);                    \
        cr_expect_str_eq (text, wanted, "cut at %zu: %s", cut, text);                      \
        free (text);                                                                       \
    }

#define EXPECT_FAULT(records, bytes, part)                                                 \
    do {                                                                                   \
        char *text = s_lines (records, bytes, sizeof (bytes) - 1, sizeof (bytes) - 1);     \
        cr_expect_not_null (strstr (text, part), "%s", text);                              \
        free (text);                                                                       \
    } while (0)

Test (shuffle_records, lines_lose_only_the_carriage_return_at_their_end)
{
    EXPECT_LINES ("lines", "a\n\"b\n\nc", "a\n\"b\n\nc\n");
    EXPECT_LINES ("lines", "a\r\nb\r\r\n\r\nc\rd\r", "a\nb\r\n\nc\rd\n");
}

Test (shuffle_records, another_end_becomes_a_newline)
{
    EXPECT_LINES ("end=00", "a\0b\rc\0\0d", "a\nb\rc\n\nd\n");
    EXPECT_LINES ("end=0d", "a\rb\r", "a\nb\n");
}

Test (shuffle_records, rows_may_end_in_three_ways)
{
    EXPECT_LINES ("rows", "a,\"x\"\"\ry\"\r\nb,5\" pipe\r\nc\rd\n\ne\r",
                  "a,\"x\"\"\ry\"\nb,5\" pipe\nc\nd\n\ne\n");
}

Test (shuffle_records, a_record_that_cannot_be_a_line_is_refused)
{
    EXPECT_FAULT ("rows", "a,\"two\nlines\"\n", "contains a line break");
    EXPECT_FAULT ("end=00", "a\nb\0", "contains a line break");
    EXPECT_FAULT ("end=0a0a", "a\n\nb", "--map SHELL");
    EXPECT_FAULT ("lines", "a\rb\rc", "--records end=0d");
}
