//  test_core_quota: everything that an access key stores counts against its limits
//  SPDX-License-Identifier: MPL-2.0

#include "tests/support/rig_request.h"
#include "tests/support/step_scene.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#define LIMIT 4000  //  max_bytes of the key

static step_scene_t s_scene;
static right_t s_right = {.name = "ann", .groups = {"*", "*", "*"}, .max_bytes = LIMIT};
static uint64_t s_sequence = 1;  //  Of the key's next push

static const right_t *
s_find (void *right, stint_bytes_t owner)
{
    return right_owns (right, owner) ? right : NULL;
}

static void
s_connect (void)
{
    rig_t *rig = s_scene.rig;
    core_set_keys (rig->core, s_find, &s_right);
    s_scene.client = core_open (rig->core, rig->now, &s_right);
    rig->peers [s_scene.client]++;
    rig_turn (rig);
    rig_deaf (rig);
}

//  Task 1 runs and has no owner. The client has the key.

static void
s_begin (void)
{
    step_scene_begin (&s_scene);
    s_connect ();
}

static void
s_end (void)
{
    step_scene_end (&s_scene);
}

TestSuite (core_quota, .init = s_begin, .fini = s_end);

static const char *
s_text (size_t size)
{
    static char text [LIMIT + 2];
    memset (text, 'x', size);
    text [size] = 0;
    return text;
}

//  Returns the error code of the client's next answer, or else the name of its command.

static const char *
s_answer (void)
{
    const rig_said_t *said = rig_hear (s_scene.rig, s_scene.client, 0);
    cr_assert (said);
    return said->reply.command == STP_ERROR
               ? said->body
               : stint_wire_name ((stp_command_t) said->reply.command);
}

static const char *
s_push (const char *group, size_t size)
{
    rig_t *rig = s_scene.rig;
    rig_begin (rig, STP_PUSH);
    rig_number (rig, 'r', 5);
    rig_text (rig, 'g', group);
    rig_number (rig, 'p', 4711);
    rig_number (rig, 's', s_sequence);
    rig_list (rig);
    rig_item (rig, STP_PUSH, &(stint_item_t){.body = stint_bytes_of (s_text (size))});
    rig_send (rig, s_scene.client);
    rig_turn (rig);
    const char *answer = s_answer ();
    s_sequence += strcmp (answer, "ACCEPTED") == 0;
    return answer;
}

//  Sends an operation of STEP: as a client, or as the program of task 1.

static const char *
s_store (const char *what, uint64_t task, const char *name, size_t size)
{
    bool person = strcmp (what, "send") == 0 || strcmp (what, "give") == 0;
    step_scene_say (&s_scene, (step_scene_ask_t){.what = what,
                                                 .task = task,
                                                 .name = name,
                                                 .value = s_text (size),
                                                 .use = 1,
                                                 .fence = person ? 0 : s_scene.fence});
    return s_answer ();
}

#define EXPECT(call, text)                                                                 \
    do {                                                                                   \
        const char *heard = call;                                                          \
        cr_assert_str_eq (heard, text);                                                    \
    } while (0)

Test (core_quota, one_task_holds_no_more_than_max_bytes_of_the_sender)
{
    EXPECT (s_store ("send", 1, "m", LIMIT + 1), "invalid");
    EXPECT (s_store ("send", 1, "m", 1000), "ACCEPTED");
    EXPECT (s_store ("write", 1, "place", 2000), "ACCEPTED");
    EXPECT (s_store ("write", 1, "place", 2500), "ACCEPTED");
    EXPECT (s_store ("write", 1, "other", 1000), "invalid");
    EXPECT (s_store ("end", 1, "step", 1000), "invalid");
    EXPECT (s_store ("send", 1, "m", 1000), "invalid");
    EXPECT (s_store ("end", 1, "step", 100), "ACCEPTED");
}

Test (core_quota, messages_and_given_results_wait_for_room_of_the_key)
{
    EXPECT (s_push ("cheese", 2500), "ACCEPTED");
    EXPECT (s_store ("send", 2, "m", 2000), "FULL");
    EXPECT (s_store ("give", 2, "step", 2000), "FULL");
    EXPECT (s_store ("give", 2, "step", LIMIT + 1), "invalid");
    EXPECT (s_store ("send", 2, "m", 1000), "ACCEPTED");
}

