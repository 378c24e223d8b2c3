//  test_meta: the metadata of tasks: its limits, its text for people, traces
//  SPDX-License-Identifier: MPL-2.0

#include "common/proto/stint_meta.h"
#include "worker/exec/meta_variables.h"

#include <criterion/criterion.h>
#include <stdlib.h>
#include <string.h>

#define TRACE "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"

static stint_writer_t s_writer;

//  Returns a map of pairs of a name and a value, up to a null.

static stint_bytes_t
s_map (const char *const *pairs)
{
    uint32_t count = 0;
    while (pairs [2 * count])
        count++;
    s_writer.size = 0;
    stint_write_map (&s_writer, count);
    for (uint32_t index = 0; index < 2 * count; index++)
        stint_write_text (&s_writer, pairs [index]);
    return stint_writer_bytes (&s_writer);
}

#define MAP(...) s_map ((const char *const []){__VA_ARGS__, NULL})

Test (meta, a_trace_has_all_of_its_parts)
{
    static const char *const wrong [] = {
        "",
        "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-0",
        "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01-more",
        "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-010",
        "ff-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01",
        "00-4BF92F3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01",
        "00-00000000000000000000000000000000-00f067aa0ba902b7-01",
        "00-4bf92f3577b34da6a3ce929d0e0e4736-0000000000000000-01",
        "00_4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01",
        "0100-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"};
    cr_assert (stint_meta_is_trace (stint_bytes_of (TRACE)));
    cr_assert (stint_meta_is_trace (
        stint_bytes_of ("01-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01-more")));
    for (size_t index = 0; index < sizeof wrong / sizeof wrong [0]; index++)
        cr_expect_not (stint_meta_is_trace (stint_bytes_of (wrong [index])), "%s",
                       wrong [index]);
}

Test (meta, its_text_begins_with_the_trace_and_may_be_cut)
{
    char text [100];
    char few [8];
    stint_bytes_t map = MAP ("shop", "ann", "traceparent", TRACE);
    stint_meta_tell (map, text, sizeof text);
    cr_assert_str_eq (text, "traceparent=" TRACE " shop=ann");
    stint_meta_tell (map, few, sizeof few);
    cr_assert_str_eq (few, "tracepa");
    stint_meta_tell ((stint_bytes_t){NULL, 0}, text, sizeof text);
    cr_assert_str_eq (text, "");
}

Test (meta, bytes_behind_the_map_are_refused)
{
    cr_assert_null (stint_meta_check (stint_bytes_of ("\x81\xa1x\xa1y")));
    cr_assert (stint_meta_check (stint_bytes_of ("\x81\xa1x\xa1yz")));
    cr_assert (stint_meta_check (stint_bytes_of ("\x81\xa1x\xa9y")));
    cr_assert (stint_meta_check ((stint_bytes_t){NULL, 0}));
}

//  ---------------------------------------------------------------------------------
//  Variables for programs

static char *s_variables [META_VARIABLES + 1];

static const char *
s_variable (const char *name)
{
    size_t size = strlen (name);
    for (char **variable = s_variables; *variable; variable++) {
        if (strncmp (*variable, name, size) == 0 && (*variable) [size] == '=')
            return *variable + size + 1;
    }
    return "-";
}

Test (meta, a_program_finds_each_value_in_a_variable)
{
    meta_variables_make (MAP ("customer-id", "4\"2\\", "traceparent", TRACE, "a.b", "first",
                              "a-b", "second"),
                         s_variables);
    cr_expect_str_eq (s_variable ("STINT_META"),
                      "{\"customer-id\":\"4\\\"2\\\\\",\"traceparent\":\"" TRACE
                      "\",\"a.b\":\"first\",\"a-b\":\"second\"}");
    cr_expect_str_eq (s_variable ("STINT_META_CUSTOMER_ID"), "4\"2\\");
    cr_expect_str_eq (s_variable ("STINT_META_A_B"), "first");
    cr_expect_str_eq (s_variable ("TRACEPARENT"), TRACE);
    cr_expect_str_eq (s_variable ("TRACESTATE"), "-");
    for (char **variable = s_variables; *variable; variable++) {
        cr_expect (meta_variables_are (*variable));
        free (*variable);
    }
    char *word = meta_variables_word (MAP ("name", "Ann \"B\" C", "trace", TRACE), '\t');
    cr_expect_str_eq (word, "{\"name\":\"Ann\\u0020\\\"B\\\"\\u0020C\",\"trace\":\"" TRACE
                            "\"}\t");
    free (word);
    meta_variables_make ((stint_bytes_t){NULL, 0}, s_variables);
    cr_expect_null (s_variables [0]);
    cr_expect_not (meta_variables_are ("STINT_METAL=x"));
}
