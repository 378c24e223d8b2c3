//  test_room_store: at the size limit of the store, compaction and eviction precede refusal
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/policy/disk_reserve.h"
#include "broker/core/policy/evictable.h"
#include "tests/support/core_fixture.h"

#include <criterion/criterion.h>
#include <string.h>

#define STORE_MAX 1000000
#define PERCENT (STORE_MAX / 100)

static rig_t *s_rig;
static uint32_t s_client;
static uint64_t s_pushed;

static void
s_begin (void)
{
    state_limits_t limits = rig_limits ();
    limits.store_max = STORE_MAX;
    limits.liveness = 100000;
    s_rig = rig_new (&limits);
    s_rig->slack = disk_slack (&limits);
    journal_set_slack (core_journal (s_rig->core), s_rig->slack);
    s_client = rig_open (s_rig);
}

static void
s_end (void)
{
    core_audit (s_rig->core);
    rig_destroy (&s_rig);
}

TestSuite (room_store, .init = s_begin, .fini = s_end);

//  Pushes a task as a client does, which repeats a refused push. Returns true on success.

static bool
s_push (const char *group, size_t size)
{
    static char payload [STORE_MAX];
    memset (payload, 'x', size);
    payload [size] = '\0';
    for (int tries = 0; tries < 100; tries++) {
        rig_deaf (s_rig);
        rig_push (s_rig, s_client, group, s_pushed + 1, 1, payload);
        if (rig_hear (s_rig, s_client, STP_ACCEPTED)) {
            s_pushed++;
            return true;
        }
    }
    return false;
}

static void
s_end_task (const char *group, size_t size)
{
    cr_assert (s_push (group, size), "push %lu", s_pushed + 1);
    rig_ask (s_rig, s_client, STP_CANCEL, "i", s_pushed, 0, 0);
    rig_pass (s_rig, EVICTABLE_FRESH_MS);
}

static void
s_park (int percent)
{
    for (int count = 0; count < percent; count++)
        cr_assert (s_push ("parked", PERCENT));
}

Test (room_store, deleted_tasks_behind_parked_ones_keep_no_push_out_and_cost_no_result)
{
    s_end_task ("night", 5 * PERCENT);
    s_park (55);
    for (int count = 0; count < 50; count++) {
        s_end_task ("flow", 6 * PERCENT);
        rig_ask (s_rig, s_client, STP_DROP, "i", s_pushed, 0, 0);
    }
    cr_assert_eq (core_totals (s_rig->core).evicted, 0);
    rig_crash (s_rig, s_rig->durable);
    cr_assert (rig_task (s_rig, 1));
}

Test (room_store, the_group_with_most_bytes_pays_and_not_the_one_with_most_tasks)
{
    for (int count = 0; count < 100; count++)
        s_end_task ("mail", 10);
    for (int count = 0; count < 100; count++)
        s_end_task ("video", 3 * PERCENT);
    for (uint64_t id = 1; id <= 100; id++)
        cr_assert (rig_task (s_rig, id));
    cr_assert (!rig_task (s_rig, 101) && rig_task (s_rig, s_pushed - 20));
}

Test (room_store, a_large_push_gets_the_room_of_ended_tasks)
{
    for (int count = 0; count < 70; count++)
        s_end_task ("video", PERCENT);
    cr_assert (s_push ("film", 60 * PERCENT));
    cr_assert (rig_task (s_rig, 70));
}

Test (room_store, a_push_that_cannot_fit_evicts_nothing)
{
    s_park (50);
    for (int count = 0; count < 20; count++)
        s_end_task ("video", PERCENT);
    cr_assert_not (s_push ("film", 60 * PERCENT));
    cr_assert_eq (core_totals (s_rig->core).evicted, 0);
}

Test (room_store, a_backlog_that_fills_the_store_spares_a_few_results)
{
    s_end_task ("night", 2 * PERCENT);
    while (s_push ("parked", PERCENT))
        cr_assert_leq (s_pushed, 100);
    cr_assert_geq (s_pushed, 90);
    cr_assert (rig_task (s_rig, 1));
}
