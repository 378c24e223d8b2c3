//  Tests of stint_csv: rows and fields of comma-separated values
//  SPDX-License-Identifier: MPL-2.0

#include <criterion/criterion.h>
#include <string.h>

#include "common/text/stint_csv.h"

//  Checks that a field of a row has the given text, or that the field does not exist if
//  the text is null.

static void
s_expect (const char *row, size_t number, const char *text)
{
    stint_bytes_t field = {NULL, 0};
    uint8_t plain [80];
    bool found = stint_csv_field (stint_bytes_of (row), number, &field);
    cr_assert_eq (found, text != NULL, "field %zu of %s", number, row);
    if (!found)
        return;
    size_t size = stint_csv_unquote (field, plain);
    cr_expect (size == strlen (text) && memcmp (plain, text, size) == 0,
               "field %zu of %s is %.*s", number, row, (int) size, (const char *) plain);
}

Test (csv, fields_are_counted_from_one)
{
    s_expect ("a.jpg,50%,", 1, "a.jpg");
    s_expect ("a.jpg,50%,", 2, "50%");
    s_expect ("a.jpg,50%,", 3, "");
    s_expect ("a.jpg,50%,", 4, NULL);
    s_expect ("", 1, "");
    s_expect ("", 2, NULL);
}

Test (csv, what_is_in_quotes_is_one_field)
{
    s_expect ("\"1 big, 2 small\",\"2\"\"x4\"\" plank\",12", 1, "1 big, 2 small");
    s_expect ("\"1 big, 2 small\",\"2\"\"x4\"\" plank\",12", 2, "2\"x4\" plank");
    s_expect ("\"two\nlines\",\"\"", 1, "two\nlines");
    s_expect ("\"two\nlines\",\"\"", 2, "");
    s_expect ("\"\"\"\"", 1, "\"");
}

Test (csv, the_end_of_a_line_is_no_part_of_it)
{
    s_expect ("a,b\r\n", 2, "b");
    s_expect ("a,\"b\"\r\n", 2, "b");
    s_expect ("a,b\r", 2, "b");
    s_expect ("a,b\nc", 2, "b");
    s_expect ("a,b\nc", 3, NULL);
}

Test (csv, a_quote_in_the_wrong_place_makes_a_bad_row)
{
    s_expect ("2\"x4,b", 1, NULL);
    s_expect ("\"a\"b,c", 1, NULL);
    s_expect ("\"a\"\rb", 1, NULL);
    s_expect ("\"a\"\r,b", 1, NULL);
    s_expect ("a,\"b", 1, "a");
    s_expect ("a,\"b", 2, NULL);
}

Test (csv, a_row_is_found_however_it_comes_in)
{
    static const char text [] = "a,\"b\n,\"\"c\",d\r\nnext";
    for (size_t first = 0; first <= strlen (text); first++) {
        stint_csv_t row = {.at = 0};
        stint_csv_status_t status = STINT_CSV_FIELD;
        while (status == STINT_CSV_FIELD)
            status = stint_csv_next (&row, (stint_bytes_t){(const uint8_t *) text, first});
        while (status == STINT_CSV_FIELD || status == STINT_CSV_MORE)
            status = stint_csv_next (&row, stint_bytes_of (text));
        cr_assert_eq (status, STINT_CSV_ROW);
        cr_assert_eq (row.fields, 3);
        cr_assert_eq (text [row.at], '\n');
        cr_assert_str_eq (text + row.at, "\nnext");
    }
}
