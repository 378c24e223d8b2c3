//  test_room: a full table evicts the oldest entry that is no longer needed
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/policy/evictable.h"
#include "broker/core/policy/room.h"
#include "tests/support/check.h"
#include "tests/support/core_fixture.h"

#include <criterion/criterion.h>
#include <string.h>

static rig_t *s_rig;
static uint32_t s_client;
static uint32_t s_worker;

static void
s_begin (void)
{
    state_limits_t limits = rig_limits ();
    limits.tasks = 10;
    limits.groups = 3;
    limits.batches = 3;
    limits.producers = 4;
    s_rig = rig_new (&limits);
    s_client = rig_open (s_rig);
    s_worker = rig_worker (s_rig, 1, 1000);
}

static void
s_end (void)
{
    core_audit (s_rig->core);
    rig_destroy (&s_rig);
}

TestSuite (room, .init = s_begin, .fini = s_end);

//  Completes a running task, and lets some time pass while the client and the worker send
//  heartbeats.

static void
s_finish (uint64_t id)
{
    rig_result (s_rig, s_worker, id, rig_task (s_rig, id)->fence, 0, "loaf", 0);
    rig_pass (s_rig, EVICTABLE_FRESH_MS);
    rig_beat (s_rig, s_worker);
    rig_beat (s_rig, s_client);
}

//  Pushes a task as a new client, which then says goodbye. Returns true if the push was
//  accepted.

static bool
s_push_and_leave (uint64_t producer, const char *group)
{
    uint32_t session = rig_open (s_rig);
    rig_begin (s_rig, STP_PUSH);
    rig_number (s_rig, 'r', 1);
    rig_text (s_rig, 'g', group);
    rig_number (s_rig, 'p', producer);
    rig_number (s_rig, 's', 1);
    rig_list (s_rig);
    rig_item (s_rig, STP_PUSH, &(stint_item_t){.body = stint_bytes_of ("flour")});
    rig_send (s_rig, session);
    rig_turn (s_rig);
    bool taken = rig_hear (s_rig, session, STP_ACCEPTED) != NULL;
    rig_begin (s_rig, STP_BYE);
    rig_send (s_rig, session);
    rig_turn (s_rig);
    rig_deaf (s_rig);
    return taken;
}

Test (room, the_oldest_ended_task_gives_way_when_there_is_no_room_and_only_then)
{
    rig_push (s_rig, s_client, "bread", 1, 10, "flour");
    for (uint64_t id = 1; id <= 3; id++)
        s_finish (id);
    for (uint64_t id = 1; id <= 10; id++)
        cr_assert (rig_task (s_rig, id));
    rig_push (s_rig, s_client, "bread", 11, 2, "flour");
    cr_assert (!rig_task (s_rig, 1) && !rig_task (s_rig, 2));
    cr_assert (rig_task (s_rig, 3) && rig_task (s_rig, 12));
    cr_assert_eq (core_totals (s_rig->core).evicted, 2);
    rig_crash (s_rig, s_rig->durable);
    cr_assert (!rig_task (s_rig, 1) && rig_task (s_rig, 3));
}

Test (room, a_group_that_is_full_of_results_takes_new_tasks)
{
    rig_set (s_rig, s_client, "bread", "max_tasks", 2);
    rig_push (s_rig, s_client, "bread", 1, 2, "flour");
    rig_deaf (s_rig);
    rig_push (s_rig, s_client, "bread", 3, 1, "flour");
    cr_assert (rig_hear (s_rig, s_client, STP_FULL));
    s_finish (1);
    rig_push (s_rig, s_client, "bread", 3, 1, "flour");
    cr_assert (rig_hear (s_rig, s_client, STP_ACCEPTED));
    cr_assert (!rig_task (s_rig, 1) && rig_task (s_rig, 2));
}

//  Opens a batch, and pushes tasks into it.

static void
s_push_batch (uint64_t sequence, int count)
{
    rig_begin (s_rig, STP_BATCH);
    rig_number (s_rig, 'r', 1);
    rig_text (s_rig, 'g', "bread");
    rig_text (s_rig, 'n', "rolls");
    rig_send (s_rig, s_client);
    rig_turn (s_rig);
    rig_begin (s_rig, STP_PUSH);
    rig_number (s_rig, 'r', 2);
    rig_text (s_rig, 'g', "bread");
    rig_number (s_rig, 'p', 77);
    rig_number (s_rig, 's', sequence);
    rig_number (s_rig, 'b', 1);
    rig_list (s_rig);
    for (int index = 0; index < count; index++)
        rig_item (s_rig, STP_PUSH, &(stint_item_t){.body = stint_bytes_of ("flour")});
    rig_send (s_rig, s_client);
    rig_turn (s_rig);
}

