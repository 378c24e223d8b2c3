//  test_piece: the text that names a part of a file
//  SPDX-License-Identifier: MPL-2.0

#include "common/proto/stint_piece.h"

#include <criterion/criterion.h>
#include <string.h>

static stint_bytes_t
s_bytes (const char *text)
{
    return (stint_bytes_t){(const uint8_t *) text, strlen (text)};
}

Test (piece, a_valid_text_is_written_again_as_it_was)
{
    static const char *const texts [] = {
        "0+67108864 lines /data/access.log",
        "67108864+* lines,header /data/with blanks + plus.log",
        "0+1 end=00 https://example.org/a%20b?c=d",
        "5+9223372036854775807 end=0d0a,header s3://bucket/key",
        "1+2 rows,header webhdfs://name:9870/user/x.csv",
        "0+* bytes /a",
        "0+* end=000102030405060708090a0b0c0d0e0f,header /a",
        "1+2@c1b2a30.64a3b0f1d2c3a.2f1.64a3b2e4f5061 lines /a@b",
        "0+*@0.1.0.0 rows,header s3://bucket/key",
    };
    for (size_t at = 0; at < sizeof texts / sizeof *texts; at++) {
        char again [STINT_PIECE_TEXT_SIZE];
        stint_piece_t piece;
        const char *fault = stint_piece_read (s_bytes (texts [at]), &piece);
        cr_assert_null (fault, "%s: %s", texts [at], fault);
        cr_assert_str_eq (stint_piece_write (&piece, again), texts [at]);
    }
}

Test (piece, the_longest_location_fits)
{
    char text [STINT_PIECE_TEXT_SIZE + 2] = "9223372036854775807+9223372036854775807"
                                            "@ffffffffffffffff.ffffffffffffffff."
                                            "ffffffffffffffff."
                                            "ffffffffffffffff "
                                            "end=000102030405060708090a0b0c0d0e0f,header /";
    char again [STINT_PIECE_TEXT_SIZE];
    stint_piece_t piece;
    size_t begin = strlen (text) - 1;
    memset (text + begin + 1, 'x', STINT_PIECE_LOCATION_MAX - 1);
    cr_assert_null (stint_piece_read (s_bytes (text), &piece));
    cr_assert_str_eq (stint_piece_write (&piece, again), text);
    text [begin + STINT_PIECE_LOCATION_MAX] = 'x';
    cr_assert_not_null (stint_piece_read (s_bytes (text), &piece));
}

Test (piece, an_invalid_text_is_refused)
{
    static const char *const texts [] = {
        "",
        "0",
        "0+5",
        "0+5 lines",
        "0+5 lines ",
        "0+5 lines data.log",
        "0+5 lines ://x",
        "0+5 lines /a\nb",
        "0+0 lines /a",
        "-1+5 lines /a",
        "01+5 lines /a",
        "0+9223372036854775808 lines /a",
        "0+99999999999999999999 lines /a",
        "0+5 words /a",
        "0+5 end= /a",
        "0+5 end=0 /a",
        "0+5 end=0G /a",
        "0+5 end=000102030405060708090a0b0c0d0e0f10 /a",
        "0+5 bytes,header /a",
        "0+5 ,header /a",
        "0+5@ lines /a",
        "0+5@1.2.3 lines /a",
        "0+5@1.0.3.4 lines /a",
        "0+5@1.02.3.4 lines /a",
        "0+5@1.2.3.4.5 lines /a",
        "0+5@1.2.3.G lines /a",
        "0+5@11111111111111111.2.3.4 lines /a",
    };
    for (size_t at = 0; at < sizeof texts / sizeof *texts; at++) {
        stint_piece_t piece;
        cr_assert_not_null (stint_piece_read (s_bytes (texts [at]), &piece), "%s",
                            texts [at]);
    }
}

Test (piece, a_file_that_has_grown_is_the_same_and_a_replaced_one_is_not)
{
    static const struct {
        stint_piece_version_t now;
        bool same;
    } cases [] = {
        {{100, 7000001, 5, 0, 9000001}, true},   //  Nothing has changed
        {{100, 7000001, 6, 0, 9000001}, true},   //  A copy with the same time
        {{100, 7000000, 5, 0, 9000001}, true},   //  Without parts of seconds
        {{100, 7000002, 6, 0, 8000001}, true},   //  A copy that was there before
        {{100, 7000002, 5, 0, 9000001}, false},  //  Written again
        {{100, 1000002, 6, 0, 9000001}, false},  //  Replaced by an older file
        {{120, 9000001, 5, 0, 9000001}, true},   //  Grown
        {{120, 9000001, 6, 0, 9000001}, false},  //  Replaced by a larger one
        {{90, 7000001, 5, 0, 8000001}, false},   //  Cut
        {{0, 0, 0, 0, 0}, true},                 //  Unknown
    };
    static const stint_piece_version_t old = {100, 7000001, 5, 8500001, 0};
    for (size_t at = 0; at < sizeof cases / sizeof *cases; at++)
        cr_assert_eq (stint_piece_is_same (&old, &cases [at].now), cases [at].same, "%zu",
                      at);
    //  Servers do not say that a file has only grown
    cr_assert_not (
        stint_piece_is_same (&(stint_piece_version_t){.size = 100, .change = 7},
                             &(stint_piece_version_t){.size = 120, .change = 9}));
}
