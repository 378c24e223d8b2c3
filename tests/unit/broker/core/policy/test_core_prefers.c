//  test_core_prefers: tasks wait for the workers that they prefer, and then take any
//  SPDX-License-Identifier: MPL-2.0

#include "tests/sim/core_audit.h"
#include "tests/support/core_fixture.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

static rig_t *s_rig;
static uint32_t s_client;
static uint64_t s_sequence;  //  Sequence number of the next task
static uint64_t s_worker;    //  Number of the last worker
static const char *s_key;    //  Key of the next tasks; "": none

static void
s_begin (void)
{
    s_rig = rig_new (NULL);
    s_client = rig_open (s_rig);
    s_sequence = 1;
    s_worker = 0;
    s_key = "";
}

static void
s_end (void)
{
    core_audit (s_rig->core);
    rig_destroy (&s_rig);
}

TestSuite (core_prefers, .init = s_begin, .fini = s_end);

//  Pushes a task to the group "bread" that prefers some workers. `prefers_for` 0 means the
//  default. Returns the number of the task.

static uint64_t
s_push_more (const char *prefers, uint64_t prefers_for, uint64_t priority,
             const char *needs)
{
    rig_begin (s_rig, STP_PUSH);
    rig_number (s_rig, 'r', s_sequence);
    rig_text (s_rig, 'g', "bread");
    rig_number (s_rig, 'p', 7);
    rig_number (s_rig, 's', s_sequence);
    stint_wire_field (&s_rig->header, 'q');
    stint_write_map (&s_rig->header, 5);
    stint_write_text (&s_rig->header, "key");
    stint_write_text (&s_rig->header, s_key);
    stint_write_text (&s_rig->header, "prefers");
    stint_write_text (&s_rig->header, prefers);
    stint_write_text (&s_rig->header, "prefers_for");
    stint_write_number (&s_rig->header, prefers_for);
    stint_write_text (&s_rig->header, "priority");
    stint_write_number (&s_rig->header, priority);
    stint_write_text (&s_rig->header, "needs");
    stint_write_text (&s_rig->header, needs);
    rig_list (s_rig);
    rig_item (s_rig, STP_PUSH, &(stint_item_t){.body = stint_bytes_of ("x")});
    rig_send (s_rig, s_client);
    rig_turn (s_rig);
    const rig_said_t *said = rig_hear (s_rig, s_client, STP_ACCEPTED);
    cr_assert (said, "%s", prefers);
    s_sequence++;
    return said->reply.id;
}

static uint64_t
s_push (const char *prefers)
{
    return s_push_more (prefers, 0, 0, "");
}

//  Connects a new worker of the group "bread".

static uint32_t
s_join (uint64_t credit, const char *offers)
{
    uint32_t session = rig_open (s_rig);
    rig_begin_ready (s_rig, ++s_worker, "bread", credit);
    stint_wire_field (&s_rig->header, 'f');
    stint_write_map (&s_rig->header, 1);
    stint_write_text (&s_rig->header, "offers");
    stint_write_text (&s_rig->header, offers);
    rig_list (s_rig);
    rig_send (s_rig, session);
    rig_turn (s_rig);
    return session;
}

static void
s_finish (uint32_t worker, uint64_t id, uint64_t fence)
{
    rig_result (s_rig, worker, id, fence, 0, "done", 0);
}

Test (core_prefers, a_task_goes_to_a_worker_that_offers_one_of_its_words)
{
    uint32_t alpha = s_join (9, "host=alpha");
    uint32_t beta = s_join (9, "host=beta ssd=fast");
    uint32_t gamma = s_join (9, "host=gamma");
    rig_given (s_rig, beta, s_push ("host=beta"));
    rig_given (s_rig, gamma, s_push ("host=gamma host=delta"));
    rig_given (s_rig, beta, s_push ("ssd"));
    rig_given (s_rig, alpha, s_push ("host=alpha"));
}

