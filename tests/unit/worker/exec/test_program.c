//  Tests of program: resource limits and output files
//  SPDX-License-Identifier: MPL-2.0

#include "tests/support/check.h"
#include "worker/exec/exec.h"
#include <criterion/criterion.h>
#include <dirent.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

//  Runs a program with the payload "x y", and compares its output.

static void
s_expect (exec_settings_t settings, verdict_t verdict, const char *expected)
{
    exec_outcome_t outcome;
    settings.worker = "w";
    settings.slots = 1;
    exec_t *exec = exec_new (&settings);
    program_task_t task = {.payload = stint_bytes_of ("x y"), .group = "g"};
    exec_start (exec, exec, &task, 0);
    while (!exec_next (exec, 0, &outcome)) {
        struct pollfd item = {.fd = exec_fd (exec), .events = POLLIN};
        cr_assert_eq (poll (&item, 1, PATIENCE_MS), 1, "nothing happened");
    }
    stint_bytes_t said = verdict == VERDICT_DONE ? outcome.result : outcome.text;
    cr_assert_eq (outcome.verdict, verdict);
    cr_assert_eq (said.size, strlen (expected), "%.*s", (int) said.size,
                  (const char *) said.data);
    cr_assert_eq (memcmp (said.data, expected, said.size), 0);
    exec_destroy (&exec);
}

Test (program, each_limit_is_set_by_itself_and_both_together)
{
    exec_settings_t settings = {.shell = "ulimit -v; ulimit -S -t; ulimit -H -t"};
    settings.limits.memory_bytes = ((int64_t) 1 << 30) - 1;
    s_expect (settings, VERDICT_DONE, "1048576\nunlimited\nunlimited\n");
    settings.limits.cpu_s = 7;
    s_expect (settings, VERDICT_DONE, "1048576\n7\n8\n");
    settings.limits.memory_bytes = 0;
    s_expect (settings, VERDICT_DONE, "unlimited\n7\n8\n");
}

Test (program, under_limits_a_payload_is_still_one_argument_and_no_code)
{
    char *argv [] = {"printf", "%s|", "$(id)", "<{}>", NULL};
    exec_settings_t settings = {.argv = argv, .limits = {.cpu_s = 7}};
    s_expect (settings, VERDICT_DONE, "$(id)|<x y>|");
}

Test (program, who_uses_too_much_of_the_processor_is_told_so)
{
    exec_settings_t settings = {.shell = "while :; do :; done", .limits = {.cpu_s = 1}};
    s_expect (settings, VERDICT_RETRY, "signal 24 (CPU time limit exceeded)");
}

//  Runs a program with the payload "gti status", and returns the verdict that its exit
//  code gives.

static verdict_t
s_judge (exec_settings_t settings)
{
    exec_outcome_t outcome;
    settings.worker = "w";
    settings.slots = 1;
    exec_t *exec = exec_new (&settings);
    program_task_t task = {.payload = stint_bytes_of ("gti status"), .group = "g"};
    exec_start (exec, exec, &task, 0);
    while (!exec_next (exec, 0, &outcome)) {
        struct pollfd item = {.fd = exec_fd (exec), .events = POLLIN};
        cr_assert_eq (poll (&item, 1, PATIENCE_MS), 1, "nothing happened");
    }
    verdict_t verdict = outcome.verdict;
    exec_destroy (&exec);
    return verdict;
}

Test (program, a_command_that_a_task_names_and_that_is_not_there_is_its_failure)
{
    static const char *const lines [] = {"sh",       "read line; gti \"$line\"",
                                         "exit 127", "A=1 sh -s",
                                         "exit 126", "$missing; gti"};
    for (size_t index = 0; index < sizeof lines / sizeof lines [0]; index++)
        cr_assert_eq (s_judge ((exec_settings_t){.shell = lines [index]}), VERDICT_RETRY,
                      "%s", lines [index]);
    char *argv [] = {"sh", "-c", "gti", NULL};
    exec_settings_t settings = {.argv = argv};
    cr_assert_eq (s_judge (settings), VERDICT_RETRY);
    settings.limits.cpu_s = 7;
    cr_assert_eq (s_judge (settings), VERDICT_RETRY);
    settings.limits.results = "/tmp";
    cr_assert_eq (s_judge (settings), VERDICT_RETRY);
}

