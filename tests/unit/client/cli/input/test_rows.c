//  Tests of rows: CSV tables as written by spreadsheets and by hand
//  SPDX-License-Identifier: MPL-2.0

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "client/cli/input/rows.h"

//  Reads a table that arrives in two parts, the first of size `first`. Returns the header
//  and the tasks of the table, each followed by "|", and the error if a row is invalid.

static const char *
s_read (const char *table, size_t first, bool header, rows_judge_fn *judge)
{
    static char text [400];
    size_t size = strlen (table);
    size_t at = 0;
    size_t used = 0;
    rows_t *rows = rows_new (header, 0);
    if (judge)
        rows_set_judge (rows, judge, NULL);
    rows_begin (rows);
    text [0] = 0;
    for (size_t end = first; at < size;) {
        stint_bytes_t row;
        size_t taken = 0;
        stint_bytes_t bytes = {(const uint8_t *) table + at, end - at};
        rows_status_t status = rows_find (rows, bytes, end == size, &row, &taken);
        if (status == ROWS_MORE) {
            cr_assert_lt (end, size);
            end = size;
            continue;
        }
        if (status == ROWS_FAULT) {
            snprintf (text, sizeof text, "%s", rows_fault (rows));
            rows_destroy (&rows);
            return text;
        }
        at += taken;
        if (status == ROWS_TASK)
            used += (size_t) snprintf (text + used, sizeof text - used, "%.*s|",
                                       (int) row.size, (const char *) row.data);
    }
    rows_end (rows);
    if (header) {
        char tasks [sizeof text];
        stint_bytes_t names = rows_header (rows);
        memcpy (tasks, text, sizeof text);
        snprintf (text, sizeof text, "%.*s: %.200s", (int) names.size,
                  names.data ? (const char *) names.data : "", tasks);
    }
    rows_destroy (&rows);
    return text;
}

//  Expects the same result for every position at which the table can be split into two
//  parts.

static void
s_expect (const char *table, bool header, rows_judge_fn *judge, const char *expected)
{
    for (size_t first = 0; first <= strlen (table); first++)
        cr_assert_str_eq (s_read (table, first, header, judge), expected, "%s at %zu",
                          table, first);
}

//  Accepts rows that contain "file".

static bool
s_has_file (void *argument, stint_bytes_t row)
{
    (void) argument;
    return memmem (row.data, row.size, "file", 4) != NULL;
}

Test (rows, a_lone_quote_between_tabs_is_text)
{
    s_expect ("a\t\"open\nb\t36\" x\n", false, NULL, "a,\"\"\"open\"|b,\"36\"\" x\"|");
    s_expect ("\"a\t1\nb\t2\n", false, NULL, "\"\"\"a\",1|b,2|");
    s_expect ("a\t\"x\ny\"\t1\nb\tz\t2", false, NULL, "a,\"x\ny\",1|b,z,2|");
}

Test (rows, a_repeated_header_is_no_task)
{
    s_expect ("file,n\na,1\nfile,n\nb,2\n", true, NULL, "file,n: a,1|b,2|");
    s_expect ("file\na\nfile\n", true, NULL, "file: a|file|");
    s_expect ("a,1\na,1\n", false, NULL, "a,1|a,1|");
}

Test (rows, the_first_row_tells_the_separator)
{
    s_expect ("a;1,5;x\r\nb;\"2;5\";\n", false, NULL, "a,\"1,5\",x|b,\"2;5\",|");
    s_expect ("a;1;x\r\nb;\"2;5\";\n", false, NULL, "a,1,x|b,\"2;5\",|");
    s_expect ("a\t1,5\nb, c\t2", false, NULL, "a,\"1,5\"|\"b, c\",2|");
    s_expect ("a\tb, c, d\n", false, NULL, "a,\"b, c, d\"|");
    s_expect ("a,\tb,c\t\n", false, NULL, "a,\tb,c\t|");
    s_expect ("a,b;c;d\n", false, NULL, "a,b;c;d|");
    s_expect ("a, b; c\n", false, NULL, "a, b; c|");
    s_expect ("ls | wc\n", false, NULL, "ls | wc|");
    s_expect ("file|size\na|1,5\n", true, NULL, "file,size: a,\"1,5\"|");
    s_expect ("file\tsize, in cm, about\na\t1\n", true, NULL,
              "file,\"size, in cm, about\": a,1|");
    s_expect ("file;size\na;1,5\nb;2\n", true, NULL, "file,size: a,\"1,5\"|b,2|");
    s_expect ("file\tsize, cm\ttitle\na\t1,5\t\"x\"\"y\"\n", true, NULL,
              "file,\"size, cm\",title: a,\"1,5\",\"x\"\"y\"|");
    s_expect ("2\"x4;5\n", false, NULL, "has a quote in an invalid place");
}

