//  test_client_lock: locks of the client library, with a real broker in memory
//  SPDX-License-Identifier: MPL-2.0

#include "client/library/stint_client_lock.h"
#include "tests/support/broker_scene.h"

#include <criterion/criterion.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static scene_t s_scene;
static stint_client_t *s_ann;
static stint_client_t *s_bob;

static void
s_begin (void)
{
    scene_begin (&s_scene);
    s_ann = stint_client_new (s_scene.endpoint);
    s_bob = stint_client_new (s_scene.endpoint);
    stint_client_set_timeout (s_ann, PATIENCE_MS);
    stint_client_set_timeout (s_bob, PATIENCE_MS);
}

static void
s_end (void)
{
    stint_client_destroy (&s_ann);
    stint_client_destroy (&s_bob);
    scene_end (&s_scene);
}

TestSuite (client_lock, .init = s_begin, .fini = s_end);

Test (client_lock, one_has_it_at_a_time_with_a_higher_token_each)
{
    stint_lock_t mine = {.name = "crane", .by = "ann"};
    stint_lock_t yours = {.name = "crane", .by = "bob"};
    cr_assert_eq (stint_client_lock (s_ann, &mine, true), STINT_OK);
    uint64_t token = mine.token;
    cr_assert (token);
    cr_assert_eq (stint_client_lock (s_bob, &yours, false), STINT_ERR_TAKEN);
    stint_client_set_timeout (s_bob, 50);
    cr_assert_eq (stint_client_lock (s_bob, &yours, true), STINT_ERR_PENDING);
    cr_assert_eq (stint_client_unlock (s_ann, &mine), STINT_OK);
    cr_assert_eq (mine.token, 0);
    stint_client_set_timeout (s_bob, PATIENCE_MS);
    cr_assert_eq (stint_client_lock (s_bob, &yours, true), STINT_OK);
    cr_assert_gt (yours.token, token);
}

Test (client_lock, who_keeps_it_hears_that_it_was_broken)
{
    stint_lock_t lock = {.name = "crane"};
    uint64_t count;
    cr_assert_eq (stint_client_lock (s_ann, &lock, true), STINT_OK);
    stint_client_set_timeout (s_ann, 50);
    cr_assert_eq (stint_client_keep (s_ann, &lock), STINT_OK);
    cr_assert_eq (stint_client_keep (s_ann, &lock), STINT_OK);
    cr_assert_eq (stint_client_break (s_bob, "crane", 0, &count), STINT_OK);
    cr_assert_eq (count, 1);
    stint_client_set_timeout (s_ann, PATIENCE_MS);
    cr_assert_eq (stint_client_keep (s_ann, &lock), STINT_ERR_STALE);
    cr_assert_eq (lock.token, 0);
    cr_assert_eq (stint_client_break (s_bob, "crane", 0, &count), STINT_ERR_NOT_FOUND);
}

Test (client_lock, its_holder_writes_a_value_and_all_read_it)
{
    stint_lock_t lock = {.name = "crane"};
    stint_bytes_t value;
    uint64_t token;
    cr_assert_eq (stint_client_get (s_bob, "crane", &value, &token), STINT_ERR_NOT_FOUND);
    cr_assert_eq (stint_client_lock (s_ann, &lock, true), STINT_OK);
    cr_assert_eq (stint_client_get (s_bob, "crane", &value, &token), STINT_ERR_NOT_FOUND);
    cr_assert_eq (
        stint_client_put (s_ann, "crane", lock.token, stint_bytes_of ("alpha:80")),
        STINT_OK);
    cr_assert_eq (stint_client_put (s_bob, "crane", lock.token + 1, stint_bytes_of ("x")),
                  STINT_ERR_STALE);
    cr_assert_eq (stint_client_get (s_bob, "crane", &value, &token), STINT_OK);
    cr_assert_eq (token, lock.token);
    cr_assert_eq (value.size, 8);
    cr_assert_eq (memcmp (value.data, "alpha:80", 8), 0);
}

