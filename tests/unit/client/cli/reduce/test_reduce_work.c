//  Tests of the order of steps in a mapreduce, and of the recovery of lost files
//  SPDX-License-Identifier: MPL-2.0

#include <criterion/criterion.h>
#include <inttypes.h>
#include <malloc.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/reduce/reduce_work.h"

#define PIECES 3
#define PARTITIONS 2

static reduce_plan_t s_plan;
static reduce_work_t *s_work;
static reduce_step_t s_step;

static void
s_begin (void)
{
    s_plan = (reduce_plan_t){.count = 0};
    cr_assert_null (reduce_plan_add (
        &s_plan, 1, stint_bytes_of ("0+1 lines /a\n1+1 lines /a\n2+1 lines /a\n")));
    s_plan.pieces [2].side = 2;
    s_work = reduce_work_new (&s_plan, PARTITIONS);
}

static void
s_end (void)
{
    reduce_work_destroy (&s_work);
    reduce_plan_clear (&s_plan);
}

TestSuite (reduce_work, .init = s_begin, .fini = s_end);

//  Takes the next step, which must be this one.

static void
s_expect (reduce_kind_t kind, uint32_t index)
{
    cr_assert (reduce_work_next (s_work, &s_step));
    cr_expect_eq (s_step.kind, kind);
    cr_expect_eq (s_step.index, index);
}

static void
s_map (uint32_t piece, const char *answer)
{
    cr_assert (reduce_work_mapped (s_work, piece, stint_bytes_of (answer)));
}

static void
s_map_all (void)
{
    for (uint32_t piece = 0; piece < PIECES; piece++)
        s_expect (REDUCE_MAP, piece);
    s_map (0, "/t/m0.1\t10 5\n");
    s_map (1, "/t/m1.2\t0 7\n");
    s_map (2, "/t/m2.3\t3 0\n");
}

//  Compares the input of a reduce step.

static void
s_expect_input (uint32_t partition, const char *wanted)
{
    char *text = NULL;
    size_t size = 0;
    FILE *file = open_memstream (&text, &size);
    reduce_work_write (s_work, partition, file);
    fclose (file);
    cr_expect_str_eq (text, wanted);
    free (text);
}

Test (reduce_work, partitions_start_when_all_pieces_are_mapped)
{
    for (uint32_t piece = 0; piece < PIECES; piece++)
        s_expect (REDUCE_MAP, piece);
    s_map (0, "/t/m0.1\t10 5");
    s_map (2, "/t/m2.3\t3 0");
    cr_expect_not (reduce_work_next (s_work, &s_step));
    s_map (1, "/t/m1.2\t0 7");
    s_expect (REDUCE_REDUCE, 0);
    s_expect (REDUCE_REDUCE, 1);
    s_expect_input (0, "1 0 10 /t/m0.1\n2 0 3 /t/m2.3\n");
    s_expect_input (1, "1 10 5 /t/m0.1\n1 0 7 /t/m1.2\n");
    reduce_work_reduced (s_work, 0);
    cr_expect_not (reduce_work_finished (s_work));
    reduce_work_reduced (s_work, 1);
    cr_expect (reduce_work_finished (s_work));
}

Test (reduce_work, a_partition_has_the_size_of_its_parts)
{
    s_map_all ();
    cr_expect_eq (reduce_work_size (s_work, 0), 13);
    cr_expect_eq (reduce_work_size (s_work, 1), 12);
}

Test (reduce_work, sizes_of_any_length_are_kept_and_read_in_any_order)
{
    static const uint64_t sizes [] = {0, 127, 128, 16383, 16384, 1ULL << 35, 1ULL << 62, 1};
    enum {
        COUNT = sizeof sizes / sizeof *sizes
    };
    char answer [200] = "/t/m0.1";
    reduce_work_destroy (&s_work);
    s_work = reduce_work_new (&s_plan, COUNT);
    for (size_t at = 0; at < COUNT; at++) {
        size_t end = strlen (answer);
        snprintf (answer + end, sizeof answer - end, "%c%" PRIu64, at ? ' ' : '\t',
                  sizes [at]);
    }
    s_map (0, answer);
    s_map (1, "/t/m1.2\t0 0 0 0 0 0 0 0");
    s_map (2, "/t/m2.3\t0 0 0 0 0 0 0 0");
    for (uint32_t turn = 0; turn < 3 * COUNT; turn++) {
        uint32_t partition = turn * 5 % COUNT;
        uint64_t from = 0;
        char wanted [100] = "";
        for (uint32_t at = 0; at < partition; at++)
            from += sizes [at];
        if (sizes [partition] > 0)
            snprintf (wanted, sizeof wanted, "1 %" PRIu64 " %" PRIu64 " /t/m0.1\n", from,
                      sizes [partition]);
        cr_expect_eq (reduce_work_size (s_work, partition), sizes [partition]);
        s_expect_input (partition, wanted);
    }
}

