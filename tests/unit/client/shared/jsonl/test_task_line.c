//  test_task_line: tasks as lines of JSON, which people also write by hand
//  SPDX-License-Identifier: MPL-2.0

#include "client/shared/jsonl/task_line.h"
#include "common/proto/stint_pack.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static task_line_t s_task;
static char s_line [1024];

static bool
s_read (const char *line)
{
    snprintf (s_line, sizeof s_line, "%s", line);
    return task_line_read (&s_task, s_line);
}

Test (task_line, group_and_payload_are_enough)
{
    cr_assert (s_read (" { \"payload\" : \"hello\", \"group\":\"mail\" } \n"), "%s",
               s_task.fault);
    cr_assert_str_eq (s_task.group, "mail");
    cr_assert_eq (s_task.payload.size, 5);
    cr_assert_eq (memcmp (s_task.payload.data, "hello", 5), 0);
    cr_assert (s_read ("{\"group\":\"mail\",\"payload\":\"\"}"));
    cr_assert_eq (s_task.payload.size, 0);
}

Test (task_line, options_have_the_names_that_export_writes)
{
    cr_assert (s_read ("{\"group\":\"a\",\"payload\":\"b\",\"delay_ms\":5,\"priority\":7,"
                       "\"key\":\"ann\",\"unique\":null,\"expires_ms\":9}"));
    cr_assert_eq (s_task.terms.delay, 5);
    cr_assert_eq (s_task.terms.priority, 7);
    cr_assert_eq (s_task.terms.expires, 9);
    cr_assert_str_eq (s_task.terms.key, "ann");
    cr_assert_null (s_task.terms.unique);
}

Test (task_line, attempts_has_its_name_of_the_command_line_too)
{
    cr_assert (s_read ("{\"group\":\"a\",\"payload\":\"b\",\"attempts\":1}"));
    cr_assert_eq (s_task.terms.max_attempts, 1);
}

Test (task_line, an_option_that_would_have_no_effect_is_refused)
{
    static const char *const members [][2] = {
        {"\"payload\":\"\",\"delay\":5", "a task has no \"delay\"; is \"delay_ms\" meant?"},
        {"\"payload\":\"\",\"atempts\":1",
         "a task has no \"atempts\"; is \"attempts\" meant?"}};
    for (size_t at = 0; at < sizeof members / sizeof *members; at++) {
        char line [200];
        snprintf (line, sizeof line, "{\"group\":\"a\",%s}", members [at][0]);
        cr_expect_not (s_read (line), "%s", line);
        cr_expect_str_eq (s_task.fault, members [at][1]);
    }
}

Test (task_line, lines_that_releases_have_read_are_read_alike)
{
    static const struct {
        const char *members;
        int64_t attempts;
        const char *note;
    } lines [] = {
        {"\"priority\":0", 0, "\"priority\":0 means the default"},
        {"\"attempts\":0", 0, "\"attempts\":0 has no effect"},
        {"\"max_attempts\":0,\"when\":\"success\"", 0, ""},
        {"\"attempts\":2,\"max_attempts\":7", 7, "\"attempts\":2 has no effect"},
        {"\"attempts\":2,\"state\":\"dead\"", 0, ""},
        {"\"max_attempts\":2,\"max_attempts\":3", 3, "\"max_attempts\" is given twice"},
        {"\"when\":\"failure\"", 0, "\"when\" has no effect without \"after\""},
        {"\"attempts\":\"3\"", 0, "\"attempts\" is no number from 1 to"},
        {"\"attempts\":-1", 0, "\"attempts\" is no number from 1 to"},
        {"\"attempts\":99999999999", 0, "\"attempts\" is no number from 1 to"},
        {"\"batch\":7", 0, "\"batch\" is no string"}};
    for (size_t at = 0; at < sizeof lines / sizeof *lines; at++) {
        char line [200];
        const char *note = lines [at].note;
        snprintf (line, sizeof line, "{\"group\":\"a\",\"payload\":\"\",%s}",
                  lines [at].members);
        cr_expect (s_read (line), "%s", line);
        cr_expect_eq (s_task.terms.max_attempts, lines [at].attempts, "%s", line);
        cr_expect_eq (strncmp (s_task.note, note, *note ? strlen (note) : 1), 0, "%s",
                      line);
    }
    cr_expect (s_read ("{\"group\":\"a\",\"settings\":{},\"priority\":7}"));
    cr_expect_str_eq (s_task.note,
                      "options of a task have no effect without a \"payload\"");
}

