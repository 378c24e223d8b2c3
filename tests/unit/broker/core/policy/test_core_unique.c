//  test_core_unique: unique keys, and the answers to a second push with the same key
//  SPDX-License-Identifier: MPL-2.0

#include "tests/sim/core_audit.h"
#include "tests/support/core_fixture.h"

#include <criterion/criterion.h>
#include <stdio.h>

static rig_t *s_rig;
static uint32_t s_client;
static uint64_t s_sequence;  //  Sequence number of the next task
static bool s_existed;       //  The last push was answered with an existing task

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

TestSuite (core_unique, .init = s_begin, .fini = s_end);

//  Pushes tasks with a unique key to a group.

static void
s_send (const char *group, const char *key, uint64_t keep, const char *then, uint32_t count)
{
    rig_begin (s_rig, STP_PUSH);
    rig_number (s_rig, 'r', s_sequence);
    rig_text (s_rig, 'g', group);
    rig_number (s_rig, 'p', 7);
    rig_number (s_rig, 's', s_sequence);
    stint_wire_field (&s_rig->header, 'q');
    stint_write_map (&s_rig->header, 3);
    stint_write_text (&s_rig->header, "unique");
    stint_write_text (&s_rig->header, key);
    stint_write_text (&s_rig->header, "unique_for");
    stint_write_number (&s_rig->header, keep);
    stint_write_text (&s_rig->header, "unique_then");
    stint_write_text (&s_rig->header, then);
    rig_list (s_rig);
    for (uint32_t at = 0; at < count; at++)
        rig_item (s_rig, STP_PUSH, &(stint_item_t){.body = stint_bytes_of ("x")});
    rig_send (s_rig, s_client);
    rig_turn (s_rig);
}

static const rig_said_t *
s_heard (void)
{
    const rig_said_t *said;
    do
        said = rig_hear (s_rig, s_client, 0);
    while (said && said->reply.request != s_sequence);
    return said;
}

//  Pushes a task with a unique key. Returns the task number in the core's answer. This
//  can be an older task with the same key.

static uint64_t
s_push_to (const char *group, const char *key, uint64_t keep, const char *then)
{
    rig_deaf (s_rig);
    s_send (group, key, keep, then, 1);
    const rig_said_t *said = s_heard ();
    cr_assert (said && said->reply.command == STP_ACCEPTED);
    cr_assert_eq (said->reply.count, 1);
    s_existed = said->reply.state == EFFECTS_FOUND;
    s_sequence++;
    return said->reply.id;
}

static uint64_t
s_push (const char *key, uint64_t keep, const char *then)
{
    return s_push_to ("bread", key, keep, then);
}

//  Expects a push to be refused with the given code. Returns the task number in the
//  refusal.

static uint64_t
s_refused (const char *code, const char *key, uint64_t keep, const char *then,
           uint32_t count)
{
    rig_deaf (s_rig);
    s_send ("bread", key, keep, then, count);
    const rig_said_t *said = s_heard ();
    cr_assert (said && said->reply.command == STP_ERROR);
    cr_assert_str_eq (said->body, code);
    return said->reply.id;
}

static uint8_t
s_state (uint64_t id)
{
    const task_t *task = rig_task (s_rig, id);
    return task ? task->state : 0;
}

//  Copies the live records of all journal blocks into new blocks, and deletes the old
//  blocks.

static void
s_move_on (void)
{
    rig_seal (s_rig);
    uint64_t block = s_rig->sealed;
    s_rig->slack = 0;
    journal_set_slack (core_journal (s_rig->core), 0);
    for (uint64_t count = 0; count < 200 && s_rig->trimmed < block; count++)
        rig_set (s_rig, s_client, "cake", "backoff", count + 1);
    cr_assert_geq (s_rig->trimmed, block);
}

//  ---------------------------------------------------------------------------------

Test (core_unique, a_second_push_of_a_key_is_answered_with_the_first_task)
{
    uint64_t first = s_push ("mail", 0, "first");
    cr_assert_not (s_existed);
    cr_assert_eq (s_push ("mail", 0, "first"), first);
    cr_assert (s_existed);
    cr_assert_eq (core_totals (s_rig->core).tasks, 1);
    cr_assert_neq (s_push ("post", 0, "first"), first);
    cr_assert_neq (s_push_to ("cake", "mail", 0, "first"), first);
    cr_assert_not (s_existed);
}

