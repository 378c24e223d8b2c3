//  Tests of timed leases: waiting takes, and the limits of a lease
//  SPDX-License-Identifier: MPL-2.0

#include <criterion/criterion.h>

#include "broker/core/policy/revoke.h"
#include "tests/support/core_fixture.h"

static rig_t *s_rig;
static uint32_t s_client;

static void
s_begin (void)
{
    s_rig = rig_new (NULL);
    s_client = rig_open (s_rig);
    rig_set (s_rig, s_client, "bread", "max_attempts", 3);
    rig_deaf (s_rig);
}

static void
s_end (void)
{
    core_audit (s_rig->core);
    rig_destroy (&s_rig);
}

TestSuite (core_lease, .init = s_begin, .fini = s_end);

static void
s_request (stp_command_t command, const char *operation, uint64_t request)
{
    rig_begin (s_rig, command);
    rig_number (s_rig, 'r', request);
    rig_text (s_rig, 'o', operation);
    rig_text (s_rig, 'g', "bread");
}

static void
s_send (void)
{
    rig_send (s_rig, s_client);
    rig_turn (s_rig);
}

static void
s_take (uint64_t wait_ms, uint64_t lease_ms)
{
    s_request (STP_LEASE, "take", 7);
    rig_number (s_rig, 'w', 99);
    rig_number (s_rig, 'c', 1);
    rig_number (s_rig, 'd', wait_ms);
    stint_wire_field (&s_rig->header, 'f');
    stint_write_map (&s_rig->header, 1);
    stint_write_text (&s_rig->header, "lease");
    stint_write_number (&s_rig->header, lease_ms);
    s_send ();
}

Test (core_lease, a_waiting_take_gets_a_task_once_its_lease_is_durable)
{
    s_take (1000, 500);
    s_rig->keeps_up = false;
    rig_push (s_rig, s_client, "bread", 1, 1, "rye");
    cr_assert_null (rig_hear (s_rig, s_client, STP_TASK));
    s_rig->keeps_up = true;
    rig_turn (s_rig);
    const rig_said_t *task = rig_hear (s_rig, s_client, STP_TASK);
    cr_assert (task && task->reply.take == 7);
    cr_assert_str_eq (task->body, "rye");
}

Test (core_lease, a_take_that_is_repeated_after_a_crash_gets_the_same_lease)
{
    rig_push (s_rig, s_client, "bread", 1, 2, "rye");
    s_take (0, 60000);
    uint64_t fence = rig_hear (s_rig, s_client, STP_TASK)->reply.fence;
    rig_crash (s_rig, s_rig->sealed);
    s_client = rig_open (s_rig);
    s_take (0, 60000);
    cr_assert_eq (rig_hear (s_rig, s_client, STP_TASK)->reply.fence, fence);
    cr_assert_eq (rig_task (s_rig, 2)->state, STINT_READY);
}

Test (core_lease, a_forgotten_take_gets_no_task)
{
    s_take (1000, 500);
    s_request (STP_LEASE, "forget", 8);
    rig_number (s_rig, 'a', 7);
    s_send ();
    rig_push (s_rig, s_client, "bread", 1, 1, "rye");
    cr_assert_eq (rig_task (s_rig, 1)->state, STINT_READY);
}

Test (core_lease, a_take_neither_keeps_nor_creates_a_removed_group)
{
    s_take (1000, 500);
    s_request (STP_GROUP, "remove", 8);
    s_send ();
    cr_assert_eq (rig_hear (s_rig, s_client, STP_ACCEPTED)->reply.request, 7);
    s_take (1000, 500);
    cr_assert_str_eq (rig_hear (s_rig, s_client, STP_ERROR)->body, "unknown");
    cr_assert_eq (s_rig->core->groups.groups.count, 0);
}

Test (core_lease, a_lease_ends_at_the_time_limit)
{
    rig_set (s_rig, s_client, "bread", "time_limit", 5000);
    rig_push (s_rig, s_client, "bread", 1, 1, "rye");
    s_take (0, 60000);
    rig_pass (s_rig, 4999);
    cr_assert_eq (rig_task (s_rig, 1)->state, STINT_RUNNING);
    rig_pass (s_rig, 1);
    cr_assert_eq (rig_task (s_rig, 1)->failures, 1);
}

//  Lets the lease of a new task expire, and returns its fence.

static uint64_t
s_let_expire (void)
{
    rig_push (s_rig, s_client, "bread", 1, 1, "rye");
    s_take (0, 500);
    rig_pass (s_rig, 500);
    cr_assert_eq (rig_task (s_rig, 1)->failures, 1);
    return rig_task (s_rig, 1)->fence;
}

//  Renews the lease of the first task. Returns true if the task runs afterwards.

static bool
s_renews (const char *operation, uint64_t fence)
{
    s_request (STP_LEASE, operation, 9);
    stint_wire_field (&s_rig->header, 't');
    stint_write_array (&s_rig->header, 1);
    stint_wire_put (&s_rig->header, STP_LEASE,
                    &(stint_item_t){.id = 1, .fence = fence, .delay = 60000});
    s_send ();
    return task_is_timed (rig_task (s_rig, 1));
}

