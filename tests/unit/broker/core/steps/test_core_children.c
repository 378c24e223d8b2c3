//  test_core_children: steps whose work is done by other tasks, which never block them
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/policy/revoke.h"
#include "tests/support/step_scene.h"

#include <criterion/criterion.h>
#include <stdio.h>

static step_scene_t s_it;
static uint64_t s_parent;    //  Task whose program acts
static const char *s_group;  //  Group of its children
static uint64_t s_sum;       //  Checksum that it sends
static char s_name [80];     //  Name of the batch of its children
static uint64_t s_producer;  //  Number of the last producer

static void
s_begin (void)
{
    step_scene_begin (&s_it);
    s_parent = 1;
    s_group = "cake";
}

static void
s_end (void)
{
    step_scene_end (&s_it);
}

TestSuite (core_children, .init = s_begin, .fini = s_end);

static void
s_say (const char *what)
{
    step_scene_say (&s_it, (step_scene_ask_t){.what = what,
                                              .name = "pages",
                                              .use = s_it.fence,
                                              .fence = s_it.fence,
                                              .task = s_parent,
                                              .group = s_group,
                                              .field = "sum",
                                              .number = s_sum});
}

//  Opens the batch of the children, or seals it. Returns the answer.

static reply_t
s_batch (const char *operation)
{
    rig_begin (s_it.rig, STP_BATCH);
    rig_number (s_it.rig, 'r', 9);
    rig_text (s_it.rig, 'g', s_group);
    rig_text (s_it.rig, 'n', s_name);
    rig_text (s_it.rig, 'o', operation);
    rig_send (s_it.rig, s_it.client);
    rig_turn (s_it.rig);
    const rig_said_t *said = rig_hear (s_it.rig, s_it.client, STP_ACCEPTED);
    cr_assert (said);
    return said->reply;
}

//  Asks for the batch of the step, and expects a state. Returns the number of the batch.

static uint64_t
s_open (stint_state_t state)
{
    s_say ("children");
    step_scene_told (&s_it, state, NULL);
    snprintf (s_name, sizeof s_name, "%s", s_it.rig->last.body);
    return s_batch ("").batch;
}

//  Pushes a task, with an order unless that is null.

static void
s_push (uint64_t batch, const char *order)
{
    rig_begin (s_it.rig, STP_PUSH);
    rig_number (s_it.rig, 'r', 9);
    rig_text (s_it.rig, 'g', s_group);
    rig_number (s_it.rig, 'p', 77 + ++s_producer);
    rig_number (s_it.rig, 's', 1);
    rig_number (s_it.rig, 'b', batch);
    stint_wire_field (&s_it.rig->header, 'q');
    stint_write_map (&s_it.rig->header, order != NULL);
    if (order) {
        stint_write_text (&s_it.rig->header, "order");
        stint_write_text (&s_it.rig->header, order);
    }
    rig_list (s_it.rig);
    rig_item (s_it.rig, STP_PUSH, &(stint_item_t){.body = stint_bytes_of ("page")});
    rig_send (s_it.rig, s_it.client);
    rig_turn (s_it.rig);
}

//  Pushes one child, waits for it, and ends the attempt. Returns the batch.

static uint64_t
s_wait_for_child (void)
{
    uint64_t batch = s_open (STINT_RUNNING);
    s_push (batch, NULL);
    step_scene_accepted (&s_it);
    s_batch ("seal");
    s_say ("join");
    step_scene_told (&s_it, STINT_DELAYED, NULL);
    rig_result (s_it.rig, s_it.worker, s_parent, s_it.fence, 2, "", 0);
    return batch;
}

//  Lets a new worker end task 2 with a verdict. The parent then runs again.

static void
s_end_child (uint32_t verdict)
{
    uint32_t baker = rig_open (s_it.rig);
    rig_ready (s_it.rig, baker, 8, "cake", 1);
    rig_result (s_it.rig, baker, 2, rig_given (s_it.rig, baker, 2), verdict, "read", 0);
    s_it.fence = rig_given (s_it.rig, s_it.worker, 1);
}