Test (core_unique, a_key_is_free_when_its_task_has_ended_however_it_ends)
{
    uint32_t worker = rig_worker (s_rig, 5, 1);
    static const uint32_t verdicts [] = {0, 3};
    for (size_t at = 0; at < 2; at++) {
        uint64_t id = s_push ("mail", 0, "first");
        cr_assert_not (s_existed);
        uint64_t fence = rig_given (s_rig, worker, id);
        s_push ("mail", 0, "first");
        cr_assert (s_existed);
        rig_result (s_rig, worker, id, fence, verdicts [at], "", 0);
    }
    uint64_t id = s_push ("mail", 0, "first");
    cr_assert_not (s_existed);
    rig_ask (s_rig, s_client, STP_CANCEL, "i", id, 0, 0);
    s_push ("mail", 0, "first");
    cr_assert_not (s_existed);
}

Test (core_unique, a_push_that_found_its_task_is_answered_the_same_again_over_restarts)
{
    uint64_t first = s_push ("mail", 0, "first");
    s_push ("mail", 0, "first");
    rig_ask (s_rig, s_client, STP_CANCEL, "i", first, 0, 0);
    s_sequence--;
    cr_assert_eq (s_push ("mail", 0, "first"), first);
    cr_assert (s_existed);
    rig_crash (s_rig, s_rig->sealed);
    s_client = rig_open (s_rig);
    s_sequence--;
    cr_assert_eq (s_push ("mail", 0, "first"), first);
    cr_assert (s_existed);
    s_move_on ();
    rig_crash (s_rig, s_rig->sealed);
    s_client = rig_open (s_rig);
    s_sequence--;
    cr_assert_eq (s_push ("mail", 0, "first"), first);
    cr_assert (s_existed);
    cr_assert_neq (s_push ("mail", 0, "first"), first);
}

Test (core_unique, a_key_is_kept_for_as_long_as_its_task_asked_for)
{
    uint64_t first = s_push ("mail", 5000, "first");
    uint32_t worker = rig_worker (s_rig, 5, 1);
    rig_result (s_rig, worker, first, rig_given (s_rig, worker, first), 0, "", 0);
    int64_t until = s_rig->now + 5000;
    cr_assert_eq (s_state (first), STINT_DONE);
    rig_begin (s_rig, STP_BYE);
    rig_send (s_rig, worker);
    rig_pass (s_rig, until - s_rig->now - 1);
    cr_assert_leq (core_deadline (s_rig->core), until);
    s_client = rig_open (s_rig);
    cr_assert_eq (s_push ("mail", 0, "first"), first);
    rig_pass (s_rig, 1);
    cr_assert_neq (s_push ("mail", 0, "first"), first);
}

Test (core_unique, a_kept_key_outlives_its_forgotten_task_crashes_and_copies)
{
    rig_set (s_rig, s_client, "bread", "keep_results", 1);
    uint64_t first = s_push ("mail", 600000, "first");
    rig_ask (s_rig, s_client, STP_CANCEL, "i", first, 0, 0);
    int64_t until = s_rig->now + 600000;
    rig_pass (s_rig, 2000);
    cr_assert_eq (s_state (first), 0);
    s_move_on ();
    rig_crash (s_rig, s_rig->sealed);
    core_audit (s_rig->core);
    s_client = rig_open (s_rig);
    cr_assert_eq (s_push ("mail", 0, "first"), first);
    cr_assert_eq (s_refused ("taken", "mail", 0, "refuse", 1), first);
    rig_pass (s_rig, until - s_rig->now);
    cr_assert_eq (core_keys_taken (s_rig->core), 0);
    s_client = rig_open (s_rig);
    s_push ("mail", 0, "first");
    cr_assert_not (s_existed);
}

