//  test_core_successor: what becomes of unread messages, and tasks that continue as new
//  ones SPDX-License-Identifier: MPL-2.0

#include "tests/support/step_scene.h"

#include "broker/core/policy/unique_key.h"
#include "broker/core/state/task_meta.h"
#include "broker/core/steps/policy_successor.h"

#include <criterion/criterion.h>
#include <stdio.h>

static step_scene_t s_it;
static uint64_t s_task;    //  The running task
static uint64_t s_pushes;  //  Sequence number of the last push
static uint64_t s_serial;  //  Makes the names of steps and the keys of messages

//  Pushes a task with the key "ann", and a further term with a text or a number.

static void
s_push (const char *term, const char *text, uint64_t number)
{
    rig_t *rig = s_it.rig;
    rig_begin (rig, STP_PUSH);
    rig_number (rig, 'r', 1);
    rig_text (rig, 'g', "bread");
    rig_number (rig, 'p', 9);
    rig_number (rig, 's', ++s_pushes);
    stint_wire_field (&rig->header, 'q');
    stint_write_map (&rig->header, 2);
    stint_write_text (&rig->header, "unique");
    stint_write_text (&rig->header, "ann");
    stint_write_text (&rig->header, term);
    if (text)
        stint_write_text (&rig->header, text);
    else
        stint_write_number (&rig->header, number);
    rig_list (rig);
    rig_item (rig, STP_PUSH, &(stint_item_t){.body = stint_bytes_of ("flour")});
    rig_send (rig, s_it.client);
    rig_turn (rig);
    step_scene_accepted (&s_it);
}

static void
s_take (uint64_t task)
{
    s_task = task;
    s_it.fence = rig_given (s_it.rig, s_it.worker, task);
}

static void
s_start (const state_limits_t *limits, const char *term, uint64_t number)
{
    s_pushes = 0;
    s_it.rig = rig_new (limits);
    s_it.client = rig_open (s_it.rig);
    s_push (term, NULL, number);
    s_it.worker = rig_worker (s_it.rig, 7, 2);
    s_take (1);
    rig_deaf (s_it.rig);
}

static void
s_end (void)
{
    rig_crash (s_it.rig, s_it.rig->durable);
    step_scene_end (&s_it);
}

TestSuite (core_successor, .fini = s_end);

#define SAY(...)                                                                           \
    step_scene_say (                                                                       \
        &s_it, (step_scene_ask_t){                                                         \
                   .task = s_task, .use = 1, .fence = s_it.fence, .what = __VA_ARGS__})

//  Sends the message "go". The last `create` bytes of the body are the payload.

static void
s_post (const char *body, uint64_t create)
{
    char unique [24];
    rig_t *rig = s_it.rig;
    snprintf (unique, sizeof unique, "%lu", ++s_serial);
    rig_begin (rig, STP_STEP);
    rig_number (rig, 'r', 5);
    rig_text (rig, 'o', "send");
    rig_number (rig, 'i', s_task);
    rig_text (rig, 'n', "go");
    stint_wire_field (&rig->header, 'f');
    stint_write_map (&rig->header, 2);
    stint_write_text (&rig->header, "unique");
    stint_write_text (&rig->header, unique);
    stint_write_text (&rig->header, "create");
    stint_write_number (&rig->header, create);
    rig_list (rig);
    rig_item (rig, STP_STEP, &(stint_item_t){.body = stint_bytes_of (body)});
    rig_send (rig, s_it.client);
    rig_turn (rig);
}

static void
s_send (const char *body, uint64_t create)
{
    s_post (body, create);
    step_scene_accepted (&s_it);
}

static void
s_receive (const char *value)
{
    char name [24];
    snprintf (name, sizeof name, "step-%lu", ++s_serial);
    SAY ("watch", name, NULL, "message", "go");
    step_scene_told (&s_it, STINT_DONE, value);
}

static void
s_continue (const char *payload)
{
    SAY ("continue", "next", payload);
    step_scene_accepted (&s_it);
}

static void
s_succeed (void)
{
    rig_result (s_it.rig, s_it.worker, s_task, s_it.fence, 0, "", 0);
}

//  Lets the task read one message, and succeed without another one.