static void
s_change_parent (stp_command_t command)
{
    rig_pass (s_it.rig, 1);
    rig_ask (s_it.rig, s_it.client, command, "i", 1, 0, 0);
    step_scene_accepted (&s_it);
}

//  Lets a new worker begin task 2, the child of task 1. Returns the attempt.

static stint_item_t
s_begin_child (void)
{
    s_wait_for_child ();
    uint32_t baker = rig_open (s_it.rig);
    rig_ready (s_it.rig, baker, 8, "cake", 1);
    return (stint_item_t){.id = 2, .fence = rig_given (s_it.rig, baker, 2)};
}

//  Compacts the journal and restarts the broker. Returns true if task 1 waits for an
//  attempt of task 2 when its worker is back.

static bool
s_waits_after_restart (stint_item_t attempt)
{
    rig_t *rig = s_it.rig;
    rig_compact (rig);
    rig_crash (rig, rig->durable);
    uint32_t baker = rig_open (rig);
    rig_begin_ready (rig, 8, "cake", 1);
    rig_list (rig);
    rig_item (rig, STP_READY, &attempt);
    rig_send (rig, baker);
    rig_turn (rig);
    cr_assert (revoke_find (rig->core, 2));
    return revoke_find (rig->core, 1);
}

//  Gives the result of the step while the program of its child runs. Returns true if the
//  parent waits for that program after a restart.

static bool
s_waits_after_give (bool cancels, bool retries)
{
    stint_item_t attempt = s_begin_child ();
    if (cancels)
        s_change_parent (STP_CANCEL);
    step_scene_say (&s_it,
                    (step_scene_ask_t){.what = "give", .name = "pages", .value = "7"});
    step_scene_accepted (&s_it);
    if (retries)
        s_change_parent (STP_RETRY);
    return s_waits_after_restart (attempt);
}

Test (core_children, a_cancelled_parent_waits_for_the_child_of_a_given_step)
{
    cr_assert (s_waits_after_give (true, false));
}

Test (core_children, a_retried_parent_waits_for_the_child_of_a_given_step)
{
    cr_assert (s_waits_after_give (true, true));
}

Test (core_children, a_parent_that_goes_on_does_not_wait_for_the_child_of_a_given_step)
{
    cr_assert_not (s_waits_after_give (false, false));
}

Test (core_children, a_retried_parent_waits_for_the_child_of_a_deleted_step)
{
    stint_item_t attempt = s_begin_child ();
    s_change_parent (STP_CANCEL);
    rig_pass (s_it.rig, 1);
    rig_begin (s_it.rig, STP_RETRY);
    rig_number (s_it.rig, 'r', 9);
    rig_number (s_it.rig, 'i', 1);
    rig_text (s_it.rig, 'n', "pages");
    rig_send (s_it.rig, s_it.client);
    rig_turn (s_it.rig);
    step_scene_accepted (&s_it);
    cr_assert_not (steps_find (&s_it.rig->core->steps, 1, stint_bytes_of ("pages")));
    cr_assert (s_waits_after_restart (attempt));
}

//  Gives the result of the step while the program of its child runs, and lets the parent go
//  on beside that program.

static void
s_abandon_child (void)
{
    s_begin_child ();
    rig_pass (s_it.rig, 1);
    step_scene_say (&s_it,
                    (step_scene_ask_t){.what = "give", .name = "pages", .value = "7"});
    step_scene_accepted (&s_it);
    rig_ask (s_it.rig, s_it.client, STP_RETRY, "i", 1, 0, 0);
    step_scene_accepted (&s_it);
    s_it.fence = rig_given (s_it.rig, s_it.worker, 1);
    cr_assert (revoke_find (s_it.rig->core, 2));
    step_scene_enter (&s_it, "index", 5);
    step_scene_record (&s_it, "index", 5, "made");
}

