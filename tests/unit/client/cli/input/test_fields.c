//  Tests of fields: the names of CSV fields in program arguments
//  SPDX-License-Identifier: MPL-2.0

#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/input/fields.h"

static void
s_expect (const char *argument, const char *expected)
{
    fields_t *fields =
        fields_new (stint_bytes_of ("file,\"max, size\",a.b,file,\"\", Gr\xc3\x96SSE "));
    char *text = fields_to_numbers (fields, argument);
    cr_expect_str_eq (text, expected);
    free (text);
    fields_destroy (&fields);
    cr_expect_null (fields);
}

//  Checks a command-line argument against the header of a table. `fault` is a part of the
//  expected error message, or null if the argument is valid.

static void
s_expect_fault (const char *header, const char *argument, const char *fault)
{
    fields_t *fields = fields_new (stint_bytes_of (header));
    char *text = fields_fault (fields, argument);
    if (fault)
        cr_expect (text && strstr (text, fault), "%s: %s", argument, text ? text : "good");
    else
        cr_expect_null (text, "%s: %s", argument, text);
    free (text);
    fields_destroy (&fields);
}

Test (fields, a_name_becomes_the_number_of_its_field)
{
    s_expect ("{file}", "{1}");
    s_expect ("-s{max, size}:{a.b}", "-s{2}:{3}");
}

Test (fields, a_part_of_a_path_stays_behind_it)
{
    s_expect ("{file.}{file/}{file//}{file/.}{a.b.}", "{1.}{1/}{1//}{1/.}{3.}");
}

Test (fields, other_braces_stay)
{
    s_expect ("{} {2} {size} {filed} {file#} {file {{file}} }{",
              "{} {2} {size} {filed} {file#} {file {{1}} }{");
    s_expect ("", "");
}

Test (fields, letter_case_and_blanks_around_a_name_do_not_matter)
{
    s_expect ("{File} { FILE.}{gr\xc3\xb6sse}{Gr\xc3\x96SSE/}", "{1} {1.}{6}{6/}");
}

Test (fields, a_name_that_no_field_has_is_a_fault)
{
    s_expect_fault ("file,size", "{file} {2} {size/.}", NULL);
    s_expect_fault ("file,size", "{fiel}",
                    "{fiel} is not a column; did you mean {file}? there are 2: file, size");
    s_expect_fault ("file,size", "x{wide.}",
                    "{wide.} is not a column; there are 2: file, size");
    s_expect_fault ("file,size", "{3}", "{3} is not a column");
    s_expect_fault ("file,size", "{30000000000000000000/}", "is not a column");
    s_expect_fault ("file,max size", "{maxx size}", "did you mean {max size}?");
    s_expect_fault ("File,FILE", "{FILE}", NULL);
    s_expect_fault ("File,FILE", "{file}", "there are 2: File, FILE");
    s_expect_fault ("file", "{size}", "there is 1: file");
    s_expect_fault (",", "{size}", "there are 2");
}

Test (fields, braces_of_programs_are_no_names)
{
    static const char *const others [] = {
        "{}", "{.}",        "{#}",       "{ print }",      "{2,3}", "{print $1}",
        "{",  "{print NR}", "{\"a\":1}", "${HOME:-/root}", "}{"};
    for (size_t at = 0; at < sizeof others / sizeof others [0]; at++) {
        s_expect_fault ("file,size", others [at], NULL);
        cr_expect_not (fields_wanted (others [at]), "%s", others [at]);
    }
    cr_expect (fields_wanted ("-s{size}"));
}

Test (fields, of_ten_thousand_each_is_found)
{
    char *header = NULL;
    size_t size;
    FILE *stream = open_memstream (&header, &size);
    cr_assert (stream);
    for (size_t at = 1; at <= 10000; at++)
        fprintf (stream, "%sname%zu", at > 1 ? "," : "", at);
    fclose (stream);
    fields_t *fields = fields_new (stint_bytes_of (header));
    for (size_t at = 1; at <= 10000; at += 7) {
        char argument [24];
        char expected [24];
        snprintf (argument, sizeof argument, "{Name%zu}", at);
        snprintf (expected, sizeof expected, "{%zu}", at);
        char *text = fields_to_numbers (fields, argument);
        cr_assert_str_eq (text, expected);
        free (text);
    }
    fields_destroy (&fields);
    free (header);
}
