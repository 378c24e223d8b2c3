//  Tests of exec: processes that an ended program has left behind with its output
//  SPDX-License-Identifier: MPL-2.0
//
//  The test passes simulated times to exec.

#include "tests/support/exec_fixture.h"
#include <criterion/criterion.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>

TestSuite (exec_left, .init = exec_fixture_set_up, .fini = exec_fixture_tear_down);

//  Starts a program with bash, at the time 0.

static exec_t *
s_start (const char *line)
{
    static char *argv [] = {"bash", "-c", NULL, NULL};
    argv [2] = (char *) line;
    exec_settings_t settings = {.argv = argv, .worker = "w", .slots = 1, .grace_ms = 5000};
    program_task_t task = {.group = "g"};
    exec_t *exec = exec_new (&settings);
    exec_start (exec, exec, &task, 0);
    return exec;
}

//  Waits until a process runs `sleep` and is asleep.

static void
s_wait_asleep (int pid)
{
    char name [64];
    char text [256] = "";
    snprintf (name, sizeof name, "/proc/%d/stat", pid);
    while (!strstr (text, "(sleep) S")) {
        FILE *file = fopen (name, "r");
        cr_assert (file, "the process has ended");
        text [fread (text, 1, sizeof text - 1, file)] = 0;
        fclose (file);
        poll (NULL, 0, 1);
    }
}

static void
s_check_result (const exec_outcome_t *outcome, const char *text)
{
    cr_assert (outcome->verdict == VERDICT_DONE);
    cr_assert (outcome->result.size == strlen (text)
                   && memcmp (outcome->result.data, text, strlen (text)) == 0,
               "got \"%.*s\"", (int) outcome->result.size,
               (const char *) outcome->result.data);
}

//  Waits until the program has ended, while processes that it has left behind still have
//  its output. Returns the time of the first look at them.

static int64_t
s_wait_ended (exec_t *exec, int64_t now)
{
    exec_outcome_t outcome;
    while (exec_deadline (exec) == EXEC_NEVER) {
        exec_fixture_wait (exec_fd (exec));
        cr_assert (!exec_next (exec, now, &outcome));
    }
    return exec_deadline (exec);
}

//  Lets the time pass until the task has an outcome.

static exec_outcome_t
s_pass_time (exec_t *exec, int64_t *now)
{
    exec_outcome_t outcome;
    while (!exec_next (exec, *now, &outcome))
        *now = exec_deadline (exec);
    return outcome;
}

Test (exec_left, a_process_that_sleeps_with_the_output_delays_its_task_for_a_moment_only)
{
    exec_t *exec = s_start ("sleep 1000 & echo $! > $STINT_TEST_FIFO; echo fine");
    int child = exec_fixture_number ();
    int64_t now = s_wait_ended (exec, 100);
    s_wait_asleep (child);
    exec_outcome_t outcome = s_pass_time (exec, &now);
    cr_assert (now >= 600 && now < 5100, "it took %d ms", (int) now);
    s_check_result (&outcome, "fine\n");
    cr_assert_str_eq (outcome.holder, "sleep");
    exec_fixture_wait_end (child);
    exec_destroy (&exec);
}

Test (exec_left, a_process_that_works_with_the_output_gets_the_grace_and_no_more)
{
    exec_t *exec =
        s_start ("(while :; do :; done) & echo $! > $STINT_TEST_FIFO; echo fine");
    int child = exec_fixture_number ();
    int64_t now = s_wait_ended (exec, 100);
    exec_outcome_t outcome = s_pass_time (exec, &now);
    cr_assert (now == 5100, "it took %d ms", (int) now);
    s_check_result (&outcome, "fine\n");
    exec_fixture_wait_end (child);
    exec_destroy (&exec);
}

Test (exec_left, output_that_passes_through_another_process_is_complete)
{
    exec_t *exec = s_start ("exec > >(sleep 0.3; tee /dev/null); seq 100000");
    exec_outcome_t outcome = exec_fixture_outcome (exec, 0);
    cr_assert (outcome.result.size == 588895, "%zu bytes", outcome.result.size);
    cr_assert (outcome.holder == NULL);
    exec_destroy (&exec);
}

Test (exec_left, output_of_a_process_within_the_grace_counts)
{
    exec_t *exec = s_start ("(read line; echo $line) < $STINT_TEST_FIFO & exit 0");
    s_wait_ended (exec, 0);
    exec_fixture_say ("late\n");
    exec_outcome_t outcome = exec_fixture_outcome (exec, 0);
    s_check_result (&outcome, "late\n");
    exec_destroy (&exec);
}

Test (exec_left, a_process_that_left_the_group_cannot_hold_the_slot)
{
    exec_t *exec = s_start ("setsid sleep 1000 & echo $! > $STINT_TEST_FIFO");
    int child = exec_fixture_number ();
    int64_t now = s_wait_ended (exec, 0);
    s_wait_asleep (child);
    s_pass_time (exec, &now);
    exec_outcome_t outcome;
    cr_assert (!exec_next (exec, exec_deadline (exec), &outcome));
    exec_fixture_wait_end (child);
    exec_destroy (&exec);
}
