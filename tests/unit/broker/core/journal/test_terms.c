//  test_terms: every option of tasks, in messages and in the journal
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/journal/terms.h"
#include "broker/core/journal/word.h"

#include <criterion/criterion.h>
#include <string.h>

static uint8_t s_letters [256];  //  Text for the longest values

//  Sets each option to its largest value.

#define SET_NUMBER(name, bit, unit, flag, value, least, most, largest, ...)                \
    terms.name = (uint64_t) largest;
#define SET_TEXT(name, bit, unit, flag, value, least, most, largest, ...)                  \
    terms.name = (stint_bytes_t){s_letters, largest};

static terms_t
s_largest (void)
{
    terms_t terms = {.after = false};
    memset (s_letters, 'x', sizeof s_letters);
    TERMS_ROWS (SET_NUMBER, SET_TEXT, SET_NUMBER)
    return terms;
}

#define SAME_NUMBER(name, ...) cr_expect_eq (read.name, terms.name, #name);
#define SAME_TEXT(name, ...)                                                               \
    cr_expect_eq (read.name.size, terms.name.size, #name);                                 \
    cr_expect_arr_eq (read.name.data, s_letters, read.name.size, #name);

Test (terms, each_option_survives_the_journal)
{
    terms_t read;
    const terms_t terms = s_largest ();
    stint_writer_t out = {NULL, 0, 0};
    terms_pack (&terms, &out);
    cr_assert_leq (out.size, terms_size (&terms));
    stint_reader_t reader = stint_reader_of (stint_writer_bytes (&out));
    terms_unpack (&read, &reader);
    cr_assert (!reader.bad && reader.at == reader.end);
    TERMS_ROWS (SAME_NUMBER, SAME_TEXT, SAME_NUMBER)
    stint_writer_clear (&out);
}

#define ONE(...) +1
#define WRITE_NUMBER(name, ...)                                                            \
    stint_write_text (&out, #name);                                                        \
    stint_write_number (&out, terms.name);
#define WRITE_TEXT(name, ...)                                                              \
    stint_write_text (&out, #name);                                                        \
    stint_write_string (&out, terms.name);
#define WRITE_CHOICE(name, bit, words, ...)                                                \
    stint_write_text (&out, #name);                                                        \
    stint_write_string (&out, word_at (words, terms.name));

Test (terms, each_option_is_read_from_a_push)
{
    terms_t read = {.after = false};
    const terms_t terms = s_largest ();
    stint_writer_t out = {NULL, 0, 0};
    stint_write_map (&out, 0 STINT_TASK_OPTIONS (ONE, ONE, ONE));
    STINT_TASK_OPTIONS (WRITE_NUMBER, WRITE_TEXT, WRITE_CHOICE)
    cr_assert_null (terms_read (&read, stint_writer_bytes (&out)));
    STINT_TASK_OPTIONS (SAME_NUMBER, SAME_TEXT, SAME_NUMBER)
    stint_writer_clear (&out);
}

Test (terms, a_word_is_found_at_its_place_in_a_list)
{
    static const char list [] = "first|replace|refuse";
    cr_expect_eq (word_place (stint_bytes_of ("first"), list), 0);
    cr_expect_eq (word_place (stint_bytes_of ("refuse"), list), 2);
    cr_expect_eq (word_place (stint_bytes_of (""), list), 0);
    cr_expect_eq (word_place (stint_bytes_of ("ref"), list), 3);
    cr_expect_eq (word_place (stint_bytes_of ("first|replace"), list), 3);
    cr_expect_eq (word_at (list, 1).size, strlen ("replace"));
    cr_expect_eq (word_at (list, 3).size, 0);
}