Test (core_quota, a_key_without_room_can_still_wake_a_waiting_task)
{
    EXPECT (s_push ("bread", LIMIT - 10), "ACCEPTED");
    uint32_t worker = rig_worker (s_scene.rig, 8, 1);
    uint64_t fence = rig_given (s_scene.rig, worker, 2);
    step_scene_say (&s_scene, (step_scene_ask_t){.what = "wait",
                                                 .task = 2,
                                                 .name = "ask",
                                                 .field = "message",
                                                 .text = "go",
                                                 .use = 1,
                                                 .fence = fence});
    step_scene_told (&s_scene, STINT_DELAYED, NULL);
    rig_result (s_scene.rig, worker, 2, fence, 2, "", 0);
    rig_deaf (s_scene.rig);
    EXPECT (s_store ("send", 2, "other", 100), "FULL");
    EXPECT (s_store ("send", 2, "go", 2000), "FULL");
    EXPECT (s_store ("send", 2, "go", 100), "ACCEPTED");
    EXPECT (s_store ("send", 2, "go", 100), "FULL");
}

//  ---------------------------------------------------------------------------------
//  The sum over the tasks of a key

static uint64_t
s_bytes (void)
{
    const accounts_t *accounts = &s_scene.rig->core->groups.kinds.accounts;
    core_audit (s_scene.rig->core);
    return accounts->rows.pool [accounts_find (accounts, stint_bytes_of ("ann"))].bytes;
}

static const char *
s_change (stp_command_t command, uint64_t task)
{
    rig_ask (s_scene.rig, s_scene.client, command, "i", task, 0, 0);
    return s_answer ();
}

Test (core_quota, messages_and_results_of_all_tasks_add_up)
{
    EXPECT (s_push ("cheese", 10), "ACCEPTED");
    EXPECT (s_push ("cheese", 10), "ACCEPTED");
    EXPECT (s_store ("send", 2, "m", 1500), "ACCEPTED");
    EXPECT (s_store ("give", 2, "step", 1500), "ACCEPTED");
    EXPECT (s_store ("send", 3, "m", 1500), "FULL");
    EXPECT (s_push ("cheese", 1500), "FULL");
    EXPECT (s_store ("give", 2, "step", 10), "ACCEPTED");
    EXPECT (s_store ("send", 3, "m", 1500), "ACCEPTED");
}

Test (core_quota, a_message_of_another_key_needs_room_of_the_owner)
{
    static right_t other = {.name = "bob", .groups = {"*"}, .max_bytes = LIMIT};
    EXPECT (s_push ("cheese", 3000), "ACCEPTED");
    s_scene.client = core_open (s_scene.rig->core, s_scene.rig->now, &other);
    rig_turn (s_scene.rig);
    rig_deaf (s_scene.rig);
    EXPECT (s_store ("send", 2, "m", 1500), "FULL");
    EXPECT (s_store ("send", 2, "m", 500), "ACCEPTED");
}

Test (core_quota, steps_count_while_their_task_is_unfinished_also_after_a_restart)
{
    EXPECT (s_push ("cheese", 10), "ACCEPTED");
    EXPECT (s_store ("send", 2, "m", 1500), "ACCEPTED");
    uint64_t bytes = s_bytes ();
    cr_assert_gt (bytes, 1510);
    rig_crash (s_scene.rig, s_scene.rig->durable);
    s_connect ();
    cr_assert_eq (s_bytes (), bytes);
    EXPECT (s_change (STP_CANCEL, 2), "ACCEPTED");
    EXPECT (s_store ("give", 2, "step", 1000), "ACCEPTED");
    cr_assert_eq (s_bytes (), 0);
    EXPECT (s_change (STP_RETRY, 2), "ACCEPTED");
    cr_assert_gt (s_bytes (), bytes + 1000);
    EXPECT (s_change (STP_CANCEL, 2), "ACCEPTED");
    EXPECT (s_change (STP_DROP, 2), "ACCEPTED");
    cr_assert_eq (s_bytes (), 0);
}

