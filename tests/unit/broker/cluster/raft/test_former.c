//  test_former: whether a store has all tasks of another one
//  SPDX-License-Identifier: MPL-2.0

#include "broker/cluster/raft/former.h"

#include <criterion/criterion.h>

//  Blocks 11 to 14 are of leader 2, 15 to 30 of leader 5, and 31 of leader 6.

static uint64_t
s_epoch (void *argument, uint64_t number)
{
    int *reads = argument;
    ++*reads;
    return number < 15 ? 2 : number < 31 ? 5 : 6;
}

static former_t
s_noted (void)
{
    int reads = 0;
    former_t former;
    former_note (&former, 9, 11, 31, s_epoch, &reads);
    cr_assert_lt (reads, 20, "not every block is read");
    return former;
}

Test (former, covers_stores_of_the_same_leaders_that_end_earlier)
{
    former_t former = s_noted ();
    const struct {
        former_run_t newest;
        bool covered;
    } stores [] = {{{6, 31}, true},  {{6, 32}, false}, {{5, 30}, true}, {{5, 31}, false},
                   {{5, 20}, true},  {{2, 14}, true},  {{2, 3}, true},  {{2, 15}, false},
                   {{4, 15}, false}, {{1, 5}, false},  {{0, 0}, false}};
    for (size_t index = 0; index < sizeof stores / sizeof stores [0]; index++)
        cr_assert_eq (former_covers (&former, 9, &stores [index].newest),
                      stores [index].covered, "store %zu", index);
    cr_assert_not (former_covers (&former, 8, &stores [0].newest), "another cluster");
    former = (former_t){.cluster = 0};
    cr_assert_not (former_covers (&former, 0, &stores [0].newest), "it has left none");
}

Test (former, comes_back_as_it_was_written)
{
    former_t former = s_noted (), read;
    stint_writer_t out = {NULL, 0, 0};
    former.next_id = 77;
    former_write (&former, &out);
    stint_reader_t reader = stint_reader_of (stint_writer_bytes (&out));
    former_read (&read, &reader);
    cr_assert_eq (read.cluster, 9);
    cr_assert_eq (read.next_id, 77);
    for (int index = 0; index < FORMER_RUNS; index++) {
        cr_assert_eq (read.runs [index].epoch, former.runs [index].epoch);
        cr_assert_eq (read.runs [index].number, former.runs [index].number);
    }
    stint_writer_clear (&out);
}
