//  Tests of stint_tsv: the rows of tables with tabs
//  SPDX-License-Identifier: MPL-2.0

#include <criterion/criterion.h>
#include <stdlib.h>
#include <string.h>

#include "common/text/stint_text.h"
#include "common/text/stint_tsv.h"

static const stint_csv_dialect_t s_tabs = {.separator = '\t'};

//  Expects the first row of a table, wherever the bytes are cut into two parts.

static void
s_expect (const char *table, const char *row, bool doubtful)
{
    stint_bytes_t all = stint_bytes_of (table);
    for (size_t cut = 0; cut <= all.size; cut++) {
        stint_tsv_t tsv = {.at = 0};
        if (!stint_tsv_find (&tsv, s_tabs, (stint_bytes_t){all.data, cut}, false))
            cr_assert (stint_tsv_find (&tsv, s_tabs, all, true));
        cr_expect (stint_text_is ((stint_bytes_t){all.data, tsv.at}, row),
                   "%s at %zu: %zu bytes", table, cut, tsv.at);
        cr_expect_eq (tsv.doubtful, doubtful, "%s at %zu", table, cut);
    }
}

Test (tsv, quotes_around_a_whole_field_hide_tabs_and_line_ends)
{
    s_expect ("a\t\"x\ny\"\t1\nb", "a\t\"x\ny\"\t1", false);
    s_expect ("\"x\"\"\n\"\"y\"\t1\nb", "\"x\"\"\n\"\"y\"\t1", false);
    s_expect ("a\t\"x\ty\nz\"\r\nb", "a\t\"x\ty\nz\"\r", false);
    s_expect ("a\t\"x\ny\"", "a\t\"x\ny\"", false);
}

Test (tsv, other_quotes_are_text)
{
    s_expect ("a 36\"\t1\nb 5\"\t2\n", "a 36\"\t1", false);
    s_expect ("a\t\"open\nb\tx\n", "a\t\"open", false);
    s_expect ("a\t\"open\nb\t\"Hi\" she said\n", "a\t\"open", false);
    s_expect ("a\t\"", "a\t\"", false);
}

Test (tsv, quotes_that_would_join_even_lines_are_text_with_a_doubt)
{
    s_expect ("a\t\"open\t1\nb\tx\t2\nc\t36\"\t3\n", "a\t\"open\t1", true);
}

Test (tsv, an_open_quote_does_not_wait_for_the_end_of_a_long_table)
{
    const size_t size = (size_t) 1 << 20;
    uint8_t *bytes = malloc (size);
    cr_assert_not_null (bytes);
    for (size_t at = 0; at < size; at++)
        bytes [at] = (uint8_t) "a\tb\n" [at % 4];
    bytes [2] = '"';
    stint_tsv_t tsv = {.at = 0};
    cr_expect (stint_tsv_find (&tsv, s_tabs, (stint_bytes_t){bytes, size}, false));
    cr_expect_eq (tsv.at, 3);
    free (bytes);
}

Test (tsv, lines_are_even_if_those_with_text_have_the_same_tabs)
{
    cr_expect (stint_tsv_is_even (stint_bytes_of ("a\tb\r\n\r\nc\td"), false));
    cr_expect (stint_tsv_is_even (stint_bytes_of ("a\tb\nc"), true));
    cr_expect_not (stint_tsv_is_even (stint_bytes_of ("a\tb\nc"), false));
    cr_expect_not (stint_tsv_is_even (stint_bytes_of ("a\nb\n"), false));
}
