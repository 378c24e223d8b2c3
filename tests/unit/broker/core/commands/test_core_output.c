//  test_core_output: requests for a program's output are answered by its worker
//  SPDX-License-Identifier: MPL-2.0

#include "tests/support/core_fixture.h"

#include <criterion/criterion.h>
#include <string.h>

static rig_t *s_rig;
static uint32_t s_client;

static void
s_begin (void)
{
    s_rig = rig_new (NULL);
    s_client = rig_open (s_rig);
}

static void
s_end (void)
{
    core_audit (s_rig->core);
    rig_destroy (&s_rig);
}

TestSuite (core_output, .init = s_begin, .fini = s_end);

static void
s_ask (uint32_t session, uint64_t request, const char *what, uint64_t id)
{
    rig_begin (s_rig, STP_QUERY);
    rig_number (s_rig, 'r', request);
    rig_text (s_rig, 'o', what);
    rig_number (s_rig, 'i', id);
    rig_number (s_rig, 'a', 70);
    rig_send (s_rig, session);
    rig_turn (s_rig);
}

//  Sends the output of a task as its worker does, addressed to the session that the PEEK
//  message has named.

static void
s_answer (uint32_t worker, uint64_t to, uint64_t id, uint64_t fence)
{
    stint_item_t item = {.id = id, .fence = fence};
    rig_begin (s_rig, STP_WRITTEN);
    rig_number (s_rig, 'r', to);
    stint_wire_field (&s_rig->header, 'f');
    stint_write_map (&s_rig->header, 1);
    stint_write_text (&s_rig->header, "bytes");
    stint_write_text (&s_rig->header, "flour");
    rig_list (s_rig);
    rig_item (s_rig, STP_WRITTEN, &item);
    rig_send (s_rig, worker);
    rig_turn (s_rig);
}

Test (core_output, the_worker_is_asked_and_its_answer_passed_on)
{
    rig_push (s_rig, s_client, "bread", 1, 1, "flour");
    uint32_t worker = rig_worker (s_rig, 1, 1);
    uint64_t fence = rig_given (s_rig, worker, 1);
    s_ask (s_client, 5, "error", 1);
    const rig_said_t *said = rig_hear (s_rig, worker, STP_PEEK);
    cr_assert_not_null (said);
    cr_assert (said->reply.id == 1 && said->reply.fence == fence);
    cr_assert (said->reply.state == 2 && said->reply.count == 70);
    s_answer (worker, said->reply.request, 1, fence);
    said = rig_hear (s_rig, s_client, STP_STATE);
    cr_assert_not_null (said);
    cr_assert_eq (said->reply.request, 5);
    cr_assert_not_null (memmem (said->body, said->size, "flour", 5));
}

Test (core_output, of_a_task_that_does_not_run_it_is_told_how_it_stands)
{
    rig_push (s_rig, s_client, "bread", 1, 1, "flour");
    s_ask (s_client, 5, "output", 1);
    const rig_said_t *said = rig_hear (s_rig, s_client, STP_STATE);
    cr_assert_not_null (said);
    cr_assert_not_null (memmem (said->body, said->size, "ready", 5));
    s_ask (s_client, 6, "output", 99);
    said = rig_hear (s_rig, s_client, STP_ERROR);
    cr_assert_not_null (said);
    cr_assert_str_eq (said->body, "unknown");
}

Test (core_output, only_the_last_question_is_answered_and_once_by_who_was_asked)
{
    rig_push (s_rig, s_client, "bread", 1, 2, "flour");
    uint32_t worker = rig_worker (s_rig, 1, 2);
    uint32_t other = rig_worker (s_rig, 2, 1);
    uint64_t first = rig_given (s_rig, worker, 1);
    uint64_t second = rig_given (s_rig, worker, 2);
    s_ask (s_client, 5, "output", 1);
    s_ask (s_client, 6, "output", 2);
    s_answer (worker, s_client, 1, first);
    s_answer (other, s_client, 2, second);
    s_answer (worker, worker, 2, second);
    s_answer (worker, 99, 2, second);
    s_answer (worker, 1 << 20, 2, second);
    cr_assert_null (rig_hear (s_rig, s_client, STP_STATE));
    s_answer (worker, s_client, 2, second);
    const rig_said_t *said = rig_hear (s_rig, s_client, STP_STATE);
    cr_assert (said && said->reply.request == 6);
    s_answer (worker, s_client, 2, second);
    cr_assert_null (rig_hear (s_rig, s_client, STP_STATE));
}

Test (core_output, the_worker_is_told_when_a_client_takes_the_output)
{
    rig_push (s_rig, s_client, "bread", 1, 1, "flour");
    uint32_t worker = rig_worker (s_rig, 1, 1);
    rig_given (s_rig, worker, 1);
    s_ask (s_client, 5, "take", 1);
    const rig_said_t *said = rig_hear (s_rig, worker, STP_PEEK);
    cr_assert_not_null (said);
    cr_assert (said->reply.state == 3 && said->reply.count == 70);
}