static void
s_seal_batch (void)
{
    rig_begin (s_rig, STP_BATCH);
    rig_number (s_rig, 'r', 3);
    rig_text (s_rig, 'g', "bread");
    rig_text (s_rig, 'n', "rolls");
    rig_text (s_rig, 'o', "seal");
    rig_send (s_rig, s_client);
    rig_turn (s_rig);
}

Test (room, a_result_stays_until_its_client_can_have_asked_for_it)
{
    rig_push (s_rig, s_client, "bread", 1, 10, "flour");
    rig_result (s_rig, s_worker, 10, rig_task (s_rig, 10)->fence, 0, "loaf", 0);
    cr_assert_not (s_push_and_leave (8, "cake"));
    rig_pass (s_rig, EVICTABLE_FRESH_MS);
    cr_assert (s_push_and_leave (9, "cake"));
    cr_assert (!rig_task (s_rig, 10));
}

Test (room, the_oldest_result_goes_first_whether_it_has_a_batch_or_not)
{
    s_push_batch (1, 9);
    s_seal_batch ();
    rig_push (s_rig, s_client, "bread", 1, 1, "flour");
    for (uint64_t id = 1; id <= 10; id++)
        s_finish (id);
    cr_assert (s_push_and_leave (8, "cake"));
    cr_assert (!rig_task (s_rig, 1) && rig_task (s_rig, 2) && rig_task (s_rig, 10));
}

Test (room, a_dead_task_of_a_batch_goes_after_its_results)
{
    s_push_batch (1, 10);
    s_seal_batch ();
    rig_result (s_rig, s_worker, 1, rig_task (s_rig, 1)->fence, 3, "burnt", 0);
    for (uint64_t id = 2; id <= 10; id++)
        s_finish (id);
    cr_assert_eq (rig_task (s_rig, 1)->state, STINT_DEAD);
    cr_assert (s_push_and_leave (8, "cake"));
    cr_assert (rig_task (s_rig, 1) && !rig_task (s_rig, 2));
}

Test (room, results_of_a_batch_stay_while_it_goes_on_and_give_way_when_nobody_collects_it)
{
    s_push_batch (1, 10);
    for (uint64_t id = 1; id < 10; id++)
        s_finish (id);
    rig_deaf (s_rig);
    cr_assert_not (s_push_and_leave (5, "cake"));
    s_finish (10);
    cr_assert_not (s_push_and_leave (6, "cake"));
    s_seal_batch ();
    cr_assert (s_push_and_leave (7, "cake"));
    cr_assert (!rig_task (s_rig, 1) && rig_task (s_rig, 2));
}

Test (room, failed_tasks_that_stay_when_they_were_collected_give_way)
{
    s_push_batch (1, 10);
    for (uint64_t id = 1; id <= 10; id++)
        rig_ask (s_rig, s_client, STP_CANCEL, "i", id, 0, 0);
    rig_begin (s_rig, STP_COLLECT);
    rig_number (s_rig, 'r', 3);
    rig_number (s_rig, 'b', 1);
    rig_number (s_rig, 'c', 1);
    rig_number (s_rig, 'k', 10);
    rig_text (s_rig, 'o', "keep");
    rig_send (s_rig, s_client);
    s_seal_batch ();
    rig_begin (s_rig, STP_BYE);
    rig_send (s_rig, s_client);
    rig_turn (s_rig);
    cr_assert (rig_task (s_rig, 1) && rig_task (s_rig, 10));
    cr_assert (s_push_and_leave (7, "cake"));
    cr_assert (!rig_task (s_rig, 1) && rig_task (s_rig, 2));
}

Test (room, any_number_of_clients_may_push_one_after_the_other)
{
    rig_push (s_rig, s_client, "bread", 1, 1, "flour");
    for (uint64_t producer = 1000; producer < 1100; producer++) {
        cr_assert (s_push_and_leave (producer, "bread"), "%lu", (unsigned long) producer);
        s_finish (producer - 998);
    }
    cr_assert_eq (core_totals (s_rig->core).evicted_producers, 0);
    //  A repeated push of the remaining task is still recognized
    rig_deaf (s_rig);
    rig_push (s_rig, s_client, "bread", 1, 1, "flour");
    cr_assert_eq (rig_hear (s_rig, s_client, STP_ACCEPTED)->reply.id, 1);
}

