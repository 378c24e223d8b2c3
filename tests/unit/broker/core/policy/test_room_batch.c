//  test_room_batch: a BATCH that does not fit evicts no entry
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/policy/needed.h"
#include "tests/support/core_fixture.h"

#include <criterion/criterion.h>

static rig_t *s_rig;
static uint32_t s_client;

static void
s_begin (void)
{
    state_limits_t limits = rig_limits ();
    limits.batches = 3;
    limits.tasks = 5;
    limits.defaults.keep_results = 2 * NEEDED_BATCH_MS;
    s_rig = rig_new (&limits);
    s_client = rig_open (s_rig);
}

static void
s_end (void)
{
    core_audit (s_rig->core);
    rig_destroy (&s_rig);
}

TestSuite (room_batch, .init = s_begin, .fini = s_end);

static void
s_open (const char *group, const char *name)
{
    rig_begin (s_rig, STP_BATCH);
    rig_number (s_rig, 'r', 1);
    rig_text (s_rig, 'g', group);
    rig_text (s_rig, 'n', name);
    rig_send (s_rig, s_client);
    rig_turn (s_rig);
}

//  Pushes one task into a batch.

static void
s_push_as (uint64_t producer, uint64_t sequence, uint64_t batch)
{
    rig_begin (s_rig, STP_PUSH);
    rig_number (s_rig, 'r', 2);
    rig_text (s_rig, 'g', "bread");
    rig_number (s_rig, 'p', producer);
    rig_number (s_rig, 's', sequence);
    rig_number (s_rig, 'b', batch);
    rig_list (s_rig);
    rig_item (s_rig, STP_PUSH, &(stint_item_t){.body = stint_bytes_of ("flour")});
    rig_send (s_rig, s_client);
    rig_turn (s_rig);
}

static void
s_push (uint64_t batch)
{
    s_push_as (77, batch, batch);
}

Test (room_batch, a_refused_one_makes_no_group)
{
    static const char *const names [] = {"rolls", "buns", "cakes"};
    for (uint64_t batch = 1; batch <= 3; batch++) {
        s_open ("bread", names [batch - 1]);
        s_push (batch);
    }
    uint64_t digest = core_digest (s_rig->core);
    rig_deaf (s_rig);
    s_open ("cake", "pies");
    cr_assert (rig_hear (s_rig, s_client, STP_FULL));
    cr_assert_eq (core_digest (s_rig->core), digest);
}

//  A client that pushes into a batch will collect its results, even if they have been
//  waiting for a long time.

Test (room_batch, results_make_no_room_for_a_push_into_their_batch)
{
    s_open ("bread", "rolls");
    uint32_t worker = rig_worker (s_rig, 1, 5);
    for (uint64_t id = 1; id <= 5; id++) {
        s_push_as (77, id, 1);
        rig_result (s_rig, worker, id, rig_task (s_rig, id)->fence, 0, "loaf", 0);
    }
    rig_pass (s_rig, NEEDED_BATCH_MS);
    s_client = rig_open (s_rig);
    s_push_as (78, 1, 1);
    cr_assert (rig_hear (s_rig, s_client, STP_FULL));
    cr_assert_eq (core_totals (s_rig->core).tasks, 5);
    s_push_as (78, 1, 0);
    cr_assert (rig_hear (s_rig, s_client, STP_ACCEPTED));
    cr_assert_eq (core_totals (s_rig->core).tasks, 5);
}