static void
s_miss_one (void)
{
    s_send ("oneflour", 5);
    s_receive ("one");
    s_send ("tworye", 3);
    s_succeed ();
}

static void
s_expect_payload (uint64_t id, const char *payload)
{
    stint_bytes_t found =
        task_bytes (s_it.rig->core, task_payload (rig_task (s_it.rig, id)));
    cr_assert (found.size == strlen (payload)
               && memcmp (found.data, payload, found.size) == 0);
}

static uint64_t
s_unread (void)
{
    return row_group (s_it.rig->core, 1)->unread;
}

Test (core_successor, a_successor_has_the_options_of_its_task_and_the_payload_of_the_sender)
{
    s_start (NULL, "priority", 8);
    s_miss_one ();
    s_take (2);
    s_expect_payload (2, "rye");
    cr_expect_eq (groups_terms (&s_it.rig->core->groups, rig_task (s_it.rig, 2)).priority,
                  8);
    s_receive ("two");
    cr_expect_eq (s_unread (), 0);
}

Test (core_successor, the_last_task_recognizes_messages_of_predecessors_after_its_end)
{
    s_start (NULL, "priority", 8);
    SAY ("send", "go", "one", "unique", "first");
    step_scene_accepted (&s_it);
    s_receive ("one");
    s_continue ("dough");
    s_succeed ();
    s_take (2);
    s_succeed ();
    SAY ("send", "go", "one", "unique", "first");
    step_scene_accepted (&s_it);
    cr_expect_eq (s_it.rig->last.reply.state, EFFECTS_FOUND);
}

Test (core_successor, a_full_group_takes_a_successor)
{
    s_start (NULL, "priority", 8);
    rig_set (s_it.rig, s_it.client, "bread", "max_tasks", 1);
    rig_deaf (s_it.rig);
    s_miss_one ();
    s_take (2);
}

Test (core_successor, a_reserved_key_gets_no_successor_and_the_count_outlives_compaction)
{
    s_start (NULL, "unique_for", 60000);
    s_miss_one ();
    cr_assert_not (rig_task (s_it.rig, 2));
    uint64_t block = row_group (s_it.rig->core, 1)->unread_kept.block;
    journal_set_slack (core_journal (s_it.rig->core), 0);
    for (int round = 0; round < 1000 && s_it.rig->trimmed < block; round++)
        rig_set (s_it.rig, s_it.client, "bread", "max_tasks", 100 + (uint64_t) round);
    cr_assert_geq (s_it.rig->trimmed, block);
    rig_crash (s_it.rig, s_it.rig->durable);
    cr_expect_eq (s_unread (), 1);
}

Test (core_successor, a_task_that_continues_reserves_no_key)
{
    s_start (NULL, "unique_for", 60000);
    s_continue ("dough");
    s_succeed ();
    s_take (2);
    cr_expect_eq (s_it.rig->core->reserved.keys.count, 0);
}

Test (core_successor, a_dead_task_counts_its_messages_and_keeps_them)
{
    s_start (NULL, "max_attempts", 1);
    s_send ("one", 0);
    rig_result (s_it.rig, s_it.worker, 1, s_it.fence, 1, "burnt", 0);
    cr_expect_eq (s_unread (), 1);
    s_send ("two", 0);
    cr_expect_eq (s_unread (), 2);
    cr_expect_eq (steps_unread (&s_it.rig->core->steps, 1), 2);
}

Test (core_successor, a_successor_waits_for_the_task_that_follows)
{
    s_start (NULL, "priority", 8);
    s_push ("unique_then", "follow", 0);
    s_miss_one ();
    s_take (2);
    cr_assert_eq (rig_task (s_it.rig, 3)->state, STINT_BLOCKED);
    s_succeed ();
    s_take (3);
    s_receive ("two");
}

Test (core_successor, a_task_is_deferred_while_its_successor_has_no_room)
{
    state_limits_t limits = rig_limits ();
    limits.tasks = 30;
    limits.above = 2;
    s_start (&limits, "priority", 8);
    for (int count = 0; count < 20; count++)
        s_send ("oneflour", 5);
    s_receive ("one");
    s_succeed ();
    cr_expect_eq (rig_task (s_it.rig, 1)->state, STINT_DELAYED);
    cr_expect_eq (rig_task (s_it.rig, 1)->failures, 0);
    cr_expect_eq (steps_unread (&s_it.rig->core->steps, 1), 19);
}

