//  Tests of frames: the output and exit status of a command
//  SPDX-License-Identifier: MPL-2.0

#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/run/frames.h"

//  Reads the frames of a text that arrives in two parts, the first of size `first`.
//  Returns the contents of all frames, with ">" before standard output and "!" before
//  standard error.

static char *
s_read (const char *text, size_t size, size_t first)
{
    static char said [200];
    frames_t frames = {.at = 0};
    frames_status_t status = FRAMES_OUTPUT;
    size_t there = first;
    *said = 0;
    while (status != FRAMES_EXIT && status != FRAMES_BAD) {
        int code = -1;
        stint_bytes_t part = {NULL, 0};
        stint_bytes_t rest = {(const uint8_t *) text + frames.at, there - frames.at};
        status = frames_next (&frames, rest, &part, &code);
        size_t end = strlen (said);
        if (status == FRAMES_EXIT)
            snprintf (said + end, sizeof said - end, "=%d", code);
        else if (status == FRAMES_MORE && there == size)
            status = FRAMES_BAD;
        else if (status == FRAMES_MORE)
            there = size;
        else if (status != FRAMES_BAD)
            snprintf (said + end, sizeof said - end, "%c%.*s",
                      status == FRAMES_OUTPUT ? '>' : '!', (int) part.size,
                      (const char *) part.data);
    }
    return status == FRAMES_BAD ? NULL : said;
}

Test (frames, what_was_written_is_read_in_its_order)
{
    char *text;
    size_t size;
    FILE *file = open_memstream (&text, &size);
    frames_put (file, FRAMES_OUTPUT, stint_bytes_of ("one\n"));
    frames_put (file, FRAMES_ERROR, stint_bytes_of ("two"));
    frames_put (file, FRAMES_OUTPUT, stint_bytes_of ("exit 7\n"));
    frames_put_exit (file, 255);
    fclose (file);
    cr_expect_str_eq (s_read (text, size, size), ">one\n!two>exit 7\n=255");
    free (text);
}

Test (frames, they_may_come_in_pieces)
{
    static const char text [] = "out 4\nabcderr 0\nexit 0\n";
    for (size_t first = 0; first < strlen (text); first++) {
        char *said = s_read (text, strlen (text), first);
        cr_assert_not_null (said, "%zu", first);
        cr_expect_str_eq (said + strlen (said) - 2, "=0");
    }
}

Test (frames, anything_else_is_told)
{
    static const char *const bad [] = {"HELLO\n", "out x\n", "out 3\nabc", "out -1\n",
                                       "a very long line that says nothing at all of that"};
    for (size_t at = 0; at < sizeof bad / sizeof bad [0]; at++)
        cr_expect_null (s_read (bad [at], strlen (bad [at]), strlen (bad [at])), "%s",
                        bad [at]);
}
