//  Tests of pools that start workers with a command, so that only the broker can count them
//  SPDX-License-Identifier: MPL-2.0

#include "tests/support/check.h"
#include "worker/pool/pool.h"
#include <criterion/criterion.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define LIMIT_MS 60000  //  Time in which a started worker must connect

static char *s_said;  //  Output of the pool
static size_t s_size;
static FILE *s_report;

static void
s_set_up (void)
{
    s_report = open_memstream (&s_said, &s_size);
}

static void
s_tear_down (void)
{
    fclose (s_report);
    free (s_said);
}

TestSuite (launch, .init = s_set_up, .fini = s_tear_down);

static pool_t *
s_pool (uint32_t most, const char *line)
{
    static char *argv [] = {"it's", "", "a b", "--name", "x y", NULL};
    pool_settings_t settings = {.limits = {.most = most, .slots = 1},
                                .argv = argv,
                                .standing = argv,
                                .name = 4,
                                .launch = line,
                                .launch_ms = LIMIT_MS,
                                .report = s_report};
    return pool_new (&settings);
}

//  Returns a pool for which the broker has reported no workers.

static pool_t *
s_empty_pool (uint32_t most, const char *line)
{
    static const bool none [8];
    pool_t *pool = s_pool (most, line);
    pool_see (pool, none, 0);
    return pool;
}

//  Waits until a command that starts a worker has ended, and lets the pool handle this
//  event.

static void
s_wait (pool_t *pool, uint64_t wanted, uint64_t slots, int64_t now)
{
    struct pollfd item = {.fd = pool_fd (pool), .events = POLLIN};
    cr_assert_eq (poll (&item, 1, PATIENCE_MS), 1, "nothing happened");
    pool_turn (pool, wanted, slots, now);
}

static void
s_expect_said (const char *expected)
{
    fflush (s_report);
    cr_assert_str_eq (s_said, expected);
}

Test (launch, the_line_finds_the_workers_own_command_line_and_its_name)
{
    char name [48];
    snprintf (name, sizeof name, "%s/XXXXXX", check_folder ());
    char text [256] = "";
    int file = mkstemp (name);
    setenv ("STINT_TEST_FILE", name, 1);
    setenv ("STINT_WORKER", "that of the pool", 1);
    pool_t *pool =
        s_empty_pool (1, "eval \"set -- $STINT_LAUNCH\"; "
                         "printf '<%s>' \"$@\" \"$STINT_WORKER\" > $STINT_TEST_FILE");
    pool_turn (pool, 1, 0, 0);
    s_wait (pool, 1, 0, 0);
    cr_assert_gt (pread (file, text, sizeof text - 1, 0), 0);
    cr_assert_str_eq (text, "<it's><><a b><--name><x y/1><x y/1>");
    pool_destroy (&pool);
    close (file);
    unlink (name);
}

Test (launch, a_member_is_on_its_way_then_there_then_gone)
{
    static const bool first [] = {true, false};
    static const bool second [] = {false, true};
    static const bool both [] = {true, true};
    pool_t *pool = s_empty_pool (2, "exit 0");
    pool_turn (pool, 2, 0, 0);
    s_wait (pool, 2, 0, 500);
    cr_assert_eq (pool_members (pool), 1, "its line has ended, and it may come");
    pool_see (pool, first, 1000);
    pool_turn (pool, 2, 1, 1000);
    cr_assert_eq (pool_members (pool), 2);
    s_wait (pool, 2, 1, 1000);
    pool_see (pool, both, 2000);
    pool_see (pool, second, 3000);
    cr_assert_eq (pool_members (pool), 1);
    pool_turn (pool, 1, 1, 3000);
    cr_assert_eq (pool_members (pool), 1, "nothing is missing");
    pool_stop (pool);
    cr_assert_not (pool_finished (pool));
    pool_see (pool, (bool [2]){false}, 4000);
    cr_assert (pool_finished (pool));
    pool_destroy (&pool);
    s_expect_said ("stint-worker: pool: 0 -> 1 workers (tasks ask for 2 slots)\n"
                   "stint-worker: pool: 1 -> 2 workers (tasks ask for 2 slots)\n"
                   "stint-worker: pool: 2 -> 1 workers (left)\n");
}

