//  test_client_loop: calls that do not block, with a real broker and with a scripted one
//  SPDX-License-Identifier: MPL-2.0

#include <criterion/criterion.h>
#include <poll.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "client/library/stint_client_loop.h"
#include "client/shared/print/answer.h"
#include "tests/support/broker_scene.h"
#include "tests/support/fake_broker.h"
#include "worker/library/stint_worker.h"

typedef struct {
    int ends;               //  How often the function of the call has run
    stint_status_t status;  //  Its status
    stint_result_t result;  //  Its result, whose bytes are in `text`
    char text [256];        //  The result, or the error text
} end_t;

static scene_t s_scene;
static fake_t s_fake;
static stint_client_t *s_client;

static void
s_note (stint_status_t status, const stint_result_t *result, void *argument)
{
    end_t *end = argument;
    stint_bytes_t text = status == STINT_OK
                             ? result->result
                             : stint_bytes_of (stint_client_error (s_client));
    *end = (end_t){end->ends + 1, status, *result, ""};
    end->result.result.data = (const uint8_t *) end->text;
    if (text.size > 0 && text.size < sizeof end->text)
        memcpy (end->text, text.data, text.size);
}

//  Runs a loop as a program would, until a call has ended. Returns the number of turns.

static int
s_await (const end_t *end)
{
    struct pollfd item = {stint_client_fd (s_client), POLLIN, 0};
    int turns = 1;
    for (int span = stint_client_process (s_client); !end->ends; turns++) {
        cr_assert (span >= 0, "an open call has a deadline");
        poll (&item, 1, span);
        span = stint_client_process (s_client);
    }
    cr_assert_eq (end->ends, 1);
    return turns;
}

static uint64_t
s_push (const char *group, const char *payload)
{
    end_t end = {0};
    stint_client_start_push (s_client, group, stint_bytes_of (payload), s_note, &end);
    s_await (&end);
    cr_assert_eq (end.status, STINT_OK, "%s", end.text);
    return end.result.id;
}

static void
s_begin (void)
{
    scene_prepare (&s_scene);
    s_scene.options.limits.producers = 1000;
    s_scene.options.limits.sessions = 16;
    scene_start (&s_scene);
    s_client = stint_client_new (s_scene.endpoint);
    stint_client_set_timeout (s_client, PATIENCE_MS);
}

static void
s_end (void)
{
    stint_client_destroy (&s_client);
    scene_end (&s_scene);
}

TestSuite (client_loop, .init = s_begin, .fini = s_end);

Test (client_loop, many_open_pushes_become_tasks_in_their_order)
{
    static end_t ends [900];
    for (int at = 0; at < 900; at++)
        stint_client_start_push (s_client, "bread", stint_bytes_of ("x"), s_note,
                                 &ends [at]);
    for (int at = 0; at < 900; at++) {
        s_await (&ends [at]);
        cr_assert_eq (ends [at].status, STINT_OK, "%s", ends [at].text);
        cr_assert_eq (ends [at].result.id, (uint64_t) at + 1);
    }
}

Test (client_loop, a_refused_push_does_not_affect_its_neighbours)
{
    end_t ends [4] = {{0}};
    const char *groups [] = {"bread", "no name", "bread", "bread"};
    for (int at = 0; at < 4; at++) {
        stint_client_set_terms (s_client, &(stint_terms_t){.priority = at == 2 ? 77 : 0});
        stint_client_start_push (s_client, groups [at], stint_bytes_of (""), s_note,
                                 &ends [at]);
        cr_assert_eq (ends [at].ends, 0);
    }
    s_await (&ends [3]);
    cr_assert (ends [1].status == STINT_ERR_INVALID
               && strstr (ends [1].text, "not a name"));
    cr_assert (ends [2].status == STINT_ERR_INVALID && strstr (ends [2].text, "priority"));
    cr_assert (ends [0].result.id == 1 && ends [3].result.id == 2);
    cr_assert_eq (s_push ("bread", "again"), 3);
}

Test (client_loop, a_wait_ends_with_the_result_while_other_calls_go_on)
{
    end_t waited = {0}, cancelled = {0}, asked = {0};
    stint_client_start_wait (s_client, s_push ("bread", "dough"), s_note, &waited);
    stint_client_start_cancel (s_client, s_push ("cake", ""), s_note, &cancelled);
    stint_client_start_query (s_client, &(stint_query_t){.what = "ping"}, s_note, &asked);
    s_await (&cancelled);
    s_await (&asked);
    cr_assert (cancelled.status == STINT_OK && cancelled.result.id == 2);
    cr_assert (answer_is (asked.result.result, "version", STINT_VERSION));
    cr_assert_eq (stint_client_ping (s_client, NULL), STINT_OK);
    cr_assert_eq (waited.ends, 0);
    stint_worker_t *worker = stint_worker_new (s_scene.endpoint);
    stint_worker_serve (worker, "bread");
    stint_attempt_t *attempt = stint_worker_next (worker, PATIENCE_MS);
    stint_attempt_done (&attempt, stint_bytes_of ("loaf"));
    stint_worker_destroy (&worker);
    s_await (&waited);
    cr_assert (waited.status == STINT_OK && waited.result.state == STINT_DONE);
    cr_assert_str_eq (waited.text, "loaf");
    cancelled.ends = 0;
    stint_client_start_cancel (s_client, 1, s_note, &cancelled);
    s_await (&cancelled);
    cr_assert_eq (cancelled.status, STINT_ERR_NOT_FOUND);
}

