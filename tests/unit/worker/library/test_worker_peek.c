//  test_worker_peek: requests for a program's output at the worker, and the answers
//  SPDX-License-Identifier: MPL-2.0

#include "tests/support/check.h"
#include "tests/support/puppet.h"
#include "worker/library/stint_worker_peek.h"

#include <criterion/criterion.h>
#include <poll.h>
#include <string.h>

static puppet_t *s_broker;
static stint_worker_t *s_worker;

static void
s_begin (void)
{
    s_broker = puppet_new ();
    s_worker = stint_worker_new (puppet_endpoint (s_broker));
    cr_assert_eq (stint_worker_serve (s_worker, "work"), STINT_OK);
    stint_worker_start (s_worker);
    puppet_welcome (s_broker, 1000, 1000);
    puppet_tasks (s_broker, 1, 1);
}

static void
s_end (void)
{
    stint_worker_destroy (&s_worker);
    puppet_destroy (&s_broker);
}

TestSuite (worker_peek, .init = s_begin, .fini = s_end);

//  Asks the worker for the standard error output of an attempt, beginning at byte 70.

static void
s_ask (uint64_t request, uint64_t id)
{
    stint_writer_t out = {NULL, 0, 0};
    stint_item_t item = {.id = id, .fence = 100 + id};
    stint_wire_begin (&out, STP_PEEK);
    stint_wire_number (&out, 'r', request);
    stint_wire_number (&out, 'x', 2);
    stint_wire_number (&out, 'a', 70);
    size_t list = stint_wire_list (&out);
    stint_wire_put (&out, STP_PEEK, &item);
    stint_write_array_close (&out, list, 1);
    stint_bytes_t frame = stint_writer_bytes (&out);
    puppet_send (s_broker, &frame, 1);
    stint_writer_clear (&out);
}

//  Waits until the worker has received a request for the output of a task.

static void
s_await (stint_peek_t *peek, stint_attempt_t **attempt)
{
    while (!stint_worker_next_peek (s_worker, peek, attempt)) {
        struct pollfd item = {.fd = stint_worker_fd (s_worker), .events = POLLIN};
        cr_assert_eq (poll (&item, 1, PATIENCE_MS), 1, "no question came");
        cr_assert_null (stint_worker_next (s_worker, 0));
    }
}

Test (worker_peek, a_question_comes_with_its_attempt_and_is_answered)
{
    stint_peek_t peek;
    stint_attempt_t *about = NULL;
    stint_attempt_t *attempt = stint_worker_next (s_worker, PATIENCE_MS);
    cr_assert_not_null (attempt);
    s_ask (5, 1);
    s_await (&peek, &about);
    cr_assert_eq (about, attempt);
    cr_assert (peek.request == 5 && peek.from == 70 && peek.error);
    stint_worker_answer_peek (s_worker, &peek, about, 70, stint_bytes_of ("no such page"));
    const stint_message_t *message = puppet_await (s_broker, STP_WRITTEN);
    cr_assert_eq (message->request, 5);
    cr_assert_not_null (
        memmem (message->fields.data, message->fields.size, "no such page", 12));
}

Test (worker_peek, of_an_attempt_that_is_over_there_is_nothing)
{
    stint_peek_t peek;
    stint_attempt_t *about = NULL;
    stint_attempt_t *attempt = stint_worker_next (s_worker, PATIENCE_MS);
    cr_assert_not_null (attempt);
    s_ask (5, 2);
    s_await (&peek, &about);
    cr_assert_null (about);
    cr_assert_eq (peek.id, 2);
}

Test (worker_peek, questions_that_nobody_answers_are_lost_and_hold_nothing_up,
      .description = CHECK_LONG)
{
    stint_peek_t peek;
    stint_attempt_t *about;
    stint_attempt_t *attempt = stint_worker_next (s_worker, PATIENCE_MS);
    for (uint64_t request = 1; request <= 3 * STINT_PEEKS_MAX; request++)
        s_ask (request, 1);
    s_await (&peek, &about);
    cr_assert_eq (peek.request, 1);
    stint_attempt_done (&attempt, stint_bytes_of ("done"));
    cr_assert_null (stint_worker_next (s_worker, 0));
    puppet_await (s_broker, STP_RESULT);
}

Test (worker_peek, the_round_trip_lasts_until_a_result_is_acknowledged)
{
    stint_attempt_t *attempt = stint_worker_next (s_worker, PATIENCE_MS);
    stint_attempt_done (&attempt, stint_bytes_of ("done"));
    cr_assert_null (stint_worker_next (s_worker, 0));
    uint64_t request = puppet_await (s_broker, STP_RESULT)->request;
    cr_assert (stint_worker_trip_ms (s_worker) == 0);
    cr_assert_not (puppet_heard (s_broker, STP_RESULT, 20));
    puppet_accept (s_broker, request, 0, 0);
    puppet_tasks (s_broker, 2, 2);
    attempt = stint_worker_next (s_worker, PATIENCE_MS);
    cr_assert_not_null (attempt);
    cr_assert_geq (stint_worker_trip_ms (s_worker), 15);
    stint_attempt_return (&attempt);
}