Test (core_successor, a_payload_that_is_larger_than_the_body_is_refused)
{
    s_start (NULL, "priority", 8);
    s_post ("one", 4);
    step_scene_refused (&s_it, "invalid");
}

Test (core_successor, a_cluster_with_an_older_broker_refuses_to_continue_and_loses_nothing)
{
    s_start (NULL, "priority", 8);
    rig_t *rig = s_it.rig;
    core_tell_records (rig->core, SUCCESSOR_VERSION - 1, "tcp://old:5571");
    SAY ("continue", "next", "dough");
    step_scene_refused (&s_it, "invalid");
    s_miss_one ();
    s_take (2);
    s_expect_payload (2, "flour");
    s_succeed ();
    cr_expect_eq (s_unread (), 1);
    for (uint64_t number = rig->trimmed + 1; number <= rig->sealed; number++) {
        const rig_block_t *block = &rig->blocks [number];
        stint_reader_t reader = stint_reader_of (
            (stint_bytes_t){block->data + JOURNAL_HEADER, block->size - JOURNAL_HEADER});
        for (record_any_t record; record_read (&record, &reader) == 1;) {
            cr_expect_eq (record_needs (&record.head), 0);
            cr_expect (record.head.kind != RECORD_STEP || record.step.kind < STEP_NOTE);
        }
    }
}

Test (core_successor, an_older_broker_refuses_a_store_with_notes_or_continued_tasks)
{
    s_start (NULL, "priority", 8);
    cr_expect_eq (record_needs (&RECORD (STEP, .note = 1).head), SUCCESSOR_VERSION);
    cr_expect_eq (record_needs (&RECORD (DONE, .continued = 1).head), SUCCESSOR_VERSION);
    cr_expect_eq (record_needs (&RECORD (UNREAD, .group = 1).head), 0);
}

Test (core_successor, an_entity_has_a_bounded_history)
{
    s_start (NULL, "priority", 8);
    const step_task_t *entry = NULL;
    for (uint64_t task = 1; task <= 15; task++) {
        for (int count = 0; count < 100; count++) {
            s_send ("oneflour", 5);
            s_receive ("one");
        }
        s_continue ("dough");
        s_succeed ();
        s_take (task + 1);
        entry = steps_of (&s_it.rig->core->steps, s_task);
        cr_assert_eq (s_it.rig->core->steps.steps.count, 1);
        cr_assert_leq (entry->bytes, 8 * SUCCESSOR_RECEIVED + 32);
    }
    cr_expect_eq (row_task (s_it.rig->core,
                            unique_key_successor (s_it.rig->core, NULL,
                                                  tasks_find (&s_it.rig->core->tasks, 1)))
                      ->id,
                  16);
}

Test (core_successor, a_cancellation_reaches_the_task_that_has_continued)
{
    s_start (NULL, "priority", 8);
    for (uint64_t task = 1; task <= 2; task++) {
        s_continue ("dough");
        s_succeed ();
        s_take (task + 1);
    }
    rig_ask (s_it.rig, s_it.client, STP_CANCEL, "i", 1, 0, 0);
    cr_assert_eq (rig_task (s_it.rig, 1)->state, STINT_DONE);
    cr_assert_eq (rig_task (s_it.rig, 3)->state, STINT_CANCELLED);
}

Test (core_successor, the_retry_that_follows_a_given_result_leaves_the_task_waiting)
{
    s_start (NULL, "priority", 8);
    step_scene_wait (&s_it, "boss", 1, "go", 0);
    step_scene_leave (&s_it);
    SAY ("give", "other", "value");
    rig_ask (s_it.rig, s_it.client, STP_RETRY, "i", 1, 0, 0);
    cr_assert_eq (rig_task (s_it.rig, 1)->state, STINT_DELAYED);
    rig_ask (s_it.rig, s_it.client, STP_RETRY, "i", 1, 0, 0);
    s_take (1);
}
