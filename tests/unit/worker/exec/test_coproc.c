//  Tests of coproc: tasks and answers of resident programs
//  SPDX-License-Identifier: MPL-2.0

#include "worker/exec/coproc.h"
#include <criterion/criterion.h>
#include <string.h>

static coproc_answer_t s_answer;  //  Last answer that was read

//  Reads a text as a whole, and in two parts for each possible split; all results must be
//  equal.

static coproc_state_t
s_read (bool lines, const char *text)
{
    stint_bytes_t bytes = stint_bytes_of (text);
    coproc_answer_t answer = {0};
    coproc_state_t state = COPROC_PART;
    for (size_t size = 1; size <= bytes.size && state == COPROC_PART; size++)
        state = coproc_read (lines, (stint_bytes_t){bytes.data, size}, size - 1, &answer);
    s_answer = (coproc_answer_t){0};
    coproc_state_t whole = coproc_read (lines, bytes, 0, &s_answer);
    cr_assert (state == whole || whole == COPROC_WRONG, "\"%s\" in pieces", text);
    if (whole == COPROC_WHOLE)
        cr_assert (answer.verdict == s_answer.verdict && answer.at == s_answer.at
                   && answer.size == s_answer.size && answer.delay_ms == s_answer.delay_ms);
    return whole;
}

static void
s_expect (const char *text, verdict_t verdict, const char *body, int64_t delay_ms)
{
    cr_assert_eq (s_read (false, text), COPROC_WHOLE, "\"%s\"", text);
    cr_assert_eq (s_answer.verdict, verdict, "\"%s\"", text);
    cr_assert_eq (s_answer.size, strlen (body), "\"%s\"", text);
    cr_assert_eq (memcmp (text + s_answer.at, body, s_answer.size), 0, "\"%s\"", text);
    cr_assert_eq (s_answer.delay_ms, delay_ms, "\"%s\"", text);
}

Test (coproc, a_task_is_a_line_with_the_size_first)
{
    char text [COPROC_ASK_MAX];
    program_task_t task = {.payload = stint_bytes_of ("hello"),
                           .group = "upper",
                           .id = 812,
                           .fence = 1099511627779,
                           .attempt = 3};
    size_t size = coproc_ask (&task, text);
    cr_assert_str_eq (text, "5 812 3 1099511627779 upper\n");
    cr_assert_eq (size, strlen (text));

    char group [256];
    memset (group, 'g', 255);
    group [255] = 0;
    task = (program_task_t){.payload = {NULL, SIZE_MAX},
                            .group = group,
                            .id = UINT64_MAX,
                            .fence = UINT64_MAX,
                            .attempt = UINT32_MAX};
    size = coproc_ask (&task, text);
    cr_assert (size < COPROC_ASK_MAX && text [size - 1] == '\n', "the longest fits");
}

Test (coproc, there_are_four_answers)
{
    s_expect ("done 5\nHELLO", VERDICT_DONE, "HELLO", 0);
    s_expect ("done 0\n", VERDICT_DONE, "", 0);
    s_expect ("done\n", VERDICT_DONE, "", 0);
    s_expect ("done 8\ndone 1\nx", VERDICT_DONE, "done 1\nx", 0);
    s_expect ("retry no such page\n", VERDICT_RETRY, "no such page", 0);
    s_expect ("retry\n", VERDICT_RETRY, "", 0);
    s_expect ("refuse 30s is no name\n", VERDICT_REFUSED, "30s is no name", 0);
    s_expect ("later\n", VERDICT_LATER, "", 0);
    s_expect ("later 30s\n", VERDICT_LATER, "", 30000);
    s_expect ("later 1m30s too many requests\n", VERDICT_LATER, "too many requests", 90000);
    s_expect ("later 0 of 3 mirrors\n", VERDICT_LATER, "0 of 3 mirrors", 0);
}

Test (coproc, line_ends_around_an_answer_mean_nothing)
{
    s_expect ("\n\ndone 2\nhi", VERDICT_DONE, "hi", 0);
    cr_assert_eq (
        coproc_read (false, stint_bytes_of ("done 2\nhi\n\n"), 0, &(coproc_answer_t){0}),
        COPROC_WHOLE);
    cr_assert (coproc_may_ignore (false, stint_bytes_of ("\n\n")));
    cr_assert (!coproc_may_ignore (false, stint_bytes_of ("\n\nx")));
    cr_assert (!coproc_may_ignore (true, stint_bytes_of ("\n")));
    cr_assert (coproc_may_ignore (true, (stint_bytes_t){NULL, 0}));
}

Test (coproc, a_beginning_is_waited_for_only_while_it_can_be_an_answer)
{
    cr_assert_eq (s_read (false, "do"), COPROC_PART);
    cr_assert_eq (s_read (false, "refuse a long st"), COPROC_PART);
    cr_assert_eq (s_read (false, "done 5\nHELL"), COPROC_PART);
    static const char *const wrong [] = {
        "HELLO",       "doing",       "5 812 1 77 upper\nhello",
        "done x\n",    "done -1\n",   "done 5 \n",
        "donety 5\n",  "retryx\n",    " done 1\nx",
        "done 1\nxyz", "retry a\nb\n"};
    for (size_t index = 0; index < sizeof wrong / sizeof wrong [0]; index++)
        cr_assert_eq (s_read (false, wrong [index]), COPROC_WRONG, "%s", wrong [index]);
    cr_assert_eq (s_answer.at, 7);
    cr_assert_eq (s_answer.size, 3, "what is wrong is what follows the answer");
    cr_assert_eq (s_read (false, "done 9999999999999999999999\n"), COPROC_WRONG);
}

Test (coproc, of_lines_each_is_a_result)
{
    cr_assert_eq (s_read (true, "HEL"), COPROC_PART);
    cr_assert_eq (s_read (true, "HELLO\n"), COPROC_WHOLE);
    cr_assert_eq (s_answer.verdict, VERDICT_DONE);
    cr_assert_eq (s_answer.at, 0);
    cr_assert_eq (s_answer.size, 5);
    cr_assert_eq (s_read (true, "\n"), COPROC_WHOLE);
    cr_assert_eq (s_answer.size, 0);
    cr_assert_eq (s_read (true, "one\ntwo\n"), COPROC_WRONG);
}
