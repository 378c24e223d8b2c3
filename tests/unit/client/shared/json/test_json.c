//  Tests of json: JSON text for any data from a broker or a worker
//  SPDX-License-Identifier: MPL-2.0

#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/shared/json/json.h"
#include "client/shared/json/json_read.h"
#include "common/proto/stint_pack.h"
#include "common/text/stint_text.h"

#define WRITER (&(stint_json_t){.file = s_file})

static char *s_text;
static size_t s_size;
static FILE *s_file;

static void
s_open (void)
{
    s_file = open_memstream (&s_text, &s_size);
    cr_assert (s_file);
}

//  Closes the stream that the test has written JSON to, compares the written text, and
//  frees it.

static void
s_expect (const char *text)
{
    fclose (s_file);
    cr_expect_str_eq (s_text, text);
    free (s_text);
    s_text = NULL;
}

static void
s_expect_text (const char *bytes, size_t size, const char *text)
{
    s_open ();
    stint_json_bytes (WRITER, NULL, (stint_bytes_t){(const uint8_t *) bytes, size});
    s_expect (text);
}

static void
s_expect_base64 (const char *bytes, const char *text)
{
    s_open ();
    stint_json_base64 (WRITER, NULL, stint_bytes_of (bytes));
    s_expect (text);
}

Test (json, quotes_backslashes_and_control_characters_are_escaped)
{
    s_expect_text ("", 0, "\"\"");
    s_expect_text ("a\"b\\c/", 6, "\"a\\\"b\\\\c/\"");
    s_expect_text ("\n\r\t\0\x1f\x7f", 6, "\"\\n\\r\\t\\u0000\\u001f\\u007f\"");
}

Test (json, well_formed_utf8_stays_as_it_is)
{
    s_expect_text ("\xc3\xa4 \xe2\x82\xac \xf0\x9f\x98\x80", 11,
                   "\"\xc3\xa4 \xe2\x82\xac \xf0\x9f\x98\x80\"");
}

//  Invalid UTF-8: the example of Unicode 15, table 3-8, and other frequent cases.

Test (json, each_maximal_part_of_broken_utf8_becomes_one_replacement)
{
#define BAD "\xef\xbf\xbd"
    s_expect_text ("\xf1\x80\x80\xe1\x80\xc2\x62\x80\x63\x80\xbf\x64", 12,
                   "\"" BAD BAD BAD "b" BAD "c" BAD BAD "d\"");
    s_expect_text ("\xc0\xaf", 2, "\"" BAD BAD "\"");          //  Overlong encoding of "/"
    s_expect_text ("\xed\xa0\x80", 3, "\"" BAD BAD BAD "\"");  //  Half of a surrogate pair
    s_expect_text ("\xf4\x90\x80\x80", 4, "\"" BAD BAD BAD BAD "\"");  //  Above U+10FFFF
    s_expect_text ("a\xe2\x82", 3, "\"a" BAD "\"");                    //  Truncated
}

Test (json, base64_is_that_of_the_rfc)
{
    s_expect_base64 ("", "\"\"");
    s_expect_base64 ("f", "\"Zg==\"");
    s_expect_base64 ("fo", "\"Zm8=\"");
    s_expect_base64 ("foo", "\"Zm9v\"");
    s_expect_base64 ("foob", "\"Zm9vYg==\"");
    s_expect_base64 ("foobar", "\"Zm9vYmFy\"");
    s_expect_base64 ("\xff\xfe\xfd", "\"//79\"");
}

Test (json, a_body_is_text_when_it_can_be_and_base64_when_not)
{
    s_open ();
    json_body (WRITER, "result", stint_bytes_of ("one\n"));
    s_expect ("\"result\":\"one\\n\"");
    s_open ();
    json_body (WRITER, "result", stint_bytes_of ("\xff"));
    s_expect ("\"result_base64\":\"/w==\"");
}

Test (json, a_map_of_everything_keeps_all_its_digits)
{
    stint_writer_t writer = {NULL, 0, 0};
    stint_write_map (&writer, 8);
    stint_write_text (&writer, "large");
    stint_write_number (&writer, UINT64_MAX);
    stint_write_text (&writer, "small");
    stint_write_signed (&writer, INT64_MIN);
    stint_write_text (&writer, "above 2^53");
    stint_write_number (&writer, 9007199254740993);
    stint_write_text (&writer, "list");
    stint_write_array (&writer, 3);
    stint_write_nil (&writer);
    stint_write_boolean (&writer, true);
    stint_write_boolean (&writer, false);
    stint_write_text (&writer, "empty");
    stint_write_map (&writer, 0);
    stint_write_number (&writer, 7);
    stint_write_array (&writer, 0);
    stint_write_text (&writer, "bytes");
    stint_write_bytes (&writer, stint_bytes_of ("b"));
    stint_write_text (&writer, "minus");
    stint_write_signed (&writer, -1);
    s_open ();
    cr_expect (json_packed (WRITER, NULL, stint_writer_bytes (&writer), NULL));
    s_expect ("{\"large\":18446744073709551615,\"small\":-9223372036854775808,"
              "\"above 2^53\":9007199254740993,\"list\":[null,true,false],\"empty\":{},"
              "\"7\":[],\"bytes\":\"b\",\"minus\":-1}");
    stint_writer_clear (&writer);
}

