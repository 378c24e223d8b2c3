//  test_core_results: reading the results of a batch without collecting it
//  SPDX-License-Identifier: MPL-2.0

#include "tests/support/core_fixture.h"

#include <criterion/criterion.h>
#include <string.h>

static rig_t *s_rig;
static uint32_t s_client;
static uint32_t s_worker;

static void
s_open (const char *name)
{
    rig_begin (s_rig, STP_BATCH);
    rig_number (s_rig, 'r', 1);
    rig_text (s_rig, 'g', "bread");
    rig_text (s_rig, 'n', name);
    rig_send (s_rig, s_client);
    rig_turn (s_rig);
    rig_deaf (s_rig);
}

static void
s_push (uint64_t batch, uint64_t sequence, uint32_t count)
{
    rig_begin (s_rig, STP_PUSH);
    rig_number (s_rig, 'r', 1);
    rig_text (s_rig, 'g', "bread");
    rig_number (s_rig, 'p', 7);
    rig_number (s_rig, 's', sequence);
    rig_number (s_rig, 'b', batch);
    rig_list (s_rig);
    for (uint32_t index = 0; index < count; index++)
        rig_item (s_rig, STP_PUSH, &(stint_item_t){.body = stint_bytes_of ("flour")});
    rig_send (s_rig, s_client);
    rig_turn (s_rig);
    rig_deaf (s_rig);
}

//  Creates two batches with interleaved task numbers: 1, 2, 4, 5 and 3.

static void
s_begin (void)
{
    state_limits_t limits = rig_limits ();
    limits.tasks = 3000;
    limits.defaults.max_tasks = 3000;
    s_rig = rig_new (&limits);
    s_client = rig_open (s_rig);
    s_worker = rig_worker (s_rig, 1, 2000);
    s_open ("monday");
    s_open ("tuesday");
    s_push (1, 1, 2);
    s_push (2, 3, 1);
    s_push (1, 4, 2);
}

static void
s_end (void)
{
    core_audit (s_rig->core);
    rig_destroy (&s_rig);
}

TestSuite (core_results, .init = s_begin, .fini = s_end);

static void
s_do (uint64_t id, uint32_t verdict, const char *result)
{
    rig_result (s_rig, s_worker, id, rig_task (s_rig, id)->fence, verdict, result, 0);
    rig_deaf (s_rig);
}

static void
s_ask (uint64_t batch, uint64_t after)
{
    rig_begin (s_rig, STP_QUERY);
    rig_number (s_rig, 'r', 3);
    rig_text (s_rig, 'o', "results");
    rig_number (s_rig, 'b', batch);
    rig_number (s_rig, 'a', after);
    rig_send (s_rig, s_client);
    rig_turn (s_rig);
}

static void
s_result (uint64_t id, stint_state_t state, const char *body)
{
    const rig_said_t *said = rig_hear (s_rig, s_client, STP_OUTCOME);
    cr_assert (said, "no result of %lu", id);
    cr_assert_eq (said->reply.id, id);
    cr_assert_eq (said->reply.request, 3);
    cr_assert_eq (said->reply.state, state);
    cr_assert_str_eq (said->body, body);
}

//  Expects a single reply, which contains the number of the last task that the core has
//  examined.

static void
s_looked (uint64_t id, bool more)
{
    const rig_said_t *said = rig_hear (s_rig, s_client, STP_OUTCOME);
    cr_assert (said);
    cr_assert_eq (said->reply.state, 0);
    cr_assert_eq (said->reply.id, id, "%lu", said->reply.id);
    cr_assert_eq (said->reply.number, more);
    cr_assert_null (rig_hear (s_rig, s_client, STP_OUTCOME));
}

Test (core_results, they_come_in_order_of_number_and_stay)
{
    s_do (4, 0, "a bun");
    s_do (3, 0, "a tart");
    s_do (1, 0, "a loaf");
    s_do (2, 3, "burnt");
    for (int count = 0; count < 2; count++) {
        s_ask (1, 0);
        s_result (1, STINT_DONE, "a loaf");
        s_result (2, STINT_DEAD, "burnt");
        s_result (4, STINT_DONE, "a bun");
        s_looked (5, false);
    }
    s_ask (1, 2);
    s_result (4, STINT_DONE, "a bun");
    s_looked (5, false);
    s_ask (2, 3);
    s_looked (5, false);
}

Test (core_results, a_batch_that_is_not_there_is_refused)
{
    s_ask (9, 0);
    const rig_said_t *said = rig_hear (s_rig, s_client, STP_ERROR);
    cr_assert (said);
    cr_assert_str_eq (said->body, "unknown");
}

Test (core_results, they_are_told_only_when_they_are_durable_and_so_is_their_end)
{
    s_rig->keeps_up = false;
    s_do (1, 0, "a loaf");
    s_ask (1, 0);
    cr_assert_null (rig_hear (s_rig, s_client, STP_OUTCOME));
    rig_seal (s_rig);
    rig_commit (s_rig, s_rig->sealed);
    s_result (1, STINT_DONE, "a loaf");
    s_looked (5, false);
}

//  The outbox would send the replies that wait for the disk as a second message.

Test (core_results, an_answer_ends_before_the_first_result_that_must_wait)
{
    s_do (1, 0, "a loaf");
    s_do (4, 0, "a bun");
    s_rig->keeps_up = false;
    s_do (2, 0, "a roll");
    s_ask (1, 0);
    s_result (1, STINT_DONE, "a loaf");
    s_looked (1, true);
    s_ask (1, 1);
    cr_assert_null (rig_hear (s_rig, s_client, STP_OUTCOME));
    rig_seal (s_rig);
    rig_commit (s_rig, s_rig->sealed);
    s_result (2, STINT_DONE, "a roll");
    s_result (4, STINT_DONE, "a bun");
    s_looked (5, false);
}

Test (core_results, very_many_come_a_part_at_a_time)
{
    s_push (1, 6, 1200);
    for (uint64_t id = 6; id < 1206; id++)
        s_do (id, 0, "");
    s_ask (1, 5);
    for (uint64_t id = 6; id < 1006; id++)
        s_result (id, STINT_DONE, "");
    s_looked (1005, true);
    s_ask (1, 1005);
    for (uint64_t id = 1006; id < 1206; id++)
        s_result (id, STINT_DONE, "");
    s_looked (1205, false);
}

Test (core_results, many_bytes_come_a_part_at_a_time)
{
    static char body [(1 << 17) + 1];
    memset (body, 'x', sizeof body - 1);
    for (uint64_t id = 1; id < 6; id++)
        s_do (id, 0, body);
    s_ask (1, 0);
    s_result (1, STINT_DONE, body);
    s_result (2, STINT_DONE, body);
    s_looked (2, true);
}
