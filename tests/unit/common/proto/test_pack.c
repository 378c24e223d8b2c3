//  test_pack: the msgpack reader and writer, compared with msgpack-c, and malicious data
//  SPDX-License-Identifier: MPL-2.0

#include "common/proto/stint_pack.h"
#include "tests/support/check.h"

#include <criterion/criterion.h>
#include <msgpack.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ITEMS 100000

static stint_bytes_t
s_octets (const char *octets, size_t size)
{
    return (stint_bytes_t){(const uint8_t *) octets, size};
}

#define BYTES(literal) s_octets (literal, sizeof literal - 1)

static uint64_t
s_chance (uint64_t *state)
{
    *state = *state * 6364136223846793005u + 1442695040888963407u;
    return *state >> 33;
}

Test (pack, numbers_come_back_whatever_their_size)
{
    static const uint64_t numbers [] = {0,          1,          127,       128,
                                        255,        256,        65535,     65536,
                                        UINT32_MAX, 1ull << 32, INT64_MAX, UINT64_MAX};
    stint_writer_t writer = {NULL, 0, 0};
    for (size_t index = 0; index < sizeof numbers / sizeof numbers [0]; index++)
        stint_write_number (&writer, numbers [index]);
    stint_reader_t reader = stint_reader_of (stint_writer_bytes (&writer));
    for (size_t index = 0; index < sizeof numbers / sizeof numbers [0]; index++) {
        cr_assert_eq (stint_read_type (&reader), STINT_TYPE_NUMBER);
        cr_assert_eq (stint_read_number (&reader), numbers [index]);
    }
    cr_assert (!reader.bad);
    cr_assert_eq (stint_read_type (&reader), STINT_TYPE_NONE);
    stint_writer_clear (&writer);
}

Test (pack, signed_numbers_come_back_whatever_their_size)
{
    static const int64_t numbers [] = {
        0,         -1,        -32,           -33,       -128,
        -129,      INT16_MIN, INT16_MIN - 1, INT32_MIN, INT32_MIN - 1ll,
        INT64_MIN, INT64_MAX};
    stint_writer_t writer = {NULL, 0, 0};
    for (size_t index = 0; index < sizeof numbers / sizeof numbers [0]; index++)
        stint_write_signed (&writer, numbers [index]);
    stint_reader_t reader = stint_reader_of (stint_writer_bytes (&writer));
    for (size_t index = 0; index < sizeof numbers / sizeof numbers [0]; index++)
        cr_assert_eq (stint_read_signed (&reader), numbers [index]);
    cr_assert (!reader.bad);
    stint_writer_clear (&writer);
}

Test (pack, a_number_out_of_range_is_bad_and_zero)
{
    stint_reader_t reader = stint_reader_of (BYTES ("\xff\x07"));
    cr_assert_eq (stint_read_number (&reader), 0);
    cr_assert (reader.bad);
    cr_assert_eq (stint_read_number (&reader), 7);
    reader = stint_reader_of (BYTES ("\xcf\xff\xff\xff\xff\xff\xff\xff\xff"));
    cr_assert_eq (stint_read_signed (&reader), 0);
    cr_assert (reader.bad);
}

Test (pack, everything_else_comes_back_too)
{
    stint_writer_t writer = {NULL, 0, 0};
    stint_write_map (&writer, 3);
    stint_write_text (&writer, "answer");
    stint_write_boolean (&writer, true);
    stint_write_text (&writer, "");
    stint_write_nil (&writer);
    stint_write_bytes (&writer, BYTES ("\0\1\2"));
    size_t list = stint_write_array_open (&writer);
    stint_write_boolean (&writer, false);
    stint_write_bytes (&writer, (stint_bytes_t){NULL, 0});
    stint_write_array_close (&writer, list, 2);
    cr_assert (stint_pack_valid (stint_writer_bytes (&writer), 9));
    cr_assert (!stint_pack_valid (stint_writer_bytes (&writer), 8));

    stint_reader_t reader = stint_reader_of (stint_writer_bytes (&writer));
    cr_assert_eq (stint_read_map (&reader), 3);
    cr_assert_eq (stint_read_bytes (&reader).size, 6);
    cr_assert (stint_read_boolean (&reader));
    cr_assert_eq (stint_read_bytes (&reader).size, 0);
    cr_assert_eq (stint_read_type (&reader), STINT_TYPE_NIL);
    cr_assert_eq (stint_read_skip (&reader).size, 1);
    stint_bytes_t bytes = stint_read_bytes (&reader);
    cr_assert_eq (bytes.size, 3);
    cr_assert_eq (memcmp (bytes.data, "\0\1\2", 3), 0);
    cr_assert_eq (stint_read_array (&reader), 2);
    cr_assert (!stint_read_boolean (&reader));
    cr_assert_eq (stint_read_bytes (&reader).size, 0);
    cr_assert (!reader.bad);
    stint_writer_clear (&writer);
}

