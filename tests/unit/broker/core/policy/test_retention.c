//  test_retention: ended tasks go when their time is over, in a broker of any age and size
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/policy/room.h"
#include "tests/support/core_fixture.h"

#include <criterion/criterion.h>
#include <stdio.h>

#define GROUPS 1000
#define HOUR_MS 3600000  //  The keep_results of rig_limits

static rig_t *s_rig;
static uint64_t s_sequence = 1;

static void
s_begin (void)
{
    state_limits_t limits = rig_limits ();
    limits.groups = GROUPS + 1;
    limits.liveness = 100000;
    s_rig = rig_new (&limits);
}

static void
s_end (void)
{
    core_audit (s_rig->core);
    rig_destroy (&s_rig);
}

TestSuite (retention, .init = s_begin, .fini = s_end);

//  Pushes tasks and cancels them.

static void
s_end_tasks (uint32_t client, const char *group, uint32_t count)
{
    rig_push (s_rig, client, group, s_sequence, count, "flour");
    for (; count > 0; count--)
        rig_ask (s_rig, client, STP_CANCEL, "i", s_sequence++, 0, 0);
    rig_deaf (s_rig);
}

Test (retention, one_sweep_deletes_what_has_expired_among_a_thousand_groups)
{
    uint32_t client = rig_open (s_rig);
    s_rig->never_crashes = true;
    for (int index = 0; index < GROUPS; index++) {
        char name [16];
        snprintf (name, sizeof name, "shop-%d", index);
        s_end_tasks (client, name, 1);
    }
    rig_set (s_rig, client, "busy", "keep_results", 5000);
    s_end_tasks (client, "busy", 1000);
    rig_pass (s_rig, 5000 - CORE_SWEEP_MS);
    cr_assert_eq (core_totals (s_rig->core).tasks, GROUPS + 1000);
    rig_pass (s_rig, CORE_SWEEP_MS);
    cr_assert_eq (core_totals (s_rig->core).tasks, GROUPS);
    rig_pass (s_rig, HOUR_MS - 5000);
    cr_assert_eq (core_totals (s_rig->core).tasks, 0);
}

Test (retention, a_shorter_default_applies_to_tasks_that_have_ended)
{
    s_end_tasks (rig_open (s_rig), "bread", 1);
    rig_pass (s_rig, 5000);
    record_settings_t defaults = s_rig->limits.defaults;
    defaults.keep_results = 2000;
    core_set_defaults (s_rig->core, &defaults);
    cr_assert (rig_task (s_rig, 1));
    rig_pass (s_rig, CORE_SWEEP_MS);
    cr_assert_null (rig_task (s_rig, 1));
}

Test (retention, a_task_that_compaction_has_copied_goes_in_time_after_a_restart)
{
    uint32_t client = rig_open (s_rig);
    journal_t *journal = core_journal (s_rig->core);
    int64_t began = s_rig->now, step_ms = 60000;
    uint64_t copied = 0;
    for (int count = 1; count <= 9; count++) {
        s_end_tasks (client, "bread", 1);
        copied = count == 4 ? s_rig->sealed : copied;
        rig_pass (s_rig, step_ms);
    }
    for (uint64_t number = s_rig->trimmed + 1; number <= copied; number++) {
        stint_bytes_t block = {s_rig->blocks [number].data, s_rig->blocks [number].size};
        core_move (s_rig->core, s_rig->now, number, block, NULL, NULL);
    }
    rig_turn (s_rig);
    cr_assert (journal_totals (journal).blocks <= s_rig->sealed - copied);
    rig_crash (s_rig, s_rig->durable);
    for (uint64_t id = 1; id <= 9; id++) {
        cr_assert (rig_task (s_rig, id));
        rig_pass (s_rig,
                  began + HOUR_MS + (int64_t) id * step_ms - step_ms / 2 - s_rig->now);
        cr_assert_null (rig_task (s_rig, id), "task %lu", id);
    }
}
