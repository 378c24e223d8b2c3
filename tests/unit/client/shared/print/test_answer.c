//  Tests of answer: finding values in the broker's answers
//  SPDX-License-Identifier: MPL-2.0

#include <criterion/criterion.h>

#include "client/shared/print/answer.h"
#include "common/proto/stint_wire.h"

static stint_writer_t s_writer;

static stint_bytes_t
s_answer (void)
{
    stint_write_map (&s_writer, 6);
    stint_write_text (&s_writer, "version");
    stint_write_text (&s_writer, "0.1.0");
    stint_write_text (&s_writer, "epoch");
    stint_write_number (&s_writer, UINT64_MAX);
    stint_write_text (&s_writer, "minus");
    stint_write_signed (&s_writer, -4);
    stint_write_number (&s_writer, 7);
    stint_write_nil (&s_writer);
    stint_write_text (&s_writer, "groups");
    stint_write_array (&s_writer, 2);
    for (uint64_t at = 1; at <= 2; at++) {
        stint_write_map (&s_writer, 1);
        stint_write_text (&s_writer, "ready");
        stint_write_number (&s_writer, at * 10);
    }
    stint_write_text (&s_writer, "last");
    stint_write_number (&s_writer, 2);
    return stint_writer_bytes (&s_writer);
}

static void
s_end (void)
{
    stint_writer_clear (&s_writer);
}

TestSuite (answer, .fini = s_end);

Test (answer, values_are_found_by_name)
{
    stint_bytes_t map = s_answer ();
    char text [16];
    cr_expect_str_eq (answer_text (map, "version", text, sizeof text), "0.1.0");
    cr_expect_str_eq (answer_text (map, "version", text, 4), "0.1");
    cr_expect_eq (answer_number (map, "epoch"), UINT64_MAX);
    cr_expect (answer_has_number (map, "epoch"));
}

Test (answer, what_is_not_there_or_of_another_type_is_nothing)
{
    stint_bytes_t map = s_answer ();
    char text [16];
    cr_expect_str_eq (answer_text (map, "epoch", text, sizeof text), "");
    cr_expect_str_eq (answer_text (map, "nothing", text, sizeof text), "");
    cr_expect_eq (answer_number (map, "version"), 0);
    cr_expect_not (answer_has_number (map, "version"));
    cr_expect_not (answer_has_number (map, "minus"));
    cr_expect_eq (answer_count (map, "version"), 0);
    cr_expect_eq (answer_elements (map, "version").size, 0);
    cr_expect_eq (answer_number ((stint_bytes_t){NULL, 0}, "epoch"), 0);
    cr_expect_eq (answer_value (answer_value (map, "epoch"), "x").size, 0);
}

Test (answer, a_list_is_taken_element_by_element)
{
    stint_bytes_t map = s_answer ();
    stint_bytes_t groups = answer_elements (map, "groups");
    cr_expect_eq (answer_count (map, "groups"), 2);
    cr_expect_eq (answer_number (answer_take (&groups), "ready"), 10);
    cr_expect_eq (answer_number (answer_take (&groups), "ready"), 20);
    cr_expect_eq (answer_take (&groups).size, 0, "what follows the list is no element");
}

Test (answer, a_map_in_a_list_is_found_by_a_text)
{
    stint_write_map (&s_writer, 1);
    stint_write_text (&s_writer, "members");
    stint_write_array (&s_writer, 3);
    for (uint64_t at = 1; at <= 3; at++) {
        stint_write_map (&s_writer, 2);
        stint_write_text (&s_writer, "role");
        stint_write_text (&s_writer, at == 1 ? "leader" : "standby");
        stint_write_text (&s_writer, "place");
        stint_write_number (&s_writer, at);
    }
    stint_bytes_t map = stint_writer_bytes (&s_writer);
    stint_bytes_t found = answer_find (map, "members", "role", "standby");
    cr_expect_eq (answer_number (found, "place"), 2);
    cr_expect_eq (answer_find (map, "members", "role", "stand").size, 0);
    cr_expect_eq (answer_find (map, "brokers", "role", "standby").size, 0);
}

//  Returns whether a message with these bytes as the answer of a broker is accepted.

static bool
s_is_accepted (const char *packed)
{
    stint_message_t message;
    stint_writer_t writer = {NULL, 0, 0};
    stint_wire_begin (&writer, STP_STATE);
    stint_wire_number (&writer, 'r', 1);
    stint_wire_field (&writer, 'f');
    stint_write_raw (&writer, stint_bytes_of (packed));
    stint_bytes_t frame = stint_writer_bytes (&writer);
    bool accepted = stint_wire_decode (&message, &frame, 1) == STINT_WIRE_OK;
    cr_expect (!accepted || stint_pack_valid (message.fields, 1 << 20));
    stint_writer_clear (&writer);
    return accepted;
}

//  So whoever has an answer need not check it again.

Test (answer, a_message_whose_map_is_damaged_is_refused)
{
    static const char *const damaged [] = {
        "\x81\xa1x",             //  A name without a value
        "\x82\xa1x\x01",         //  Fewer entries than announced
        "\x81\xa1x\x01\x01",     //  Something behind the map
        "\x81\xa1x\xa9y",        //  A text that is longer than the answer
        "\x81\xa1x\xc1",         //  A value of no type
        "\xdf\xff\xff\xff\xff",  //  Four thousand million entries
        "\x91\x01",              //  A list
        "\x81\x01\x91\x91\x91\x91\x91\x91\x91\x90",  //  Lists in lists in lists
    };
    cr_assert (s_is_accepted ("\x81\xa1x\x01"));
    for (size_t at = 0; at < sizeof damaged / sizeof damaged [0]; at++)
        cr_expect_not (s_is_accepted (damaged [at]), "number %zu", at);
}

Test (answer, the_elements_of_a_list_come_one_by_one)
{
    stint_bytes_t map = s_answer ();
    stint_bytes_t groups = answer_elements (map, "groups");
    uint64_t sum = 0;
    for (stint_bytes_t group; answer_next (&groups, &group);)
        sum = sum * 100 + answer_number (group, "ready");
    cr_expect_eq (sum, 1020);
    cr_expect_eq (answer_number (answer_first (map, "groups"), "ready"), 10);
    cr_expect_eq (answer_first (map, "version").size, 0);
    cr_expect_eq (answer_first (map, "nothing").size, 0);
}