Test (pack, long_bytes_and_lists_come_back)
{
    static const size_t sizes [] = {31, 32, 255, 256, 65535, 65536, 300000};
    uint8_t *data = calloc (1, 300000);
    stint_writer_t writer = {NULL, 0, 0};
    for (size_t index = 0; index < sizeof sizes / sizeof sizes [0]; index++) {
        writer.size = 0;
        stint_write_array (&writer, 2);
        stint_write_bytes (&writer, (stint_bytes_t){data, sizes [index]});
        stint_write_string (&writer, (stint_bytes_t){data, sizes [index]});
        cr_assert (stint_pack_valid (stint_writer_bytes (&writer), 3));
        stint_reader_t reader = stint_reader_of (stint_writer_bytes (&writer));
        cr_assert_eq (stint_read_array (&reader), 2);
        cr_assert_eq (stint_read_type (&reader), STINT_TYPE_BYTES);
        cr_assert_eq (stint_read_bytes (&reader).size, sizes [index]);
        cr_assert_eq (stint_read_type (&reader), STINT_TYPE_TEXT);
        cr_assert_eq (stint_read_bytes (&reader).size, sizes [index]);
        cr_assert (!reader.bad);
    }
    stint_writer_clear (&writer);
    free (data);
}

//  Writes pairs whose values are nested, so that their contents must not be counted.

static void
s_write_pairs (stint_writer_t *writer, uint32_t count)
{
    for (uint32_t index = 0; index < count; index++) {
        stint_write_number (writer, index);
        stint_write_array (writer, 1);
        stint_write_text (writer, "value");
    }
}

Test (pack, a_map_that_the_writer_counts_has_the_shortest_header)
{
    static const uint32_t counts [] = {0, 1, 15, 16, 65535, 65536};
    for (size_t index = 0; index < sizeof counts / sizeof counts [0]; index++) {
        stint_writer_t expected = {NULL, 0, 0};
        stint_write_map (&expected, 1);
        stint_write_text (&expected, "inner");
        stint_write_map (&expected, counts [index]);
        s_write_pairs (&expected, counts [index]);

        stint_writer_t writer = {NULL, 0, 0};
        size_t outer = stint_write_map_open (&writer);
        stint_write_text (&writer, "inner");
        size_t inner = stint_write_map_open (&writer);
        s_write_pairs (&writer, counts [index]);
        stint_write_map_close (&writer, inner);
        stint_write_map_close (&writer, outer);

        cr_assert_eq (writer.size, expected.size);
        cr_assert_arr_eq (writer.data, expected.data, expected.size);
        stint_writer_clear (&writer);
        stint_writer_clear (&expected);
    }
}

Test (pack, a_value_of_another_type_is_passed_over_and_bad)
{
    stint_reader_t reader = stint_reader_of (BYTES ("\x93\x92\x01\xa1x\x02\x03"));
    cr_assert_eq (stint_read_array (&reader), 3);
    cr_assert_eq (stint_read_number (&reader), 0);  //  Not a number, but an array of two
    cr_assert (reader.bad);
    cr_assert_eq (stint_read_number (&reader), 2);
    cr_assert_eq (stint_read_bytes (&reader).size, 0);
    cr_assert_eq (stint_read_number (&reader), 0);  //  End of the data
    cr_assert_eq (stint_read_map (&reader), 0);
    cr_assert (!stint_read_boolean (&reader));
    cr_assert_eq (stint_read_skip (&reader).size, 0);
}

Test (pack, nothing_is_not_a_value)
{
    cr_assert (!stint_pack_valid ((stint_bytes_t){NULL, 0}, ITEMS));
    cr_assert (!stint_pack_valid (BYTES ("\xc1"), ITEMS));
    cr_assert (!stint_pack_valid (BYTES ("\xc0\xc0"), ITEMS));
    cr_assert (stint_pack_valid (BYTES ("\xc0"), ITEMS));
    cr_assert (!stint_pack_valid (BYTES ("\xc0"), 0));
}

Test (pack, containers_nest_eight_deep_and_no_deeper)
{
    cr_assert (stint_pack_valid (BYTES ("\x91\x91\x91\x91\x91\x91\x91\x90"), ITEMS));
    cr_assert (!stint_pack_valid (BYTES ("\x91\x91\x91\x91\x91\x91\x91\x91\x90"), ITEMS));
    cr_assert (!stint_pack_valid (BYTES ("\x91\x91\x91\x91\x91\x91\x91\x91\x80"), ITEMS));
    cr_assert (stint_pack_valid (BYTES ("\x91\x91\x91\x91\x91\x91\x91\x91\xc0"), ITEMS));
}

