//  Tests of the tasks of a mapreduce, and of their answers
//  SPDX-License-Identifier: MPL-2.0

#include <criterion/criterion.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/reduce/reduce_task.h"

Test (reduce_task, an_answer_has_the_step_and_a_place_that_others_reach)
{
    reduce_answer_t answer = {.whole = false};
    const char *result = "out 36\nmap 12 9f0c2a11\t/shelf\thttp://h:1/x\nerr 5\nnoise"
                         "out 19\n/shelf/r/m12.3\t1 2\nexit 0\n";
    reduce_answer_read (&answer, stint_bytes_of (result));
    cr_assert (answer.whole && answer.tagged);
    cr_expect_eq (answer.code, 0);
    cr_expect_eq (answer.step.kind, REDUCE_MAP);
    cr_expect_eq (answer.step.index, 12);
    cr_expect_eq (answer.sum, 0x9f0c2a11);
    cr_expect_eq (answer.error.size, 5);
    stint_bytes_t place = reduce_answer_place (&answer);
    const char wanted [] = "http://h:1/x/r/m12.3\t1 2\n";
    cr_expect_eq (place.size, strlen (wanted));
    cr_expect_eq (memcmp (place.data, wanted, place.size), 0);
    free ((void *) (uintptr_t) place.data);
    reduce_answer_clear (&answer);
}

Test (reduce_task, an_answer_tells_whether_its_output_is_a_file)
{
    reduce_answer_t answer = {.whole = false};
    reduce_answer_read (&answer, stint_bytes_of ("out 19\nreduce 3 a1 file\t\t\nexit 0\n"));
    cr_expect (answer.tagged && answer.filed);
    cr_expect_eq (answer.sum, 0xa1);
    reduce_answer_read (&answer, stint_bytes_of ("out 14\nreduce 3 a1\t\t\nexit 0\n"));
    cr_expect (answer.tagged && !answer.filed);
    reduce_answer_clear (&answer);
}

Test (reduce_task, other_answers_are_recognized)
{
    reduce_answer_t answer = {.whole = false};
    reduce_answer_read (&answer, stint_bytes_of ("no frames"));
    cr_expect_not (answer.whole);
    reduce_answer_read (&answer, stint_bytes_of ("out 3\nab\nexit 7\n"));
    cr_expect (answer.whole && !answer.tagged);
    cr_expect_eq (answer.code, 7);
    cr_expect_eq (answer.output.size, 3);
    reduce_answer_read (&answer, (stint_bytes_t){NULL, 0});
    cr_expect_not (answer.whole);
    reduce_answer_clear (&answer);
}

Test (reduce_task, the_checksum_depends_on_input_and_programs)
{
    reduce_plan_t plan = {.count = 0};
    reduce_options_t options = {.key = -1, .map = "cat"};
    reduce_terms_t terms = {.options = &options};
    reduce_plan_add (&plan, 1, stint_bytes_of ("0+1 lines /a\n"));
    uint32_t sum = reduce_task_sum (&plan, &terms);
    cr_expect_eq (reduce_task_sum (&plan, &terms), sum);
    options.map = "tac";
    cr_expect_neq (reduce_task_sum (&plan, &terms), sum);
    options.map = "cat";
    options.key = 2;
    cr_expect_neq (reduce_task_sum (&plan, &terms), sum);
    options.key = -1;
    plan.pieces [0].side = 2;
    cr_expect_neq (reduce_task_sum (&plan, &terms), sum);
    reduce_plan_clear (&plan);
}

Test (reduce_task, an_older_worker_gets_pieces_without_versions)
{
    reduce_plan_t plan = {.count = 0};
    reduce_options_t options = {.key = -1};
    reduce_terms_t terms = {.options = &options, .partitions = 1, .plain = true};
    char text [] = "0+9@9.a1.7 lines /a@b c\n9+1@9.a1.7 lines /d";
    plan.pieces = &(reduce_piece_t){.text = text, .side = 1};
    plan.count = 1;
    stint_bytes_t task =
        reduce_task_write (&terms, &plan, NULL, (reduce_step_t){REDUCE_MAP, 0}, 1);
    const char wanted [] = "0+9 lines /a@b c\n9+1 lines /d";
    cr_expect (memmem (task.data, task.size, wanted, sizeof wanted));
    free ((void *) (uintptr_t) task.data);
}
