//  Tests of folder: temporary directories of programs, which are removed afterwards
//  SPDX-License-Identifier: MPL-2.0

#include "tests/support/check.h"
#include "worker/exec/exec.h"
#include "worker/exec/folder.h"
#include <criterion/criterion.h>
#include <dirent.h>
#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

static char s_home [48];

static void
s_set_up (void)
{
    snprintf (s_home, sizeof s_home, "%s/XXXXXX", check_folder ());
    cr_assert (mkdtemp (s_home));
    setenv ("TMPDIR", s_home, 1);
}

static void
s_tear_down (void)
{
    cr_assert_eq (rmdir (s_home), 0, "something is left");
}

TestSuite (folder, .init = s_set_up, .fini = s_tear_down);

static int
s_count (const char *path)
{
    int count = -2;  //  Starts at -2, because readdir also returns "." and ".."
    DIR *folder = opendir (path);
    while (folder && readdir (folder))
        count++;
    if (folder)
        closedir (folder);
    return count;
}

//  Runs one task, and compares the program's output.

static void
s_expect (exec_t *exec, verdict_t verdict, const char *expected)
{
    exec_outcome_t outcome;
    program_task_t task = {.payload = stint_bytes_of ("x"), .group = "g"};
    exec_start (exec, exec, &task, 0);
    while (!exec_next (exec, 0, &outcome)) {
        struct pollfd item = {.fd = exec_fd (exec), .events = POLLIN};
        cr_assert_eq (poll (&item, 1, PATIENCE_MS), 1, "nothing happened");
    }
    stint_bytes_t said = verdict == VERDICT_DONE ? outcome.result : outcome.text;
    cr_assert_eq (outcome.verdict, verdict);
    cr_assert (said.size == strlen (expected)
                   && (said.size == 0 || memcmp (said.data, expected, said.size) == 0),
               "%.*s", (int) said.size, (const char *) said.data);
}

Test (folder, all_goes_but_what_is_behind_a_link)
{
    char line [512];
    char kept [64];
    snprintf (kept, sizeof kept, "%s/kept", s_home);
    cr_assert_eq (mkdir (kept, 0700), 0);
    folder_t *folder = folder_new ();
    char *path = folder_make (folder);
    snprintf (line, sizeof line,
              "cd %s && mkdir -p a/b .c && touch a/b/d .c/e && ln -s %s link "
              "&& chmod 0 a/b .c/e && chmod 500 a",
              path, kept);
    exec_settings_t settings = {.shell = line, .worker = "w", .slots = 1};
    exec_t *exec = exec_new (&settings);
    s_expect (exec, VERDICT_DONE, "");
    exec_destroy (&exec);
    cr_assert_eq (s_count (path), 3);
    folder_remove (&path);
    cr_assert_null (path);
    folder_remove (&path);
    folder_destroy (&folder);
    cr_assert_null (folder);
    cr_assert_eq (rmdir (kept), 0, "it was behind a link");
}

Test (folder, what_a_killed_worker_has_left_goes_with_the_next_and_no_other)
{
    folder_t *lives = folder_new ();
    char *used = folder_make (lives);
    pid_t pid = fork ();
    if (pid == 0) {
        folder_t *killed = folder_new ();
        _exit (killed && folder_make (killed) ? 0 : 1);
    }
    int status = 1;
    cr_assert (waitpid (pid, &status, 0) == pid && status == 0);
    cr_assert_eq (s_count (s_home), 2);
    folder_t *next = folder_new ();
    cr_assert_eq (s_count (s_home), 2);
    cr_assert_eq (access (used, F_OK), 0);
    folder_destroy (&next);
    folder_remove (&used);
    folder_destroy (&lives);
}

Test (folder, where_none_can_be_made_the_reason_is_told)
{
    setenv ("TMPDIR", "/nowhere", 1);
    cr_assert_null (folder_new ());
    cr_assert_eq (errno, ENOENT);
}

Test (folder, each_program_has_an_empty_one_and_leaves_nothing)
{
    folder_t *folder = folder_new ();
    exec_settings_t settings = {
        .shell = "ls; touch left; mkdir deep; touch deep/left; case $PWD in $TMPDIR/*) ;; "
                 "*) echo elsewhere ;; esac",
        .worker = "w",
        .slots = 1,
        .folder = folder};
    exec_t *exec = exec_new (&settings);
    for (int count = 0; count < 3; count++)
        s_expect (exec, VERDICT_DONE, "");
    exec_destroy (&exec);
    folder_destroy (&folder);
}

Test (folder, a_resident_program_keeps_its_own)
{
    folder_t *folder = folder_new ();
    exec_settings_t settings = {
        .shell = "while read -r line; do echo $line >> all; echo $(cat all); done",
        .manner = EXEC_LINES,
        .worker = "w",
        .slots = 1,
        .folder = folder};
    exec_t *exec = exec_new (&settings);
    s_expect (exec, VERDICT_DONE, "x");
    s_expect (exec, VERDICT_DONE, "x x");
    exec_destroy (&exec);
    folder_destroy (&folder);
}

//  The path of the program is relative to the worker's directory; paths that the program
//  opens are relative to its own.

Test (folder, a_directory_may_be_named_and_has_to_be_there)
{
    char program [] = "./program";
    char *argv [] = {program, NULL};
    cr_assert_eq (chdir (s_home), 0);
    cr_assert_eq (mkdir ("work", 0700), 0);
    FILE *file = fopen (program, "w");
    cr_assert (file && fputs ("#!/bin/sh\nbasename \"$PWD\"\n", file) >= 0);
    cr_assert (fclose (file) == 0 && chmod (program, 0700) == 0);
    exec_settings_t settings = {
        .argv = argv, .worker = "w", .slots = 1, .directory = "work"};
    exec_t *exec = exec_new (&settings);
    s_expect (exec, VERDICT_DONE, "work\n");
    cr_assert_eq (rmdir ("work"), 0);
    s_expect (exec, VERDICT_UNRUNNABLE,
              "cannot start ./program in work: No such file or directory");
    exec_destroy (&exec);
    cr_assert_eq (unlink (program), 0);
}