Test (core_unique, a_key_of_a_task_that_waits_outlives_crashes_and_copies)
{
    uint64_t first = s_push ("mail", 1000, "first");
    s_move_on ();
    rig_crash (s_rig, s_rig->sealed);
    core_audit (s_rig->core);
    s_client = rig_open (s_rig);
    cr_assert_eq (s_push ("mail", 0, "first"), first);
    rig_ask (s_rig, s_client, STP_CANCEL, "i", first, 0, 0);
    cr_assert_eq (s_push ("mail", 0, "replace"), first);
    rig_pass (s_rig, 1000);
    cr_assert_neq (s_push ("mail", 0, "first"), first);
}

Test (core_unique, who_replaces_takes_the_place_of_a_task_that_has_not_begun)
{
    uint64_t first = s_push ("mail", 60000, "replace");
    uint64_t second = s_push ("mail", 0, "replace");
    cr_assert_neq (first, second);
    cr_assert_not (s_existed);
    cr_assert_eq (s_state (first), STINT_CANCELLED);
    rig_ask (s_rig, s_client, STP_COLLECT, "i", first, 0, 0);
    char text [64];
    snprintf (text, sizeof text, "replaced by task %lu", (unsigned long) second);
    cr_assert_str_eq (rig_hear (s_rig, s_client, STP_OUTCOME)->body, text);

    uint32_t worker = rig_worker (s_rig, 5, 1);
    uint64_t fence = rig_given (s_rig, worker, second);
    cr_assert_eq (s_push ("mail", 0, "replace"), second);
    cr_assert (s_existed);
    rig_result (s_rig, worker, second, fence, 1, "", 0);
    cr_assert_eq (s_push ("mail", 0, "replace"), second);
    rig_ask (s_rig, s_client, STP_CANCEL, "i", second, 0, 0);
    s_push ("mail", 0, "replace");
    cr_assert_not (s_existed);
}

Test (core_unique, a_task_is_cancelled_only_with_the_push_that_replaces_it)
{
    uint64_t first = s_push ("mail", 0, "first");
    rig_seal (s_rig);
    rig_commit (s_rig, s_rig->sealed);
    uint64_t before = s_rig->sealed;
    s_rig->keeps_up = false;
    s_send ("bread", "mail", 0, "replace", 1);
    cr_assert_eq (s_state (first), STINT_CANCELLED);
    rig_crash (s_rig, before);
    cr_assert_eq (s_state (first), STINT_READY);
}

Test (core_unique, a_task_is_not_replaced_when_the_bytes_of_its_group_would_not_suffice)
{
    uint64_t first = s_push ("mail", 0, "replace");
    rig_set (s_rig, s_client, "bread", "max_bytes", 30);
    rig_deaf (s_rig);
    s_send ("bread", "mail", 0, "replace", 1);
    cr_assert (rig_hear (s_rig, s_client, STP_FULL));
    cr_assert_eq (s_state (first), STINT_READY);
    rig_set (s_rig, s_client, "bread", "max_bytes", 100);
    cr_assert_neq (s_push ("mail", 0, "replace"), first);
}

//  Starts a task with the key "mail" at a new worker. Returns the task's number.

static uint64_t
s_start (uint64_t keep, uint32_t *worker, uint64_t *fence)
{
    uint64_t id = s_push ("mail", keep, "first");
    *worker = rig_worker (s_rig, 5, 4);
    *fence = rig_given (s_rig, *worker, id);
    return id;
}

Test (core_unique, the_last_push_during_a_run_follows_it)
{
    uint32_t worker;
    uint64_t fence, first = s_start (0, &worker, &fence);
    uint64_t second = s_push ("mail", 0, "follow");
    uint64_t third = s_push ("mail", 0, "follow");
    cr_assert_not (s_existed);
    cr_assert_eq (s_state (first), STINT_RUNNING);
    cr_assert_eq (s_state (second), STINT_CANCELLED);
    cr_assert_eq (s_state (third), STINT_BLOCKED);
    cr_assert_eq (s_push ("mail", 0, "first"), third);
    cr_assert_eq (s_push ("mail", 0, "replace"), third);
    cr_assert_eq (s_refused ("taken", "mail", 0, "refuse", 1), third);
    rig_result (s_rig, worker, first, fence, 3, "", 0);
    cr_assert_eq (s_state (first), STINT_DEAD);
    rig_pass (s_rig, 1);
    cr_assert_eq (s_state (third), STINT_RUNNING);
    cr_assert_eq (s_state (s_push ("mail", 0, "follow")), STINT_BLOCKED);
}

