//  test_gone: how long dead tasks stay, and what users learn about deleted tasks
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/policy/evictable.h"
#include "broker/core/policy/gone.h"
#include "broker/core/policy/own_clock.h"
#include "client/shared/print/answer.h"
#include "tests/support/rig_query.h"

#include <criterion/criterion.h>
#include <string.h>

#define HOUR_MS 3600000  //  The keep_results of rig_limits
#define WEEK_MS (168 * (int64_t) HOUR_MS)
#define FAILS_FOR_GOOD 3  //  A verdict

static rig_t *s_rig;
static uint32_t s_client;
static uint32_t s_worker;
static uint64_t s_pushed;
static uint64_t s_termed;  //  Pushes with terms, which have a producer of their own

static void
s_connect (void)
{
    s_client = rig_open (s_rig);
    s_worker = rig_worker (s_rig, s_rig->epoch, 1000);
    own_clock_tell (s_rig->core, s_rig->now, &(stint_clocks_t){1, 1, s_rig->now});
}

static void
s_begin_with (uint64_t keep_dead)
{
    state_limits_t limits = rig_limits ();
    limits.liveness = 10000000;
    limits.defaults.keep_dead = keep_dead;
    limits.presets = (state_presets_t){true, true};
    s_rig = rig_new (&limits);
    s_connect ();
}

static void
s_end (void)
{
    core_audit (s_rig->core);
    rig_destroy (&s_rig);
}

TestSuite (gone, .fini = s_end);

static uint64_t
s_run (uint32_t verdict)
{
    rig_push (s_rig, s_client, "bread", ++s_pushed, 1, "flour");
    uint64_t id = s_rig->core->next_id - 1;
    rig_result (s_rig, s_worker, id, rig_task (s_rig, id)->fence, verdict, "burnt", 0);
    rig_pass (s_rig, EVICTABLE_FRESH_MS);
    return id;
}

static void
s_skip (int64_t span_ms)
{
    s_rig->now += span_ms;
    rig_turn (s_rig);
}

static void
s_restart (void)
{
    rig_seal (s_rig);
    rig_crash (s_rig, s_rig->sealed);
    s_connect ();
}

static stint_bytes_t
s_group (void)
{
    return answer_first (rig_query (s_rig, s_client, "groups", "", NULL, NULL),
                         FIELD_GROUPS);
}

static uint32_t
s_count_reasons (uint64_t state)
{
    return answer_count (rig_query (s_rig, s_client, "failures", "x", &state, NULL),
                         FIELD_FAILURES);
}

static bool
s_is_told (uint64_t id, const char *words)
{
    effects_t *out = s_rig->effects;
    out->count = 0;
    gone_refuse (s_rig->core, id, "unknown", out);
    out->count = 0;
    return strstr (out->replies [0].text, words) != NULL;
}

Test (gone, a_dead_task_waits_for_a_week_and_counts_as_a_failure_for_keep_results)
{
    s_begin_with (WEEK_MS);
    uint64_t dead = s_run (FAILS_FOR_GOOD), done = s_run (0);
    cr_assert (answer_number (s_group (), FIELD_DEAD) == 1 && s_count_reasons (0) == 1);
    s_skip (HOUR_MS + 1000);
    for (int life = 0; life < 2; life++, s_restart ()) {
        cr_assert (rig_task (s_rig, dead) && !rig_task (s_rig, done));
        cr_assert_eq (answer_number (s_group (), FIELD_DEAD), 0);
        cr_assert_eq (answer_number (s_group (), FIELD_OLD_DEAD), 1);
        cr_assert (s_count_reasons (0) == 0 && s_count_reasons (STINT_DEAD) == 1);
    }
    s_skip (WEEK_MS - HOUR_MS - 60000);
    cr_assert (rig_task (s_rig, dead));
    s_skip (60000);
    cr_assert_not (rig_task (s_rig, dead));
}

Test (gone, an_old_dead_task_that_dies_again_counts_again)
{
    s_begin_with (WEEK_MS);
    uint64_t id = s_run (FAILS_FOR_GOOD);
    s_skip (2 * HOUR_MS);
    rig_ask (s_rig, s_client, STP_RETRY, "i", id, 0, 0);
    rig_result (s_rig, s_worker, id, rig_task (s_rig, id)->fence, FAILS_FOR_GOOD, "burnt",
                0);
    cr_assert_eq (answer_number (s_group (), FIELD_DEAD), 1);
    cr_assert_eq (answer_number (s_group (), FIELD_OLD_DEAD), 0);
}

//  Pushes a task with packed terms. Returns its number.

static uint64_t
s_push_with (const char *terms)
{
    rig_begin (s_rig, STP_PUSH);
    rig_number (s_rig, 'r', 1);
    rig_text (s_rig, 'g', "bread");
    rig_number (s_rig, 'p', 5);
    rig_number (s_rig, 's', ++s_termed);
    rig_list (s_rig);
    rig_item (s_rig, STP_PUSH, &(stint_item_t){.terms = stint_bytes_of (terms)});
    rig_send (s_rig, s_client);
    rig_turn (s_rig);
    return s_rig->core->next_id - 1;
}

static void
s_finish (uint64_t id, uint32_t verdict)
{
    rig_result (s_rig, s_worker, id, rig_task (s_rig, id)->fence, verdict, "burnt", 0);
}

