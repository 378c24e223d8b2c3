//  test_client_batch_ids: the numbers of the tasks of a batch, against a fake broker
//  SPDX-License-Identifier: MPL-2.0

#include "client/library/stint_client_batch.h"
#include "client/library/stint_client_sets.h"
#include "tests/support/batch_fixture.h"

#include <criterion/criterion.h>

#define TASKS 5000
#define RUN 100  //  The client flushes after so many tasks

//  Returns the number of a task. Other clients push between each two hundred tasks.

static uint64_t
s_id (uint64_t index)
{
    return 7 + index + index / RUN / 2 * 1000;
}

//  Opens a batch that has 40 tasks already, and accepts all tasks.

static void
s_script (fake_t *fake)
{
    batch_open_answer (fake, 40, 0);
    for (uint64_t index = 0; index < TASKS; index += fake->last.list_count) {
        fake_expect (fake, STP_PUSH);
        fake_assert (fake->last.sequence == index + 1);
        fake_accept (fake, fake->last.request, s_id (index), fake->last.list_count);
    }
}

static void
s_push_all (stint_batch_t *batch)
{
    for (uint64_t index = 0; index < TASKS; index++) {
        cr_assert_eq (stint_batch_id (batch, index), 0);
        cr_assert_eq (stint_batch_push (batch, stint_bytes_of ("task")), STINT_OK);
        if ((index + 1) % RUN == 0)
            cr_assert_eq (stint_batch_flush (batch), STINT_OK);
    }
}

Test (client_batch_ids, each_task_has_its_number_and_a_run_is_stored_once)
{
    fake_t fake;
    stint_client_t *client;
    stint_batch_t *batch;
    fake_start (&fake, s_script);
    batch_open (&fake, NULL, 5000, &client, &batch);
    stint_batch_keep_ids (batch);
    s_push_all (batch);
    for (uint64_t index = 0; index < TASKS; index++)
        cr_assert_eq (stint_batch_id (batch, index), s_id (index));
    cr_assert_eq (stint_batch_id (batch, TASKS), 0);
    cr_assert_eq (client->pushes.run_count, TASKS / RUN / 2);
    stint_batch_close (&batch);
    cr_assert (!client->pushes.runs && !client->pushes.keeps_ids);
    batch_end (&fake, client, batch);
}

Test (client_batch_ids, no_memory_is_used_for_numbers_that_nobody_wants)
{
    fake_t fake;
    stint_client_t *client;
    stint_batch_t *batch;
    fake_start (&fake, s_script);
    batch_open (&fake, NULL, 5000, &client, &batch);
    s_push_all (batch);
    cr_assert (stint_batch_id (batch, 0) == 0 && !client->pushes.runs);
    batch_end (&fake, client, batch);
}