Test (task_line, escapes_and_base64_give_any_bytes)
{
    cr_assert (s_read ("{\"group\":\"a\",\"payload\":\"\\u0000\\n\\\"\\ud83d\\ude00\"}"));
    cr_assert_eq (s_task.payload.size, 7);
    cr_assert_eq (memcmp (s_task.payload.data, "\0\n\"\xf0\x9f\x98\x80", 7), 0);
    cr_assert (s_read ("{\"group\":\"a\",\"payload_base64\":\"YmluAP8=\"}"));
    cr_assert_eq (s_task.payload.size, 5);
    cr_assert_eq (memcmp (s_task.payload.data, "bin\0\xff", 5), 0);
}

Test (task_line, a_task_names_those_that_it_waits_for)
{
    cr_assert (s_read ("{\"group\":\"a\",\"payload\":\"b\",\"after\":[ 17 , 4],"
                       "\"when\":\"any\"}"),
               "%s", s_task.fault);
    cr_assert_eq (s_task.after_count, 2);
    cr_assert_eq (s_task.after [0], 17);
    cr_assert_eq (s_task.after [1], 4);
    cr_assert_str_eq (s_task.terms.when, "any");
    cr_assert (s_read ("{\"group\":\"a\",\"payload\":\"b\",\"after\":[]}"));
    cr_assert_eq (s_task.after_count, 0);
}

//  JSON allows a name to occur again.

Test (task_line, repeated_names_cannot_exceed_the_most_sources)
{
    char line [6000] = "{\"group\":\"a\",\"payload\":\"b\"";
    size_t size = strlen (line);
    for (int count = 0; count <= STINT_SOURCES_MAX; count++)
        size +=
            (size_t) snprintf (line + size, sizeof line - size, ",\"after\":%d", count + 1);
    snprintf (line + size, sizeof line - size, "}");
    cr_assert_not (task_line_read (&s_task, line));
    cr_assert (strstr (s_task.fault, "at most 256"), "%s", s_task.fault);
    cr_assert_eq (s_task.after_count, STINT_SOURCES_MAX);
}

//  Options can have bytes that are no UTF-8. Two such keys must not become the same one.

Test (task_line, options_keep_their_bytes)
{
    stint_writer_t row = {NULL, 0, 0};
    char *line = NULL;
    size_t size;
    stint_write_map (&row, 2);
    stint_write_text (&row, "group");
    stint_write_text (&row, "mail");
    stint_write_text (&row, "unique");
    stint_write_text (&row, "a\xff");
    FILE *file = open_memstream (&line, &size);
    const stint_terms_t waits = {
        .after = (const int64_t []){3, 9}, .after_count = 2, .when = "failure"};
    task_line_write (file, stint_writer_bytes (&row), stint_bytes_of ("x"), "", &waits,
                     stint_bytes_of (""));
    fclose (file);
    cr_assert (task_line_read (&s_task, line), "%s", s_task.fault);
    cr_assert_str_eq (s_task.terms.unique, "a\xff");
    cr_assert_eq (s_task.after_count, 2);
    cr_assert_eq (s_task.after [1], 9);
    cr_assert_str_eq (s_task.terms.when, "failure");
    free (line);
    stint_writer_clear (&row);
}

//  Writes a task with metadata, and reads the line.

Test (task_line, metadata_survives_with_all_its_characters)
{
    static const char *const pairs [] = {
        "shop", "\"ann\" \\", "empty", "", "a.b", "{\"c\":[1]}", "d", "\xf0\x9f\x98\x80"};
    stint_writer_t row = {NULL, 0, 0};
    char *line = NULL;
    size_t size;
    stint_write_map (&row, 2);
    stint_write_text (&row, "group");
    stint_write_text (&row, "mail");
    stint_write_text (&row, "meta");
    stint_write_map (&row, 4);
    for (size_t index = 0; index < 8; index++)
        stint_write_text (&row, pairs [index]);
    FILE *file = open_memstream (&line, &size);
    task_line_write (file, stint_writer_bytes (&row), stint_bytes_of ("hello"), "", NULL,
                     stint_bytes_of (""));
    fclose (file);
    cr_assert (task_line_read (&s_task, line), "%s", s_task.fault);
    cr_assert_eq (s_task.meta_count, 4);
    for (size_t index = 0; index < 4; index++) {
        cr_assert_str_eq (s_task.meta [index].name, pairs [2 * index]);
        cr_assert_str_eq (s_task.meta [index].value, pairs [2 * index + 1]);
    }
    free (line);
    stint_writer_clear (&row);
}

Test (task_line, metadata_does_not_hide_the_rest_of_the_line)
{
    cr_assert (s_read ("{\"meta\":{\"a\":\"\\u007d\\\"\",\"b\":\"}\"},\"group\":\"mail\","
                       "\"payload\":\"hello\"}"),
               "%s", s_task.fault);
    cr_assert_eq (s_task.meta_count, 2);
    cr_assert_str_eq (s_task.meta [0].value, "}\"");
    cr_assert_str_eq (s_task.meta [1].value, "}");
    cr_assert_str_eq (s_task.group, "mail");
    cr_assert (s_read ("{\"group\":\"a\",\"payload\":\"b\",\"meta\":null}"));
    cr_assert_eq (s_task.meta_count, 0);
}