//  ---------------------------------------------------------------------------------
//  Retries and schedules

Test (core_quota, a_retry_needs_room_for_the_task_and_its_steps)
{
    EXPECT (s_push ("cheese", 1000), "ACCEPTED");
    EXPECT (s_store ("send", 2, "m", 1500), "ACCEPTED");
    EXPECT (s_change (STP_CANCEL, 2), "ACCEPTED");
    EXPECT (s_push ("cheese", 2000), "ACCEPTED");
    EXPECT (s_change (STP_RETRY, 2), "FULL");
    rig_request (s_scene.rig, STP_RETRY, NULL, "cheese");
    EXPECT (rig_answer (s_scene.rig, s_scene.client), "FULL");

    //  A client without quotas may exceed those of the owner
    s_scene.client = rig_open (s_scene.rig);
    EXPECT (s_change (STP_RETRY, 2), "ACCEPTED");
}

Test (core_quota, a_task_that_has_outgrown_the_quota_can_be_retried_alone)
{
    EXPECT (s_push ("cheese", 3000), "ACCEPTED");
    EXPECT (s_change (STP_CANCEL, 2), "ACCEPTED");
    EXPECT (s_store ("give", 2, "step", 3000), "ACCEPTED");
    EXPECT (s_change (STP_RETRY, 2), "ACCEPTED");
}

static void
s_push_after (uint64_t task)
{
    rig_t *rig = s_scene.rig;
    rig_request_push (rig, "cheese");
    stint_wire_field (&rig->header, 'q');
    stint_write_map (&rig->header, 1);
    stint_write_text (&rig->header, "after");
    stint_write_array (&rig->header, 1);
    stint_write_number (&rig->header, task);
    rig_list (rig);
    rig_item (rig, STP_PUSH, &(stint_item_t){.body = stint_bytes_of (s_text (1500))});
    EXPECT (rig_answer (rig, s_scene.client), "ACCEPTED");
}

Test (core_quota, dependents_follow_a_retry_up_to_twice_the_quota)
{
    EXPECT (s_push ("cheese", 10), "ACCEPTED");
    EXPECT (s_change (STP_CANCEL, 2), "ACCEPTED");
    for (int count = 0; count < 10; count++)
        s_push_after (2);
    cr_assert_eq (s_bytes (), 0);
    EXPECT (s_change (STP_RETRY, 2), "ACCEPTED");
    cr_assert_eq (s_bytes (), 10 + 5 * 1500);
}

//  Retries task 2, whose last dependent, task 8, finds no room. Then makes room for it.

static void
s_skip_a_dependent (void)
{
    EXPECT (s_push ("cheese", 10), "ACCEPTED");
    EXPECT (s_change (STP_CANCEL, 2), "ACCEPTED");
    for (int count = 0; count < 6; count++)
        s_push_after (2);
    EXPECT (s_change (STP_RETRY, 2), "ACCEPTED");
    EXPECT (s_change (STP_CANCEL, 3), "ACCEPTED");
    cr_assert_eq (rig_task (s_scene.rig, 8)->state, STINT_CANCELLED);
}

Test (core_quota, a_restart_does_not_retry_a_dependent_that_found_no_room)
{
    rig_t *rig = s_scene.rig;
    s_skip_a_dependent ();
    for (int count = 0; count < 2; count++) {
        rig_seal (rig);
        rig_crash (rig, rig->sealed);
        s_connect ();
        cr_assert_eq (rig_task (rig, 8)->state, STINT_CANCELLED);
        rig_compact (rig);
    }
    EXPECT (s_change (STP_DROP, 8), "ACCEPTED");
}

Test (core_quota, the_next_retry_brings_back_a_dependent_that_found_no_room)
{
    s_skip_a_dependent ();
    EXPECT (s_change (STP_CANCEL, 2), "ACCEPTED");
    EXPECT (s_change (STP_RETRY, 2), "ACCEPTED");
    cr_assert_eq (rig_task (s_scene.rig, 8)->state, STINT_BLOCKED);
}

