//  test_client_sets: batches that are followed and read again, with a real broker in memory
//  SPDX-License-Identifier: MPL-2.0

#include "client/library/stint_client_sets.h"
#include "client/library/stint_client_tasks.h"
#include "tests/support/broker_scene.h"
#include "worker/library/stint_worker.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

static scene_t s_scene;
static stint_client_t *s_client;
static stint_worker_t *s_worker;  //  Serves the groups "count" and "sum"

static void
s_begin (void)
{
    scene_begin (&s_scene);
    s_client = stint_client_new (s_scene.endpoint);
    stint_client_set_timeout (s_client, PATIENCE_MS);
    s_worker = stint_worker_new (s_scene.endpoint);
    cr_assert_eq (stint_worker_serve (s_worker, "count"), STINT_OK);
    cr_assert_eq (stint_worker_serve (s_worker, "sum"), STINT_OK);
    stint_worker_set_capacity (s_worker, 4);  //  Small enough that each result is sent at
                                              //  once
}

static void
s_end (void)
{
    stint_worker_destroy (&s_worker);
    stint_client_destroy (&s_client);
    scene_end (&s_scene);
}

TestSuite (client_sets, .init = s_begin, .fini = s_end);

static void
s_ok (stint_status_t status)
{
    cr_assert_eq (status, STINT_OK, "%s: %s", stint_strerror (status),
                  stint_client_error (s_client));
}

static stint_batch_t *
s_open (const char *name)
{
    stint_batch_t *batch = stint_batch_open (s_client, "count", name);
    cr_assert (batch, "%s", stint_client_error (s_client));
    stint_batch_leave_results (batch);
    return batch;
}

//  Pushes tasks with the payloads "1", "2" and so on.

static void
s_push (stint_batch_t *batch, int count)
{
    for (int number = 1; number <= count; number++) {
        char text [16];
        snprintf (text, sizeof text, "%d", number);
        s_ok (stint_batch_push (batch, stint_bytes_of (text)));
    }
}

//  Runs `count` ready tasks, and returns the payload of each as its result. Returns the
//  number of the last task when all of them have ended.

static uint64_t
s_do (int count)
{
    uint64_t ids [4] = {0};
    stint_result_t result;
    for (int at = 0; at < count; at++) {
        stint_attempt_t *attempt = stint_worker_next (s_worker, PATIENCE_MS);
        cr_assert (attempt, "no task came");
        ids [at] = stint_attempt_id (attempt);
        stint_attempt_done (&attempt, stint_attempt_payload (attempt));
    }
    for (int at = 0; at < count; at++)
        s_ok (stint_client_wait (s_client, ids [at], &result));
    return ids [count - 1];
}

//  Expects the next result to be of the given task and to have the given text.

static void
s_result (stint_reading_t *reading, uint64_t id, const char *text)
{
    stint_result_t result;
    s_ok (stint_client_read_next (s_client, reading, &result));
    cr_assert_eq (result.id, id);
    cr_assert_eq (result.state, STINT_DONE);
    cr_assert (result.result.size == strlen (text)
               && memcmp (result.result.data, text, result.result.size) == 0);
}

static void
s_no_result (stint_reading_t *reading)
{
    stint_result_t result;
    s_ok (stint_client_read_next (s_client, reading, &result));
    cr_assert_eq (result.id, 0);
}

Test (client_sets, results_are_read_in_order_as_often_as_anybody_wants)
{
    stint_batch_t *batch = s_open ("words");
    stint_result_t result;
    s_push (batch, 3);
    s_ok (stint_batch_flush (batch));
    cr_assert_eq (stint_batch_latest (batch), 3);
    s_do (3);
    for (int count = 0; count < 2; count++) {
        stint_reading_t reading = {.batch = stint_batch_number (batch)};
        s_result (&reading, 1, "1");
        //  The answer to another call overwrites the answer that contains results 2 and 3
        s_ok (stint_client_ping (s_client, NULL));
        s_result (&reading, 2, "2");
        s_result (&reading, 3, "3");
        s_no_result (&reading);
        s_no_result (&reading);
    }
    stint_reading_t none = {.batch = 99};
    cr_assert_eq (stint_client_read_next (s_client, &none, &result), STINT_ERR_NOT_FOUND);
    stint_batch_close (&batch);
}

