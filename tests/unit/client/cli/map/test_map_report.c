//  test_map_report: what the end of a map tells about its failed tasks
//  SPDX-License-Identifier: MPL-2.0

#include "client/cli/map/map_report.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

static char s_written [16384];

//  Reports failed tasks with these errors, and reads what is written to standard error.

static void
s_report (const char *const *errors, uint64_t count)
{
    FILE *file = tmpfile ();
    int saved = dup (STDERR_FILENO);
    map_report_t *report = map_report_new ("maps", false, 0);
    for (uint64_t number = 1; number <= count; number++) {
        reorder_task_t task = {.number = number, .attempts = 1, .state = STINT_DEAD};
        task.result = stint_bytes_of (errors [number - 1]);
        task.id = 97 + number;
        task.label = "a";
        map_report_failure (report, &task);
    }
    fflush (stderr);
    cr_assert (dup2 (fileno (file), STDERR_FILENO) >= 0);
    map_report_end (report, &(progress_counts_t){.pushed = count}, 0);
    fflush (stderr);
    cr_assert (dup2 (saved, STDERR_FILENO) >= 0);
    close (saved);
    map_report_destroy (&report);
    rewind (file);
    s_written [fread (s_written, 1, sizeof s_written - 1, file)] = 0;
    fclose (file);
}

Test (map_report, what_a_failed_program_has_printed_is_shown_once)
{
    static const char *const errors [] = {"exit 1: F\nE  assert 4 == 5\ntest_a.py:6",
                                          "exit 1: F\nE  assert 4 == 5\ntest_a.py:7",
                                          "exit 1: disk full", "exit 65: b: not a photo"};
    s_report (errors, 4);
    cr_expect_str_eq (
        s_written,
        "stint: 4 of 4 tasks failed:\n"
        "  task 98   a  1 attempt   exit 1: E assert 4 == 5\n"
        "           | exit 1: F\n"
        "           | E  assert 4 == 5\n"
        "           | test_a.py:6\n"
        "  task 99   a  1 attempt   exit 1: E assert 4 == 5\n"
        "  task 100  a  1 attempt   exit 1: disk full\n"
        "  task 101  a  1 attempt   exit 65: b: not a photo\n"
        "           exit 65 is a permanent failure and is not retried; exit 1 would be\n");
}

Test (map_report, a_long_output_is_cut_to_its_last_lines)
{
    static char error [30000];
    const char *const errors [] = {error};
    for (int line = 1; line <= 5000; line++)
        snprintf (error + strlen (error), 7, "%d\n", line);
    s_report (errors, 1);
    cr_expect (strstr (s_written, "| 5000\n"));
    cr_expect (strstr (s_written, "| 4990\n"));
    cr_expect_not (strstr (s_written, "| 4980\n"));
}