Test (core_prefers, it_waits_for_a_busy_one_and_then_takes_any)
{
    uint32_t alpha = s_join (1, "host=alpha");
    rig_given (s_rig, alpha, s_push ("host=alpha"));
    uint32_t beta = s_join (2, "host=beta");
    uint64_t task = s_push_more ("host=alpha", 1500, 0, "");
    uint64_t behind = s_push ("");
    rig_given (s_rig, beta, behind);
    rig_pass (s_rig, 1400);
    rig_given_nothing (s_rig, beta);
    rig_pass (s_rig, 100);
    rig_given (s_rig, beta, task);
}

Test (core_prefers, a_worker_takes_its_own_tasks_before_earlier_ones)
{
    uint32_t alpha = s_join (1, "host=alpha");
    uint64_t first = s_push ("");
    uint64_t fence = rig_given (s_rig, alpha, first);
    uint64_t other = s_push ("");
    uint64_t high = s_push_more ("", 0, 9, "");
    uint64_t own = s_push_more ("host=alpha", 1, 0, "");
    s_finish (alpha, first, fence);
    fence = rig_given (s_rig, alpha, high);
    s_finish (alpha, high, fence);
    fence = rig_given (s_rig, alpha, own);
    s_finish (alpha, own, fence);
    rig_given (s_rig, alpha, other);
}

Test (core_prefers, it_does_not_wait_for_workers_that_are_not_there)
{
    uint32_t beta = s_join (1, "host=beta");
    rig_given (s_rig, beta, s_push ("host=alpha"));
}

Test (core_prefers, it_stops_to_wait_when_the_last_one_leaves)
{
    uint32_t alpha = s_join (1, "host=alpha");
    rig_given (s_rig, alpha, s_push ("host=alpha"));
    uint32_t beta = s_join (1, "host=beta");
    uint64_t task = s_push_more ("host=alpha", 3600000, 0, "");
    rig_given_nothing (s_rig, beta);
    rig_begin (s_rig, STP_CREDIT);
    rig_number (s_rig, 'c', 0);
    rig_send (s_rig, alpha);
    rig_turn (s_rig);
    rig_given (s_rig, beta, task);
}

Test (core_prefers, needs_are_met_by_any_worker_and_by_preferred_ones)
{
    uint32_t alpha = s_join (9, "host=alpha");
    uint32_t beta = s_join (9, "host=beta gpu=4");
    uint64_t task = s_push_more ("host=alpha", 0, 0, "gpu=1");
    rig_given_nothing (s_rig, alpha);
    rig_given_nothing (s_rig, beta);
    uint32_t strong = s_join (9, "host=alpha gpu=1");
    rig_given (s_rig, strong, task);
}

Test (core_prefers, a_task_that_failed_takes_any_worker)
{
    uint32_t alpha = s_join (1, "host=alpha");
    uint64_t task = s_push ("host=alpha");
    uint64_t fence = rig_given (s_rig, alpha, task);
    uint64_t next = s_push ("host=alpha");
    uint32_t beta = s_join (1, "host=beta");
    rig_result (s_rig, alpha, task, fence, 1, "no such disk", 0);
    rig_given (s_rig, alpha, next);
    rig_pass (s_rig, 2000);
    rig_given (s_rig, beta, task);
}

Test (core_prefers, a_preference_is_no_need)
{
    uint32_t alpha = s_join (1, "host=alpha");
    rig_given (s_rig, alpha, s_push_more ("", 0, 0, "host=alpha"));
    uint32_t beta = s_join (1, "host=beta");
    //  All numbers that a hash of the terms could confuse with the needs
    for (uint64_t prefers_for = 1; prefers_for < 9; prefers_for++) {
        uint64_t task = s_push_more ("host=alpha", prefers_for, 0, "");
        rig_pass (s_rig, 10);
        s_finish (beta, task, rig_given (s_rig, beta, task));
    }
}

Test (core_prefers, one_task_of_many_kinds_of_hosts_holds_up_no_other)
{
    char text [40];
    uint32_t alpha = s_join (1, "host=alpha");
    rig_given (s_rig, alpha, s_push ("host=alpha"));
    for (int count = 0; count < 500; count++) {
        snprintf (text, sizeof text, "host=alpha host=h%d", count);
        s_push (text);
    }
    uint32_t beta = s_join (1, "host=beta");
    rig_given (s_rig, beta, s_push (""));
}

