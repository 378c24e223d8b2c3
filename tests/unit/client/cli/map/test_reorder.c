//  Tests of reorder: results arrive in any order and are returned in the original order
//  SPDX-License-Identifier: MPL-2.0

#include <criterion/criterion.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/map/reorder.h"
#include "tests/support/check.h"

#define GAMES 200
#define TASKS 2000

//  Returns a random number (xorshift64*), which depends only on the seed.

static uint64_t
s_random (uint64_t *seed)
{
    *seed ^= *seed >> 12;
    *seed ^= *seed << 25;
    *seed ^= *seed >> 27;
    return *seed * UINT64_C (2685821657736338717);
}

static bool
s_end (reorder_t *reorder, uint64_t number, const char *text)
{
    stint_result_t result = {.id = number + 1000,
                             .number = (uint32_t) number,
                             .attempts = 2,
                             .state = STINT_DONE,
                             .result = stint_bytes_of (text)};
    return reorder_end (reorder, number, &result, false);
}

static void
s_expect (const reorder_task_t *task, uint64_t number, const char *text)
{
    cr_assert_not_null (task);
    cr_assert_eq (task->number, number);
    cr_assert_eq (task->id, number + 1000);
    cr_assert_eq (task->attempts, 2);
    cr_assert_eq (task->result.size, strlen (text));
    cr_assert (*text == 0 || memcmp (task->result.data, text, strlen (text)) == 0);
}

Test (reorder, a_payload_is_kept_when_somebody_wants_it)
{
    reorder_t *reorder = reorder_new (2, 1000, true);
    for (uint64_t round = 0; round < 3; round++) {
        reorder_push (reorder, "a", 4);
        reorder_keep (reorder, stint_bytes_of ("a\nbc"));
        reorder_push (reorder, "b", 4);
        cr_expect (s_end (reorder, 2 * round + 1, "A"));
        cr_expect (s_end (reorder, 2 * round + 2, "B"));
        const reorder_task_t *task = reorder_take (reorder);
        cr_assert (task && task->payload.size == 4);
        cr_expect_eq (memcmp (task->payload.data, "a\nbc", 4), 0);
        task = reorder_take (reorder);
        cr_expect (task && task->payload.size == 0 && task->size == 4);
    }
    reorder_destroy (&reorder);
}

Test (reorder, results_wait_for_their_turn)
{
    reorder_t *reorder = reorder_new (3, 1000, true);
    cr_expect_eq (reorder_push (reorder, "one", 0), 1);
    cr_expect_eq (reorder_push (reorder, "two", 0), 2);
    cr_expect_eq (reorder_push (reorder, "three", 0), 3);
    cr_expect (reorder_full (reorder));
    cr_expect (s_end (reorder, 3, "THREE"));
    cr_expect (s_end (reorder, 2, "TWO"));
    cr_expect_null (reorder_take (reorder));
    cr_expect (s_end (reorder, 1, "ONE"));
    const reorder_task_t *task = reorder_take (reorder);
    s_expect (task, 1, "ONE");
    cr_expect_str_eq (task->label, "one");
    s_expect (reorder_take (reorder), 2, "TWO");
    s_expect (reorder_take (reorder), 3, "THREE");
    cr_expect_null (reorder_take (reorder));
    cr_expect_eq (reorder_count (reorder), 0);
    reorder_destroy (&reorder);
    cr_expect_null (reorder);
}

Test (reorder, unordered_tasks_are_let_out_as_they_end)
{
    reorder_t *reorder = reorder_new (2, 1000, false);
    reorder_push (reorder, "", 0);
    for (uint64_t number = 2; number < 1000; number++) {
        cr_assert_eq (reorder_push (reorder, "", 0), number);
        cr_assert (s_end (reorder, number, "x"));
        s_expect (reorder_take (reorder), number, "x");
    }
    cr_expect_eq (reorder_count (reorder), 1);
    cr_expect (s_end (reorder, 1, ""));
    s_expect (reorder_take (reorder), 1, "");
    reorder_destroy (&reorder);
}

Test (reorder, what_nobody_waits_for_is_refused)
{
    reorder_t *reorder = reorder_new (4, 1000, true);
    reorder_push (reorder, "", 0);
    cr_expect_not (s_end (reorder, 0, ""));
    cr_expect_not (s_end (reorder, 2, ""));
    cr_expect_not (s_end (reorder, 5, ""));
    cr_expect (s_end (reorder, 1, "a"));
    cr_expect_not (s_end (reorder, 1, "b"));
    s_expect (reorder_take (reorder), 1, "a");
    cr_expect_not (s_end (reorder, 1, "c"));
    reorder_destroy (&reorder);
}

