//  test_core_sets: batches that are sealed, aborted, or that tasks wait for
//  SPDX-License-Identifier: MPL-2.0

#include "tests/support/after_fixture.h"

#include <criterion/criterion.h>
#include <string.h>

static after_client_t s_me;

static void
s_begin (void)
{
    after_begin (&s_me, NULL);
}

static void
s_end (void)
{
    after_end (&s_me);
}

TestSuite (core_sets, .init = s_begin, .fini = s_end);

//  Pushes tasks into a batch.

static uint64_t
s_push (uint64_t batch, uint32_t count)
{
    return after_push (&s_me, &(after_push_wish_t){.batch = batch, .count = count});
}

static uint64_t
s_follow (uint64_t batch, const char *when)
{
    return after_push (&s_me, &(after_push_wish_t){.batches = {batch}, .when = when});
}

//  Lets a worker end its next task, and checks the number of this task. Verdict 0 means
//  success, and 3 a permanent failure.

static void
s_finish (uint32_t worker, uint64_t id, uint32_t verdict)
{
    uint64_t fence = rig_given (s_me.rig, worker, id);
    rig_result (s_me.rig, worker, id, fence, verdict, "", 0);
}

static uint8_t
s_state (uint64_t id)
{
    return after_state (&s_me, id);
}

Test (core_sets, what_waits_for_a_batch_begins_when_it_is_sealed_and_has_ended)
{
    uint64_t batch = after_batch (&s_me, "loaves", false);
    uint64_t first = s_push (batch, 2);
    uint64_t last = s_follow (batch, NULL);
    uint32_t worker = rig_worker (s_me.rig, 5, 1);
    s_finish (worker, first, 0);
    s_finish (worker, first + 1, 0);
    cr_assert_eq (s_state (last), STINT_BLOCKED);
    cr_assert_eq (after_batch (&s_me, "loaves", true), batch);
    s_finish (worker, last, 0);
}

Test (core_sets, the_last_end_of_a_sealed_batch_lets_go_what_waits_for_it)
{
    uint64_t batch = after_batch (&s_me, "loaves", false);
    uint64_t first = s_push (batch, 2);
    uint64_t last = s_follow (batch, NULL);
    uint64_t undo = s_follow (batch, "failure");
    after_batch (&s_me, "loaves", true);
    uint32_t worker = rig_worker (s_me.rig, 5, 1);
    s_finish (worker, first, 0);
    cr_assert_eq (s_state (last), STINT_BLOCKED);
    after_move_on (&s_me);
    s_finish (worker, first + 1, 3);
    cr_assert_eq (s_state (last), STINT_CANCELLED);
    s_finish (worker, undo, 0);
}

Test (core_sets, a_batch_whose_last_task_dies_of_lost_workers_has_ended)
{
    uint64_t batch = after_batch (&s_me, "loaves", false);
    uint64_t one = s_push (batch, 1);
    uint64_t undo = s_follow (batch, "failure");
    after_batch (&s_me, "loaves", true);
    for (uint64_t count = 0; count < 40 && s_state (one) != STINT_DEAD; count++) {
        rig_worker (s_me.rig, 5 + count, 1);
        rig_pass (s_me.rig, 4000);
        s_me.client = rig_open (s_me.rig);
    }
    cr_assert_eq (s_state (one), STINT_DEAD);
    cr_assert_eq (s_state (undo), STINT_READY);
}

Test (core_sets, an_empty_batch_is_complete_when_it_is_sealed)
{
    uint64_t batch = after_batch (&s_me, "loaves", false);
    uint64_t last = s_follow (batch, NULL);
    cr_assert_eq (s_state (last), STINT_BLOCKED);
    after_batch (&s_me, "loaves", true);
    cr_assert_eq (s_state (last), STINT_READY);
    cr_assert_eq (s_state (s_follow (batch, NULL)), STINT_READY);
}

Test (core_sets, a_sealed_batch_takes_no_tasks_but_answers_those_that_come_again)
{
    uint64_t batch = after_batch (&s_me, "loaves", false);
    uint64_t first = s_push (batch, 1);
    after_batch (&s_me, "loaves", true);
    after_refused (&s_me, "sealed", &(after_push_wish_t){.batch = batch});
    after_crash (&s_me);
    after_refused (&s_me, "sealed", &(after_push_wish_t){.batch = batch});
    s_me.sequence = 1;
    cr_assert_eq (s_push (batch, 1), first);
}

//  The end of a batch and the release of its dependent tasks are in one block, so that a
//  crash undoes both or neither.

