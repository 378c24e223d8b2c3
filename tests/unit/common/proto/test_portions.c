//  Tests of portions: each program gets units of its own, and finds them in its environment
//  SPDX-License-Identifier: MPL-2.0

#include "tests/support/check.h"
#include "worker/exec/environment.h"
#include "worker/exec/exec.h"
#include <criterion/criterion.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static const stint_portion_t s_none;

static void
s_set_up (void)
{
    unsetenv ("CUDA_VISIBLE_DEVICES");
    unsetenv ("HIP_VISIBLE_DEVICES");
    unsetenv ("ZE_AFFINITY_MASK");
}

TestSuite (portions, .init = s_set_up);

//  Checks a variable for a program that needs something, while another one has the units
//  that `other` needs.

static void
s_expect (const char *offers, uint32_t place, const char *other, const char *needs,
          const char *variable)
{
    char *const environment [] = {"HOME=/", "CUDA_VISIBLE_DEVICES=all", NULL};
    char *own [UNIT_VARIABLES + 1];
    stint_portion_t taken;
    stint_portion_t portion;
    stint_portions_t *units = stint_portions_new (offers, place, NULL);
    cr_assert (stint_portions_choose (units, stint_bytes_of (other), &s_none, &taken));
    cr_assert (stint_portions_choose (units, stint_bytes_of (needs), &taken, &portion));
    unit_variables_make (units, &portion, own);
    char **made = environment_with (own, environment);
    size_t found = 0;
    for (size_t at = 0; made [at]; at++)
        found += strcmp (made [at], variable) == 0;
    cr_expect_eq (found, 1, "%s: %s", needs, variable);
    free (made);
    for (char **each = own; *each; each++)
        free (*each);
    stint_portions_destroy (&units);
}

Test (portions, programs_find_their_units_where_they_look_for_devices)
{
    s_expect ("gpu=2", 0, "", "gpu=1", "STINT_UNITS_GPU=0");
    s_expect ("gpu=2", 0, "gpu=1", "gpu=1", "STINT_UNITS_GPU=1");
    s_expect ("gpu=2", 0, "gpu=1", "gpu=1", "CUDA_VISIBLE_DEVICES=1");
    s_expect ("gpu=4 ssd", 0, "gpu=1", "gpu=2", "HIP_VISIBLE_DEVICES=1,2");
    s_expect ("gpu=2", 3, "gpu=1", "gpu=1", "ZE_AFFINITY_MASK=7");
    s_expect ("gpu=2", 0, "", "gpu=1", "HOME=/");
    s_expect ("zone=eu cd-writer=256", 0, "cd-writer=200", "cd-writer=1",
              "STINT_UNITS_CD_WRITER=200");
}

Test (portions, the_devices_of_the_worker_are_divided)
{
    setenv ("CUDA_VISIBLE_DEVICES", "4,GPU-8932f937,7", 1);
    s_expect ("gpu=3", 0, "gpu=1", "gpu=2", "CUDA_VISIBLE_DEVICES=GPU-8932f937,7");
    s_expect ("gpu=1", 2, "", "gpu=1", "CUDA_VISIBLE_DEVICES=7");
    s_expect ("gpu=6", 0, "gpu=3", "gpu=1", "CUDA_VISIBLE_DEVICES=4");
    s_expect ("gpu=3", 0, "", "gpu=1", "HIP_VISIBLE_DEVICES=4");
    s_expect ("gpu=3", 0, "gpu=1", "gpu=1", "STINT_UNITS_GPU=1");
}

Test (portions, amounts_without_units_and_too_large_needs_change_nothing)
{
    char *made [UNIT_VARIABLES + 1];
    cr_assert_null (stint_portions_new ("mem=16000 zone=eu ssd", 0, NULL));
    cr_assert_null (stint_portions_new ("cpu=8", 0, "gpu"));
    stint_portions_t *units = stint_portions_new ("gpu=2 mem=16000", 0, NULL);
    stint_portion_t portion;
    cr_assert (
        stint_portions_choose (units, stint_bytes_of ("mem=4 gpu=3"), &s_none, &portion));
    unit_variables_make (units, &portion, made);
    cr_assert_null (made [0]);
    stint_portions_choose (units, stint_bytes_of ("gpu=2"), &s_none, &portion);
    stint_portion_t taken = portion;
    cr_assert_not (
        stint_portions_choose (units, stint_bytes_of ("gpu=1"), &taken, &portion));
    stint_portions_destroy (&units);
}

