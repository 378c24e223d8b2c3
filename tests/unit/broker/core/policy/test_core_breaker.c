//  test_core_breaker: a worker that fails much more often than others is held back
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/state/breaker.h"
#include "tests/support/core_fixture.h"

#include <criterion/criterion.h>

#include <string.h>

#define ENOUGH 11  //  Consecutive failures that open a breaker if all others succeed

static rig_t *s_rig;
static uint32_t s_client;
static uint64_t s_sequence;

static void
s_begin (void)
{
    s_rig = rig_new (NULL);
    s_client = rig_open (s_rig);
    s_sequence = 1;
}

static void
s_end (void)
{
    core_audit (s_rig->core);
    rig_destroy (&s_rig);
}

TestSuite (core_breaker, .init = s_begin, .fini = s_end);

static void
s_push (uint32_t count)
{
    rig_push (s_rig, s_client, "bread", s_sequence, count, "flour");
    s_sequence += count;
}

//  Ends the last task that the core has sent to a worker. Returns false if the worker has
//  no task.

static bool
s_end_one (uint32_t session, uint32_t verdict)
{
    const rig_said_t *said = rig_hear (s_rig, session, STP_TASK);
    if (said)
        rig_result (s_rig, session, said->reply.id, said->reply.fence, verdict, "", 0);
    return said != NULL;
}

//  Ends all tasks that the core sends to a worker, until it sends no more. Returns their
//  number.

static uint32_t
s_end_all (uint32_t session, uint32_t verdict, uint32_t most)
{
    uint32_t count = 0;
    while (count < most && s_end_one (session, verdict))
        count++;
    return count;
}

static breaker_state_t
s_state (uint32_t session)
{
    uint32_t group = groups_find (&s_rig->core->groups, stint_bytes_of ("bread"));
    return (breaker_state_t) breaker_find (&s_rig->core->sessions, session, group)->state;
}

//  Advances the time while all workers send heartbeats.

static void
s_pass (int64_t span_ms, const uint32_t *workers, size_t count)
{
    for (; span_ms > 0; span_ms -= 250) {
        for (size_t index = 0; index < count; index++)
            rig_beat (s_rig, workers [index]);
        rig_beat (s_rig, s_client);
        rig_pass (s_rig, span_ms < 250 ? span_ms : 250);
    }
}

Test (core_breaker, a_worker_that_fails_everything_gets_eleven_tasks_of_a_hundred)
{
    uint32_t good = rig_worker (s_rig, 1, 1);
    uint32_t bad = rig_worker (s_rig, 2, 1);
    s_push (100);
    cr_assert_eq (s_end_all (bad, 1, 100), ENOUGH);
    cr_assert_eq (s_state (bad), BREAKER_OPEN);
    cr_assert_eq (s_end_all (good, 0, 100), 100 - ENOUGH);

    breaker_news_t news;
    cr_assert (core_next_news (s_rig->core, &news));
    cr_assert_eq (news.session, bad);
    cr_assert_eq (news.hold_ms, BREAKER_HOLD_MS);
    cr_assert_not (core_next_news (s_rig->core, &news));
}

Test (core_breaker, it_is_tried_with_one_task_after_a_time_that_doubles)
{
    const uint32_t workers [] = {rig_worker (s_rig, 1, 4), rig_worker (s_rig, 2, 4)};
    uint32_t bad = workers [1];
    s_push (200);
    cr_assert_eq (s_end_all (bad, 1, 100), ENOUGH + 3);
    for (int64_t hold_ms = BREAKER_HOLD_MS; hold_ms <= 16000; hold_ms *= 2) {
        cr_assert (s_end_one (workers [0], 0));
        s_pass (hold_ms - 250, workers, 2);
        rig_given_nothing (s_rig, bad);
        s_pass (500, workers, 2);
        cr_assert_eq (s_state (bad), BREAKER_TRIAL);
        cr_assert_eq (s_end_all (bad, 1, 100), 1);
    }
}

Test (core_breaker, a_good_result_closes_it)
{
    const uint32_t workers [] = {rig_worker (s_rig, 1, 1), rig_worker (s_rig, 2, 1)};
    s_push (100);
    s_end_all (workers [1], 1, 100);
    s_pass (1500, workers, 2);
    cr_assert_eq (s_end_all (workers [1], 0, 20), 20);
    cr_assert_eq (s_state (workers [1]), BREAKER_CLOSED);
}