Test (rows, a_line_of_excel_tells_it_too)
{
    s_expect ("sep=;\r\na;1,5\r\n", false, NULL, "a,\"1,5\"|");
    s_expect ("\"sep=|\"\nfile|size\na|1\n", true, NULL, "file,size: a,1|");
    s_expect ("sep=,\na;b,1\n", false, NULL, "a;b,1|");
}

Test (rows, rows_may_end_with_cr)
{
    s_expect ("a,1\rb,\"2\n3\"\rc,4", false, NULL, "a,1|b,\"2\n3\"|c,4|");
    s_expect ("file;size\ra;1\r", true, NULL, "file,size: a,1|");
    s_expect ("a,1\r", false, NULL, "a,1|");
    s_expect ("a,1\rb\nc,2\r", false, NULL, "a,1|\"b\nc\",2|");
}

Test (rows, rows_without_text_are_none)
{
    s_expect ("\n,,\na,1\n\n  \n,\nb,2\n , \n", false, NULL, "a,1|b,2|");
    s_expect ("a\n\nb\n", false, NULL, "a|b|");
}

Test (rows, blanks_behind_each_separator_of_the_header_are_no_text)
{
    s_expect ("file, size\na, 1\nb, \"2, 3\"\n", true, NULL, "file,size: a,1|b,\"2, 3\"|");
    s_expect ("file, size,x\na, 1,2\n", true, NULL, "file, size,x: a, 1,2|");
}

Test (rows, titles_above_the_header_are_passed_over)
{
    s_expect ("Photos 2026\nby Ann, Bob\n\nfile;size\na;1\n", true, s_has_file,
              "file,size: a,1|");
    s_expect ("Photos,,\n,,\nfile,size,\na,1,\n", true, s_has_file, "file,size,: a,1,|");
    s_expect ("Photos\nname,size\na,1\n", true, s_has_file, "name,size: ");
}

Test (rows, a_title_is_refused_when_nobody_knows_the_names)
{
    s_expect ("Photos 2026\nfile,size\na,1\n", true, NULL,
              "has 2 fields, but the row above it has a single name, \"Photos 2026\"");
    s_expect ("Photos,\nfile,size\na,1\n", true, NULL,
              "has 2 fields, but the row above it has a single name, \"Photos,\"");
    s_expect ("file\na\nb\n", true, NULL, "file: a|b|");
    s_expect ("file,\na,1\nb,\n", true, NULL, "file,: a,1|b,|");
    s_expect (",size\na,big\n", true, NULL, ",size: a,big|");
    s_expect ("file\n", true, NULL, "file: ");
    s_expect ("", true, NULL, ": ");
}

Test (rows, a_doubtful_separator_is_said)
{
    rows_t *rows = rows_new (false, 0);
    stint_bytes_t row;
    size_t taken;
    rows_begin (rows);
    cr_assert_eq (rows_find (rows, stint_bytes_of ("a;1,5\n"), true, &row, &taken),
                  ROWS_TASK);
    cr_expect_str_eq (rows_note (rows),
                      "is ambiguous: its fields are assumed to be separated by semicolons; "
                      "if commas separate them: --separator ,");
    cr_expect_null (rows_note (rows));
    cr_assert_eq (rows_find (rows, stint_bytes_of ("a,1\n"), true, &row, &taken),
                  ROWS_FAULT);
    rows_destroy (&rows);

    rows = rows_new (false, ';');
    rows_begin (rows);
    cr_assert_eq (rows_find (rows, stint_bytes_of ("a;1,5\n"), true, &row, &taken),
                  ROWS_TASK);
    cr_expect (row.size == 7 && memcmp (row.data, "a,\"1,5\"", 7) == 0);
    cr_expect_null (rows_note (rows));
    rows_destroy (&rows);
}