//  ---------------------------------------------------------------------------------
//  Programs that run at the same time

static exec_t *
s_exec (const char *line, exec_manner_t manner)
{
    exec_settings_t settings = {.shell = line,
                                .worker = "w",
                                .slots = 3,
                                .manner = manner,
                                .offers = "gpu=2",
                                .grace_ms = 5000};
    return exec_new (&settings);
}

static bool
s_start (exec_t *exec, const char *payload, const char *needs)
{
    program_task_t task = {
        .payload = stint_bytes_of (payload), .group = "g", .needs = stint_bytes_of (needs)};
    return exec_start (exec, (void *) (uintptr_t) payload, &task, 0);
}

static exec_outcome_t
s_outcome (exec_t *exec)
{
    exec_outcome_t outcome;
    while (!exec_next (exec, 0, &outcome)) {
        struct pollfd item = {.fd = exec_fd (exec), .events = POLLIN};
        cr_assert_eq (poll (&item, 1, PATIENCE_MS), 1, "nothing happened");
    }
    return outcome;
}

//  Runs a task to its end, and checks its result.

static void
s_run (exec_t *exec, const char *payload, const char *needs, const char *result)
{
    cr_assert (s_start (exec, payload, needs));
    exec_outcome_t outcome = s_outcome (exec);
    cr_assert_str_eq (outcome.tag, payload);
    cr_assert (outcome.result.size == strlen (result)
                   && memcmp (outcome.result.data, result, strlen (result)) == 0,
               "%s: \"%.*s\"", payload, (int) outcome.result.size,
               (const char *) outcome.result.data);
}

Test (portions, a_task_waits_until_a_cancelled_program_has_left_its_unit)
{
    exec_t *exec = s_exec ("eval \"$(cat)\"; echo gpu $STINT_UNITS_GPU", EXEC_ONCE);
    char first [] = "exec sleep 1000";
    char second [] = "exec sleep 1001";
    cr_assert (s_start (exec, first, "gpu=1"));
    s_run (exec, ":", "gpu=1", "gpu 1\n");
    cr_assert (s_start (exec, second, "gpu=1"));
    exec_cancel (exec, first, 0);
    cr_assert_not (s_start (exec, ":", "gpu=1"));
    cr_assert_eq (s_outcome (exec).verdict, VERDICT_CANCELLED);
    s_run (exec, ":", "gpu=1", "gpu 0\n");
    s_run (exec, ":", "", "gpu\n");
    exec_destroy (&exec);
}

Test (portions, a_resident_program_keeps_its_unit_and_gets_only_tasks_that_need_it)
{
    exec_t *exec =
        s_exec ("while read -r line; do echo $$:$CUDA_VISIBLE_DEVICES; done", EXEC_LINES);
    char program [32] = "";
    cr_assert (s_start (exec, "first", "gpu=1"));
    exec_outcome_t outcome = s_outcome (exec);
    snprintf (program, sizeof program, "%.*s", (int) outcome.result.size,
              (const char *) outcome.result.data);
    cr_assert_str_eq (strchr (program, ':'), ":0");
    cr_assert (s_start (exec, "plain", ""));
    outcome = s_outcome (exec);
    cr_assert_eq (outcome.result.data [outcome.result.size - 1], ':');
    s_run (exec, "second", "gpu=1", program);
    s_run (exec, "third", "gpu=1", program);
    exec_destroy (&exec);
}

//  The device belongs to a program that waits for another task, which must end first.

Test (portions, a_task_with_other_needs_gets_the_units_of_a_waiting_program)
{
    exec_t *exec =
        s_exec ("while read -r line; do echo $CUDA_VISIBLE_DEVICES; done", EXEC_LINES);
    s_run (exec, "one", "gpu=1", "0");
    while (!s_start (exec, "both", "gpu=2")) {
        exec_outcome_t outcome;
        struct pollfd item = {.fd = exec_fd (exec), .events = POLLIN};
        cr_assert_eq (poll (&item, 1, PATIENCE_MS), 1, "nothing happened");
        cr_assert_not (exec_next (exec, 0, &outcome));
    }
    exec_outcome_t outcome = s_outcome (exec);
    cr_assert (outcome.result.size == 3 && memcmp (outcome.result.data, "0,1", 3) == 0);
    exec_destroy (&exec);
}
