//  Tests of the plan of a mapreduce
//  SPDX-License-Identifier: MPL-2.0

#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/reduce/reduce_plan.h"
#include "worker/data/shuffle/shuffle_store.h"

#define MEBIBYTE ((uint64_t) 1 << 20)

Test (reduce_plan, it_reads_the_pieces_and_their_size)
{
    reduce_plan_t plan = {.count = 0};
    const char *list =
        "0+100 lines /a b\talpha b.example.org 10.0.0.7\n100+50 lines /a b\n";
    cr_assert_null (reduce_plan_add (&plan, 1, stint_bytes_of (list)));
    cr_assert_null (reduce_plan_add (&plan, 2, stint_bytes_of ("0+* lines s3://x/y.gz")));
    cr_assert_eq (plan.count, 3);
    cr_expect_str_eq (plan.pieces [0].text, "0+100 lines /a b", "the hosts are cut off");
    cr_expect_str_eq (plan.pieces [0].prefers, "host=alpha host=b.example.org host=b "
                                               "host=10.0.0.7");
    cr_expect_null (plan.pieces [1].prefers);
    cr_expect_eq (plan.pieces [1].side, 1);
    cr_expect_eq (plan.pieces [2].side, 2);
    cr_expect_eq (plan.size_bytes, 150);
    reduce_plan_clear (&plan);
    cr_expect_eq (plan.count, 0);
}

Test (reduce_plan, a_line_that_is_no_piece_is_named)
{
    reduce_plan_t plan = {.count = 0};
    char *fault = reduce_plan_add (&plan, 1, stint_bytes_of ("0+1 lines /a\nnonsense\n"));
    cr_assert_not_null (fault);
    cr_expect_not_null (strstr (fault, "\"nonsense\""));
    free (fault);
    reduce_plan_clear (&plan);
}

Test (reduce_plan, pieces_grow_with_the_input_and_stay_few)
{
    cr_expect_eq (reduce_plan_split (0), 8 * MEBIBYTE);
    cr_expect_eq (reduce_plan_split (1024 * MEBIBYTE), 16 * MEBIBYTE);
    cr_expect_eq (reduce_plan_split (100 * 1024 * MEBIBYTE), 64 * MEBIBYTE);
    for (uint64_t size = 1; size < (uint64_t) 1 << 50; size *= 3) {
        uint64_t split = reduce_plan_split (size);
        cr_expect_eq (split % MEBIBYTE, 0);
        cr_expect_leq (size / split, 4096);
    }
}

//  Adds files of 1 KiB.

static void
s_add_small (reduce_plan_t *plan, int side, size_t count)
{
    char line [64];
    for (size_t at = 0; at < count; at++) {
        snprintf (line, sizeof line, "0+1024 lines /%d/%zu\n", side, at);
        cr_assert_null (reduce_plan_add (plan, side, stint_bytes_of (line)));
    }
}

Test (reduce_plan, small_pieces_share_a_task_and_none_is_lost)
{
    reduce_plan_t plan = {.count = 0};
    s_add_small (&plan, 1, 1023);
    cr_assert_null (reduce_plan_add (&plan, 1, stint_bytes_of ("0+* lines /large.gz\n")));
    s_add_small (&plan, 2, 1024);
    reduce_plan_join (&plan, MEBIBYTE);
    cr_expect_geq (plan.count, 64, "there is work for many workers");
    cr_expect_leq (plan.count, 67);
    size_t found = 0;
    for (size_t at = 0; at < plan.count; at++) {
        const char *text = plan.pieces [at].text;
        bool alone = strcmp (text, "0+* lines /large.gz") == 0;
        cr_expect (alone || !strstr (text, ".gz"), "a piece of unknown size has a task");
        cr_expect_null (strstr (text, plan.pieces [at].side == 1 ? " /2/" : " /1/"));
        for (found++; (text = strchr (text, '\n')); text++)
            found++;
    }
    cr_expect_eq (found, 2048);
    reduce_plan_clear (&plan);
}

//  Servers tell where the bytes of each file are. Files that are next to each other rarely
//  have the same machines.

Test (reduce_plan, very_many_small_pieces_of_different_machines_share_tasks)
{
    reduce_plan_t plan = {.count = 0};
    char line [64];
    for (size_t at = 0; at <= REDUCE_STEPS_MAX; at++) {
        snprintf (line, sizeof line, "0+1024 lines /%zu\thost%zu\n", at, at % 7);
        cr_assert_null (reduce_plan_add (&plan, 1, stint_bytes_of (line)));
    }
    reduce_plan_join (&plan, MEBIBYTE);
    cr_expect_leq (plan.count, 200);
    reduce_plan_clear (&plan);
}

Test (reduce_plan, few_or_large_pieces_have_their_own_tasks)
{
    reduce_plan_t plan = {.count = 0};
    s_add_small (&plan, 1, 100);
    reduce_plan_join (&plan, MEBIBYTE);
    cr_expect_eq (plan.count, 100);
    s_add_small (&plan, 1, 900);
    reduce_plan_join (&plan, 2000);
    cr_expect_eq (plan.count, 1000, "two pieces are larger than --split");
    reduce_plan_clear (&plan);
}

Test (reduce_plan, partitions_suit_the_workers_and_the_input)
{
    cr_expect_eq (reduce_plan_partitions (0, 0), 1);
    cr_expect_eq (reduce_plan_partitions (MEBIBYTE, 64), 1, "a small input needs no more");
    cr_expect_eq (reduce_plan_partitions (100 * MEBIBYTE, 8), 8);
    cr_expect_eq (reduce_plan_partitions (10240 * MEBIBYTE, 2), 40);
    cr_expect_leq (reduce_plan_partitions (UINT64_MAX / 2, 2), REDUCE_PARTITIONS_MAX);
    cr_expect_eq (REDUCE_PARTITIONS_MAX, SHUFFLE_PARTITIONS_MAX, "workers accept them all");
}