Test (pack, bombs_are_refused)
{
    //  Few bytes that announce many elements; for nested ones msgpack-c would allocate 496
    //  GiB
    cr_assert (!stint_pack_valid (BYTES ("\xdd\xff\xff\xff\xff"), ITEMS));
    cr_assert (!stint_pack_valid (BYTES ("\xdf\xff\xff\xff\xff"), ITEMS));
    cr_assert (!stint_pack_valid (BYTES ("\xdf\x80\x00\x00\x00\x01\x01"), ITEMS));
    cr_assert (!stint_pack_valid (BYTES ("\xc6\xff\xff\xff\xff"), ITEMS));
    cr_assert (!stint_pack_valid (BYTES ("\xdb\xff\xff\xff\xffx"), ITEMS));
    cr_assert (!stint_pack_valid (BYTES ("\xc9\xff\xff\xff\xff\x01"), ITEMS));
    uint8_t bomb [155];
    for (size_t index = 0; index < sizeof bomb; index += 5)
        memcpy (bomb + index, "\xdd\x0f\xff\xff\xff", 5);
    cr_assert (!stint_pack_valid ((stint_bytes_t){bomb, sizeof bomb}, ITEMS));
    memset (bomb, 0x91, sizeof bomb);
    cr_assert (!stint_pack_valid ((stint_bytes_t){bomb, sizeof bomb}, ITEMS));
}

Test (pack, every_form_that_is_cut_is_refused)
{
    static const uint8_t value [20] = {0};
    for (unsigned octet = 0; octet < 256; octet++) {
        uint8_t whole [20];
        memcpy (whole, value, sizeof whole);
        whole [0] = (uint8_t) octet;
        size_t size = 1;
        while (size < sizeof whole
               && !stint_pack_valid ((stint_bytes_t){whole, size}, ITEMS))
            size++;
        for (size_t cut = 0; cut < size; cut++)
            cr_assert (!stint_pack_valid ((stint_bytes_t){whole, cut}, ITEMS));
        stint_reader_t reader = stint_reader_of ((stint_bytes_t){whole, size});
        cr_assert_leq (stint_read_skip (&reader).size, size);
    }
}

//  Appends a random value of limited depth, which is often invalid.

static void
s_write_random (stint_writer_t *writer, uint64_t *state, unsigned depth)
{
    static const uint8_t forms [] = {0xc0, 0xc2, 0xc3, 0xc4, 0xc5, 0xc7, 0xca,
                                     0xcb, 0xcc, 0xcd, 0xce, 0xcf, 0xd0, 0xd1,
                                     0xd2, 0xd3, 0xd4, 0xd8, 0xd9, 0xda};
    uint64_t choice = s_chance (state) % 16;
    uint32_t count = (uint32_t) (s_chance (state) % 4);
    if (choice < 4 && depth < STINT_PACK_DEPTH) {
        if (choice < 2)
            stint_write_array (writer, count);
        else
            stint_write_map (writer, count);
        for (uint32_t index = 0; index < (choice < 2 ? count : count * 2); index++)
            s_write_random (writer, state, depth + 1);
        return;
    }
    uint8_t octets [24];
    for (size_t index = 0; index < sizeof octets; index++)
        octets [index] =
            (uint8_t) (s_chance (state) % 8 ? s_chance (state) % 4 : s_chance (state));
    if (choice < 10)
        octets [0] = forms [s_chance (state) % sizeof forms];
    size_t size = 1;
    while (size < sizeof octets && !stint_pack_valid ((stint_bytes_t){octets, size}, 1))
        size++;
    stint_write_raw (writer, (stint_bytes_t){octets, size});
}

//  Returns how deeply the arrays and maps of a msgpack value are nested.

static unsigned
s_depth (const msgpack_object *value)
{
    unsigned deepest = 0;
    if (value->type == MSGPACK_OBJECT_ARRAY) {
        for (uint32_t index = 0; index < value->via.array.size; index++) {
            unsigned depth = s_depth (&value->via.array.ptr [index]);
            deepest = depth > deepest ? depth : deepest;
        }
        return deepest + 1;
    }
    if (value->type != MSGPACK_OBJECT_MAP)
        return 0;
    for (uint32_t index = 0; index < value->via.map.size; index++) {
        unsigned key = s_depth (&value->via.map.ptr [index].key);
        unsigned depth = s_depth (&value->via.map.ptr [index].val);
        deepest = key > deepest ? key : deepest;
        deepest = depth > deepest ? depth : deepest;
    }
    return deepest + 1;
}

