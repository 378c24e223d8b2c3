//  Tests of exec: reading the output of a running program
//  SPDX-License-Identifier: MPL-2.0

#include "tests/support/check.h"
#include "worker/exec/exec.h"
#include <criterion/criterion.h>
#include <poll.h>
#include <string.h>

Test (exec_written, what_a_program_has_written_can_be_seen_while_it_runs)
{
    char *argv [] = {"sh", "-c", "printf abc; printf '%20000d' 7 >&2; sleep 300", NULL};
    exec_settings_t settings = {.argv = argv, .worker = "w", .slots = 1, .grace_ms = 1};
    exec_t *exec = exec_new (&settings);
    program_task_t task = {.group = "g"};
    exec_outcome_t outcome;
    uint64_t from = 19999;
    stint_bytes_t seen = {NULL, 0};
    exec_start (exec, exec, &task, 0);
    while (seen.size == 0) {
        struct pollfd item = {.fd = exec_fd (exec), .events = POLLIN};
        cr_assert_eq (poll (&item, 1, PATIENCE_MS), 1, "it writes nothing");
        cr_assert (!exec_next (exec, 0, &outcome));
        from = 19999;
        seen = exec_written (exec, exec, true, 10, &from);
    }
    cr_expect (from == 19999 && seen.size == 1 && seen.data [0] == '7');
    from = 0;  //  Only the end of long output is kept
    seen = exec_written (exec, exec, true, 10, &from);
    cr_expect (from == 20000 - VERDICT_TEXT_MAX && seen.size == 10 && seen.data [0] == ' ');
    from = 1;
    seen = exec_written (exec, exec, false, 10, &from);
    cr_expect (seen.size == 2 && memcmp (seen.data, "bc", 2) == 0);
    from = 99;
    cr_expect (exec_written (exec, exec, false, 10, &from).size == 0 && from == 3);
    cr_expect_eq (exec_written (exec, NULL, false, 10, &from).size, 0);
    exec_destroy (&exec);
}