Test (program, a_worker_whose_own_program_is_not_there_blames_no_task)
{
    static const char *const lines [] = {"gti status", "  A=1 gti", "/etc/passwd",
                                         "./gti;"};
    for (size_t index = 0; index < sizeof lines / sizeof lines [0]; index++)
        cr_assert_eq (s_judge ((exec_settings_t){.shell = lines [index]}),
                      VERDICT_UNRUNNABLE, "%s", lines [index]);
    char *argv [] = {"gti", "status", NULL};
    exec_settings_t settings = {.argv = argv};
    cr_assert_eq (s_judge (settings), VERDICT_UNRUNNABLE);
    settings.limits.cpu_s = 7;
    cr_assert_eq (s_judge (settings), VERDICT_UNRUNNABLE);
    settings.limits.results = "/tmp";
    cr_assert_eq (s_judge (settings), VERDICT_UNRUNNABLE);
    settings = (exec_settings_t){.shell = "cat", .limits = {.results = "/nowhere"}};
    cr_assert_eq (s_judge (settings), VERDICT_UNRUNNABLE);
}

static char s_folder [48];

static int
s_count_files (void)
{
    int count = -2;  //  Starts at -2, because readdir also returns "." and ".."
    DIR *folder = opendir (s_folder);
    while (readdir (folder))
        count++;
    closedir (folder);
    return count;
}

//  Runs a program whose output is stored in files. Returns the outcome of the program;
//  its text is valid until the exec_t is destroyed.

static exec_outcome_t
s_keep (exec_t **exec, const char *line)
{
    exec_outcome_t outcome;
    exec_settings_t settings = {.shell = line,
                                .worker = "w",
                                .slots = 1,
                                .result_max = 100,
                                .grace_ms = 5000,
                                .limits = {.results = s_folder}};
    *exec = exec_new (&settings);
    program_task_t task = {.payload = stint_bytes_of ("x y"), .group = "g", .id = 7};
    exec_start (*exec, *exec, &task, 0);
    while (!exec_next (*exec, 0, &outcome)) {
        struct pollfd item = {.fd = exec_fd (*exec), .events = POLLIN};
        //  Progress asks for the cancel. A shell that is forking can miss SIGTERM, and the
        //  grace period never ends on this test's clock.
        exec_progress_t progress;
        if (exec_next_progress (*exec, &progress))
            exec_cancel (*exec, *exec, 0);
        cr_assert_eq (poll (&item, 1, PATIENCE_MS), 1, "nothing happened");
    }
    return outcome;
}

Test (program, a_result_of_any_length_can_be_kept_in_a_file)
{
    exec_t *exec;
    char path [128];
    struct stat found;
    snprintf (s_folder, sizeof s_folder, "%s/XXXXXX", check_folder ());
    cr_assert (mkdtemp (s_folder));
    umask (027);
    exec_outcome_t outcome = s_keep (&exec, "cat; head -c 5000000 /dev/zero");
    cr_assert_eq (outcome.verdict, VERDICT_DONE);
    snprintf (path, sizeof path, "%.*s", (int) outcome.result.size,
              (const char *) outcome.result.data);
    exec_destroy (&exec);
    cr_assert_eq (strncmp (path, s_folder, strlen (s_folder)), 0, "%s", path);
    cr_assert_eq (strncmp (path + strlen (s_folder), "/g-7-", 5), 0, "%s", path);
    cr_assert_eq (stat (path, &found), 0);
    cr_assert_eq (found.st_size, 5000003);
    cr_assert_eq (found.st_mode & 0777, 0640);
    cr_assert_eq (unlink (path), 0);
    cr_assert_eq (rmdir (s_folder), 0);
}

//  The shell that writes the output file may append a line that says how the program has
//  ended.

Test (program, nothing_is_kept_of_one_that_fails)
{
    static const struct {
        const char *line;
        verdict_t verdict;
        const char *text;
    } ends [] = {
        {"echo part; echo why >&2; exit 65", VERDICT_REFUSED, "exit 65: why"},
        {"echo part; kill -9 $$", VERDICT_RETRY, "signal 9 (Killed)"},
        {"echo part; exit 255", VERDICT_RETRY, "exit 255"},
        {"echo part; echo progress 1 >&3; exec sleep 600", VERDICT_CANCELLED, "cancelled"}};
    snprintf (s_folder, sizeof s_folder, "%s/XXXXXX", check_folder ());
    cr_assert (mkdtemp (s_folder));
    for (size_t index = 0; index < sizeof ends / sizeof ends [0]; index++) {
        exec_t *exec;
        exec_outcome_t outcome = s_keep (&exec, ends [index].line);
        cr_assert_eq (outcome.verdict, ends [index].verdict);
        cr_assert (
            outcome.text.size >= strlen (ends [index].text)
                && memcmp (outcome.text.data, ends [index].text, strlen (ends [index].text))
                       == 0,
            "%.*s", (int) outcome.text.size, (const char *) outcome.text.data);
        exec_destroy (&exec);
        cr_assert_eq (s_count_files (), 0, "%s", ends [index].line);
    }
    cr_assert_eq (rmdir (s_folder), 0);
}