Test (core_unique, a_task_follows_one_that_waits_for_its_retry)
{
    uint32_t worker;
    uint64_t fence, first = s_start (0, &worker, &fence);
    rig_result (s_rig, worker, first, fence, 1, "", 0);
    cr_assert_eq (s_state (s_push ("mail", 0, "follow")), STINT_BLOCKED);
    cr_assert_eq (s_state (first), STINT_DELAYED);
}

Test (core_unique, a_follower_outlives_crashes_and_copies)
{
    uint32_t worker;
    uint64_t fence, first = s_start (0, &worker, &fence);
    uint64_t second = s_push ("mail", 0, "follow");
    s_move_on ();
    rig_crash (s_rig, s_rig->sealed);
    core_audit (s_rig->core);
    s_client = rig_open (s_rig);
    cr_assert_eq (s_state (second), STINT_BLOCKED);
    uint64_t third = s_push ("mail", 0, "follow");
    cr_assert_eq (s_state (second), STINT_CANCELLED);
    cr_assert_eq (s_state (third), STINT_BLOCKED);
    rig_ask (s_rig, s_client, STP_CANCEL, "i", third, 0, 0);
    cr_assert_eq (s_push ("mail", 0, "first"), first);
}

//  Starts a task with the key "mail", and loses the record of this start in a crash.

static uint64_t
s_lose_start (uint64_t *fence)
{
    uint64_t id = s_push ("mail", 0, "first");
    rig_worker (s_rig, 5, 0);
    s_rig->keeps_up = false;
    *fence = rig_given (s_rig, rig_worker (s_rig, 5, 4), id);
    rig_crash (s_rig, s_rig->durable);
    s_rig->keeps_up = true;
    s_client = rig_open (s_rig);
    cr_assert_eq (s_state (id), STINT_READY);
    return id;
}

Test (core_unique, a_task_follows_one_whose_start_was_lost_in_a_crash)
{
    uint64_t fence, first = s_lose_start (&fence);
    uint64_t second = s_push ("mail", 0, "follow");
    uint64_t third = s_push ("mail", 0, "follow");
    cr_assert_eq (s_state (second), STINT_CANCELLED);
    uint32_t worker = rig_open (s_rig);
    rig_begin_ready (s_rig, 5, "bread", 4);
    rig_list (s_rig);
    rig_item (s_rig, STP_READY, &(stint_item_t){.id = first, .fence = fence});
    rig_send (s_rig, worker);
    rig_pass (s_rig, 1);
    cr_assert_eq (s_state (first), STINT_RUNNING);
    cr_assert_eq (s_state (third), STINT_BLOCKED);
    rig_result (s_rig, worker, first, fence, 0, "", 0);
    rig_pass (s_rig, 1);
    cr_assert_eq (s_state (third), STINT_RUNNING);
}

Test (core_unique, a_task_from_after_a_crash_is_replaced_before_the_workers_are_back)
{
    uint64_t fence;
    s_lose_start (&fence);
    uint64_t first = s_push ("post", 0, "follow");
    cr_assert_eq (s_state (s_push ("post", 0, "follow")), STINT_READY);
    cr_assert_eq (s_state (first), STINT_CANCELLED);
}

Test (core_unique, a_push_that_cannot_follow_is_refused)
{
    uint32_t worker;
    uint64_t fence, first = s_start (60000, &worker, &fence);
    s_refused ("invalid", "post", 1000, "follow", 1);
    cr_assert_eq (s_refused ("taken", "mail", 0, "follow", 1), first);
    rig_result (s_rig, worker, first, fence, 0, "", 0);
    cr_assert_eq (s_refused ("taken", "mail", 0, "follow", 1), first);
    core_tell_records (s_rig->core, RECORD_FOLLOW - 1, "tcp://old:5571");
    s_refused ("invalid", "post", 0, "follow", 1);
    core_tell_records (s_rig->core, RECORD_NEWEST, "tcp://old:5571");
    cr_assert_eq (s_state (s_push ("post", 0, "follow")), STINT_RUNNING);
}

