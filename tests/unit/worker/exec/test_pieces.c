//  test_pieces: what a worker runs for a task that names a piece of a file
//  SPDX-License-Identifier: MPL-2.0
//
//  In place of stint-data these tests run echo, so that the result of a task is the command
//  line.

#include "common/proto/stint_meta.h"
#include "tests/support/check.h"
#include "worker/exec/exec.h"

#include <criterion/criterion.h>
#include <poll.h>
#include <string.h>

#define PIECE "0+5 lines /data/logs/access.log"

static char *s_roots [] = {"/data", "s3://logs", NULL};

//  Runs a task with this metadata. Compares its result, or the beginning of its error text.

static void
s_expect (exec_settings_t settings, const char *use, const char *payload, verdict_t verdict,
          const char *expected)
{
    stint_writer_t meta = {NULL, 0, 0};
    exec_outcome_t outcome;
    stint_write_map (&meta, 1);
    stint_write_text (&meta, STINT_META_PIECE);
    stint_write_text (&meta, use);
    settings.worker = "tester/1";
    settings.slots = 1;
    exec_t *exec = exec_new (&settings);
    program_task_t task = {.payload = stint_bytes_of (payload),
                           .meta = stint_writer_bytes (&meta),
                           .group = "count",
                           .id = 42};
    exec_start (exec, exec, &task, 0);
    while (!exec_next (exec, 0, &outcome)) {
        struct pollfd item = {.fd = exec_fd (exec), .events = POLLIN};
        cr_assert_eq (poll (&item, 1, PATIENCE_MS), 1);
    }
    stint_bytes_t text = verdict == VERDICT_DONE ? outcome.result : outcome.text;
    cr_expect_eq (outcome.verdict, verdict);
    cr_expect (text.size >= strlen (expected)
                   && memcmp (text.data, expected, strlen (expected)) == 0,
               "%.*s", (int) text.size, (const char *) text.data);
    exec_destroy (&exec);
    stint_writer_clear (&meta);
}

static exec_settings_t
s_with_roots (void)
{
    static char *argv [] = {"cat", "{/} {//} {/.}", "{}", NULL};
    return (exec_settings_t){.argv = argv,
                             .limits = {.roots = s_roots, .reader = "/bin/echo"}};
}

Test (pieces, stint_data_gets_the_roots_the_piece_and_the_program)
{
    s_expect (s_with_roots (), "read", PIECE, VERDICT_DONE,
              "feed --under /data --under s3://logs " PIECE
              " -- cat access.log /data/logs access " PIECE "\n");
    exec_settings_t limited = s_with_roots ();
    limited.argv = NULL;
    limited.shell = "wc -l";
    limited.limits.memory_bytes = 1 << 30;
    s_expect (limited, "read", PIECE, VERDICT_DONE,
              "feed --under /data --under s3://logs " PIECE " -- /bin/sh -c ulimit -v");
}

Test (pieces, a_list_is_made_by_stint_data_alone)
{
    s_expect (s_with_roots (), "list", "64 lines\n/data\n", VERDICT_DONE,
              "plan --under /data --under s3://logs\n");
}

Test (pieces, stint_data_reports_a_payload_that_is_no_piece_and_takes_no_option_from_it)
{
    s_expect (s_with_roots (), "read", "5 rows", VERDICT_DONE,
              "feed --under /data --under s3://logs 5 rows -- cat ");
    s_expect (s_with_roots (), "read", "--under / " PIECE, VERDICT_DONE,
              "feed --under /data --under s3://logs  -- cat ");
}

Test (pieces, a_worker_without_roots_refuses_them)
{
    static char *argv [] = {"cat", NULL};
    exec_settings_t settings = {.argv = argv};
    s_expect (settings, "read", PIECE, VERDICT_REFUSED, "the task names a piece of a file");
    s_expect (settings, "list", PIECE, VERDICT_REFUSED, "the task names a piece of a file");
    settings.manner = EXEC_LINES;
    s_expect (settings, "read", PIECE, VERDICT_REFUSED, "the task names a piece of a file");
}

Test (pieces, metadata_of_users_with_this_name_has_no_effect)
{
    static char *argv [] = {"cat", NULL};
    exec_settings_t settings = {.argv = argv};
    s_expect (settings, "queen", "payload", VERDICT_DONE, "payload");
    settings.limits = (program_limits_t){.roots = s_roots, .reader = "/bin/false"};
    s_expect (settings, "queen", "payload", VERDICT_DONE, "payload");
}
