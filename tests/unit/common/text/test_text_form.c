//  Tests of stint_text: text files of various systems
//  SPDX-License-Identifier: MPL-2.0

#include <criterion/criterion.h>
#include <string.h>

#include "common/text/stint_text.h"

static void
s_expect_form (const char *bytes, size_t size, bool last, stint_text_form_t form,
               size_t mark)
{
    size_t found = 9;
    cr_expect_eq (
        stint_text_form ((stint_bytes_t){(const uint8_t *) bytes, size}, last, &found),
        form, "%zu bytes of %s", size, bytes);
    cr_expect_eq (found, mark);
}

Test (text_form, the_first_bytes_tell_it)
{
    s_expect_form ("a\n", 2, false, STINT_TEXT_PLAIN, 0);
    s_expect_form ("\xef\xbb\xbfx", 4, false, STINT_TEXT_PLAIN, 3);
    s_expect_form ("\xff\xfe"
                   "a\0",
                   4, false, STINT_TEXT_UTF16_LITTLE, 2);
    s_expect_form ("\xfe\xff\0a", 4, false, STINT_TEXT_UTF16_BIG, 2);
    s_expect_form ("a\0b\0", 4, false, STINT_TEXT_UTF16_LITTLE, 0);
    s_expect_form ("\0a\0b", 4, false, STINT_TEXT_UTF16_BIG, 0);
    s_expect_form ("\0\0\0b", 4, false, STINT_TEXT_PLAIN, 0);
    s_expect_form ("\xff\xd8\xff\xe0\0\0", 6, false, STINT_TEXT_PLAIN, 0);
}

#define EXPECT_FORM(bytes, form) s_expect_form (bytes, sizeof (bytes) - 1, true, form, 0)

Test (text_form, line_ends_tell_utf16_in_other_scripts)
{
    EXPECT_FORM ("\x14\x04\x30\x04\n\0", STINT_TEXT_UTF16_LITTLE);
    EXPECT_FORM ("\x04\x14\x04\x30\0\r\0\n", STINT_TEXT_UTF16_BIG);
    EXPECT_FORM ("\n\x4e\x77\x6d\x87\x65\n\0", STINT_TEXT_UTF16_LITTLE);
    EXPECT_FORM ("\0\x4e\x08\x67\n\0\n\x4e\x77\x6d\n\0", STINT_TEXT_UTF16_LITTLE);
    EXPECT_FORM ("abcd\0\n", STINT_TEXT_PLAIN);
    EXPECT_FORM ("one\0two\0", STINT_TEXT_PLAIN);
    EXPECT_FORM ("abcd\0\nefg\n", STINT_TEXT_PLAIN);
    s_expect_form ("\x14\x04\x30\x04", 4, false, STINT_TEXT_UNKNOWN, 0);
}

Test (text_form, more_bytes_are_wanted_only_while_they_matter)
{
    s_expect_form ("", 0, false, STINT_TEXT_UNKNOWN, 0);
    s_expect_form ("\xef\xbb", 2, false, STINT_TEXT_UNKNOWN, 0);
    s_expect_form ("a", 1, false, STINT_TEXT_UNKNOWN, 0);
    s_expect_form ("a\0b", 3, false, STINT_TEXT_UNKNOWN, 0);
    s_expect_form ("a\0b", 3, true, STINT_TEXT_PLAIN, 0);
    s_expect_form ("", 0, true, STINT_TEXT_PLAIN, 0);
}

//  Expects the same decoded text for every position at which the input can be split into
//  two parts.

static void
s_expect_text (stint_text_form_t form, const char *bytes, size_t size, const char *text)
{
    for (size_t first = 0; first <= size; first++) {
        uint8_t out [2 * STINT_TEXT_ROOM (32)];
        stint_text_t state = {.form = form};
        const uint8_t *data = (const uint8_t *) bytes;
        size_t used = stint_text_decode (&state, (stint_bytes_t){data, first}, false, out);
        used += stint_text_decode (&state, (stint_bytes_t){data + first, size - first},
                                   true, out + used);
        cr_assert_eq (used, strlen (text));
        cr_assert (memcmp (out, text, used) == 0);
    }
}

Test (text_form, units_become_characters)
{
    s_expect_text (STINT_TEXT_UTF16_LITTLE, "a\0\xe9\0\xac\x20\x3d\xd8\x00\xde\n\0", 12,
                   "a\xc3\xa9\xe2\x82\xac\xf0\x9f\x98\x80\n");
    s_expect_text (STINT_TEXT_UTF16_BIG, "\0a\0\xe9\x20\xac\xd8\x3d\xde\x00\0\n", 12,
                   "a\xc3\xa9\xe2\x82\xac\xf0\x9f\x98\x80\n");
}

Test (text_form, what_is_broken_is_replaced)
{
    s_expect_text (STINT_TEXT_UTF16_BIG, "\xd8\x3d\0a\xde\0\0b\xd8\x3d", 10,
                   "\xef\xbf\xbd"
                   "a\xef\xbf\xbd"
                   "b\xef\xbf\xbd");
    s_expect_text (STINT_TEXT_UTF16_LITTLE, "a\0b", 3, "a\xef\xbf\xbd");
}

Test (text_form, one_decoder_tells_the_code_point_or_how_much_is_broken)
{
    static const struct {
        const char *bytes;
        size_t size;
        uint32_t code;
    } cases [] = {
        {"a", 1, 'a'},
        {"\xc3\xa9", 2, 0xe9},
        {"\xe2\x82\xac", 3, 0x20ac},
        {"\xf0\x9f\x90\xa1", 4, 0x1f421},
        {"\xc0\x80", 1, STINT_TEXT_BROKEN},          //  Overlong
        {"\xed\xa0\x80", 1, STINT_TEXT_BROKEN},      //  Half of a surrogate pair
        {"\xe2\x82 ", 2, STINT_TEXT_BROKEN},         //  Truncated
        {"\xf4\x90\x80\x80", 1, STINT_TEXT_BROKEN},  //  Above the last code point
    };
    for (size_t at = 0; at < sizeof cases / sizeof cases [0]; at++) {
        uint32_t code;
        size_t size = stint_text_take (stint_bytes_of (cases [at].bytes), &code);
        cr_expect (size == cases [at].size && code == cases [at].code, "case %zu", at);
    }
}

Test (text_form, a_text_is_cut_between_characters)
{
    static const size_t heads [] = {0, 1, 1, 3, 3, 3, 6, 6, 6, 6, 10, 10};
    static const size_t tails [] = {0, 0, 0, 0, 4, 4, 4, 7, 7, 9, 10, 10};
    stint_bytes_t text = stint_bytes_of ("aä€😀");
    for (size_t most = 0; most < sizeof heads / sizeof *heads; most++) {
        char line [16];
        stint_bytes_t tail = stint_text_tail (text, most);
        cr_expect_eq (stint_text_head (text, most).size, heads [most], "%zu bytes", most);
        cr_expect_eq (tail.size, tails [most], "%zu bytes", most);
        cr_expect_eq (tail.data + tail.size, text.data + text.size);
        stint_text_copy_line (line, most + 1, text);
        cr_expect_eq (strlen (line), heads [most], "%zu bytes", most);
    }
}
