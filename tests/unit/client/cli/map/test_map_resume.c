//  test_map_resume: finding the completed tasks of an earlier map, with a broker in memory
//  SPDX-License-Identifier: MPL-2.0

#include "client/cli/map/map_resume.h"
#include "tests/support/broker_scene.h"
#include "worker/library/stint_worker.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

static scene_t s_scene;
static stint_client_t *s_client;
static stint_batch_t *s_batch;  //  Batch "album", which keeps its results
static map_resume_t *s_resume;

static void
s_ok (stint_status_t status)
{
    cr_assert_eq (status, STINT_OK, "%s: %s", stint_strerror (status),
                  stint_client_error (s_client));
}

static stint_batch_t *
s_open (stint_client_t *client)
{
    stint_set_t set = {.keep = true, .anew = true};
    s_ok (stint_client_set_batch (client, "resize", "album", &set, NULL));
    stint_batch_t *batch = stint_batch_open (client, "resize", "album");
    cr_assert (batch, "%s", stint_client_error (client));
    stint_batch_go_on (batch);
    return batch;
}

static void
s_push (const char *payload)
{
    s_ok (stint_batch_push (s_batch, stint_bytes_of (payload)));
    s_ok (stint_batch_flush (s_batch));
}

//  Lets a worker complete `count` tasks, with the payload of each task as its result.

static void
s_work (int count)
{
    stint_worker_t *worker = stint_worker_new (s_scene.endpoint);
    cr_assert_eq (stint_worker_serve (worker, "resize"), STINT_OK);
    for (int at = 0; at < count; at++) {
        stint_attempt_t *attempt = stint_worker_next (worker, PATIENCE_MS);
        cr_assert (attempt, "no task came");
        stint_attempt_done (&attempt, stint_attempt_payload (attempt));
    }
    stint_worker_destroy (&worker);
}

static void
s_begin (void)
{
    scene_begin (&s_scene);
    s_client = stint_client_new (s_scene.endpoint);
    stint_client_set_timeout (s_client, PATIENCE_MS);
    s_batch = s_open (s_client);
    s_push ("one");
    s_push ("two");
    s_push ("three");
    s_resume = map_resume_new (s_client, stint_batch_number (s_batch), 3, false);
}

static void
s_end (void)
{
    map_resume_destroy (&s_resume);
    stint_batch_close (&s_batch);
    stint_client_destroy (&s_client);
    scene_end (&s_scene);
}

TestSuite (map_resume, .init = s_begin, .fini = s_end);

static stint_status_t
s_check (uint64_t place, const char *payload)
{
    return map_resume_check (s_resume, place, stint_bytes_of (payload));
}

Test (map_resume, a_line_that_changed_is_told_from_one_that_did_not)
{
    s_ok (s_check (1, "one"));
    cr_assert_eq (s_check (2, "too"), STINT_ERR_INVALID);
    s_ok (s_check (3, "three"));
    cr_assert_eq (s_check (4, "four"), STINT_ERR_CLOSED);
    cr_assert (map_resume_knows (s_resume, 3));
    cr_assert (!map_resume_knows (s_resume, 4));
}

Test (map_resume, results_wait_until_their_lines_are_there)
{
    stint_result_t result;
    stint_client_set_timeout (s_client, PATIENCE_MS);
    s_work (3);
    for (int count = 0; count < 3; count++)
        s_ok (stint_batch_next (s_batch, PATIENCE_MS, &result));
    cr_assert_eq (map_resume_next (s_resume, 0, &result), STINT_ERR_PENDING);
    s_ok (s_check (1, "one"));
    s_ok (map_resume_next (s_resume, 1, &result));
    cr_assert_eq (result.number, 1);
    cr_assert_eq (result.result.size, 3);
    cr_assert_eq (memcmp (result.result.data, "one", 3), 0);
    s_ok (map_resume_next (s_resume, 3, &result));
    s_ok (map_resume_next (s_resume, 3, &result));
    cr_assert_eq (memcmp (result.result.data, "three", 5), 0);
    cr_assert_eq (map_resume_next (s_resume, 3, &result), STINT_ERR_NOT_FOUND);
    map_resume_again (s_resume, 0, 1);
    s_ok (map_resume_next (s_resume, 3, &result));
    cr_assert_eq (map_resume_next (s_resume, 3, &result), STINT_ERR_NOT_FOUND);
}

Test (map_resume, of_two_that_go_on_at_once_only_one_has_the_next_place)
{
    stint_client_t *other = stint_client_new (s_scene.endpoint);
    stint_client_set_timeout (other, PATIENCE_MS);
    stint_batch_t *batch = s_open (other);
    s_push ("four");
    s_ok (stint_batch_push (batch, stint_bytes_of ("four")));
    cr_assert_eq (stint_batch_flush (batch), STINT_ERR_TAKEN);
    stint_batch_close (&batch);
    batch = s_open (other);
    s_ok (stint_batch_push (batch, stint_bytes_of ("five")));
    s_ok (stint_batch_flush (batch));
    stint_batch_close (&batch);
    stint_client_destroy (&other);
    map_resume_grow (s_resume, 5);
    s_ok (s_check (4, "four"));
    s_ok (s_check (5, "five"));
}