Test (core_children, a_clean_up_waits_for_a_child_that_was_abandoned_before_the_failure)
{
    rig_t *rig = s_it.rig;
    s_abandon_child ();
    rig_begin (rig, STP_PUSH);
    rig_number (rig, 'r', 9);
    rig_text (rig, 'g', "bread");
    rig_number (rig, 'p', 99);
    rig_number (rig, 's', 1);
    stint_wire_field (&rig->header, 'q');
    stint_write_map (&rig->header, 2);
    stint_write_text (&rig->header, "after");
    stint_write_array (&rig->header, 1);
    stint_write_number (&rig->header, 1);
    stint_write_text (&rig->header, "when");
    stint_write_text (&rig->header, "failure");
    rig_list (rig);
    rig_item (rig, STP_PUSH, &(stint_item_t){.body = stint_bytes_of ("sweep")});
    rig_send (rig, s_it.client);
    rig_turn (rig);
    step_scene_accepted (&s_it);
    rig_result (rig, s_it.worker, 1, s_it.fence, 3, "refused", 0);
    cr_assert_eq (rig_task (rig, 1)->state, STINT_DEAD);
    step_scene_pass (&s_it, REVOKE_MS / 2);
    cr_assert_eq (rig_task (rig, 3)->state, STINT_BLOCKED);
    step_scene_pass (&s_it, REVOKE_MS);
    rig_given (rig, s_it.worker, 3);
}

Test (core_children, a_retry_waits_for_a_child_that_was_abandoned_before_the_failure)
{
    s_abandon_child ();
    rig_result (s_it.rig, s_it.worker, 1, s_it.fence, 3, "refused", 0);
    s_change_parent (STP_RETRY);
    s_it.fence = rig_given (s_it.rig, s_it.worker, 1);
    s_say ("begin");
    cr_assert (rig_hear (s_it.rig, s_it.client, STP_FULL));
    step_scene_pass (&s_it, 2 * REVOKE_MS);
    step_scene_enter (&s_it, "mail", 6);
}

Test (core_children, a_client_cannot_give_its_batch_a_parent_by_its_name)
{
    const batches_t *batches = &s_it.rig->core->batches;
    snprintf (s_name, sizeof s_name, "1.pages.%lu", batches->next_id);
    uint64_t batch = s_batch ("").batch;
    cr_assert_eq (s_batch ("").batch, batch);
    const batch_t *row = row_batch (s_it.rig->core, batches_find (batches, batch));
    cr_assert_str_eq (row->name, s_name);
    cr_assert_eq (row->parent, 0);
    cr_assert_eq (batch_parent_in_name (stint_bytes_of (s_name), batch), 0);
}

Test (core_children, a_retried_parent_watches_its_failed_children_again)
{
    uint64_t batch = s_wait_for_child ();
    s_end_child (3);
    s_say ("watch");
    step_scene_told (&s_it, STINT_RUNNING, NULL);
    rig_result (s_it.rig, s_it.worker, 1, s_it.fence, 3, "a child is dead", 0);
    s_change_parent (STP_RETRY);
    s_it.fence = rig_given (s_it.rig, s_it.worker, 1);
    s_say ("spawn");
    step_scene_told (&s_it, STINT_READY, s_name);
    rig_ask (s_it.rig, s_it.client, STP_RETRY, "i", 2, 0, 0);
    step_scene_accepted (&s_it);
    s_say ("watch");
    step_scene_told (&s_it, STINT_DELAYED, NULL);
    step_scene_fail (&s_it);
    cr_assert_eq (s_open (STINT_RUNNING), batch);
    s_say ("fail");
    step_scene_told (&s_it, STINT_DEAD, NULL);
    cr_assert_eq (rig_task (s_it.rig, 2)->state, STINT_CANCELLED);
}