//  Ends the tasks from the second on with their numbers as results, until no further task
//  may be pushed. Then ends the first, and checks all results. Returns the number of tasks.

static uint64_t
s_fill_behind_first (reorder_t *reorder)
{
    char text [24];
    uint64_t count = reorder_push (reorder, "", 0);
    while (!reorder_full (reorder)) {
        count = reorder_push (reorder, "", 0);
        snprintf (text, sizeof text, "%03" PRIu64, count);
        s_end (reorder, count, text);
    }
    s_end (reorder, 1, "001");
    for (uint64_t number = 1; number <= count; number++) {
        snprintf (text, sizeof text, "%03" PRIu64, number);
        s_expect (reorder_take (reorder), number, text);
    }
    cr_expect_not (reorder_full (reorder));
    reorder_destroy (&reorder);
    return count;
}

Test (reorder, large_results_that_wait_fill_a_file_and_then_stop_the_input)
{
    setenv ("TMPDIR", "/tmp", 0);
    cr_expect_eq (s_fill_behind_first (reorder_new (100, 6, true)), 3 + 2 * REORDER_SPILL);
}

Test (reorder, without_a_file_large_results_that_wait_stop_the_input)
{
    setenv ("TMPDIR", "/dev/null", 1);
    cr_expect_eq (s_fill_behind_first (reorder_new (100, 6, true)), 4);
}

Test (reorder, a_long_label_is_cut)
{
    char label [200];
    memset (label, 'x', sizeof label);
    label [sizeof label - 1] = 0;
    reorder_t *reorder = reorder_new (1, 1000, true);
    reorder_push (reorder, label, 0);
    s_end (reorder, 1, "");
    cr_expect_eq (strlen (reorder_take (reorder)->label), REORDER_LABEL_SIZE - 1);
    reorder_destroy (&reorder);
}

//  Adds, ends and removes tasks at random. Each task must be returned once, with its own
//  result, and in the order of the input if `ordered` is true. The number of tasks must
//  never exceed the window.

static void
s_play (uint64_t seed, bool ordered)
{
    seed |= 1;  //  The generator would always return 0 for the seed 0
    size_t window = 1 + s_random (&seed) % 50;
    reorder_t *reorder = reorder_new (window, SIZE_MAX, ordered);
    uint64_t open [50];
    size_t open_count = 0;
    uint64_t pushed = 0;
    uint64_t taken = 0;
    uint64_t sum = 0;
    char text [32];
    while (taken < TASKS) {
        if (s_random (&seed) % 2 && pushed < TASKS && !reorder_full (reorder)) {
            open [open_count++] = reorder_push (reorder, "", 0);
            cr_assert_eq (open [open_count - 1], ++pushed);
        }
        if (s_random (&seed) % 2 && open_count > 0) {
            size_t at = s_random (&seed) % open_count;
            snprintf (text, sizeof text, "<%" PRIu64 ">", open [at]);
            cr_assert (s_end (reorder, open [at], text));
            open [at] = open [--open_count];
        }
        if (s_random (&seed) % 4 == 0) {
            const reorder_task_t *task;
            while ((task = reorder_take (reorder))) {
                snprintf (text, sizeof text, "<%" PRIu64 ">", task->number);
                s_expect (task, task->number, text);
                taken++;
                sum += task->number;
                cr_assert (!ordered || task->number == taken);
            }
        }
        cr_assert_leq (reorder_count (reorder), window);
        cr_assert_eq (reorder_count (reorder), pushed - taken);
    }
    cr_assert_eq (sum, (uint64_t) TASKS * (TASKS + 1) / 2);
    reorder_destroy (&reorder);
}

Test (reorder, by_chance_every_task_comes_out_once)
{
    uint64_t seed = check_seed ();
    for (uint64_t game = 1; game <= GAMES; game++)
        s_play (seed + game * UINT64_C (11400714819323198485), game % 2);
}

Test (reorder, a_stored_result_takes_no_memory_and_keeps_its_size)
{
    reorder_t *reorder = reorder_new (2, 10, true);
    stint_result_t result = {.state = STINT_DONE, .result = stint_bytes_of ("0123456789")};
    reorder_push (reorder, "a", 1);
    reorder_push (reorder, "b", 1);
    cr_expect (reorder_end (reorder, 2, &result, true));
    cr_expect_not (reorder_heavy (reorder));
    cr_expect (reorder_end (reorder, 1, &result, false));
    cr_expect (reorder_heavy (reorder));
    const reorder_task_t *task = reorder_take (reorder);
    cr_assert (task && task->result.size == 10 && task->result_size == 10);
    task = reorder_take (reorder);
    cr_assert (task && task->result.size == 0 && task->result_size == 10);
    reorder_destroy (&reorder);
}
