//  test_need: parsing and comparing needs and offers
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/state/offers.h"

#include <criterion/criterion.h>
#include <string.h>

static stint_need_t
s_read (const char *text)
{
    stint_need_t need;
    cr_assert_null (stint_need_read (&need, stint_bytes_of (text), 7), "%s", text);
    return need;
}

//  Returns how many tasks that need the given resources can run at the same time at a
//  worker with the given offers.

static uint64_t
s_room (const char *offered, const char *needed)
{
    offers_t offers = {.all = s_read (offered)};
    stint_need_t need = s_read (needed);
    return offers_room (&offers, &need, false);
}

Test (need, words_are_labels_and_amounts)
{
    stint_need_t need = s_read ("  gpu=2   zone=eu-1 ssd  mem=0 ");
    cr_assert_eq (need.count, 3);
    cr_assert_eq (need.words [0].amount, 2);
    cr_assert_eq (need.words [0].label, 0);
    cr_assert_neq (need.words [1].label, 0);
    cr_assert_eq (need.words [1].from, 10);
    cr_assert_eq (need.words [1].size, 9);
    cr_assert_eq (need.words [2].label, 0);
    cr_assert_eq (need.words [2].amount, 0);
    cr_assert_eq (s_read ("").count, 0);
    cr_assert_eq (s_read ("mem=999999999999").words [0].amount, STINT_NEED_AMOUNT_MAX);
}

Test (need, what_is_no_word_is_told)
{
    static const char *const bad [] = {
        "=",    "=1",   "gpu=",  "gpu==1",   "gpu=1.5", "gpu=-1", "mem=1000000000000",
        "a,b",  "a=b,", "a a=1", "-x",       "a=-",     "a\tb",   "mem=4G",
        "a\nb", "\x7f", "\xff",  "a=1 b a=2"};
    stint_need_t need;
    for (size_t index = 0; index < sizeof bad / sizeof *bad; index++)
        cr_assert (stint_need_read (&need, stint_bytes_of (bad [index]), 0), "%s",
                   bad [index]);
}

Test (need, labels_have_to_be_the_same_and_amounts_to_be_enough)
{
    cr_assert_eq (s_room ("gpu=7 ssd", "gpu=2"), 3);
    cr_assert_eq (s_room ("gpu=7 mem=4", "mem=2 gpu=2"), 2);
    cr_assert_eq (s_room ("gpu=1", "gpu=2"), 0);
    cr_assert_eq (s_room ("zone=eu", "zone=eu"), UINT64_MAX);
    cr_assert_eq (s_room ("zone=eu", "zone=asia"), 0);
    cr_assert_eq (s_room ("zone=eu gpu=2", "gpu zone"), UINT64_MAX);
    cr_assert_eq (s_room ("zone", "zone=eu"), 0);
    cr_assert_eq (s_room ("gpu=fast", "gpu=1"), 0);
    cr_assert_eq (s_room ("gpu=1", "gpu=fast"), 0);
    cr_assert_eq (s_room ("", "gpu"), 0);
}

Test (need, what_tasks_take_is_not_there_for_others)
{
    offers_t offers = {.all = s_read ("zone=eu gpu=3")};
    stint_need_t need = s_read ("gpu=2 zone=eu");
    offers_count (&offers, &need, true);
    cr_assert_eq (offers_room (&offers, &need, false), 0);
    cr_assert_eq (offers_room (&offers, &need, true), 1);
    offers_count (&offers, &need, true);
    cr_assert_eq (offers_room (&offers, &need, false), 0);
    offers_count (&offers, &need, false);
    offers_count (&offers, &need, false);
    cr_assert_eq (offers_room (&offers, &need, false), 1);
}