Test (core_lease, progress_that_comes_with_a_renewal_is_new)
{
    rig_push (s_rig, s_client, "bread", 1, 1, "rye");
    s_take (0, 60000);
    stint_item_t item = {.id = 1, .verdict = 401, .delay = 60000};
    item.fence = rig_hear (s_rig, s_client, STP_TASK)->reply.fence;
    s_request (STP_LEASE, "keep", 8);
    stint_wire_field (&s_rig->header, 't');
    stint_write_array (&s_rig->header, 1);
    rig_item (s_rig, STP_LEASE, &item);
    int64_t now = s_rig->now;
    s_send ();
    const task_note_t *note = task_notes_find (&s_rig->core->notes, 1);
    cr_assert (note && note->done == 400);
    cr_assert_eq (note->at, now);
}

Test (core_lease, a_resumed_attempt_is_neither_new_nor_failed_also_after_a_crash)
{
    uint64_t fence = s_let_expire ();
    cr_assert_not (s_renews ("keep", fence));
    cr_assert_not (s_renews ("resume", fence + 1));
    cr_assert (s_renews ("resume", fence));
    rig_crash (s_rig, s_rig->sealed);
    const task_t *task = rig_task (s_rig, 1);
    cr_assert (task_is_timed (task) && task->fence == fence);
    cr_assert (task->attempts == 1 && task->failures == 0);
}

Test (core_lease, an_attempt_is_not_resumed_in_a_paused_group_or_with_a_time_limit)
{
    uint64_t fence = s_let_expire ();
    rig_set (s_rig, s_client, "bread", "time_limit", 5000);
    cr_assert_not (s_renews ("resume", fence));
    rig_set (s_rig, s_client, "bread", "time_limit", 0);
    rig_set (s_rig, s_client, "bread", "paused", 1);
    cr_assert_not (s_renews ("resume", fence));
    rig_set (s_rig, s_client, "bread", "paused", 0);
    cr_assert (s_renews ("resume", fence));
}

Test (core_lease, a_worker_cannot_claim_a_timed_lease)
{
    rig_push (s_rig, s_client, "bread", 1, 1, "rye");
    s_take (0, 60000);
    uint32_t worker = rig_open (s_rig);
    rig_claim (s_rig, worker, 5, "bread", 1, 1, rig_task (s_rig, 1)->fence);
    cr_assert (rig_hear (s_rig, worker, STP_STALE));
    cr_assert (task_is_timed (rig_task (s_rig, 1)));
}

//  Returns how many of the first three tasks run.

static int
s_running (void)
{
    int count = 0;
    for (uint64_t id = 1; id <= 3; id++)
        count += rig_task (s_rig, id)->state == STINT_RUNNING;
    return count;
}

static void
s_take_three (uint64_t lease_ms)
{
    for (int count = 0; count < 3; count++) {
        s_request (STP_LEASE, "take", 7);
        rig_number (s_rig, 'c', 1);
        stint_wire_field (&s_rig->header, 'f');
        stint_write_map (&s_rig->header, 1);
        stint_write_text (&s_rig->header, "lease");
        stint_write_number (&s_rig->header, lease_ms);
        s_send ();
    }
}

static void
s_pass_seconds (int count)
{
    for (; count > 0; count--) {
        rig_beat (s_rig, s_client);
        rig_pass (s_rig, 1000);
    }
}

Test (core_lease, tasks_whose_leases_expired_run_one_at_a_time_for_ten_seconds)
{
    rig_set (s_rig, s_client, "bread", "backoff", 1);
    rig_push (s_rig, s_client, "bread", 1, 3, "rye");
    s_take_three (500);
    s_pass_seconds (2);
    s_take_three (60000);
    cr_assert_eq (s_running (), 1);
    s_pass_seconds (8);
    s_take_three (60000);
    cr_assert_eq (s_running (), 1);
    s_pass_seconds (2);
    s_take_three (60000);
    cr_assert_eq (s_running (), 3);
}

//  Cancels a task with a lease of a minute, and returns its fence.

static uint64_t
s_cancel_leased (void)
{
    rig_push (s_rig, s_client, "bread", 1, 1, "rye");
    s_take (0, 60000);
    rig_ask (s_rig, s_client, STP_CANCEL, "i", 1, 0, 0);
    s_pass_seconds (30);
    cr_assert (revoke_find (s_rig->core, 1));
    return rig_task (s_rig, 1)->fence;
}

Test (core_lease, a_cancelled_program_is_awaited_until_its_lease_would_have_ended)
{
    s_cancel_leased ();
    s_pass_seconds (32);
    cr_assert_null (revoke_find (s_rig->core, 1));
}

Test (core_lease, a_cancelled_program_has_ten_seconds_after_a_refused_renewal)
{
    s_renews ("keep", s_cancel_leased ());
    s_pass_seconds (9);
    cr_assert (revoke_find (s_rig->core, 1));
    s_pass_seconds (3);
    cr_assert_null (revoke_find (s_rig->core, 1));
}

Test (core_lease, the_report_of_a_cancelled_program_ends_the_wait_for_it)
{
    s_renews ("end", s_cancel_leased ());
    cr_assert_null (revoke_find (s_rig->core, 1));
}