Test (gone, the_retry_of_an_old_dead_task_restores_its_chain)
{
    s_begin_with (WEEK_MS);
    s_push_with ("");
    s_push_with ("\x81\xa5"
                 "after"
                 "\x91\x01");
    s_push_with ("\x81\xa5"
                 "after"
                 "\x91\x02");
    s_finish (1, FAILS_FOR_GOOD);
    s_skip (2 * HOUR_MS);
    s_restart ();
    s_skip (HOUR_MS);
    cr_assert_eq (answer_number (s_group (), FIELD_OLD_DEAD), 1);
    rig_ask (s_rig, s_client, STP_RETRY, "i", 1, 0, 0);
    rig_turn (s_rig);
    cr_assert (rig_task (s_rig, 3) && rig_task (s_rig, 3)->state == STINT_BLOCKED);
    rig_ask (s_rig, s_client, STP_CANCEL, "i", 1, 0, 0);
    rig_turn (s_rig);
    s_skip (WEEK_MS);
    for (int link = 0; link < 3; link++)
        s_skip (CORE_SWEEP_MS);
    cr_assert_eq (s_rig->core->tasks.tasks.count, 0);
}

Test (gone, an_old_dead_task_does_not_undo_a_later_change)
{
    const char *terms = "\x82\xa6"
                        "unique"
                        "\xa1"
                        "k"
                        "\xab"
                        "unique_then"
                        "\xa6"
                        "follow";
    s_begin_with (WEEK_MS);
    s_finish (s_push_with (terms), FAILS_FOR_GOOD);
    s_finish (s_push_with (terms), 0);
    s_finish (s_push_with (terms), 0);
    s_skip (2 * HOUR_MS);
    rig_ask (s_rig, s_client, STP_RETRY, "i", 1, 0, 0);
    cr_assert (rig_task (s_rig, 1)->state == STINT_DEAD && !rig_task (s_rig, 2));
    s_skip (WEEK_MS);
    for (int link = 0; link < 3; link++)
        s_skip (CORE_SWEEP_MS);
    cr_assert_eq (s_rig->core->tasks.tasks.count, 0);
}

Test (gone, a_keep_results_that_is_set_holds_for_dead_tasks_unless_keep_dead_is_set)
{
    s_begin_with (WEEK_MS);
    rig_set (s_rig, s_client, "bread", "keep_results", 5000);
    uint64_t first = s_run (FAILS_FOR_GOOD);
    s_skip (6000);
    cr_assert (!rig_task (s_rig, first) && s_is_told (first, "after keep_results"));
    rig_set (s_rig, s_client, "bread", "keep_dead", 2000);
    uint64_t second = s_run (FAILS_FOR_GOOD), done = s_run (0);
    s_skip (3000);
    cr_assert (!rig_task (s_rig, second) && rig_task (s_rig, done));
    cr_assert (s_is_told (second, "after keep_dead"));
}

Test (gone, an_older_store_keeps_dead_tasks_as_long_as_results)
{
    s_begin_with (0);
    uint64_t id = s_run (FAILS_FOR_GOOD);
    s_rig->limits.defaults.keep_dead = WEEK_MS;
    s_restart ();
    cr_assert_eq (answer_number (s_group (), FIELD_KEEP_DEAD), HOUR_MS);
    s_skip (HOUR_MS + 1000);
    cr_assert_not (rig_task (s_rig, id));
}

Test (gone, a_missing_task_is_explained_only_by_what_happened_to_it)
{
    s_begin_with (WEEK_MS);
    rig_set (s_rig, s_client, "bread", "max_tasks", 2);
    uint64_t evicted = s_run (0), dropped = s_run (0), expired = s_run (0);
    rig_ask (s_rig, s_client, STP_DROP, "i", dropped, 0, 0);
    s_skip (HOUR_MS + 1000);
    cr_assert (s_is_told (evicted, "evicted before its time, because max_tasks"));
    cr_assert (s_is_told (dropped, "a client has deleted it"));
    cr_assert (s_is_told (expired, "expired after keep_results"));
    cr_assert (s_is_told (expired + 1, "unknown"));
    s_restart ();
    cr_assert (s_is_told (evicted, "unknown") && s_is_told (dropped, "unknown"));
}

Test (gone, an_eviction_shortens_the_reported_time_and_alerts_only_if_a_user_has_set_it)
{
    s_begin_with (WEEK_MS);
    rig_set (s_rig, s_client, "bread", "max_tasks", 1);
    s_run (0);
    cr_assert_eq (answer_number (s_group (), FIELD_KEPT), HOUR_MS);
    s_run (0);
    cr_assert_eq (answer_number (s_group (), FIELD_KEPT), 2 * EVICTABLE_FRESH_MS);
    cr_assert (answer_is (s_group (), FIELD_CUT_BY, "max_tasks"));
    cr_assert_eq (answer_number (s_group (), FIELD_CUT_ALERT), 0);

    rig_set (s_rig, s_client, "bread", "keep_results", WEEK_MS);
    cr_assert_eq (answer_number (s_group (), FIELD_CUT_ALERT), 0);
    s_run (0);
    cr_assert_eq (answer_number (s_group (), FIELD_CUT_ALERT), 1);
    s_skip (GONE_ALERT_MS);
    cr_assert_eq (answer_number (s_group (), FIELD_CUT_ALERT), 0);
    s_skip (WEEK_MS);
    cr_assert_not (answer_has_number (s_group (), FIELD_CUT_AT));
}