Test (launch, those_of_an_earlier_pool_are_taken_over_and_nobody_is_missed_at_once)
{
    static const bool there [] = {false, true, true};
    static const bool none [3];
    pool_t *pool = s_pool (3, "exit 0");
    pool_turn (pool, 2, 2, 0);
    cr_assert_eq (pool_members (pool), 0, "the broker has not said who is there");
    pool_see (pool, there, 0);
    pool_turn (pool, 2, 2, 0);
    cr_assert_eq (pool_members (pool), 2);
    pool_see (pool, NULL, 1000);
    pool_see (pool, none, 1000);
    pool_see (pool, none, 10999);
    cr_assert_eq (pool_members (pool), 2, "the broker was not there: they may come back");
    pool_see (pool, none, 11000);
    cr_assert_eq (pool_members (pool), 0);
    pool_destroy (&pool);
}

Test (launch, after_a_line_that_fails_one_at_a_time_is_tried)
{
    static const bool none [8];
    static const bool one [8] = {true};
    setenv ("STINT_TEST_CODE", "3", 1);
    pool_t *pool = s_empty_pool (8, "exit $STINT_TEST_CODE");
    pool_turn (pool, 8, 0, 0);
    s_wait (pool, 8, 0, 0);
    cr_assert_eq (pool_members (pool), 0);
    cr_assert_eq (pool_deadline (pool), 1000);
    pool_turn (pool, 8, 0, 1000);
    cr_assert_eq (pool_members (pool), 1);
    cr_assert_eq (pool_deadline (pool), POOL_NEVER, "it waits for that one");
    s_wait (pool, 8, 0, 1000);
    cr_assert_eq (pool_deadline (pool), 3000);
    setenv ("STINT_TEST_CODE", "0", 1);
    pool_turn (pool, 8, 0, 5000);
    s_wait (pool, 8, 0, 5000);
    pool_see (pool, none, 5500);
    pool_turn (pool, 8, 0, 6500);
    cr_assert_eq (pool_members (pool), 1);
    pool_see (pool, one, 6500);
    pool_turn (pool, 8, 1, 6500);
    pool_turn (pool, 8, 1, 7500);
    cr_assert_gt (pool_members (pool), 2, "one has come, and so will others");
    pool_destroy (&pool);
    s_expect_said ("stint-worker: pool: 0 -> 1 workers (tasks ask for 8 slots)\n"
                   "stint-worker: pool: x y/1 could not be launched, exit 3; the next one "
                   "starts in 1s\n"
                   "stint-worker: pool: 0 -> 1 workers (tasks ask for 8 slots)\n"
                   "stint-worker: pool: x y/1 could not be launched, exit 3; the next one "
                   "starts in 2s\n"
                   "stint-worker: pool: 0 -> 1 workers (tasks ask for 8 slots)\n"
                   "stint-worker: pool: 1 -> 2 workers (tasks ask for 8 slots)\n"
                   "stint-worker: pool: 2 -> 4 workers (tasks ask for 8 slots)\n");
}

Test (launch, who_does_not_come_is_given_up_with_the_line_that_waits_for_it)
{
    static const bool none [2];
    pool_t *pool = s_empty_pool (2, "exec sleep 1000");
    pool_turn (pool, 1, 0, 0);
    pool_see (pool, none, LIMIT_MS - 1);
    cr_assert_eq (pool_members (pool), 1);
    pool_see (pool, none, LIMIT_MS);
    s_wait (pool, 0, 0, LIMIT_MS);
    cr_assert_eq (pool_members (pool), 0);
    pool_destroy (&pool);
    s_expect_said ("stint-worker: pool: 0 -> 1 workers (tasks ask for 1 slot)\n"
                   "stint-worker: pool: x y/1 has not connected within 1m; the next one "
                   "starts in 1s\n");
}