Test (core_unique, who_refuses_is_told_which_task_has_the_key)
{
    uint64_t first = s_push ("mail", 0, "first");
    cr_assert_eq (s_refused ("taken", "mail", 0, "refuse", 1), first);
    rig_ask (s_rig, s_client, STP_CANCEL, "i", first, 0, 0);
    s_push ("mail", 0, "refuse");
    cr_assert_not (s_existed);
}

Test (core_unique, a_task_that_is_there_already_is_not_added_to_a_batch)
{
    uint64_t first = s_push ("mail", 0, "first");
    rig_begin (s_rig, STP_BATCH);
    rig_number (s_rig, 'r', 1);
    rig_text (s_rig, 'g', "bread");
    rig_text (s_rig, 'n', "all");
    rig_send (s_rig, s_client);
    rig_turn (s_rig);
    uint32_t batch = s_rig->core->batches.batches.used;
    rig_begin (s_rig, STP_PUSH);
    rig_number (s_rig, 'r', s_sequence);
    rig_text (s_rig, 'g', "bread");
    rig_number (s_rig, 'p', 7);
    rig_number (s_rig, 's', s_sequence);
    rig_number (s_rig, 'b', s_rig->core->batches.batches.pool [batch].id);
    stint_wire_field (&s_rig->header, 'q');
    stint_write_map (&s_rig->header, 1);
    stint_write_text (&s_rig->header, "unique");
    stint_write_text (&s_rig->header, "mail");
    rig_list (s_rig);
    rig_item (s_rig, STP_PUSH, &(stint_item_t){.body = stint_bytes_of ("x")});
    rig_send (s_rig, s_client);
    rig_turn (s_rig);
    const rig_said_t *said = s_heard ();
    cr_assert (said && said->reply.id == first && said->reply.state == EFFECTS_FOUND);
    cr_assert_eq (s_rig->core->batches.batches.pool [batch].pushed, 0);
}

Test (core_unique, what_is_not_to_be_had_is_refused)
{
    static const char *const letters =
        "0123456789012345678901234567890123456789012345678901234567890123x";
    s_refused ("invalid", letters, 0, "first", 1);
    s_refused ("invalid", "a\nb", 0, "first", 1);
    s_refused ("invalid", "a", 0, "second", 1);
    s_refused ("invalid", "", 5, "first", 1);
    s_refused ("invalid", "", 0, "refuse", 1);
    s_refused ("invalid", "a", UINT64_MAX, "first", 1);
    s_refused ("invalid", "a", 0, "first", 2);
    cr_assert_eq (core_totals (s_rig->core).tasks, 0);
    s_push (letters + 1, 5, "refuse");
}

Test (core_unique, a_group_that_keeps_keys_is_not_removed)
{
    rig_set (s_rig, s_client, "bread", "keep_results", 1);
    uint64_t first = s_push ("mail", 3000, "first");
    rig_ask (s_rig, s_client, STP_CANCEL, "i", first, 0, 0);
    rig_pass (s_rig, 1500);
    for (int count = 0; count < 2; count++) {
        rig_deaf (s_rig);
        rig_begin (s_rig, STP_GROUP);
        rig_number (s_rig, 'r', 1);
        rig_text (s_rig, 'g', "bread");
        rig_text (s_rig, 'o', "remove");
        rig_send (s_rig, s_client);
        rig_turn (s_rig);
        cr_assert (rig_hear (s_rig, s_client, count ? STP_ACCEPTED : STP_ERROR), "%d",
                   count);
        rig_pass (s_rig, 1500);
    }
}

static void
s_retry (uint64_t id, stp_command_t answer)
{
    rig_deaf (s_rig);
    rig_ask (s_rig, s_client, STP_RETRY, "i", id, 0, 0);
    cr_assert (rig_hear (s_rig, s_client, answer));
}