Test (core_breaker, tasks_that_fail_everywhere_open_none)
{
    uint32_t workers [6];
    for (uint32_t index = 0; index < 6; index++)
        workers [index] = rig_worker (s_rig, 1 + index, 1 + index % 3);
    s_push (60);
    for (int round = 0; round < 200; round++)
        s_end_one (workers [round % 6], 0);
    rig_set (s_rig, s_client, "bread", "max_attempts", 3);
    s_push (500);
    for (int round = 0; round < 600; round++) {
        s_end_one (workers [round % 6], 1);
        cr_assert_eq (s_state (workers [round % 6]), BREAKER_CLOSED);
    }
}

Test (core_breaker, only_failures_of_the_handler_count)
{
    rig_worker (s_rig, 1, 1);
    uint32_t other = rig_worker (s_rig, 2, 1);
    s_push (100);
    cr_assert_eq (s_end_all (other, 2, 30), 30);
    cr_assert_eq (s_end_all (other, 3, 30), 30);
    cr_assert_eq (s_state (other), BREAKER_CLOSED);
}

Test (core_breaker, the_last_worker_is_never_held_back)
{
    uint32_t good = rig_worker (s_rig, 1, 1);
    uint32_t bad = rig_worker (s_rig, 2, 1);
    s_push (100);
    cr_assert_eq (s_end_all (bad, 1, 50), ENOUGH);
    session_end (s_rig->core, good);
    rig_turn (s_rig);
    cr_assert_eq (s_end_all (bad, 1, 50), 50);
}

Test (core_breaker, no_more_than_half_of_the_workers_are_held_back)
{
    uint32_t workers [5];
    for (uint32_t index = 0; index < 5; index++)
        workers [index] = rig_worker (s_rig, 1 + index, 1);
    s_push (200);
    cr_assert (s_end_one (workers [0], 0));
    cr_assert_eq (s_end_all (workers [1], 1, 30), ENOUGH);
    cr_assert_eq (s_end_all (workers [2], 1, 30), ENOUGH);
    cr_assert_eq (s_end_all (workers [3], 1, 30), 30);
    //  A draining worker does not count
    rig_begin (s_rig, STP_CREDIT);
    rig_number (s_rig, 'c', 0);
    rig_send (s_rig, workers [0]);
    rig_begin (s_rig, STP_CREDIT);
    rig_number (s_rig, 'c', 0);
    rig_send (s_rig, workers [4]);
    bool first = s_state (workers [1]) == BREAKER_OPEN;
    cr_assert_neq (first, s_state (workers [2]) == BREAKER_OPEN);
}

Test (core_breaker, a_trial_that_says_nothing_is_followed_by_another_one)
{
    const uint32_t workers [] = {rig_worker (s_rig, 1, 1), rig_worker (s_rig, 2, 8)};
    uint32_t bad = workers [1];
    s_push (100);
    s_end_all (bad, 1, 100);
    s_pass (1500, workers, 2);
    cr_assert_eq (s_end_all (bad, 2, 10), 10);
    cr_assert_eq (s_state (bad), BREAKER_TRIAL);
    cr_assert (rig_hear (s_rig, bad, STP_TASK));
    cr_assert_null (rig_hear (s_rig, bad, STP_TASK));
}

Test (core_breaker, a_worker_is_held_back_from_the_group_that_it_fails_in)
{
    rig_worker (s_rig, 1, 1);
    uint32_t both = rig_open (s_rig);
    static const char *const groups [] = {"bread", "cheese"};
    rig_begin (s_rig, STP_READY);
    rig_number (s_rig, 'r', 1);
    rig_number (s_rig, 'w', 2);
    rig_number (s_rig, 'c', 1);
    rig_groups (s_rig, groups, 2);
    rig_send (s_rig, both);
    s_push (100);
    cr_assert_eq (s_end_all (both, 1, 100), ENOUGH);
    rig_push (s_rig, s_client, "cheese", s_sequence, 50, "milk");
    cr_assert_eq (s_end_all (both, 0, 100), 50);
    cr_assert_eq (s_state (both), BREAKER_OPEN);
}