Test (client_lock, a_descriptor_ends_the_wait)
{
    int ends [2];
    cr_assert_eq (pipe (ends), 0);
    stint_lock_t lock = {.name = "crane", .wake = ends [0]};
    cr_assert_eq (stint_client_lock (s_ann, &lock, true), STINT_OK);
    cr_assert_eq (
        stint_client_keep (s_ann, &(stint_lock_t){.name = "x", .token = 1, .owner = 5}),
        STINT_ERR_STALE);
    cr_assert_eq (write (ends [1], "x", 1), 1);
    cr_assert_eq (stint_client_keep (s_ann, &lock), STINT_OK);
}

Test (client_lock, a_name_that_is_none_is_refused)
{
    uint64_t count;
    cr_assert_eq (stint_client_lock (s_ann, &(stint_lock_t){.name = "a b"}, true),
                  STINT_ERR_INVALID);
    cr_assert_eq (stint_client_break (s_ann, "", 0, &count), STINT_ERR_INVALID);
}

Test (client_lock, it_does_not_wait_for_itself)
{
    stint_lock_t lock = {.name = "crane"};
    stint_lock_t same = {.name = "crane"};
    stint_lock_t more = {.name = "crane2"};
    cr_assert_eq (stint_client_lock (s_ann, &lock, true), STINT_OK);
    cr_assert_eq (stint_client_lock (s_ann, &same, true), STINT_ERR_INVALID);
    cr_assert_str_eq (
        stint_client_error (s_ann),
        "this program holds the lock \"crane\" already, and would wait for itself");
    cr_assert_eq (stint_client_lock (s_ann, &same, false), STINT_ERR_TAKEN);
    cr_assert_eq (stint_client_lock (s_ann, &more, true), STINT_OK);
    cr_assert_eq (stint_client_unlock (s_ann, &lock), STINT_OK);
    cr_assert_eq (stint_client_lock (s_ann, &same, true), STINT_OK);
    cr_assert_eq (stint_client_unlock (s_ann, &same), STINT_OK);

    //  Another client has it: a wait is no mistake
    cr_assert_eq (stint_client_lock (s_bob, &lock, true), STINT_OK);
    stint_client_set_timeout (s_ann, 50);
    cr_assert_eq (stint_client_lock (s_ann, &same, true), STINT_ERR_PENDING);
}

Test (client_lock, one_client_may_have_several_places)
{
    stint_lock_t locks [] = {{.name = "seats", .most = 2}, {.name = "seats", .most = 2}};
    stint_lock_t third = {.name = "seats", .most = 2};
    cr_assert_eq (stint_client_lock (s_ann, &locks [0], true), STINT_OK);
    cr_assert_eq (stint_client_lock (s_ann, &locks [1], true), STINT_OK);
    cr_assert_eq (stint_client_lock (s_ann, &third, true), STINT_ERR_INVALID);

    //  A place that another client has may become free
    cr_assert_eq (stint_client_unlock (s_ann, &locks [1]), STINT_OK);
    cr_assert_eq (
        stint_client_lock (s_bob, &(stint_lock_t){.name = "seats", .most = 2}, true),
        STINT_OK);
    stint_client_set_timeout (s_ann, 50);
    cr_assert_eq (stint_client_lock (s_ann, &third, true), STINT_ERR_PENDING);
}

Test (client_lock, it_does_not_wait_for_a_lock_that_it_runs_under)
{
    stint_lock_t lock = {.name = "crane"};
    stint_lock_t same = {.name = "crane"};
    cr_assert_eq (stint_client_lock (s_bob, &lock, true), STINT_OK);
    setenv ("STINT_LOCKS", "dock crane yard", 1);
    setenv ("STINT_BROKER", s_scene.endpoint, 1);
    char tokens [64];
    snprintf (tokens, sizeof tokens, "5 %" PRIu64, lock.token);
    setenv ("STINT_TOKENS", tokens, 1);
    cr_assert_eq (stint_client_lock (s_ann, &same, true), STINT_ERR_INVALID);

    //  A daemon that was started under the lock, and another broker
    stint_client_set_timeout (s_ann, 1000);
    setenv ("STINT_TOKENS", "5 6 7", 1);
    cr_assert_eq (stint_client_lock (s_ann, &same, true), STINT_ERR_PENDING);
    setenv ("STINT_TOKENS", tokens, 1);
    setenv ("STINT_BROKER", "ipc:///nowhere", 1);
    cr_assert_eq (stint_client_lock (s_ann, &same, true), STINT_ERR_PENDING);
}
