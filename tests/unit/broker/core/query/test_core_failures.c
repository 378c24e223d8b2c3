//  test_core_failures: dead tasks by the reason of their failure, in queries and selections
//  SPDX-License-Identifier: MPL-2.0

#include "client/shared/print/answer.h"
#include "tests/support/after_fixture.h"
#include "tests/support/rig_query.h"

#include <criterion/criterion.h>
#include <string.h>

static after_client_t s_me;
static uint32_t s_worker;

static void
s_begin (void)
{
    after_begin (&s_me, NULL);
    s_worker = rig_worker (s_me.rig, 5, 64);
}

static void
s_end (void)
{
    after_end (&s_me);
}

TestSuite (core_failures, .init = s_begin, .fini = s_end);

//  Pushes a task, which fails for good. Returns its number.

static uint64_t
s_fail (const char *text)
{
    uint64_t id = after_push (&s_me, &(after_push_wish_t){.count = 1});
    rig_result (s_me.rig, s_worker, id, rig_task (s_me.rig, id)->fence, 3, text, 0);
    cr_assert_eq (rig_task (s_me.rig, id)->state, STINT_DEAD);
    return id;
}

//  Returns the row with this reason, or no bytes.

static stint_bytes_t
s_row (const char *reason)
{
    stint_bytes_t map = rig_query (s_me.rig, s_me.client, "failures", "", NULL, NULL);
    stint_bytes_t rows = answer_elements (map, "failures");
    for (uint32_t left = answer_count (map, "failures"); left > 0; left--) {
        stint_bytes_t row = answer_take (&rows);
        if (answer_is (row, "reason", reason))
            return row;
    }
    return (stint_bytes_t){NULL, 0};
}

static uint64_t
s_count (const char *reason)
{
    return answer_number (s_row (reason), "count");
}

Test (core_failures, each_reason_has_its_count_its_last_task_and_its_times)
{
    s_fail ("timeout after 3 s");
    rig_pass (s_me.rig, 2000);
    uint64_t last = s_fail ("timeout after 21 s\nat line 7");
    rig_pass (s_me.rig, 500);
    s_fail ("disk full");
    stint_bytes_t row = s_row ("timeout after # s");
    cr_assert (answer_is (row, "group", "bread"));
    cr_assert_eq (answer_number (row, "count"), 2);
    cr_assert_eq (answer_number (row, "task"), last);
    cr_assert_eq (answer_number (row, "last") / 100, 5);
    cr_assert_eq (answer_number (row, "first") / 100, 25);
    cr_assert_eq (s_count ("disk full"), 1);

    //  The last task and the times follow the tasks that are left
    after_ask (&s_me, STP_DROP, last);
    row = s_row ("timeout after # s");
    cr_assert_eq (answer_number (row, "count"), 1);
    cr_assert_eq (answer_number (row, "last") / 100, 25);
}

Test (core_failures, a_long_error_is_cut_between_characters)
{
    static char text [STINT_ERROR_MAX + 3];
    memset (text, 'x', STINT_ERROR_MAX - 1);
    memcpy (text + STINT_ERROR_MAX - 1, "\u20ac", 4);
    cr_assert_eq (rig_task (s_me.rig, s_fail (text))->result.size, STINT_ERROR_MAX - 1);
}

Test (core_failures, reasons_are_there_after_crashes_and_when_blocks_were_moved)
{
    uint64_t first = s_fail ("timeout after 3 s");
    rig_pass (s_me.rig, 2000);
    uint64_t last = s_fail ("timeout after 21 s");
    s_fail ("disk full");
    for (int round = 0; round < 4; round++) {
        if (round % 2 == 0)
            after_crash (&s_me);
        else
            after_move_on (&s_me);
        stint_bytes_t row = s_row ("timeout after # s");
        cr_assert_eq (answer_number (row, "count"), 2);
        cr_assert_eq (answer_number (row, "task"), last);
        cr_assert_eq (answer_number (row, "first") - answer_number (row, "last"), 2000);
        cr_assert_eq (s_count ("disk full"), 1);
    }
    after_ask (&s_me, STP_RETRY, first);
    after_crash (&s_me);
    cr_assert_eq (s_count ("timeout after # s"), 1);
}

//  Sends a command about the dead tasks with a reason. Returns the reply.

static reply_t
s_select (stp_command_t command, const char *reason)
{
    rig_deaf (s_me.rig);
    rig_begin (s_me.rig, command);
    rig_number (s_me.rig, 'r', 1);
    rig_text (s_me.rig, 'g', "bread");
    rig_text (s_me.rig, 'm', reason);
    rig_number (s_me.rig, 'x', STINT_DEAD_FOR);
    rig_send (s_me.rig, s_me.client);
    rig_turn (s_me.rig);
    const rig_said_t *said = rig_hear (s_me.rig, s_me.client, 0);
    cr_assert (said);
    return said->reply;
}

Test (core_failures, tasks_with_a_reason_are_listed_retried_and_dropped)
{
    uint64_t first = s_fail ("timeout after 3 s");
    uint64_t other = s_fail ("disk full");
    s_fail ("timeout after 4 s");
    stint_bytes_t map =
        rig_query (s_me.rig, s_me.client, "tasks", "", NULL, "timeout after # s");
    cr_assert_eq (answer_count (map, "tasks"), 2);
    cr_assert_eq (s_select (STP_DROP, "no such reason").count, 0);
    cr_assert_eq (s_select (STP_DROP, "disk full").count, 1);
    cr_assert_null (rig_task (s_me.rig, other));
    cr_assert_eq (s_select (STP_CANCEL, "timeout after # s").command, STP_ERROR);
    cr_assert_eq (s_select (STP_RETRY, "timeout after # s").count, 2);
    cr_assert_eq (rig_task (s_me.rig, first)->state, STINT_RUNNING);
    cr_assert_eq (s_count ("timeout after # s") + s_count ("disk full"), 0);
}

Test (core_failures, dead_tasks_beyond_the_limit_are_not_counted)
{
    rig_set (s_me.rig, s_me.client, "bread", "max_dead", 2);
    for (int count = 0; count < 5; count++)
        s_fail ("disk full");
    rig_pass (s_me.rig, 2000);
    cr_assert_eq (s_count ("disk full"), 2);
}

Test (core_failures, a_key_that_sees_only_its_own_tasks_gets_no_reasons)
{
    right_t right = {.name = "ann", .groups = {"*", "", ""}, .own = true};
    s_fail ("disk full");
    uint32_t own = core_open (s_me.rig->core, s_me.rig->now, &right);
    stint_bytes_t map = rig_query (s_me.rig, own, "failures", "", NULL, NULL);
    cr_assert_eq (answer_count (map, "failures"), 0);
    cr_assert_eq (answer_number (map, "hides"), 1);
    map = rig_query (s_me.rig, own, "status", "", NULL, NULL);
    cr_assert_eq (answer_number (map, "hides"), 1);
    right.own = false;
    map = rig_query (s_me.rig, own, "failures", "", NULL, NULL);
    cr_assert_eq (answer_count (map, "failures"), 1);
    cr_assert_eq (answer_number (map, "hides"), 0);
    session_end (s_me.rig->core, own);
}