Test (core_sets, a_crash_takes_the_end_of_a_batch_back_with_what_it_let_go)
{
    for (uint64_t lost = 0; lost < 2; lost++) {
        char name [8] = {(char) ('a' + lost), 0};
        uint64_t batch = after_batch (&s_me, name, false);
        uint64_t one = s_push (batch, 1);
        uint64_t last = s_follow (batch, "any");
        after_batch (&s_me, name, true);
        s_me.rig->keeps_up = false;
        uint64_t sealed = s_me.rig->sealed;
        after_ask (&s_me, STP_CANCEL, one);
        rig_seal (s_me.rig);
        cr_assert_eq (s_me.rig->sealed, sealed + 1);
        rig_crash (s_me.rig, s_me.rig->sealed - lost);
        s_me.rig->keeps_up = true;
        rig_pass (s_me.rig, 4000);
        s_me.client = rig_open (s_me.rig);
        cr_assert_eq (s_state (one), lost ? STINT_READY : STINT_CANCELLED);
        cr_assert_eq (s_state (last), lost ? STINT_BLOCKED : STINT_READY);
    }
}

Test (core_sets, a_batch_with_a_task_that_is_tried_again_is_waited_for_again)
{
    uint64_t batch = after_batch (&s_me, "loaves", false);
    uint64_t one = s_push (batch, 1);
    uint64_t last = s_follow (batch, NULL);
    after_batch (&s_me, "loaves", true);
    after_ask (&s_me, STP_CANCEL, one);
    cr_assert_eq (s_state (last), STINT_CANCELLED);
    after_ask (&s_me, STP_RETRY, one);
    after_ask (&s_me, STP_RETRY, last);
    cr_assert_eq (s_state (last), STINT_BLOCKED);
    uint64_t other = s_follow (batch, NULL);
    uint32_t worker = rig_worker (s_me.rig, 5, 1);
    s_finish (worker, one, 0);
    s_finish (worker, last, 0);
    s_finish (worker, other, 0);
}

//  ---------------------------------------------------------------------------------
//  Batches with too many dead tasks

Test (core_sets, one_dead_task_too_many_cancels_the_rest_of_its_batch)
{
    uint64_t batch = after_batch (&s_me, "loaves", false);
    after_limit (&s_me, "loaves", 1);
    uint64_t first = s_push (batch, 600);
    uint64_t other = s_push (0, 1);
    uint64_t undo = s_follow (batch, "failure");
    uint32_t worker = rig_worker (s_me.rig, 5, 1);
    s_finish (worker, first, 3);
    cr_assert_eq (s_state (first + 599), STINT_READY);
    s_finish (worker, first + 1, 3);
    for (uint64_t id = first + 2; id < first + 600; id++)
        cr_assert_eq (s_state (id), STINT_CANCELLED);
    cr_assert_eq (s_state (undo), STINT_BLOCKED);
    for (const rig_said_t *said; (said = rig_hear (s_me.rig, worker, STP_REVOKE));)
        rig_result (s_me.rig, worker, said->reply.id, said->reply.fence, 0, "late", 0);
    after_refused (&s_me, "aborted", &(after_push_wish_t){.batch = batch});
    rig_deaf (s_me.rig);
    cr_assert_eq (s_state (other), STINT_RUNNING);
    cr_assert_eq (s_state (undo), STINT_READY);
}

Test (core_sets, an_abort_goes_on_over_a_crash_and_though_dead_tasks_are_tried_again)
{
    uint64_t batch = after_batch (&s_me, "loaves", false);
    after_limit (&s_me, "loaves", 0);
    uint64_t first = s_push (batch, 600);
    uint32_t worker = rig_worker (s_me.rig, 5, 1);
    uint64_t fence = rig_given (s_me.rig, worker, first);
    rig_begin (s_me.rig, STP_RESULT);
    rig_number (s_me.rig, 'r', 1);
    rig_list (s_me.rig);
    rig_item (s_me.rig, STP_RESULT,
              &(stint_item_t){.id = first, .fence = fence, .verdict = 3});
    rig_send (s_me.rig, worker);
    core_run (s_me.rig->core, s_me.rig->now, s_me.rig->effects);
    cr_assert_eq (s_state (first + 599), STINT_READY);
    rig_begin (s_me.rig, STP_RETRY);
    rig_number (s_me.rig, 'r', 1);
    rig_number (s_me.rig, 'i', first);
    rig_send (s_me.rig, s_me.client);
    rig_seal (s_me.rig);
    rig_commit (s_me.rig, s_me.rig->sealed);
    after_crash (&s_me);
    cr_assert_eq (s_state (first + 599), STINT_CANCELLED);
}

Test (core_sets, what_is_tried_again_of_an_aborted_batch_is_left_alone)
{
    uint64_t batch = after_batch (&s_me, "loaves", false);
    after_limit (&s_me, "loaves", 0);
    uint64_t first = s_push (batch, 2);
    uint32_t worker = rig_worker (s_me.rig, 5, 1);
    s_finish (worker, first, 3);
    cr_assert_eq (s_state (first + 1), STINT_CANCELLED);
    rig_deaf (s_me.rig);
    after_ask (&s_me, STP_RETRY, first + 1);
    s_finish (worker, first + 1, 0);
    cr_assert_eq (s_state (first + 1), STINT_DONE);
}