Test (core_breaker, a_suspect_finds_another_worker_than_one_that_is_held_back)
{
    const uint32_t workers [] = {rig_worker (s_rig, 1, 1), rig_worker (s_rig, 2, 1)};
    s_push (100);
    s_end_all (workers [1], 1, 100);
    s_end_all (workers [0], 0, 100);
    uint32_t lost = rig_worker (s_rig, 3, 1);
    s_push (1);
    s_push (1);
    session_end (s_rig->core, lost);
    rig_turn (s_rig);
    rig_given_nothing (s_rig, workers [1]);
    cr_assert_eq (s_end_all (workers [0], 0, 100), 2);
}

//  Registers a worker of the group "bread" with the resources that it offers.

static void
s_offer (uint32_t session, uint64_t worker, const char *offers)
{
    rig_begin_ready (s_rig, worker, "bread", 1);
    stint_wire_field (&s_rig->header, 'f');
    stint_write_map (&s_rig->header, 1);
    stint_write_text (&s_rig->header, "offers");
    stint_write_text (&s_rig->header, offers);
    rig_send (s_rig, session);
    rig_turn (s_rig);
}

Test (core_breaker, a_worker_that_offers_something_is_never_held_back)
{
    rig_worker (s_rig, 1, 1);
    uint32_t bad = rig_open (s_rig);
    s_offer (bad, 2, "gpu=1");
    s_push (100);
    cr_assert_eq (s_end_all (bad, 1, 50), 50);
}

Test (core_breaker, a_worker_that_begins_to_offer_something_is_let_in)
{
    rig_worker (s_rig, 1, 1);
    uint32_t bad = rig_worker (s_rig, 2, 1);
    s_push (100);
    cr_assert_eq (s_end_all (bad, 1, 50), ENOUGH);
    s_offer (bad, 2, "gpu=1");
    cr_assert_eq (s_end_all (bad, 1, 50), 50);
}

Test (core_breaker, one_that_takes_no_more_tasks_is_not_held_back_when_it_fails_its_last)
{
    rig_worker (s_rig, 1, 1);
    rig_worker (s_rig, 2, 1);
    uint32_t bad = rig_worker (s_rig, 3, 40);
    s_push (200);
    rig_begin (s_rig, STP_CREDIT);
    rig_number (s_rig, 'c', 0);
    rig_send (s_rig, bad);
    cr_assert_geq (s_end_all (bad, 1, 40), ENOUGH);
    cr_assert_eq (s_state (bad), BREAKER_CLOSED);
    session_end (s_rig->core, bad);
    rig_turn (s_rig);
}

//  Four workers complete one task each per 100 ms, and one worker fails ten in this time.
//  Returns how many attempts have failed at this worker when 1000 tasks have succeeded.

static uint32_t
s_lost_of_thousand (uint32_t bad)
{
    uint32_t workers [5] = {bad};
    uint32_t lost = 0, done = 0;
    for (uint32_t index = 1; index < 5; index++)
        workers [index] = rig_worker (s_rig, 10 + index, 1);
    rig_set (s_rig, s_client, "bread", "max_attempts", 1000);
    for (uint32_t pushed = 0; pushed < 1000; pushed += 100)
        s_push (100);
    for (int round = 0; round < 10000 && done < 1000; round++) {
        lost += s_end_all (bad, 1, 10);
        for (uint32_t index = 1; index < 5; index++)
            done += s_end_one (workers [index], 0);
        s_pass (100, workers, 5);
    }
    cr_assert_eq (done, 1000);
    return lost;
}

Test (core_breaker, of_a_thousand_tasks_few_lose_an_attempt_at_a_worker_that_always_fails)
{
    uint32_t with = s_lost_of_thousand (rig_worker (s_rig, 2, 1));
    s_end ();
    s_begin ();
    uint32_t bad = rig_open (s_rig);
    s_offer (bad, 2, "gpu=1");  //  The only worker with a GPU is never held back
    uint32_t without = s_lost_of_thousand (bad);
    cr_assert_leq (with, 20);
    cr_assert_geq (without, 1000);
}
