//  Tests of stint_json: commas, escapes and numbers
//  SPDX-License-Identifier: MPL-2.0

#include <criterion/criterion.h>

#include "common/text/stint_json.h"

Test (json_writer, commas_separate_members_and_elements)
{
    char text [128];
    stint_json_t json = stint_json_begin (fmemopen (text, sizeof text, "w"));
    stint_json_array (&json, "a");
    stint_json_object (&json, NULL);
    stint_json_object_end (&json);
    stint_json_number (&json, NULL, UINT64_MAX);
    stint_json_signed (&json, NULL, -1);
    stint_json_array_end (&json);
    stint_json_boolean (&json, "b", true);
    stint_json_base64 (&json, "c", stint_bytes_of ("f"));
    stint_json_end_line (&json);
    fclose (json.file);
    cr_expect_str_eq (text,
                      "{\"a\":[{},18446744073709551615,-1],\"b\":true,\"c\":\"Zg==\"}\n");
}

static void
s_expect (stint_json_t json, const char *given, const char *expected)
{
    char text [64];
    json.file = fmemopen (text, sizeof text, "w");
    stint_json_text (&json, NULL, given);
    fclose (json.file);
    cr_expect_str_eq (text, expected);
}

Test (json_writer, options_choose_the_escapes)
{
    s_expect ((stint_json_t){0}, " \n\x7f\u00eb", "\" \\n\\u007f\u00eb\"");
    s_expect ((stint_json_t){.escape_blanks = true}, " ", "\"\\u0020\"");
    s_expect ((stint_json_t){.keep_delete = true}, "\x7f", "\"\x7f\"");
    s_expect ((stint_json_t){.ascii = true}, "\U0001f600\xff", "\"\\ud83d\\ude00\\ufffd\"");
}
