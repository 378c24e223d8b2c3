//  Tests of shuffle_number: the numbers that --sum reads
//  SPDX-License-Identifier: MPL-2.0

#include <criterion/criterion.h>
#include <stdio.h>

#include "worker/data/shuffle/shuffle_number.h"

static bool
s_read (const char *text, int64_t *number)
{
    char bytes [128] = "";
    const shuffle_key_t key = {0, '\t', false};
    shuffle_line_t line = {.size = (uint32_t) snprintf (bytes, 64, "key\t%s", text)};
    return shuffle_number_split (&key, (const uint8_t *) bytes, &line, number);
}

Test (shuffle_number, whole_numbers_may_be_written_as_spreadsheets_do)
{
    static const struct {
        const char *text;
        int64_t number;
    } numbers [] = {{" +12 ", 12},       {"12.0", 12},   {"12.", 12},
                    {"1.300E+03", 1300}, {"-10e-1", -1}, {"0.00", 0},
                    {"-0.0", 0},         {"0e-5", 0},    {"9e18", 9000000000000000000}};
    for (size_t at = 0; at < sizeof numbers / sizeof *numbers; at++) {
        int64_t number = 7;
        cr_expect (s_read (numbers [at].text, &number), "%s", numbers [at].text);
        cr_expect_eq (number, numbers [at].number, "%s", numbers [at].text);
    }
}

Test (shuffle_number, fractions_and_ambiguous_numbers_are_refused)
{
    static const char *const texts [] = {
        "",      " ",    ".",  "-",  "-.",     "+-1",   "1.5",  "1e-1",  "1.000",
        "1,000", "1e19", "e3", "1e", "1e9999", "1.0.0", ".-10", "1e+-0", "1 000"};
    for (size_t at = 0; at < sizeof texts / sizeof *texts; at++) {
        int64_t number;
        cr_expect_not (s_read (texts [at], &number), "%s", texts [at]);
    }
}