//  While the key is at its limit, no preferred worker can take a task of it.

Test (core_prefers, a_preferred_worker_goes_on_as_soon_as_the_key_has_room)
{
    rig_set (s_rig, s_client, "bread", "key_running", 1);
    rig_deaf (s_rig);
    s_key = "k";
    s_join (9, "");
    uint32_t alpha = s_join (9, "host=alpha");
    uint64_t first = s_push ("host=alpha");
    for (int more = 0; more < 3; more++)
        s_push ("host=alpha");
    for (uint64_t id = first; id < first + 4; id++)
        s_finish (alpha, id, rig_given (s_rig, alpha, id));
}

//  The token comes between two regular looks at the preferred worker.

static void
s_limit_key_rate (void)
{
    rig_set (s_rig, s_client, "bread", "key_rate", 3600 * 4);
    rig_set (s_rig, s_client, "bread", "key_burst", 1);
    rig_deaf (s_rig);
    s_key = "k";
}

Test (core_prefers, a_free_preferred_worker_gets_the_task_for_which_a_token_comes)
{
    s_limit_key_rate ();
    uint32_t beta = s_join (9, "host=beta");
    uint32_t alpha = s_join (9, "host=alpha");
    uint64_t first = s_push_more ("host=alpha", 1, 0, "");
    for (int more = 0; more < 3; more++)
        s_push_more ("host=alpha", 1, 0, "");
    for (uint64_t id = first; id < first + 4; id++) {
        rig_given_nothing (s_rig, beta);
        rig_given (s_rig, alpha, id);
        rig_pass (s_rig, 200);
        rig_pass (s_rig, 50);
    }
}

//  Lets two tasks of a key leave their queue while their preferred worker is busy, and
//  frees this worker. Returns its session; it has got the first task.

static uint32_t
s_queue_two (uint64_t *second)
{
    uint32_t alpha = s_join (1, "host=alpha");
    s_join (9, "host=beta");
    s_key = "";
    uint64_t busy = s_push ("host=alpha");
    uint64_t fence = rig_given (s_rig, alpha, busy);
    s_key = "k";
    uint64_t first = s_push ("host=alpha");
    *second = s_push ("host=alpha");
    s_finish (alpha, busy, fence);
    rig_given (s_rig, alpha, first);
    rig_begin (s_rig, STP_CREDIT);
    rig_number (s_rig, 'c', 9);
    rig_send (s_rig, alpha);
    rig_turn (s_rig);
    rig_given_nothing (s_rig, alpha);
    return alpha;
}

Test (core_prefers, a_waiting_task_starts_as_soon_as_its_key_has_a_token)
{
    uint64_t task;
    s_limit_key_rate ();
    uint32_t alpha = s_queue_two (&task);
    rig_pass (s_rig, 200);
    rig_pass (s_rig, 50);
    rig_given (s_rig, alpha, task);
}

Test (core_prefers, a_waiting_task_starts_as_soon_as_the_limit_of_its_key_is_raised)
{
    uint64_t task;
    rig_set (s_rig, s_client, "bread", "key_running", 1);
    rig_deaf (s_rig);
    uint32_t alpha = s_queue_two (&task);
    rig_set (s_rig, s_client, "bread", "key_running", 2);
    rig_given (s_rig, alpha, task);
}

Test (core_prefers, the_backlog_of_a_limited_key_hides_no_task_from_its_preferred_worker)
{
    rig_set (s_rig, s_client, "bread", "key_running", 1);
    rig_deaf (s_rig);
    uint32_t beta = s_join (9, "host=beta");
    uint32_t alpha = s_join (9, "host=alpha");
    s_key = "backlog";
    rig_given (s_rig, alpha, s_push ("host=alpha"));
    for (int count = 0; count < 100; count++)
        s_push_more ("host=alpha", 0, 9, "");
    const char *const keys [] = {"ann", "bob", "eve", "kim"};
    for (uint64_t at = 0; at < 4; at++) {
        s_key = keys [at];
        uint64_t task = s_push_more ("host=alpha", at / 2, 0, "");
        rig_given_nothing (s_rig, beta);
        rig_given (s_rig, alpha, task);
    }
}