static const char *
s_schedule_as (const char *name, size_t size)
{
    rig_t *rig = s_scene.rig;
    rig_request (rig, STP_SCHEDULE, "set", "cheese");
    rig_text (rig, 'n', name);
    stint_wire_field (&rig->header, 'f');
    stint_write_map (&rig->header, 1);
    stint_write_text (&rig->header, "line");
    stint_write_text (&rig->header, "@every 1s");
    rig_list (rig);
    rig_item (rig, STP_SCHEDULE, &(stint_item_t){.body = stint_bytes_of (s_text (size))});
    return rig_answer (rig, s_scene.client);
}

static const char *
s_schedule (size_t size)
{
    return s_schedule_as ("tick", size);
}

Test (core_quota, a_schedule_waits_for_room_of_its_key)
{
    EXPECT (s_schedule (1500), "ACCEPTED");
    for (int count = 0; count < 6; count++)
        rig_pass (s_scene.rig, 1000);
    cr_assert_eq (s_bytes (), 2 * 1500);
    s_connect ();
    EXPECT (s_change (STP_CANCEL, 2), "ACCEPTED");
    for (int count = 0; count < 3; count++)
        rig_pass (s_scene.rig, 1000);
    cr_assert (rig_task (s_scene.rig, 4) && !rig_task (s_scene.rig, 5));
}

Test (core_quota, a_schedule_whose_task_could_never_fit_is_refused)
{
    EXPECT (s_schedule (LIMIT + 1), "invalid");
}

//  ---------------------------------------------------------------------------------
//  Unique keys of messages

//  Returns true if the task takes a message with the unique key "order-17" as a new one.

static bool
s_is_new (right_t *right)
{
    rig_t *rig = s_scene.rig;
    s_scene.client = core_open (rig->core, rig->now, right);
    rig_turn (rig);
    rig_deaf (rig);
    step_scene_say (&s_scene, (step_scene_ask_t){.what = "send",
                                                 .name = "m",
                                                 .value = "paid",
                                                 .field = "unique",
                                                 .text = "order-17"});
    EXPECT (s_answer (), "ACCEPTED");
    return rig->last.reply.state != EFFECTS_FOUND;
}

static right_t s_other = {.name = "bob", .groups = {"*"}};

Test (core_quota, a_key_cannot_suppress_the_message_of_another_one)
{
    cr_assert (s_is_new (&s_other));
    cr_assert (s_is_new (NULL));
    cr_assert (s_is_new (&s_right));
    rig_crash (s_scene.rig, s_scene.rig->durable);
    cr_assert (!s_is_new (&s_other) && !s_is_new (NULL) && !s_is_new (&s_right));
}

Test (core_quota, a_message_from_before_an_upgrade_is_not_taken_twice)
{
    core_tell_records (s_scene.rig->core, RECORD_WAITING, "tcp://old:5571");
    cr_assert (s_is_new (&s_right));
    cr_assert (!s_is_new (&s_other), "an older leader would not find a scoped key");
    core_tell_records (s_scene.rig->core, RECORD_NEWEST, "tcp://old:5571");
    cr_assert (!s_is_new (&s_right));
}

//  Pushes a task with a token, and cancels it.

static const char *
s_leave_token (uint32_t session, int number)
{
    rig_t *rig = s_scene.rig;
    char name [16];
    snprintf (name, sizeof name, "token-%d", number);
    rig_request_push (rig, "cheese");
    stint_wire_field (&rig->header, 'q');
    stint_write_map (&rig->header, 1);
    stint_write_text (&rig->header, "token");
    stint_write_array (&rig->header, 4);
    stint_write_text (&rig->header, name);
    for (uint64_t at = 0; at < 3; at++)
        stint_write_number (&rig->header, at == 0 ? 3600000 : 0);
    rig_list (rig);
    rig_item (rig, STP_PUSH, &(stint_item_t){.body = stint_bytes_of ("x")});
    const char *answer = rig_answer (rig, session);
    if (strcmp (answer, "ACCEPTED") == 0)
        rig_ask (rig, session, STP_CANCEL, "i", rig->last.reply.id, 0, 0);
    return answer;
}