Test (core_children, a_parent_waits_without_a_worker_and_over_a_crash)
{
    uint64_t batch = s_wait_for_child ();
    step_scene_crash (&s_it);
    step_scene_pass (&s_it, 500);
    rig_given_nothing (s_it.rig, s_it.worker);
    s_end_child (0);
    s_sum = 5;  //  The payloads do not matter once all are pushed
    cr_assert_eq (s_open (STINT_RUNNING), batch);
    cr_assert_eq (s_batch ("").state, 1);
    s_say ("join");
    step_scene_told (&s_it, STINT_RUNNING, NULL);
    step_scene_fail (&s_it);
    cr_assert_eq (rig_task (s_it.rig, 1)->failures, 1);
    cr_assert_eq (s_open (STINT_RUNNING), batch);
    s_say ("end");
    step_scene_accepted (&s_it);
    step_scene_fail (&s_it);
    s_say ("children");
    step_scene_told (&s_it, STINT_DONE, "");
}

Test (core_children, children_end_with_a_cancelled_parent_and_begin_again_with_it)
{
    s_wait_for_child ();
    s_change_parent (STP_CANCEL);
    cr_assert_eq (rig_task (s_it.rig, 2)->state, STINT_CANCELLED);
    s_change_parent (STP_RETRY);
    s_it.fence = rig_given (s_it.rig, s_it.worker, 1);
    s_open (STINT_READY);
    step_scene_fail (&s_it);  //  The next attempt is told again
    s_open (STINT_READY);
    cr_assert_eq (s_batch ("").state, 0);
}

Test (core_children, children_end_with_a_parent_that_dies_while_it_pushes)
{
    s_push (s_open (STINT_RUNNING), NULL);
    rig_result (s_it.rig, s_it.worker, 1, s_it.fence, 3, "burnt", 0);
    cr_assert_eq (rig_task (s_it.rig, 2)->state, STINT_CANCELLED);
}

Test (core_children, a_task_does_not_wait_for_children_that_their_parent_never_pushed)
{
    uint64_t batch = s_open (STINT_RUNNING);
    stint_writer_t *header = &s_it.rig->header;
    rig_begin (s_it.rig, STP_PUSH);
    rig_number (s_it.rig, 'r', 9);
    rig_text (s_it.rig, 'g', s_group);
    rig_number (s_it.rig, 'p', 76);
    rig_number (s_it.rig, 's', 1);
    stint_wire_field (header, 'q');
    stint_write_map (header, 1);
    stint_write_text (header, "after_batches");
    stint_write_array (header, 1);
    stint_write_number (header, batch);
    rig_list (s_it.rig);
    rig_item (s_it.rig, STP_PUSH, &(stint_item_t){.body = stint_bytes_of ("index")});
    rig_send (s_it.rig, s_it.client);
    rig_turn (s_it.rig);
    cr_assert_eq (rig_task (s_it.rig, 2)->state, STINT_BLOCKED);
    rig_result (s_it.rig, s_it.worker, 1, s_it.fence, 3, "burnt", 0);
    cr_assert_neq (rig_task (s_it.rig, 2)->state, STINT_BLOCKED);
}

Test (core_children, children_end_with_a_parent_that_succeeds_without_them)
{
    s_push (s_open (STINT_RUNNING), NULL);
    rig_result (s_it.rig, s_it.worker, 1, s_it.fence, 0, "baked", 0);
    cr_assert_eq (rig_task (s_it.rig, 2)->state, STINT_CANCELLED);
}

Test (core_children, children_end_when_a_person_gives_the_result_of_their_step)
{
    s_wait_for_child ();
    step_scene_say (&s_it,
                    (step_scene_ask_t){.what = "give", .name = "pages", .value = "x"});
    cr_assert_eq (rig_task (s_it.rig, 2)->state, STINT_CANCELLED);
    rig_given (s_it.rig, s_it.worker, 1);
}

Test (core_children, only_a_retry_of_the_parent_retries_failed_children)
{
    s_wait_for_child ();
    s_end_child (3);
    s_open (STINT_RUNNING);
    rig_result (s_it.rig, s_it.worker, 1, s_it.fence, 3, "a child has failed", 0);
    s_change_parent (STP_RETRY);
    s_it.fence = rig_given (s_it.rig, s_it.worker, 1);
    s_open (STINT_READY);
    s_say ("join");
    step_scene_told (&s_it, STINT_RUNNING, NULL);
    step_scene_fail (&s_it);
    s_open (STINT_RUNNING);
}

