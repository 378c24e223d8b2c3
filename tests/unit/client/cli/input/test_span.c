//  Tests of span: lists of whole numbers
//  SPDX-License-Identifier: MPL-2.0

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "client/cli/input/span.h"

//  Checks that a list of task numbers contains exactly the given numbers, which are
//  written with a blank after each.

static void
s_expect (const char *list, const char *expected)
{
    span_t span;
    uint64_t count;
    char text [SPAN_TEXT_SIZE];
    char all [200] = "";
    cr_assert (span_begin (&span, list, &count), "%s", list);
    for (; span_next (&span, text); count--)
        snprintf (all + strlen (all), sizeof all - strlen (all), "%s ", text);
    cr_expect_str_eq (all, expected);
    cr_expect_eq (count, 0);
}

Test (span, ranges_have_steps_and_stand_in_lists)
{
    s_expect ("7", "7 ");
    s_expect ("1-5", "1 2 3 4 5 ");
    s_expect ("1-10:4", "1 5 9 ");
    s_expect ("0-2,9,20-30:10", "0 1 2 9 20 30 ");
}

Test (span, zeros_in_front_are_kept)
{
    s_expect ("08-11", "08 09 10 11 ");
    s_expect ("0-1,07", "0 1 07 ");
    s_expect ("001,002,010-011", "001 002 010 011 ");
}

Test (span, what_is_no_list_is_told)
{
    static const char *const bad [] = {"",         "a",
                                       "1-",       "-1",
                                       "1-2-3",    "1,",
                                       ",1",       "5-1",
                                       "1:0",      "1-5:",
                                       "1 2",      "1-5:-1",
                                       "1..5",     "1000000000000000000",
                                       "1:100",    "10,000",
                                       "8-10,000", "1-2,050,000"};
    span_t span;
    uint64_t count;
    for (size_t at = 0; at < sizeof bad / sizeof bad [0]; at++)
        cr_expect_not (span_begin (&span, bad [at], &count), "%s", bad [at]);
}

Test (span, long_ranges_are_counted_and_not_written_down)
{
    span_t span;
    uint64_t count;
    cr_expect (span_begin (&span, "0-999999999999999999", &count));
    cr_expect_eq (count, 1000000000000000000U);
}

Test (span, a_comma_that_may_stand_in_a_number_is_doubtful)
{
    cr_expect (span_is_doubtful ("1-10,500"));
    static const char *const others [] = {
        "1-10", "1,500", "1-10,50", "1-10,500-600", "1-1000,500", "1-10:2,500", "x"};
    for (size_t at = 0; at < sizeof others / sizeof others [0]; at++)
        cr_expect_not (span_is_doubtful (others [at]), "%s", others [at]);
}
