//  test_core_step_use: what an attempt has used of the steps that were recorded before it
//  SPDX-License-Identifier: MPL-2.0

#include "tests/sim/core_audit.h"
#include "tests/support/core_fixture.h"

#include <criterion/criterion.h>
#include <string.h>

static rig_t *s_rig;
static uint32_t s_worker, s_client;  //  Sessions
static uint64_t s_fence;             //  Fence of the running attempt of task 1
static uint64_t s_use;               //  Number of the last command that used a step

static void
s_begin (void)
{
    s_rig = rig_new (NULL);
    s_client = rig_open (s_rig);
    rig_push (s_rig, s_client, "bread", 1, 1, "flour");
    s_worker = rig_worker (s_rig, 7, 1);
    s_fence = rig_given (s_rig, s_worker, 1);
    rig_deaf (s_rig);
}

static void
s_end (void)
{
    core_audit (s_rig->core);
    rig_destroy (&s_rig);
}

TestSuite (core_step_use, .init = s_begin, .fini = s_end);

//  Sends a STEP message about task 1. A step that waits does so for the message "go".

static void
s_say (const char *what, const char *name)
{
    bool waits = strcmp (what, "wait") == 0;
    rig_begin (s_rig, STP_STEP);
    rig_number (s_rig, 'r', 5);
    rig_text (s_rig, 'o', what);
    rig_number (s_rig, 'i', 1);
    rig_text (s_rig, 'n', name);
    rig_number (s_rig, 'w', s_use);
    stint_wire_field (&s_rig->header, 'f');
    stint_write_map (&s_rig->header, 1u + waits);
    stint_write_text (&s_rig->header, "fence");
    stint_write_number (&s_rig->header, s_fence);
    if (waits) {
        stint_write_text (&s_rig->header, "message");
        stint_write_text (&s_rig->header, "go");
    }
    rig_send (s_rig, s_client);
    rig_turn (s_rig);
}

//  Asks for a step. Returns true when the answer says that no other results are left.

static bool
s_ask (const char *what, const char *name, stint_state_t state)
{
    s_use++;
    s_say (what, name);
    const rig_said_t *said = rig_hear (s_rig, s_client, STP_OUTCOME);
    cr_assert (said);
    cr_assert_eq (said->reply.state, state);
    return said->reply.number == 1;
}

static void
s_record (const char *name)
{
    s_ask ("begin", name, STINT_RUNNING);
    s_say ("end", name);
    cr_assert (rig_hear (s_rig, s_client, STP_ACCEPTED));
}

//  Ends the present attempt, and lets the worker have the next one.

static void
s_fail (void)
{
    rig_result (s_rig, s_worker, 1, s_fence, 1, "burnt", 10);
    rig_pass (s_rig, 20);
    s_fence = rig_given (s_rig, s_worker, 1);
    rig_deaf (s_rig);
}

Test (core_step_use, two_new_names_in_each_attempt_are_no_progress)
{
    s_record ("one");
    s_fail ();
    s_record ("two");
    s_record ("three");
    cr_assert_eq (rig_task (s_rig, 1)->failures, 1);
}

Test (core_step_use, a_message_does_not_hide_progress)
{
    s_record ("one");
    s_fail ();
    s_say ("send", "go");
    cr_assert (rig_hear (s_rig, s_client, STP_ACCEPTED));
    s_ask ("begin", "one", STINT_DONE);
    s_record ("two");
    cr_assert_eq (rig_task (s_rig, 1)->failures, 0);
}

Test (core_step_use, a_wait_that_is_over_does_not_stand_for_another_step)
{
    s_record ("one");
    s_ask ("wait", "ask", STINT_DELAYED);
    s_say ("send", "go");
    rig_result (s_rig, s_worker, 1, s_fence, 1, "signal 9", 0);
    rig_pass (s_rig, 20);
    s_fence = rig_given (s_rig, s_worker, 1);
    rig_deaf (s_rig);
    cr_assert_not (s_ask ("wait", "ask", STINT_DONE));
    cr_assert (s_ask ("begin", "one", STINT_DONE));
}

Test (core_step_use, a_step_without_a_record_is_no_place_to_retry_from)
{
    s_record ("one");
    s_ask ("begin", "two", STINT_RUNNING);
    rig_result (s_rig, s_worker, 1, s_fence, 3, "burnt", 0);
    rig_begin (s_rig, STP_RETRY);
    rig_number (s_rig, 'r', 5);
    rig_number (s_rig, 'i', 1);
    rig_text (s_rig, 'n', "two");
    rig_send (s_rig, s_client);
    rig_turn (s_rig);
    const rig_said_t *said = rig_hear (s_rig, s_client, STP_ERROR);
    cr_assert (said);
    cr_assert_str_eq (said->body, "unknown");
    cr_assert_eq (s_rig->core->steps.steps.count, 2);
}
