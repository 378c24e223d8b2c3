//  test_proxy: tasks that a proxy holds for its peers, with a real broker in memory
//  SPDX-License-Identifier: MPL-2.0

#include <criterion/criterion.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>

#include "client/library/stint_client_tasks.h"
#include "client/shared/print/answer.h"
#include "client/shared/proxy/proxy.h"
#include "common/containers/stint_memory.h"
#include "common/os/stint_clock.h"
#include "tests/support/broker_scene.h"
#include "tests/support/check.h"
#include "tests/support/fake_broker.h"

#define LONG_MS 600000  //  A time that no test waits for

typedef struct {
    bool answered;          //  The function of the call has run
    stint_status_t status;  //  Its status
    uint32_t count;         //  Number of its tasks
    proxy_attempt_t first;  //  The first task
    uint32_t attempt;       //  Number of its attempt
    size_t size;            //  Size of its payload
} end_t;

static scene_t s_scene;
static stint_client_t *s_client;
static proxy_t *s_proxy;

static proxy_t *
s_new (void)
{
    char problem [128];
    return proxy_new (&(proxy_settings_t){s_scene.endpoint, NULL, "test", "here", true},
                      problem, sizeof problem);
}

static void
s_begin (void)
{
    scene_prepare (&s_scene);
    s_scene.options.limits.defaults.list [0] = 10000;
    s_scene.options.limits.notes = 10;
    s_scene.options.limits.groups = 2 * PROXY_GROUPS_MAX;
    scene_start (&s_scene);
    s_client = stint_client_new (s_scene.endpoint);
    stint_client_set_timeout (s_client, PATIENCE_MS);
    s_proxy = s_new ();
}

static void
s_finish (void)
{
    proxy_destroy (&s_proxy);
    stint_client_destroy (&s_client);
    scene_end (&s_scene);
}

TestSuite (proxy, .init = s_begin, .fini = s_finish);

static void
s_note (const proxy_answer_t *answer, void *argument)
{
    end_t *end = argument;
    cr_assert_not (end->answered);
    *end = (end_t){.answered = true, .status = answer->status, .count = answer->count};
    if (answer->count == 0)
        return;
    end->first = (proxy_attempt_t){"bread", answer->tasks->id, answer->tasks->fence};
    end->attempt = answer->tasks->attempt;
    end->size = answer->tasks->payload.size;
}

static void
s_turn (const end_t *end, int64_t most_ms)
{
    struct pollfd item = {proxy_fd (s_proxy), POLLIN, 0};
    int64_t span = proxy_turn (s_proxy) - stint_clock_ms ();
    if (!end || !end->answered)
        poll (&item, 1, (int) (span < 0 ? 0 : span < most_ms ? span : most_ms));
}

static end_t
s_await (const end_t *end)
{
    while (!end->answered)
        s_turn (end, LONG_MS);
    return *end;
}

static end_t
s_take (uint32_t count, int64_t hold_ms, int64_t wait_ms)
{
    end_t end = {0};
    proxy_take (s_proxy, "bread", count, hold_ms, stint_clock_ms () + wait_ms, s_note,
                &end);
    cr_assert_eq (s_await (&end).status, STINT_OK);
    return end;
}

static stint_status_t
s_end (proxy_attempt_t attempt, int verdict, stint_bytes_t body)
{
    end_t end = {0};
    proxy_end (s_proxy, attempt, verdict, 0, body, stint_clock_ms () + PATIENCE_MS, s_note,
               &end);
    return s_await (&end).status;
}

static stint_status_t
s_keep (proxy_attempt_t attempt, int64_t hold_ms)
{
    end_t end = {0};
    proxy_keep (s_proxy, attempt, hold_ms, stint_clock_ms () + PATIENCE_MS, s_note, &end);
    return s_await (&end).status;
}

static uint64_t
s_push (void)
{
    uint64_t id;
    cr_assert_eq (stint_client_push (s_client, "bread", stint_bytes_of ("dough"), &id), 0);
    return id;
}

static stint_bytes_t
s_task (uint64_t id)
{
    stint_bytes_t task;
    cr_assert_eq (
        stint_client_query (s_client, &(stint_query_t){.what = "task", .task = id}, &task),
        0);
    return task;
}

static void
s_await_state (uint64_t id, const char *state)
{
    while (!answer_is (s_task (id), "state", state))
        s_turn (NULL, 10);
}

//  Waits until the broker knows that no take waits. A push uses another connection, and
//  could otherwise get the credit of a take that is over.

static void
s_await_no_credit (void)
{
    stint_bytes_t answer;
    do {
        s_turn (NULL, 1);
        cr_assert_eq (
            stint_client_query (s_client, &(stint_query_t){.what = "workers"}, &answer), 0);
    } while (answer_number (answer_first (answer, "workers"), "capacity") > 0);
}

Test (proxy, a_take_gets_no_more_than_it_asks_for_and_finds_a_task_without_waiting)
{
    cr_assert_eq (s_take (1, LONG_MS, 0).count, 0);
    s_await_no_credit ();
    for (int count = 0; count < 3; count++)
        s_push ();
    cr_assert_eq (s_take (2, LONG_MS, 0).count, 2);
    cr_assert (answer_is (s_task (3), "state", "ready"));
    cr_assert_eq (s_take (10, LONG_MS, 0).count, 1);
    cr_assert_eq (s_take (10, LONG_MS, 0).count, 0);
}