Test (core_children, other_payloads_are_refused_while_children_are_missing)
{
    s_push (s_open (STINT_RUNNING), NULL);
    step_scene_fail (&s_it);
    s_sum = 5;
    s_say ("children");
    step_scene_refused (&s_it, "ended");
}

Test (core_children, a_deleted_child_gives_no_result)
{
    s_wait_for_child ();
    s_end_child (0);
    rig_ask (s_it.rig, s_it.client, STP_DROP, "i", 2, 0, 0);
    s_say ("children");
    step_scene_refused (&s_it, "ended");
}

Test (core_children, a_full_group_that_drains_accepts_the_children_of_its_own_tasks)
{
    s_group = "bread";
    rig_push (s_it.rig, s_it.client, "bread", 2, 1, "flour");
    rig_set (s_it.rig, s_it.client, "bread", "max_tasks", 2);
    rig_deaf (s_it.rig);
    s_push (0, NULL);
    cr_assert (rig_hear (s_it.rig, s_it.client, STP_FULL));
    rig_set (s_it.rig, s_it.client, "bread", "draining", 1);
    rig_deaf (s_it.rig);
    s_wait_for_child ();
}

Test (core_children, another_full_group_accepts_children_when_none_is_ready)
{
    rig_set (s_it.rig, s_it.client, "cake", "max_tasks", 1);
    rig_deaf (s_it.rig);
    uint64_t batch = s_open (STINT_RUNNING);
    s_push (batch, NULL);
    step_scene_accepted (&s_it);
    s_push (batch, NULL);
    cr_assert (rig_hear (s_it.rig, s_it.client, STP_FULL));
    rig_ready (s_it.rig, rig_open (s_it.rig), 8, "cake", 1);
    s_push (batch, NULL);
    step_scene_accepted (&s_it);
}

Test (core_children, children_are_eight_levels_deep)
{
    s_group = "bread";
    for (; s_parent <= 8; s_parent++) {
        s_wait_for_child ();
        s_it.fence = rig_given (s_it.rig, s_it.worker, s_parent + 1);
    }
    s_say ("children");
    step_scene_refused (&s_it, "invalid");
    s_change_parent (STP_CANCEL);
    cr_assert_eq (rig_task (s_it.rig, 9)->state, STINT_CANCELLED);
}

Test (core_children, parents_leave_batches_to_their_children)
{
    uint32_t half = s_it.rig->limits.batches / 2;
    rig_push (s_it.rig, s_it.client, "bread", 2, half, "flour");
    rig_deaf (s_it.rig);
    for (; s_parent <= half; s_parent++) {
        s_wait_for_child ();
        s_it.fence = rig_given (s_it.rig, s_it.worker, s_parent + 1);
    }
    s_say ("children");
    step_scene_refused (&s_it, "later");
    s_it.worker = rig_open (s_it.rig);
    rig_ready (s_it.rig, s_it.worker, 8, "cake", 1);
    s_it.fence = rig_given (s_it.rig, s_it.worker, ++s_parent);
    s_wait_for_child ();
}

Test (core_children, a_child_with_the_order_of_its_parent_is_refused)
{
    s_group = "bread";
    s_push (0, "oven");
    rig_result (s_it.rig, s_it.worker, 1, s_it.fence, 0, "baked", 0);
    s_it.fence = rig_given (s_it.rig, s_it.worker, s_parent = 2);
    rig_deaf (s_it.rig);
    uint64_t batch = s_open (STINT_RUNNING);
    s_push (batch, "oven");
    step_scene_refused (&s_it, "invalid");
    s_push (batch, "stove");
    step_scene_accepted (&s_it);
}

Test (core_children, a_later_attempt_records_the_result_also_over_a_crash)
{
    s_open (STINT_RUNNING);
    step_scene_fail (&s_it);
    s_open (STINT_RUNNING);
    s_batch ("seal");
    s_say ("join");
    step_scene_told (&s_it, STINT_RUNNING, NULL);
    step_scene_crash (&s_it);
    s_say ("end");
    step_scene_accepted (&s_it);
}