//  ---------------------------------------------------------------------------------
//  Circular dependencies

//  A task of a batch may not depend on a batch, or on a task that depends on a batch.
//  Otherwise tasks could wait for each other in a circle.

Test (core_sets, no_tasks_wait_in_a_circle)
{
    uint64_t batch = after_batch (&s_me, "loaves", false);
    uint64_t other = after_batch (&s_me, "rolls", false);
    uint64_t one = s_push (batch, 1);
    uint64_t last = s_follow (batch, NULL);
    after_refused (&s_me, "invalid",
                   &(after_push_wish_t){.batch = batch, .after = {(int64_t) last}});
    after_refused (&s_me, "invalid",
                   &(after_push_wish_t){.batch = batch, .batches = {batch}});
    after_refused (&s_me, "invalid",
                   &(after_push_wish_t){.batch = batch, .batches = {other}});
    after_push (&s_me, &(after_push_wish_t){.batch = batch, .after = {(int64_t) one}});
    //  A task that does not wait now may be retried, so its dependencies still count
    after_ask (&s_me, STP_CANCEL, last);
    after_refused (&s_me, "invalid",
                   &(after_push_wish_t){.batch = batch, .after = {(int64_t) last}});
}

Test (core_sets, a_bound_of_failures_that_is_no_bound_is_refused)
{
    static const uint64_t bounds [] = {UINT32_MAX, UINT64_MAX};
    for (size_t index = 0; index < 2; index++) {
        rig_begin (s_me.rig, STP_BATCH);
        rig_number (s_me.rig, 'r', 1);
        rig_text (s_me.rig, 'g', "bread");
        rig_text (s_me.rig, 'n', "loaves");
        stint_wire_field (&s_me.rig->header, 'f');
        stint_write_map (&s_me.rig->header, 1);
        stint_write_text (&s_me.rig->header, "max_failures");
        stint_write_number (&s_me.rig->header, bounds [index]);
        rig_send (s_me.rig, s_me.client);
        rig_turn (s_me.rig);
        cr_assert (rig_hear (s_me.rig, s_me.client, STP_ERROR));
        cr_assert_eq (s_me.rig->core->batches.batches.count, 0);
    }
}

Test (core_sets, a_batch_that_is_waited_for_is_not_forgotten)
{
    rig_begin (s_me.rig, STP_BATCH);
    rig_number (s_me.rig, 'r', 1);
    rig_text (s_me.rig, 'g', "cake");
    rig_text (s_me.rig, 'n', "tarts");
    rig_send (s_me.rig, s_me.client);
    rig_turn (s_me.rig);
    uint64_t batch = rig_hear (s_me.rig, s_me.client, STP_ACCEPTED)->reply.batch;
    uint64_t last = s_follow (batch, NULL);
    for (char name [2] = "a"; *name <= 'z'; ++*name)
        after_batch (&s_me, name, false);
    cr_assert (batches_find (&s_me.rig->core->batches, batch));
    rig_begin (s_me.rig, STP_GROUP);
    rig_number (s_me.rig, 'r', 2);
    rig_text (s_me.rig, 'g', "cake");
    rig_text (s_me.rig, 'o', "remove");
    rig_send (s_me.rig, s_me.client);
    cr_assert_str_eq (rig_hear (s_me.rig, s_me.client, STP_ERROR)->body, "occupied");
    cr_assert_eq (s_state (last), STINT_BLOCKED);
}

//  ---------------------------------------------------------------------------------
//  Large numbers

Test (core_sets, very_many_that_wait_for_one_batch_are_let_go_a_part_at_a_time)
{
    state_limits_t limits = rig_limits ();
    after_client_t me;
    limits.tasks = 200000;
    limits.defaults.max_tasks = 200000;
    after_begin (&me, &limits);
    uint64_t batch = after_batch (&me, "loaves", false);
    uint32_t pushed = 0;
    for (; pushed < 40 * 4096; pushed += 4096)
        after_push (&me, &(after_push_wish_t){.count = 4096, .batches = {batch}});
    rig_begin (me.rig, STP_BATCH);
    rig_number (me.rig, 'r', 1);
    rig_text (me.rig, 'g', "bread");
    rig_text (me.rig, 'n', "loaves");
    rig_text (me.rig, 'o', "seal");
    rig_send (me.rig, me.client);
    const group_t *group = &me.rig->core->groups.groups.pool [1];
    cr_assert_eq (group->counts [STINT_BLOCKED], pushed);
    cr_assert (core_run (me.rig->core, me.rig->now, me.rig->effects));
    cr_assert_leq (group->counts [STINT_READY], 4096);
    cr_assert_gt (group->counts [STINT_READY], 0);
    rig_turn (me.rig);
    cr_assert_eq (group->counts [STINT_READY], pushed);
    after_end (&me);
}