Test (client_loop, waits_that_time_out_leave_nothing_at_the_broker)
{
    uint64_t id = s_push ("bread", "");
    stint_client_set_timeout (s_client, 2);
    for (int count = 0; count < 40; count++) {
        end_t end = {0};
        stint_client_start_wait (s_client, id, s_note, &end);
        s_await (&end);
        cr_assert_eq (end.status, STINT_ERR_PENDING, "%s", end.text);
    }
}

Test (client_loop, the_loop_sleeps_while_a_call_waits)
{
    end_t end = {0};
    uint64_t id = 0;
    for (int count = 0; count < 20; count++)
        id = s_push ("bread", "");
    stint_client_set_timeout (s_client, SILENCE_MS);
    stint_client_start_wait (s_client, id, s_note, &end);
    cr_assert_lt (s_await (&end), 20);
}

Test (client_loop, destroying_the_client_ends_its_calls)
{
    end_t end = {0};
    stint_client_start_wait (s_client, s_push ("bread", ""), s_note, &end);
    stint_client_destroy (&s_client);
    cr_assert (end.ends == 1 && end.status == STINT_ERR_CLOSED);
}

//  ---------------------------------------------------------------------------------
//  Brokers that fail

static void
s_start_fake (fake_fn *script, int timeout_ms)
{
    fake_start (&s_fake, script);
    s_client = stint_client_new (s_fake.endpoint);
    stint_client_set_timeout (s_client, timeout_ms);
}

static void
s_stop_fake (void)
{
    stint_client_destroy (&s_client);
    fake_stop (&s_fake);
}

TestSuite (client_loop_faults, .fini = s_stop_fake);

static void
s_die_before_the_answer (fake_t *fake)
{
    fake_expect (fake, STP_PUSH);
    uint64_t producer = fake->last.producer;
    fake_die (fake);
    fake_bind (fake);
    fake_expect (fake, STP_PUSH);
    fake_assert (fake->last.producer == producer && fake->last.sequence == 1);
    fake_accept (fake, fake->last.request, 7, 1);
    fake_expect (fake, STP_PUSH);
    fake_assert (fake->last.producer == producer && fake->last.sequence == 2);
    fake_error (fake, fake->last.request, "unknown", "no such producer");
    fake_expect (fake, STP_PUSH);
    fake_assert (fake->last.producer != producer && fake->last.sequence == 1);
    fake_accept (fake, fake->last.request, 8, 1);
    fake_expect (fake, STP_BYE);
}

Test (client_loop_faults, a_push_is_repeated_unchanged_or_under_a_new_producer_if_refused)
{
    s_start_fake (s_die_before_the_answer, PATIENCE_MS);
    cr_assert_eq (s_push ("bread", "one"), 7);
    cr_assert_eq (s_push ("bread", "two"), 8);
}

static void
s_fall_silent (fake_t *fake)
{
    fake_expect (fake, STP_PUSH);
    uint8_t first [sizeof fake->peer];
    memcpy (first, fake->peer, sizeof first);
    fake_greet (fake, 50, 3);
    do
        fake_expect (fake, STP_PUSH);
    while (memcmp (first, fake->peer, fake->peer_size) == 0);
    fake_accept (fake, fake->last.request, 7, 1);
    fake_wait (fake);
}

Test (client_loop_faults, a_silent_broker_is_left_for_a_new_connection)
{
    s_start_fake (s_fall_silent, PATIENCE_MS);
    cr_assert_eq (s_push ("bread", ""), 7);
    fake_go (&s_fake);
}

Test (client_loop_faults, a_call_without_a_broker_ends_at_its_timeout_with_the_cause)
{
    end_t end = {0};
    s_start_fake (NULL, SILENCE_MS);
    stint_client_start_push (s_client, "bread", stint_bytes_of (""), s_note, &end);
    cr_assert_lt (s_await (&end), 50);
    cr_assert_eq (end.status, STINT_ERR_UNREACHABLE);
    cr_assert (strstr (end.text, s_fake.endpoint), "%s", end.text);
}

Test (client_loop_faults, a_child_process_has_none_of_the_calls_of_its_parent)
{
    static end_t end;
    int code = -1;
    s_start_fake (NULL, 0);
    stint_client_start_push (s_client, "bread", stint_bytes_of (""), s_note, &end);
    pid_t child = fork ();
    if (child == 0)
        _exit (stint_client_process (s_client) != -1 || end.ends);
    cr_assert (waitpid (child, &code, 0) == child && code == 0);
    s_await (&end);
}