Test (proxy, a_result_is_recorded_once_and_its_repetition_is_confirmed)
{
    stint_result_t result;
    uint64_t id = s_push ();
    proxy_attempt_t attempt = s_take (1, LONG_MS, 0).first, other = attempt;
    other.fence++;
    cr_assert_eq (s_end (other, 0, stint_bytes_of ("forged")), STINT_ERR_NOT_FOUND);
    cr_assert_eq (s_end (attempt, 0, stint_bytes_of ("loaf")), STINT_OK);
    cr_assert_eq (s_end (attempt, 0, stint_bytes_of ("other loaf")), STINT_OK);
    cr_assert_eq (s_end (attempt, STINT_RETRY, stint_bytes_of ("")), STINT_ERR_NOT_FOUND);
    cr_assert_eq (stint_client_wait (s_client, id, &result), STINT_OK);
    cr_assert (result.state == STINT_DONE && result.result.size == 4);
}

Test (proxy, an_attempt_fails_at_its_deadline_and_its_late_result_is_refused)
{
    stint_client_set_terms (s_client, &(stint_terms_t){.max_attempts = 2});
    uint64_t id = s_push ();
    end_t first = s_take (1, 1, 0), second = s_take (1, LONG_MS, PATIENCE_MS);
    cr_assert (second.first.id == id && second.attempt == 2);
    cr_assert_eq (s_keep (first.first, LONG_MS), STINT_ERR_NOT_FOUND);
    cr_assert_eq (s_keep (second.first, 1), STINT_OK);
    s_await_state (id, "dead");
    cr_assert_eq (s_end (second.first, 0, stint_bytes_of ("late")), STINT_ERR_NOT_FOUND);
}

Test (proxy, a_kept_task_stays_away_until_its_deadline_after_the_proxy_has_stopped)
{
    uint64_t id = s_push ();
    proxy_attempt_t attempt = s_take (1, LONG_MS, 0).first;
    cr_assert_eq (s_keep (attempt, (int64_t) 10 * LONG_MS), STINT_OK);
    cr_assert_eq (s_keep (attempt, PROXY_AS_BEFORE), STINT_OK);
    proxy_destroy (&s_proxy);
    while (!answer_is (s_task (id), "state", "delayed"))
        cr_assert (answer_is (s_task (id), "state", "running"));
    cr_assert_gt (answer_number (s_task (id), "until"), (uint64_t) 9 * LONG_MS);
    cr_assert_eq (answer_number (s_task (id), "failures"), 0);
}

Test (proxy, the_time_limit_of_a_task_ends_an_attempt_that_is_held_for_longer)
{
    stint_client_set_terms (s_client,
                            &(stint_terms_t){.max_attempts = 1, .time_limit = 50});
    uint64_t id = s_push ();
    s_keep (s_take (1, LONG_MS, 0).first, LONG_MS);
    s_await_state (id, "dead");
}

Test (proxy, a_cancelled_task_cannot_be_kept)
{
    uint64_t id = s_push ();
    proxy_attempt_t attempt = s_take (1, LONG_MS, 0).first;
    cr_assert_eq (stint_client_cancel (s_client, id), STINT_OK);
    s_take (1, LONG_MS, 0);
    cr_assert_eq (s_keep (attempt, LONG_MS), STINT_ERR_NOT_FOUND);
}

Test (proxy, a_forgotten_take_and_a_returned_task_cost_no_attempt)
{
    end_t gone = {0};
    proxy_wait_t *take = proxy_take (s_proxy, "bread", 1, LONG_MS,
                                     stint_clock_ms () + LONG_MS, s_note, &gone);
    s_take (1, LONG_MS, 0);
    uint64_t id = s_push ();
    proxy_forget (&take);
    s_await_state (id, "ready");
    proxy_return (s_proxy, s_take (1, LONG_MS, PATIENCE_MS).first);
    cr_assert_eq (s_take (1, LONG_MS, PATIENCE_MS).attempt, 1);
    cr_assert_not (gone.answered);
}

Test (proxy, progress_reaches_the_broker)
{
    uint64_t id = s_push ();
    proxy_progress (s_proxy, s_take (1, LONG_MS, 0).first, 250, "rising");
    while (!answer_is (s_task (id), "note", "rising"))
        s_turn (NULL, 10);
    cr_assert_eq (answer_number (s_task (id), "progress"), 250);
}

Test (proxy, large_payloads_and_results_pass)
{
    stint_result_t result;
    stint_bytes_t large = {stint_make (1, 3000000), 3000000};
    uint64_t id;
    cr_assert_eq (stint_client_push (s_client, "bread", large, &id), STINT_OK);
    end_t taken = s_take (1, LONG_MS, PATIENCE_MS);
    cr_assert_eq (taken.size, large.size);
    cr_assert_eq (s_end (taken.first, 0, large), STINT_OK);
    cr_assert_eq (stint_client_wait (s_client, id, &result), STINT_OK);
    cr_assert_eq (result.result.size, large.size);
    free ((void *) (uintptr_t) large.data);
}