Test (client_sets, what_follows_a_batch_runs_when_it_is_sealed_and_reads_its_results)
{
    uint64_t id;
    stint_batch_t *batch = s_open ("words");
    s_ok (stint_batch_then (batch, NULL, "sum", stint_bytes_of ("all"), &id));
    stint_result_t payload;
    s_ok (stint_client_read (s_client, id, true, &payload));
    cr_assert_eq (payload.state, STINT_BLOCKED);
    cr_assert_eq (payload.result.size, 3);
    s_push (batch, 2);
    s_ok (stint_batch_flush (batch));
    s_do (2);
    cr_assert_null (stint_worker_next (s_worker, SILENCE_MS));
    s_ok (stint_batch_seal (batch));
    stint_batch_close (&batch);

    stint_attempt_t *attempt = stint_worker_next (s_worker, PATIENCE_MS);
    cr_assert (attempt);
    cr_assert_eq (stint_attempt_id (attempt), id);
    stint_reading_t reading = {.task = id};
    s_result (&reading, id + 1, "1");
    s_result (&reading, id + 2, "2");
    s_no_result (&reading);
    stint_attempt_done (&attempt, stint_bytes_of ("3"));
}

Test (client_sets, results_of_single_tasks_come_before_those_of_batches)
{
    uint64_t single;
    uint64_t id;
    stint_batch_t *batch = s_open ("words");
    s_push (batch, 1);
    s_ok (stint_batch_seal (batch));
    s_ok (stint_client_push (s_client, "count", stint_bytes_of ("alone"), &single));
    s_do (2);
    const int64_t after [] = {(int64_t) single};
    const uint64_t batches [] = {stint_batch_number (batch)};
    stint_client_set_terms (s_client, &(stint_terms_t){.after = after,
                                                       .after_count = 1,
                                                       .after_batches = batches,
                                                       .after_batches_count = 1});
    s_ok (stint_client_push (s_client, "nobody", stint_bytes_of (""), &id));
    stint_reading_t reading = {.task = id};
    s_result (&reading, single, "alone");
    s_result (&reading, 1, "1");
    s_no_result (&reading);
    stint_batch_close (&batch);
}

//  Returns true if the broker's answer about a task contains the given bytes.

static bool
s_says (uint64_t id, const char *bytes, size_t size)
{
    stint_bytes_t task;
    s_ok (
        stint_client_query (s_client, &(stint_query_t){.what = "task", .task = id}, &task));
    return memmem (task.data, task.size, bytes, size) != NULL;
}

Test (client_sets, what_follows_asks_for_nothing_else_and_the_next_task_for_what_it_did)
{
    uint64_t id;
    stint_batch_t *batch = s_open ("words");
    stint_client_set_terms (s_client, &(stint_terms_t){.priority = 7});
    s_ok (stint_batch_then (batch, "any", "sum", stint_bytes_of (""), &id));
    s_push (batch, 1);
    s_ok (stint_batch_flush (batch));
    cr_assert_not (s_says (id, "\xa8priority", 9));
    cr_assert (s_says (id,
                       "\xa4when\xa3"
                       "any",
                       9));
    cr_assert (s_says (id + 1, "\xa8priority\x07", 10));
    stint_batch_close (&batch);
}

Test (client_sets, a_task_waits_for_the_one_before_it_whatever_message_that_left_in)
{
    stint_batch_t *batch = s_open ("chain");
    s_push (batch, 1);
    stint_client_set_terms (
        s_client, &(stint_terms_t){.after = (const int64_t []){-1}, .after_count = 1});
    for (int count = 0; count < 60; count++) {
        s_push (batch, 1);
        if (count % 7 == 0)
            s_ok (stint_batch_flush (batch));
    }
    s_ok (stint_batch_flush (batch));
    for (uint64_t id = 2; id <= 61; id++) {
        const char list [] = {'\xa5', 'a', 'f', 't', 'e', 'r',
                              '\xdd', 0,   0,   0,   1,   (char) (id - 1)};
        cr_assert (s_says (id, list, sizeof list), "task %lu", id);
    }
    for (uint64_t id = 1; id <= 61; id++)
        cr_assert_eq (s_do (1), id);
    stint_batch_close (&batch);
}