Test (task_line, each_mistake_is_named)
{
    static const char *const lines [][2] = {
        {"hello", "does not begin with {"},
        {"{\"group\":\"a\"}", "no \"payload\""},
        {"{\"payload\":\"a\"}", "no \"group\""},
        {"{\"group\":\"a\",\"payload\":\"b\"", "a comma or } is missing"},
        {"{\"group\":\"a\",\"payload\":\"b\"} x", "something follows"},
        {"{\"group\":\"a\",\"payload\":\"b\",}", "a string is missing"},
        {"{\"group\":\"a\",\"payload\":\"b", "not terminated"},
        {"{\"group\":\"a\",\"payload\":\"\\ud83d\"}", "invalid escape"},
        {"{\"group\":\"a\",\"payload\":{\"x\":1}}", "must be a string"},
        {"{\"group\":\"a\",\"payload_base64\":\"?\"}", "must be base64"},
        {"{\"group\":\"a\",\"payload\":\"b\",\"priorty\":1}", "is \"priority\" meant?"},
        {"{\"group\":\"a\",\"payload\":\"b\",\"priority\":\"1\"}", "whole number"},
        {"{\"group\":\"a\",\"payload\":\"b\",\"priority\":1.5}", "whole number"},
        {"{\"group\":\"a\",\"payload\":\"b\",\"delay_ms\":-1}", "not below 0"},
        {"{\"group\":\"a\",\"payload\":\"b\",\"key\":\"\\u0000\"}", "must be a string"},
        {"{\"group\":\"a\",\"payload\":\"b\",\"meta\":\"c\"}", "an object of strings"},
        {"{\"group\":\"a\",\"payload\":\"b\",\"meta\":{\"c\":1}}", "object of strings"},
        {"{\"group\":\"a\",\"payload\":\"b\",\"meta\":{\"c\":\"\\u0000\"}}", "of strings"},
        {"{\"group\":\"a\",\"payload\":\"b\",\"meta\":{\"c\":\"\\x\"}}", "valid object"},
        {"{\"group\":\"a\",\"payload\":\"b\",\"meta\":{\"c\":\"d\"]}", "valid object"},
        {"{\"group\":\"a\",\"payload\":\"b\",\"priority\":10}",
         "\"priority\" is at most 9"},
        {"{\"group\":\"a\",\"payload\":\"b\",\"after\":[1,-2]}", "a number above 0"},
        {"{\"group\":\"a\",\"payload\":\"b\",\"after\":[1.5]}", "a number above 0"},
        {"{\"group\":\"a\",\"payload\":\"b\",\"after\":[[1]]}", "a number above 0"},
        {"{\"group\":\"a\",\"payload\":\"b\",\"after\":\"1\"}", "a number above 0"},
        {"{\"group\":\"a\",\"payload\":\"b\",\"after\":0}", "a number above 0"},
        {"{\"group\":\"a\",\"payload\":\"b\",\"when\":1}", "must be a string"},
        {"{\"group\":\"a\",\"payload\":\"b\",\"settings\":{}}", "besides the"},
        {"{\"group\":\"a\",\"payload\":\"b\",\"key_base64\":\"?\"}", "must be base64"},
        {"{\"group\":7,\"payload\":\"b\"}", "must be a string"},
    };
    for (size_t index = 0; index < sizeof lines / sizeof lines [0]; index++) {
        cr_assert (!s_read (lines [index][0]), "%s", lines [index][0]);
        cr_assert (strstr (s_task.fault, lines [index][1]), "%s: %s", lines [index][0],
                   s_task.fault);
    }
}

Test (task_line, a_schedule_has_a_task_and_settings)
{
    cr_assert (s_read ("{\"group\":\"a\",\"schedule\":\"x\",\"payload\":\"b\","
                       "\"priority\":7,\"settings\":{}}"),
               "%s", s_task.fault);
    cr_assert_str_eq (s_task.schedule, "x");
    cr_assert_eq (s_task.terms.priority, 7);
    cr_assert_not (s_read ("{\"group\":\"a\",\"schedule\":\"x\",\"payload\":\"b\"}"));
    cr_assert_not (s_read ("{\"group\":\"a\",\"schedule\":\"x\",\"settings\":{}}"));
    cr_assert_not (s_read ("{\"group\":\"a\",\"payload\":\"b\",\"settings\":{}}"));
}