Test (json, numbers_that_a_double_cannot_hold_are_text_too)
{
    stint_writer_t writer = {NULL, 0, 0};
    stint_write_map (&writer, 3);
    stint_write_text (&writer, "worker");
    stint_write_number (&writer, 9007199254740993);
    stint_write_text (&writer, "token");
    stint_write_number (&writer, 0);
    stint_write_text (&writer, "fence");
    stint_write_text (&writer, "none");
    s_open ();
    cr_expect (json_packed (WRITER, NULL, stint_writer_bytes (&writer), NULL));
    s_expect ("{\"worker\":9007199254740993,\"worker_text\":\"9007199254740993\","
              "\"token\":0,\"token_text\":\"0\",\"fence\":\"none\"}");
    stint_writer_clear (&writer);
}

Test (json, reals_and_extensions_become_null)
{
    //  [1.5, extension of one byte, 2]
    static const uint8_t bytes [] = {0x93, 0xcb, 0x3f, 0xf8, 0,    0,    0,
                                     0,    0,    0,    0xd4, 0x01, 0x00, 0x02};
    s_open ();
    cr_expect (json_packed (WRITER, NULL, (stint_bytes_t){bytes, sizeof bytes}, NULL));
    s_expect ("[null,null,2]");
}

Test (json, what_is_no_value_becomes_null_and_is_told)
{
    static const uint8_t bomb [] = {0xdd, 0xff, 0xff, 0xff, 0xff};
    s_open ();
    cr_expect_not (json_packed (WRITER, NULL, (stint_bytes_t){bomb, sizeof bomb}, NULL));
    cr_expect_not (json_packed (WRITER, NULL, (stint_bytes_t){NULL, 0}, NULL));
    s_expect ("nullnull");
}

//  Writes a JSON object with a number, a list of objects and a text.

static stint_bytes_t
s_pack_map (stint_writer_t *writer)
{
    stint_write_map (writer, 3);
    stint_write_text (writer, "uptime");
    stint_write_number (writer, 12);
    stint_write_text (writer, "groups");
    stint_write_array (writer, 2);
    for (uint64_t at = 0; at < 2; at++) {
        stint_write_map (writer, 2);
        stint_write_text (writer, "oldest");
        stint_write_number (writer, at);
        stint_write_text (writer, "secret");
        stint_write_map (writer, 0);
    }
    stint_write_text (writer, "secret");
    stint_write_text (writer, "x");
    return stint_writer_bytes (writer);
}

Test (json, keys_have_other_names_or_are_left_out_at_every_depth)
{
    static const json_name_t names [] = {
        {"oldest", "oldest_ms"}, {"uptime", "uptime_ms"}, {"secret", NULL}, {NULL, NULL}};
    stint_writer_t writer = {NULL, 0, 0};
    stint_bytes_t map = s_pack_map (&writer);
    s_open ();
    cr_expect (json_packed (WRITER, NULL, map, names));
    s_expect ("{\"uptime_ms\":12,\"groups\":[{\"oldest_ms\":0},{\"oldest_ms\":1}]}");
    s_open ();
    cr_expect (json_entries (WRITER, map, names + 2));
    s_expect ("\"uptime\":12,\"groups\":[{\"oldest\":0},{\"oldest\":1}]");
    stint_writer_clear (&writer);
}

Test (json, entries_of_what_is_no_map_are_none)
{
    static const uint8_t list [] = {0x91, 0x01};
    s_open ();
    cr_expect_not (json_entries (WRITER, (stint_bytes_t){list, sizeof list}, NULL));
    cr_expect_not (json_entries (WRITER, (stint_bytes_t){NULL, 0}, NULL));
    s_expect ("");
}

Test (json, base64_is_read_with_any_padding_and_unused_bits)
{
    struct {
        char given [12];
        const char *decoded;
    } cases [] = {{"", ""},       {"Zg", "f"},         {"Zg=", "f"},
                  {"Zh==", "f"},  {"Zm9v==", "foo"},   {"Zm9vYmF", "fooba"},
                  {"Z", NULL},    {"Zg===", NULL},     {"Zg==Zg==", NULL},
                  {"Zm 9", NULL}, {"Zm\xc3\xa9", NULL}};
    for (size_t at = 0; at < sizeof cases / sizeof cases [0]; at++) {
        stint_bytes_t text = stint_bytes_of (cases [at].given);
        const char *decoded = cases [at].decoded;
        cr_assert_eq (json_read_base64 (&text), decoded != NULL, "case %zu", at);
        cr_expect (!decoded || stint_text_is (text, decoded), "case %zu", at);
    }
}