Test (room, a_producer_that_vanished_gives_way_when_it_can_hardly_push_again)
{
    for (uint64_t producer = 1; producer <= 4; producer++) {
        uint32_t session = rig_open (s_rig);
        rig_begin (s_rig, STP_PUSH);
        rig_number (s_rig, 'r', 1);
        rig_text (s_rig, 'g', "bread");
        rig_number (s_rig, 'p', producer);
        rig_number (s_rig, 's', 1);
        rig_list (s_rig);
        rig_item (s_rig, STP_PUSH, &(stint_item_t){.body = stint_bytes_of ("flour")});
        rig_send (s_rig, session);
        rig_turn (s_rig);
    }
    cr_assert_not (s_push_and_leave (5, "bread"));
    rig_pass (s_rig, ROOM_PUSH_MS);
    cr_assert (s_push_and_leave (5, "bread"));
    cr_assert_eq (core_totals (s_rig->core).evicted_producers, 1);
    cr_assert (!producers_find (&s_rig->core->producers, 1));
}

Test (room, groups_without_settings_make_room_for_others)
{
    char name [] = "user-0";
    rig_set (s_rig, s_client, "salt", "max_tasks", 7);
    for (int letter = 'a'; letter < 'z'; letter++) {
        name [5] = (char) letter;
        cr_assert (s_push_and_leave ((uint64_t) letter, name), "%s", name);
        rig_ask (s_rig, s_client, STP_CANCEL, "i", s_rig->core->next_id - 1, 0, 0);
        rig_pass (s_rig, EVICTABLE_FRESH_MS);
        rig_beat (s_rig, s_worker);
        rig_beat (s_rig, s_client);
    }
    cr_assert (groups_find (&s_rig->core->groups, stint_bytes_of ("salt")));
    cr_assert (groups_find (&s_rig->core->groups, stint_bytes_of ("bread")));
}

Test (room, a_shorter_keep_results_frees_what_has_ended_also_after_a_restart)
{
    rig_push (s_rig, s_client, "bread", 1, 2, "flour");
    s_finish (1);
    s_finish (2);
    rig_crash (s_rig, s_rig->durable);
    cr_assert (rig_task (s_rig, 1));
    s_client = rig_open (s_rig);
    rig_set (s_rig, s_client, "bread", "keep_results", 2000);
    rig_pass (s_rig, 1000);
    cr_assert (rig_task (s_rig, 1));
    rig_beat (s_rig, s_client);
    rig_pass (s_rig, 2000);
    cr_assert (!rig_task (s_rig, 1) && !rig_task (s_rig, 2));
    s_worker = rig_open (s_rig);
}

//  Simulates an hour with 50 calls of `stint push` per second, each a new client. To save
//  time, the number of calls and the limit of producers are divided by 20.

Test (room, an_hour_of_pushes_is_taken_and_takes_no_more_memory_than_its_beginning,
      .description = CHECK_LONG)
{
    rig_destroy (&s_rig);
    state_limits_t limits = rig_limits ();
    limits.tasks = 2000;
    limits.producers = 65536 / 20;
    limits.defaults.max_tasks = 4000000;
    limits.defaults.keep_results = 86400000;
    s_rig = rig_new (&limits);
    s_rig->never_crashes = true;
    s_worker = rig_worker (s_rig, 1, 1000);
    uint64_t live = 0;
    for (uint64_t push = 1; push <= 3600 * 50 / 20; push++) {
        cr_assert (s_push_and_leave (push, "bread"), "push %lu", (unsigned long) push);
        rig_result (s_rig, s_worker, push, rig_task (s_rig, push)->fence, 0, "loaf", 0);
        s_rig->now += 400;
        rig_deaf (s_rig);
        if (push == 4000)
            live = journal_totals (s_rig->core->journal).live;
    }
    journal_totals_t journal = journal_totals (s_rig->core->journal);
    cr_assert (journal.live <= live + live / 10);
    cr_assert (journal.bytes < 3 * journal.live + JOURNAL_SLACK);
    cr_assert_eq (s_rig->core->tasks.tasks.count, 2000);
    cr_assert_eq (core_totals (s_rig->core).evicted_producers, 0);
}

//  When a client says goodbye, the journal may contain two complete records of this
//  client, one directly after the other.

Test (room, a_producer_that_leaves_is_brought_twice_in_a_row)
{
    producers_t producers = {.brought = 0};
    record_kept_producer_t record =
        RECORD (KEPT_PRODUCER, .producer = 7, .sequence = 2, .at = 1);
    producers_init (&producers, 4, 4, 1);
    uint32_t slot = producers_bring (&producers, &record);
    record.left = 1;
    cr_assert_eq (producers_bring (&producers, &record), slot);
    cr_assert_eq (producers.idle.count, 0);
    cr_assert_eq (producers.left.count, 1);
    cr_assert (producer_idle_linked (producers.producers.pool, slot));
    producers_remove (&producers, slot);
    cr_assert_eq (producers.left.count, 0);
    producers_clear (&producers);
}