Test (proxy, the_successor_of_a_killed_proxy_adopts_more_tasks_than_one_list_has)
{
    stint_batch_t *batch = stint_batch_open (s_client, "bread", NULL);
    for (int count = 0; count < 5000; count++)
        stint_batch_push (batch, stint_bytes_of (""));
    cr_assert_eq (stint_batch_flush (batch), STINT_OK);
    stint_batch_close (&batch);
    end_t last = {0};
    for (uint32_t count = 0; count < 5000; count += last.count)
        last = s_take (PROXY_TAKE_MAX, LONG_MS, PATIENCE_MS);
    proxy_t *killed = s_proxy;
    s_proxy = s_new ();
    cr_assert_eq (s_end (last.first, 0, stint_bytes_of ("loaf")), STINT_OK);
    cr_assert_eq (s_take (1, LONG_MS, 0).count, 0);
    cr_assert (answer_is (s_task (5000), "state", "running"));
    proxy_destroy (&s_proxy);
    s_proxy = killed;
}

Test (proxy, a_group_can_be_removed_after_its_worker_has_left)
{
    end_t open = {0};
    proxy_take (s_proxy, "bread", 1, LONG_MS, stint_clock_ms () + LONG_MS, s_note, &open);
    s_take (1, LONG_MS, 0);
    cr_assert_neq (stint_client_group_remove (s_client, "bread"), STINT_OK);
    proxy_leave (s_proxy, "bread");
    cr_assert (s_await (&open).status == STINT_OK && open.count == 0);
    while (stint_client_group_remove (s_client, "bread") != STINT_OK)
        s_turn (NULL, 10);
}

Test (proxy, idle_workers_make_room_for_those_of_further_groups, .description = CHECK_LONG)
{
    check_needs_files (4096);
    for (int count = 0; count < PROXY_GROUPS_MAX + 2; count++) {
        char group [16];
        end_t end = {0};
        snprintf (group, sizeof group, "g%d", count);
        proxy_take (s_proxy, group, 1, LONG_MS, 0, s_note, &end);
        cr_assert_eq (s_await (&end).status, STINT_OK, "%s", group);
    }
}

Test (proxy, held_tasks_do_not_count_for_the_bytes_that_may_be_on_their_way)
{
    stint_bytes_t large = {stint_make (1, STINT_PAYLOAD_MAX / 4), STINT_PAYLOAD_MAX / 4};
    stint_setting_t room = {"max_bytes", (int64_t) 4 * STINT_PAYLOAD_MAX};
    cr_assert_eq (stint_client_group_set (s_client, "bread", &room, 1), STINT_OK);
    for (int count = 0; count < 12; count++)
        cr_assert_eq (stint_client_push (s_client, "bread", large, NULL), STINT_OK);
    free ((void *) (uintptr_t) large.data);
    uint32_t taken = s_take (12, LONG_MS, PATIENCE_MS).count;
    cr_assert (taken >= 1 && taken <= 4);
    cr_assert (answer_is (s_task (12), "state", "ready"));
    for (; taken < 12; taken++)
        cr_assert_eq (s_take (1, LONG_MS, PATIENCE_MS).attempt, 1);
    cr_assert (answer_is (s_task (1), "state", "running"));
}

//  ---------------------------------------------------------------------------------
//  A result that the broker has, but not on its disk

static void
s_have_a_result_in_memory (fake_t *fake)
{
    fake_expect (fake, STP_QUERY);
    fake_error (fake, fake->last.request, "unknown", "the worker holds no tasks");
    fake_expect (fake, STP_QUERY);
    stint_wire_begin (&fake->out, STP_STATE);
    stint_wire_number (&fake->out, 'r', fake->last.request);
    stint_wire_field (&fake->out, 'f');
    stint_write_map (&fake->out, 3);
    const char *const texts [] = {"state", "done", "group", "bread", "fence"};
    for (size_t at = 0; at < sizeof texts / sizeof texts [0]; at++)
        stint_write_text (&fake->out, texts [at]);
    stint_write_number (&fake->out, 9);
    fake_send_out (fake);
    fake_expect (fake, STP_READY);
    fake_expect (fake, STP_CREDIT);
    fake_expect (fake, STP_RESULT);
    fake_accept (fake, fake->last.request, 0, 0);
    fake_wait (fake);
}

Test (proxy_faults,
      a_repeated_result_is_confirmed_only_by_an_answer_that_waits_for_the_disk)
{
    fake_t fake;
    char problem [128];
    fake_start (&fake, s_have_a_result_in_memory);
    s_proxy = proxy_new (&(proxy_settings_t){fake.endpoint, NULL, "test", "here", true},
                         problem, sizeof problem);
    cr_assert_eq (s_end ((proxy_attempt_t){"bread", 1, 9}, 0, stint_bytes_of ("")),
                  STINT_OK);
    fake_go (&fake);
    fake_join (&fake);
    proxy_destroy (&s_proxy);
    fake_stop (&fake);
}
