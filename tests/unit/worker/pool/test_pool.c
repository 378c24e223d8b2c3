//  Tests of pool: a pool with real processes, in simulated time
//  SPDX-License-Identifier: MPL-2.0

#include "tests/support/check.h"
#include "worker/pool/pool.h"
#include <criterion/criterion.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

//  The workers of this pool are shell commands that report to the test, and end when the
//  test fails.

static char s_folder [48];
static char s_fifo [64];

static void
s_set_up (void)
{
    snprintf (s_folder, sizeof s_folder, "%s/XXXXXX", check_folder ());
    cr_assert (mkdtemp (s_folder));
    snprintf (s_fifo, sizeof s_fifo, "%s/fifo", s_folder);
    cr_assert (mkfifo (s_fifo, 0600) == 0);
    setenv ("STINT_TEST_FIFO", s_fifo, 1);
}

static void
s_tear_down (void)
{
    unlink (s_fifo);
    rmdir (s_folder);
}

TestSuite (pool, .init = s_set_up, .fini = s_tear_down);

static pool_t *
s_pool (grow_limits_t limits, const char *line, FILE *report)
{
    static char *argv [] = {"sh", "-c", NULL, "member", NULL};
    argv [2] = (char *) line;
    pool_settings_t settings = {.limits = limits,
                                .path = "/bin/sh",
                                .argv = argv,
                                .standing = argv,
                                .name = 3,
                                .report = report};
    return pool_new (&settings);
}

//  Waits until a worker of the pool has ended, and lets the pool handle this event.

static void
s_wait (pool_t *pool, uint64_t wanted, int64_t now)
{
    struct pollfd item = {.fd = pool_fd (pool), .events = POLLIN};
    cr_assert (poll (&item, 1, PATIENCE_MS) == 1, "nothing happened");
    pool_turn (pool, wanted, 0, now);
}

static void
s_finish (pool_t *pool, int64_t now)
{
    pool_stop (pool);
    while (!pool_finished (pool))
        s_wait (pool, 0, now);
    pool_destroy (&pool);
}

Test (pool, grows_while_tasks_ask_for_more_slots_than_there_are)
{
    grow_limits_t limits = {.least = 1, .most = 3, .slots = 2};
    char *said = NULL;
    size_t size = 0;
    FILE *report = open_memstream (&said, &size);
    pool_t *pool = s_pool (limits, "exec tail -f --pid=$PPID /dev/null", report);
    pool_turn (pool, 0, 0, 0);
    cr_assert (pool_members (pool) == 1);
    cr_assert (pool_deadline (pool) == POOL_NEVER);
    pool_turn (pool, 6, 2, 500);
    cr_assert (pool_members (pool) == 1, "it doubles in the next second");
    cr_assert (pool_deadline (pool) == 1000);
    pool_turn (pool, 6, 2, 1000);
    cr_assert (pool_members (pool) == 2);
    pool_turn (pool, 6, 6, 2000);
    cr_assert (pool_members (pool) == 2, "others have the two slots that were missing");
    pool_turn (pool, 512, 6, 2000);
    cr_assert (pool_members (pool) == 3);
    s_finish (pool, 9000);
    fclose (report);
    cr_assert_str_eq (said,
                      "stint-worker: pool: 0 -> 1 workers (tasks ask for 0 slots)\n"
                      "stint-worker: pool: 1 -> 2 workers (tasks ask for 6 slots)\n"
                      "stint-worker: pool: 2 -> 3 workers (tasks ask for 512 slots)\n");
    free (said);
}

Test (pool, members_that_were_told_to_drain_are_not_started_again)
{
    grow_limits_t limits = {.least = 0, .most = 2, .slots = 1};
    char *said = NULL;
    size_t size = 0;
    FILE *report = open_memstream (&said, &size);
    pool_t *pool = s_pool (limits, "read line < $STINT_TEST_FIFO", report);
    pool_turn (pool, 1, 0, 0);
    int fifo = open (s_fifo, O_RDWR | O_CLOEXEC);
    cr_assert (write (fifo, "go\n", 3) == 3);
    s_wait (pool, 0, 100);
    cr_assert (pool_members (pool) == 0);
    cr_assert (pool_deadline (pool) == POOL_NEVER);
    cr_assert_not (pool_finished (pool), "it was not stopped");
    pool_turn (pool, 1, 0, 200);
    cr_assert (pool_members (pool) == 1, "there is work again, and no pause before it");
    cr_assert (write (fifo, "go\n", 3) == 3);
    s_wait (pool, 1, 3000);
    cr_assert (pool_members (pool) == 0, "that was said before the member was let go");
    cr_assert (pool_deadline (pool) == 5000);
    pool_turn (pool, 1, 0, 5000);
    cr_assert (pool_members (pool) == 1, "nothing else was said");
    pool_destroy (&pool);
    close (fifo);
    fclose (report);
    cr_assert_str_eq (said, "stint-worker: pool: 0 -> 1 workers (tasks ask for 1 slot)\n"
                            "stint-worker: pool: 1 -> 0 workers (drained)\n"
                            "stint-worker: pool: 0 -> 1 workers (tasks ask for 1 slot)\n"
                            "stint-worker: pool: 1 -> 0 workers (drained)\n"
                            "stint-worker: pool: 0 -> 1 workers (tasks ask for 1 slot)\n");
    free (said);
}

