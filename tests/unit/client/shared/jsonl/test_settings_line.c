//  test_settings_line: settings of groups and batches as lines of JSON
//  SPDX-License-Identifier: MPL-2.0

#include "client/shared/jsonl/settings_line.h"
#include "common/proto/stint_pack.h"

#include <criterion/criterion.h>
#include <stdlib.h>
#include <string.h>

static settings_line_t s_settings;
static char s_line [1024];

//  Reads the settings in a line, which are the value of its last member.

static bool
s_read (const char *line, settings_kind_t kind)
{
    json_member_t member;
    snprintf (s_line, sizeof s_line, "%s", line);
    json_reader_t reader = json_read_begin (s_line);
    while (json_read_next (&reader, &member) && member.kind != JSON_OBJECT)
        continue;
    cr_assert_eq (member.kind, JSON_OBJECT, "%s", line);
    return settings_line_read (&s_settings, &member, kind);
}

//  Writes a description of a group or a batch: texts and numbers in turn.

static void
s_write (void (*write) (FILE *file, stint_bytes_t row), stint_bytes_t row, char text [512])
{
    FILE *file = fmemopen (text, 512, "w");
    write (file, row);
    fclose (file);
}

Test (settings_line, a_group_has_the_values_of_stint_group_set)
{
    char text [512] = "";
    stint_writer_t row = {NULL, 0, 0};
    stint_write_map (&row, 4);
    stint_write_text (&row, "group");
    stint_write_text (&row, "mail");
    stint_write_text (&row, "max_attempts");
    stint_write_number (&row, 3);
    stint_write_text (&row, "backoff");
    stint_write_number (&row, 1000);  //  The default
    stint_write_text (&row, "rate");
    stint_write_number (&row, 36000);
    s_write (settings_line_write_group, stint_writer_bytes (&row), text);
    cr_assert (strstr (text, "\"max_attempts\":\"3\""), "%s", text);
    cr_assert (strstr (text, "\"rate\":\"10/s\""), "%s", text);
    cr_assert_null (strstr (text, "\"backoff\""), "%s", text);
    cr_assert (s_read (text, SETTINGS_OF_GROUP), "%s", s_settings.fault);
    bool found = false;
    for (size_t at = 0; at < s_settings.count; at++)
        found |= strcmp (s_settings.group [at].name, "rate") == 0
                 && s_settings.group [at].value == 36000;
    cr_assert (found);
    stint_writer_clear (&row);
}

Test (settings_line, a_description_may_have_any_bytes)
{
    char text [512] = "";
    const stint_bytes_t bytes = {(const uint8_t *) "a\0\xff", 3};
    stint_writer_t map = {NULL, 0, 0};
    stint_write_map (&map, 2);
    stint_write_text (&map, "description");
    stint_write_bytes (&map, bytes);
    stint_write_text (&map, "dead_letters");
    stint_write_text (&map, "failed");
    FILE *file = fmemopen (text, sizeof text, "w");
    settings_line_write_description (file, "mail", stint_writer_bytes (&map));
    fclose (file);
    stint_writer_clear (&map);
    cr_assert (s_read (text, SETTINGS_OF_GROUP), "%s", s_settings.fault);
    cr_assert (s_settings.description.size == 3
               && memcmp (s_settings.description.data, bytes.data, 3) == 0);
    cr_assert_str_eq (s_settings.dead_letters, "failed");
    cr_assert (!s_read ("{\"s\":{\"dead_letters\":\"failed\"}}", SETTINGS_OF_GROUP));
    cr_assert (!s_read ("{\"s\":{\"description\":7}}", SETTINGS_OF_GROUP));
    cr_assert (!s_read ("{\"s\":{\"description_base64\":\"*\"}}", SETTINGS_OF_GROUP));
}

Test (settings_line, a_batch_keeps_its_number_and_texts)
{
    cr_assert (s_read ("{\"batch\":\"x\",\"settings\":{\"number\":7,\"max_failures\":4,"
                       "\"labels\":\"a \\\"b\\\"\",\"sealed\":true,\"paused\":true,"
                       "\"paused_by\":\"ann\"}}",
                       SETTINGS_OF_BATCH),
               "%s", s_settings.fault);
    cr_assert_eq (s_settings.number, 7);
    cr_assert (s_settings.batch.limits && s_settings.batch.max_failures == 4);
    cr_assert_str_eq (s_settings.batch.labels, "a \"b\"");
    cr_assert (s_settings.sealed && s_settings.paused);
    cr_assert_str_eq (s_settings.by, "ann");
    cr_assert_null (s_settings.reason);
}

Test (settings_line, each_mistake_is_named)
{
    static const struct {
        const char *line;
        bool batch;
        const char *fault;
    } lines [] = {{"{\"s\":{\"max_atempts\":\"3\"}}", false, "does not exist"},
                  {"{\"s\":{\"max_attempts\":3}}", false, "stint group set"},
                  {"{\"s\":{\"backoff\":\"5 s\"}}", false, "stint group set"},
                  {"{\"s\":{\"backoff\":\"5s\"]}", false, "not valid"},
                  {"{\"s\":{\"sealed\":1}}", true, "true or false"},
                  {"{\"s\":{\"labels\":true}}", true, "a string"},
                  {"{\"s\":{\"number\":-1}}", true, "whole number"},
                  {"{\"s\":{\"max_failures\":4294967295}}", true, "whole number"},
                  {"{\"s\":{\"rate\":\"1/s\"}}", true, "not one of a batch"}};
    for (size_t index = 0; index < sizeof lines / sizeof lines [0]; index++) {
        cr_expect_not (s_read (lines [index].line, lines [index].batch));
        cr_expect (strstr (s_settings.fault, lines [index].fault), "%s: %s",
                   lines [index].line, s_settings.fault);
    }
}

Test (settings_line, a_schedule_says_when_it_runs_next)
{
    cr_assert (s_read ("{\"settings\":{\"line\":\"@daily\",\"zone\":\"+02:00\","
                       "\"missed\":\"once\",\"by\":\"ann\",\"next_at\":1798165800000}}",
                       SETTINGS_OF_SCHEDULE),
               "%s", s_settings.fault);
    cr_assert_str_eq (s_settings.schedule.line, "@daily");
    cr_assert_str_eq (s_settings.schedule.zone, "+02:00");
    cr_assert_eq (s_settings.next_at, 1798165800000);
    cr_assert (s_read ("{\"settings\":{\"line\":\"@daily\",\"paused\":true}}",
                       SETTINGS_OF_SCHEDULE));
    cr_assert_not (s_read ("{\"settings\":{\"line\":\"@daily\"}}", SETTINGS_OF_SCHEDULE));
    cr_assert_not (s_read ("{\"settings\":{\"line\":\"@daily\",\"next_at\":-1}}",
                           SETTINGS_OF_SCHEDULE));
    cr_assert_not (s_read ("{\"settings\":{\"next_at\":5}}", SETTINGS_OF_SCHEDULE));
}