Test (core_quota, reserved_keys_count_while_their_table_is_nearly_full_also_after_a_restart)
{
    rig_t *rig = s_scene.rig;
    right_t other = s_right;
    snprintf (other.name, sizeof other.name, "bob");
    s_right.max_tasks = other.max_tasks = 2;
    rig->limits.keys = rig->core->limits.keys = 8;
    for (int number = 0; number < 6; number++)
        cr_assert_str_eq (s_leave_token (s_scene.client, number), "ACCEPTED");
    rig_crash (rig, rig->sealed);
    s_connect ();
    cr_assert_str_eq (s_leave_token (s_scene.client, 6), "FULL");
    cr_assert (strstr (rig->last.reply.text, "wait until their unique_for is over"));
    cr_assert_str_eq (s_push ("cheese", 1), "ACCEPTED");
    uint32_t session = core_open (rig->core, rig->now, &other);
    rig->peers [session]++;
    cr_assert_str_eq (s_leave_token (session, 6), "ACCEPTED");
    rig_pass (rig, 3600000);
    s_connect ();
    cr_assert_str_eq (s_leave_token (s_scene.client, 6), "ACCEPTED");
}

//  Opens a batch, and leaves `count` cancelled tasks in it. Returns the last answer.

static const char *
s_leave_results (int number, int count)
{
    rig_t *rig = s_scene.rig;
    char name [16];
    snprintf (name, sizeof name, "batch-%d", number);
    rig_request (rig, STP_BATCH, NULL, "cheese");
    rig_text (rig, 'n', name);
    const char *answer = rig_answer (rig, s_scene.client);
    uint64_t batch = rig->last.reply.batch;
    for (; count > 0 && strcmp (answer, "ACCEPTED") == 0; count--) {
        rig_begin (rig, STP_PUSH);
        rig_number (rig, 'r', 1);
        rig_text (rig, 'g', "cheese");
        rig_number (rig, 'p', 99);
        rig_number (rig, 's', s_sequence);
        rig_number (rig, 'b', batch);
        rig_list (rig);
        rig_item (rig, STP_PUSH, &(stint_item_t){.body = stint_bytes_of ("x")});
        answer = rig_answer (rig, s_scene.client);
        s_sequence += strcmp (answer, "ACCEPTED") == 0;
        rig_ask (rig, s_scene.client, STP_CANCEL, "i", rig->core->next_id - 1, 0, 0);
    }
    rig_pass (rig, CORE_SWEEP_MS);
    return answer;
}

Test (core_quota, results_of_an_open_batch_count_while_they_nearly_fill_the_broker)
{
    s_right.max_tasks = 2;
    s_scene.rig->core->limits.tasks = 20;
    EXPECT (s_leave_results (1, 14), "ACCEPTED");
    EXPECT (s_leave_results (1, 1), "ACCEPTED");
    EXPECT (s_leave_results (1, 1), "FULL");
    rig_ask (s_scene.rig, s_scene.client, STP_DROP, "i", 2, 0, 0);
    rig_pass (s_scene.rig, CORE_SWEEP_MS);
    EXPECT (s_leave_results (1, 1), "ACCEPTED");
}

Test (core_quota, open_batches_count_while_they_nearly_fill_their_table)
{
    int number = 0;
    s_right.max_tasks = 2;
    for (; number < (int) s_scene.rig->limits.batches / 4 * 3; number++)
        EXPECT (s_leave_results (number, 1), "ACCEPTED");
    EXPECT (s_leave_results (number, 0), "FULL");
    EXPECT (s_leave_results (0, 1), "ACCEPTED");
}

Test (core_quota, schedules_count_while_they_nearly_fill_their_table)
{
    rig_t *rig = s_scene.rig;
    s_right.max_tasks = 2;
    s_right.max_bytes = 0;
    for (uint32_t number = 0; number <= rig->limits.schedules / 4 * 3; number++) {
        char name [16];
        snprintf (name, sizeof name, "tick-%u", number);
        EXPECT (s_schedule_as (name, 1),
                number < rig->limits.schedules / 4 * 3 ? "ACCEPTED" : "FULL");
    }
    EXPECT (s_schedule_as ("tick-0", 2), "ACCEPTED");
}