Test (pool, members_that_end_at_once_are_started_again_with_growing_pauses)
{
    grow_limits_t limits = {.least = 1, .most = 1, .slots = 1};
    char *said = NULL;
    size_t size = 0;
    FILE *report = open_memstream (&said, &size);
    pool_t *pool = s_pool (limits, "exit 7", report);
    int64_t now = 0;
    static const int64_t expected [] = {1000, 2000, 4000, 8000, 16000, 32000, 60000, 60000};
    for (size_t index = 0; index < 8; index++) {
        pool_turn (pool, 0, 0, now);
        cr_assert (pool_members (pool) == 1);
        while (pool_members (pool))
            s_wait (pool, 0, now);
        cr_assert (pool_deadline (pool) == now + expected [index]);
        pool_turn (pool, 0, 0, now + expected [index] - 1);
        cr_assert (pool_members (pool) == 0);
        now += expected [index];
    }
    pool_destroy (&pool);
    fclose (report);
    cr_assert (strstr (said, "ended at once, exit 7; the next one starts in 1s\n"));
    free (said);
}

Test (pool, a_member_that_was_killed_after_a_while_is_replaced_at_once)
{
    grow_limits_t limits = {.least = 1, .most = 1, .slots = 1};
    pool_t *pool = s_pool (limits, "read line < $STINT_TEST_FIFO; kill -9 $$", NULL);
    pool_turn (pool, 0, 0, 0);
    int fifo = open (s_fifo, O_RDWR | O_CLOEXEC);
    cr_assert (write (fifo, "go\n", 3) == 3);
    s_wait (pool, 0, 2000);
    cr_assert (pool_members (pool) == 1, "the next one is there in the same turn");
    pool_destroy (&pool);
    close (fifo);
}

Test (pool, a_program_that_cannot_be_started_is_said_and_tried_again)
{
    char *argv [] = {"member", NULL};
    char *said = NULL;
    size_t size = 0;
    FILE *report = open_memstream (&said, &size);
    pool_settings_t settings = {.limits = {.least = 2, .most = 2, .slots = 1},
                                .path = "/nowhere/at-all",
                                .argv = argv,
                                .standing = argv,
                                .report = report};
    pool_t *pool = pool_new (&settings);
    pool_turn (pool, 0, 0, 0);
    cr_assert (pool_deadline (pool) == 1000);
    pool_turn (pool, 0, 0, 500);
    pool_turn (pool, 0, 0, 1000);
    cr_assert (pool_deadline (pool) == 3000);
    pool_destroy (&pool);
    fclose (report);
    cr_assert_str_eq (said,
                      "stint-worker: pool: cannot start /nowhere/at-all: No such file or "
                      "directory; trying again in 1s\n"
                      "stint-worker: pool: cannot start /nowhere/at-all: No such file or "
                      "directory; trying again in 2s\n");
    free (said);
}

Test (pool, members_have_names_of_their_own_and_one_pipe_and_hear_of_the_end)
{
    grow_limits_t limits = {.least = 2, .most = 2, .slots = 1};
    int fifo = open (s_fifo, O_RDWR | O_CLOEXEC | O_NONBLOCK);
    pool_t *pool = s_pool (limits,
                           "exec 4> $STINT_TEST_FIFO;"
                           "trap 'echo stopped $0 >&4; exit 0' TERM;"
                           "echo ready $0 $(ls /proc/$$/fd | grep -c '[0-3]') >&4;"
                           "while :; do :; done",
                           NULL);
    pool_turn (pool, 0, 0, 0);
    char text [256] = "";
    size_t size = 0;
    struct pollfd item = {.fd = fifo, .events = POLLIN};
    while (!strstr (text, "member/1 4\n") || !strstr (text, "member/2 4\n")) {
        cr_assert (poll (&item, 1, PATIENCE_MS) == 1, "%s", text);
        ssize_t got = read (fifo, text + size, sizeof text - 1 - size);
        size += got > 0 ? (size_t) got : 0;
    }
    s_finish (pool, 0);
    cr_assert (read (fifo, text + size, sizeof text - 1 - size) > 0);
    cr_assert (strstr (text, "stopped member/1\n") && strstr (text, "stopped member/2\n"));
    close (fifo);
}