Test (client_sets, a_task_cannot_wait_for_one_before_the_first)
{
    stint_batch_t *batch = s_open ("chain");
    s_push (batch, 2);
    stint_client_set_terms (
        s_client, &(stint_terms_t){.after = (const int64_t []){-3}, .after_count = 1});
    cr_assert_eq (stint_batch_push (batch, stint_bytes_of ("")), STINT_ERR_INVALID);
    cr_assert (strstr (stint_client_error (s_client), "not pushed to it before"));
    stint_client_set_terms (s_client, NULL);
    s_push (batch, 1);
    s_ok (stint_batch_flush (batch));
    cr_assert_eq (stint_batch_latest (batch), 3);
    stint_batch_close (&batch);
}

Test (client_sets, a_batch_that_is_paused_lets_others_pass)
{
    stint_batch_t *batch = s_open ("photos");
    s_push (batch, 2);
    s_ok (stint_batch_flush (batch));
    s_ok (stint_client_pause_batch (s_client, "count", "photos", "ann", "moving disks"));
    s_ok (stint_client_push (s_client, "count", stint_bytes_of ("3"), NULL));
    cr_assert_eq (s_do (1), 3);
    s_ok (stint_client_resume_batch (s_client, "count", "photos"));
    cr_assert_eq (s_do (1), 1);
    cr_assert_eq (s_do (1), 2);
    cr_assert_eq (stint_client_pause_batch (s_client, "count", "photos", "ann", "a\nb"),
                  STINT_ERR_INVALID);
    cr_assert_eq (stint_client_resume_batch (s_client, "count", "no name"),
                  STINT_ERR_INVALID);
    stint_batch_close (&batch);
}

Test (client_sets, a_program_with_larger_terms_is_told_that_this_library_is_older)
{
    uint64_t id;
    struct {
        stint_terms_t terms;
        int64_t newer;
    } larger = {.terms = {.priority = 7}};
    stint_client_set_sized_terms (s_client, &larger.terms, sizeof larger);
    s_ok (stint_client_push (s_client, "count", stint_bytes_of (""), &id));
    cr_assert (s_says (id, "\xa8priority\x07", 10));
    larger.newer = 1;
    stint_client_set_sized_terms (s_client, &larger.terms, sizeof larger);
    cr_assert_eq (stint_client_push (s_client, "count", stint_bytes_of (""), &id),
                  STINT_ERR_INVALID);
    cr_expect (strstr (stint_client_error (s_client), "a task can ask for"), "%s",
               stint_client_error (s_client));
}

Test (client_sets, a_client_is_told_that_another_one_has_collected_the_last_results)
{
    stint_result_t result;
    stint_client_t *other = stint_client_new (s_scene.endpoint);
    stint_client_set_timeout (other, PATIENCE_MS);
    stint_batch_t *batch = stint_batch_open (s_client, "count", "shared");
    s_push (batch, 2);
    s_ok (stint_batch_flush (batch));
    stint_batch_t *same = stint_batch_open (other, "count", "shared");
    cr_assert (same, "%s", stint_client_error (other));
    cr_assert_eq (stint_batch_next (same, 0, &result), STINT_ERR_PENDING);
    for (int count = 0; count < 2; count++) {
        stint_attempt_t *attempt = stint_worker_next (s_worker, PATIENCE_MS);
        cr_assert (attempt, "no task came");
        stint_attempt_done (&attempt, stint_attempt_payload (attempt));
        cr_assert_eq (stint_batch_next (same, PATIENCE_MS, &result), STINT_OK);
    }
    cr_assert_eq (stint_batch_next (same, PATIENCE_MS, &result), STINT_ERR_NOT_FOUND);
    cr_assert_eq (stint_batch_next (batch, PATIENCE_MS, &result), STINT_ERR_INVALID);
    cr_assert (strstr (stint_client_error (s_client), "another client has collected"));
    stint_batch_close (&same);
    stint_batch_close (&batch);
    stint_client_destroy (&other);
}
