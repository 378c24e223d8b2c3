//  Tests of script: scripts that exist and cannot be started
//  SPDX-License-Identifier: MPL-2.0

#include "tests/support/check.h"
#include "worker/exec/exec.h"
#include "worker/exec/script.h"
#include <criterion/criterion.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static char s_path [48];

static void
s_write (const char *text)
{
    FILE *file = fopen (s_path, "w");
    cr_assert (file && fputs (text, file) >= 0 && fclose (file) == 0);
}

static void
s_set_up (void)
{
    snprintf (s_path, sizeof s_path, "%s/XXXXXX", check_folder ());
    int file = mkstemp (s_path);
    cr_assert (file >= 0 && fchmod (file, 0700) == 0);
    close (file);
}

static void
s_tear_down (void)
{
    unlink (s_path);
}

TestSuite (script, .init = s_set_up, .fini = s_tear_down);

Test (script, only_a_wrong_first_line_is_a_fault)
{
    static const struct {
        const char *text;
        const char *fault;  //  Null: none
    } rows [] = {
        {"#!/bin/sh\necho\r\n", NULL},
        {"echo\r\n", NULL},
        {"", NULL},
        {"#! /bin/sh -e", NULL},
        {"#!/usr/bin/env python3\r\n", "its lines end as on Windows"},
        {"#!/nowhere/python3 -u\n", "its first line names /nowhere/python3, which"}};
    char text [SCRIPT_FAULT_MAX];
    for (size_t at = 0; at < sizeof rows / sizeof rows [0]; at++) {
        s_write (rows [at].text);
        bool faulty = script_is_faulty (s_path, NULL, true, text);
        const char *fault = rows [at].fault;
        cr_expect_eq (faulty, fault != NULL, "%s", rows [at].text);
        cr_expect (!faulty || (fault && strstr (text, fault)), "%s", text);
        cr_expect_eq (
            script_is_faulty (strrchr (s_path, '/') + 1, check_folder (), true, text),
            false);
    }
}

Test (script, a_script_without_a_first_line_needs_a_shell)
{
    char text [SCRIPT_FAULT_MAX];
    s_write ("echo\n");
    cr_expect (script_is_faulty (s_path, NULL, false, text));
    cr_expect_not (script_is_faulty ("/bin/sh", NULL, false, text));
}

//  No task can succeed, so none counts as failed.

Test (script, its_tasks_do_not_fail_whether_a_shell_starts_it_or_not)
{
    char *argv [] = {s_path, NULL};
    s_write ("#!/bin/sh\r\necho\r\n");
    for (int shell = 0; shell < 2; shell++) {
        exec_settings_t settings = {.shell = shell ? s_path : NULL,
                                    .argv = shell ? NULL : argv,
                                    .worker = "w",
                                    .slots = 1};
        program_task_t task = {.group = "g"};
        exec_outcome_t outcome;
        exec_t *exec = exec_new (&settings);
        exec_start (exec, exec, &task, 0);
        while (!exec_next (exec, 0, &outcome)) {
            struct pollfd item = {.fd = exec_fd (exec), .events = POLLIN};
            cr_assert_eq (poll (&item, 1, PATIENCE_MS), 1, "nothing happened");
        }
        cr_expect_eq (outcome.verdict, VERDICT_UNRUNNABLE);
        cr_expect (memmem (outcome.text.data, outcome.text.size, "(CR LF)", 7));
        exec_destroy (&exec);
    }
}