Test (core_unique, a_task_that_is_retried_has_its_key_again)
{
    uint64_t first = s_push ("mail", 1000, "first");
    rig_ask (s_rig, s_client, STP_CANCEL, "i", first, 0, 0);
    s_retry (first, STP_ACCEPTED);
    cr_assert_eq (s_state (first), STINT_READY);
    cr_assert_eq (s_push ("mail", 0, "first"), first);
    rig_pass (s_rig, 1000);
    s_client = rig_open (s_rig);
    cr_assert_eq (s_push ("mail", 0, "first"), first);
    rig_crash (s_rig, s_rig->sealed);
    core_audit (s_rig->core);
    s_client = rig_open (s_rig);
    cr_assert_eq (s_refused ("taken", "mail", 0, "refuse", 1), first);
    s_move_on ();
    rig_crash (s_rig, s_rig->sealed);
    core_audit (s_rig->core);
    s_client = rig_open (s_rig);
    cr_assert_eq (s_refused ("taken", "mail", 0, "refuse", 1), first);
    rig_ask (s_rig, s_client, STP_CANCEL, "i", first, 0, 0);
    rig_pass (s_rig, 1000);
    s_client = rig_open (s_rig);
    cr_assert_neq (s_push ("mail", 0, "first"), first);
}

Test (core_unique, a_task_is_not_retried_while_another_has_or_keeps_its_key)
{
    uint64_t first = s_push ("mail", 0, "first");
    rig_ask (s_rig, s_client, STP_CANCEL, "i", first, 0, 0);
    uint64_t second = s_push ("mail", 1000, "first");
    for (int count = 0; count < 2; count++) {
        rig_deaf (s_rig);
        rig_ask (s_rig, s_client, STP_RETRY, "i", first, 0, 0);
        const rig_said_t *said = rig_hear (s_rig, s_client, STP_ERROR);
        cr_assert (said);
        cr_assert_str_eq (said->body, "taken");
        cr_assert_eq (said->reply.id, second);
        cr_assert_eq (s_state (first), STINT_CANCELLED);
        rig_ask (s_rig, s_client, STP_CANCEL, "i", second, 0, 0);
    }
    rig_pass (s_rig, 1000);
    s_client = rig_open (s_rig);
    s_retry (first, STP_ACCEPTED);
    cr_assert_eq (s_state (first), STINT_READY);
    s_retry (second, STP_ERROR);
}

Test (core_unique, of_many_that_are_retried_the_first_of_a_key_has_it)
{
    uint64_t ids [3];
    for (size_t at = 0; at < 3; at++) {
        ids [at] = s_push (at == 2 ? "post" : "mail", 0, "first");
        rig_ask (s_rig, s_client, STP_CANCEL, "i", ids [at], 0, 0);
    }
    rig_deaf (s_rig);
    rig_begin (s_rig, STP_RETRY);
    rig_number (s_rig, 'r', 9);
    rig_text (s_rig, 'g', "bread");
    rig_send (s_rig, s_client);
    rig_turn (s_rig);
    const rig_said_t *said = rig_hear (s_rig, s_client, STP_ACCEPTED);
    cr_assert (said);
    cr_assert_eq (said->reply.count, 2);
    cr_assert_eq (s_state (ids [0]), STINT_READY);
    cr_assert_eq (s_state (ids [1]), STINT_CANCELLED);
    cr_assert_eq (s_state (ids [2]), STINT_READY);
}

Test (core_unique, a_schedule_has_no_unique_tasks)
{
    rig_begin (s_rig, STP_SCHEDULE);
    rig_number (s_rig, 'r', 1);
    rig_text (s_rig, 'n', "daily");
    rig_text (s_rig, 'o', "set");
    rig_text (s_rig, 'g', "bread");
    stint_wire_field (&s_rig->header, 'f');
    stint_write_map (&s_rig->header, 1);
    stint_write_text (&s_rig->header, "line");
    stint_write_text (&s_rig->header, "@daily");
    stint_wire_field (&s_rig->header, 'q');
    stint_write_map (&s_rig->header, 1);
    stint_write_text (&s_rig->header, "unique");
    stint_write_text (&s_rig->header, "mail");
    rig_send (s_rig, s_client);
    rig_turn (s_rig);
    const rig_said_t *said = rig_hear (s_rig, s_client, STP_ERROR);
    cr_assert (said);
    cr_assert_str_eq (said->body, "invalid");
    cr_assert_eq (s_rig->core->timetable.rows.count, 0);
}