static bool
s_reads_bytes (stint_reader_t *reader, const char *data, size_t size)
{
    stint_bytes_t bytes = stint_read_bytes (reader);
    return bytes.size == size && (size == 0 || memcmp (bytes.data, data, size) == 0);
}

//  Reads the next value. Returns true if it has the type and contents that msgpack-c found.

static bool
s_reads_as (stint_reader_t *reader, const msgpack_object *value)
{
    const msgpack_object_union *via = &value->via;
    stint_type_t type = stint_read_type (reader);
    bool same = false;
    switch (value->type) {
        case MSGPACK_OBJECT_NIL:
            return type == STINT_TYPE_NIL && stint_read_skip (reader).size == 1;
        case MSGPACK_OBJECT_BOOLEAN:
            return stint_read_boolean (reader) == via->boolean;
        case MSGPACK_OBJECT_POSITIVE_INTEGER:
            return stint_read_number (reader) == via->u64;
        case MSGPACK_OBJECT_NEGATIVE_INTEGER:
            return stint_read_signed (reader) == via->i64;
        case MSGPACK_OBJECT_FLOAT32:
        case MSGPACK_OBJECT_FLOAT64:
            return type == STINT_TYPE_REAL && stint_read_skip (reader).size > 0;
        case MSGPACK_OBJECT_EXT:
            return type == STINT_TYPE_EXTENSION && stint_read_skip (reader).size > 0;
        case MSGPACK_OBJECT_STR:
            return type == STINT_TYPE_TEXT
                   && s_reads_bytes (reader, via->str.ptr, via->str.size);
        case MSGPACK_OBJECT_BIN:
            return type == STINT_TYPE_BYTES
                   && s_reads_bytes (reader, via->bin.ptr, via->bin.size);
        case MSGPACK_OBJECT_ARRAY:
            same = stint_read_array (reader) == via->array.size;
            for (uint32_t index = 0; same && index < via->array.size; index++)
                same = s_reads_as (reader, &via->array.ptr [index]);
            break;
        case MSGPACK_OBJECT_MAP:
            same = stint_read_map (reader) == via->map.size;
            for (uint32_t index = 0; same && index < via->map.size; index++)
                same = s_reads_as (reader, &via->map.ptr [index].key)
                       && s_reads_as (reader, &via->map.ptr [index].val);
            break;
    }
    return same;
}

//  Returns true if msgpack-c reads the bytes as exactly one value. msgpack-c accepts more
//  deeply nested values than stint, so this function also checks the depth. Fails the
//  test if our reader finds other contents in a valid value.

static bool
s_msgpack_valid (stint_bytes_t bytes)
{
    msgpack_unpacked result;
    msgpack_unpacked_init (&result);
    size_t offset = 0;
    msgpack_unpack_return status =
        msgpack_unpack_next (&result, (const char *) bytes.data, bytes.size, &offset);
    bool valid = (status == MSGPACK_UNPACK_SUCCESS || status == MSGPACK_UNPACK_EXTRA_BYTES)
                 && offset == bytes.size && s_depth (&result.data) <= STINT_PACK_DEPTH;
    stint_reader_t reader = stint_reader_of (bytes);
    cr_assert (
        !valid
        || (s_reads_as (&reader, &result.data) && !reader.bad && reader.at == reader.end));
    msgpack_unpacked_destroy (&result);
    return valid;
}

Test (pack, agrees_with_msgpack_c_on_random_bytes)
{
    uint64_t seed = check_seed ();
    stint_writer_t writer = {NULL, 0, 0};
    unsigned valid = 0;
    for (int round = 0; round < 200000; round++) {
        writer.size = 0;
        s_write_random (&writer, &seed, 0);
        if (s_chance (&seed) % 3 == 0)
            writer.data [s_chance (&seed) % writer.size] = (uint8_t) s_chance (&seed);
        if (s_chance (&seed) % 4 == 0)
            writer.size -= s_chance (&seed) % writer.size;
        stint_bytes_t bytes = stint_writer_bytes (&writer);
        bool ours = stint_pack_valid (bytes, ITEMS);

        //  An invalid length could make msgpack-c allocate gigabytes, so values that we
        //  refuse are passed to it only if they are small
        if (!ours && memchr (bytes.data, 0xdd, bytes.size))
            continue;
        if (!ours && memchr (bytes.data, 0xdf, bytes.size))
            continue;
        cr_assert_eq (ours, s_msgpack_valid (bytes), "round %d, %zu bytes", round,
                      bytes.size);
        valid += ours;
        stint_reader_t reader = stint_reader_of (bytes);
        size_t taken = stint_read_skip (&reader).size;
        cr_assert (!ours || (taken == bytes.size && !reader.bad));
        cr_assert_leq (taken, bytes.size);
    }
    cr_assert_gt (valid, 50000);
    stint_writer_clear (&writer);
}