//  Sanitizers replace malloc, and mallinfo2 then returns zeros.

Test (reduce_work, many_sizes_take_two_bytes_each)
{
    enum {
        COUNT = 1000
    };
    char answer [5 * COUNT + 20] = "/t/m0.1\t1234";
    for (size_t end = strlen (answer), at = 1; at < COUNT; at++, end += 5)
        memcpy (answer + end, " 1234", 6);
    reduce_work_destroy (&s_work);
    reduce_plan_clear (&s_plan);
    for (size_t at = 0; at < COUNT; at++)
        cr_assert_null (reduce_plan_add (&s_plan, 1, stint_bytes_of ("0+1 lines /a")));
    size_t before = mallinfo2 ().arena;
    s_work = reduce_work_new (&s_plan, COUNT);
    for (uint32_t piece = 0; piece < COUNT; piece++)
        s_map (piece, answer);
    cr_expect_lt (mallinfo2 ().arena - before, 2 * COUNT * COUNT + 300 * COUNT);
    cr_expect_eq (reduce_work_size (s_work, COUNT - 1), 1234 * COUNT);
}

Test (reduce_work, only_lost_pieces_are_mapped_again)
{
    s_map_all ();
    s_expect (REDUCE_REDUCE, 0);
    s_expect (REDUCE_REDUCE, 1);
    reduce_work_reduced (s_work, 0);
    cr_expect_eq (reduce_work_lost (s_work, stint_bytes_of ("/t/m1.2")), 1);
    reduce_work_again (s_work, (reduce_step_t){REDUCE_REDUCE, 1});
    s_expect (REDUCE_MAP, 1);
    cr_expect_not (reduce_work_next (s_work, &s_step), "the partition waits for the piece");
    s_map (1, "/u/m1.9\t0 7");
    s_expect (REDUCE_REDUCE, 1);
    s_expect_input (1, "1 10 5 /t/m0.1\n1 0 7 /u/m1.9\n");
    cr_expect_not (reduce_work_next (s_work, &s_step));
}

Test (reduce_work, a_file_that_was_replaced_is_not_lost_again)
{
    s_map_all ();
    cr_expect_eq (reduce_work_lost (s_work, stint_bytes_of ("/t/m1.2")), 1);
    cr_expect_eq (reduce_work_lost (s_work, stint_bytes_of ("/t/m1.2")), 0);
    s_expect (REDUCE_MAP, 1);
    s_map (1, "/u/m1.9\t0 7");
    cr_expect_eq (reduce_work_lost (s_work, stint_bytes_of ("/t/m1.2")), 0);
    cr_expect_eq (reduce_work_lost (s_work, stint_bytes_of ("/u/m1.9")), 2);
    const char *others [] = {
        "", "/", "/t/m", "/t/m99.1", "/t/x1.2", "m1.9", "/t/m99999999999999999999.1"};
    for (size_t at = 0; at < sizeof others / sizeof *others; at++)
        cr_expect_eq (reduce_work_lost (s_work, stint_bytes_of (others [at])), 0);
}

Test (reduce_work, an_answer_must_have_a_size_for_each_partition)
{
    s_expect (REDUCE_MAP, 0);
    const char *others [] = {"",           "/t/m0.1",        "/t/m0.1\t",
                             "/t/m0.1\t1", "/t/m0.1\t1 2 3", "/t/m0.1\t1 -2",
                             "\t1 2",      "/t/m0.1\t1  2"};
    for (size_t at = 0; at < sizeof others / sizeof *others; at++)
        cr_expect_not (reduce_work_mapped (s_work, 0, stint_bytes_of (others [at])));
    cr_expect_eq (reduce_work_count (s_work, REDUCE_MAP), 0);
}

Test (reduce_work, results_of_an_earlier_run_need_no_step)
{
    s_map (1, "/t/m1.2\t0 7");
    s_expect (REDUCE_MAP, 0);
    s_expect (REDUCE_MAP, 2);
    cr_expect_not (reduce_work_next (s_work, &s_step));
    cr_expect_eq (reduce_work_lost (s_work, stint_bytes_of ("/t/m1.2")), 1);
    s_expect (REDUCE_MAP, 1);
}
