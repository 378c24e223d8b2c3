//  test_core_pools: the demand for each pool, and pools that share a name or a group
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/policy/scale.h"
#include "broker/core/pools/policy.h"
#include "broker/core/pools/policy_demand.h"
#include "tests/support/core_fixture.h"

#include <criterion/criterion.h>

static rig_t *s_rig;
static uint32_t s_client;
static uint64_t s_pushed;
static uint64_t s_batch;  //  Batch of the next pushes; 0: none
static right_t *s_key;    //  Rights of the next peers

static void
s_begin (void)
{
    state_limits_t limits = rig_limits ();
    limits.events = 100;
    s_rig = rig_new (&limits);
    s_client = rig_open (s_rig);
    rig_set (s_rig, s_client, "bread", "goal", 1);
}

static void
s_end (void)
{
    core_audit (s_rig->core);
    rig_destroy (&s_rig);
}

TestSuite (core_pools, .init = s_begin, .fini = s_end);

static void
s_send (uint32_t session)
{
    rig_send (s_rig, session);
    rig_turn (s_rig);
}

static uint32_t
s_worker (const char *name, uint64_t slots, const char *offers)
{
    uint32_t session = core_open (s_rig->core, s_rig->now, s_key);
    s_rig->peers [session]++;
    rig_begin_ready (s_rig, 100 + session, "bread", slots);
    rig_text (s_rig, 'n', name);
    stint_wire_field (&s_rig->header, 'f');
    stint_write_map (&s_rig->header, 2);
    stint_write_text (&s_rig->header, "offers");
    stint_write_text (&s_rig->header, offers);
    stint_write_text (&s_rig->header, "idle");
    stint_write_number (&s_rig->header, 5000);
    s_send (session);
    return session;
}

static void
s_report (uint32_t pool, stint_launch_report_t report)
{
    report.serial = report.remote = 1;
    report.max = report.places = 8;
    rig_begin (s_rig, STP_CREDIT);
    rig_number (s_rig, 'c', 0);
    stint_wire_field (&s_rig->header, 'f');
    stint_launch_write (&report, &s_rig->header);
    s_send (pool);
}

static uint32_t
s_pool (const char *name, uint64_t slots, const char *offers)
{
    uint32_t pool = s_worker (name, 0, offers);
    s_report (pool, (stint_launch_report_t){.slots = slots, .room = 8});
    return pool;
}

//  Pushes tasks with one term, or with none if `term` is null.

static void
s_push (uint32_t count, const char *term, const char *value)
{
    rig_begin (s_rig, STP_PUSH);
    rig_number (s_rig, 'r', 1);
    rig_text (s_rig, 'g', "bread");
    rig_number (s_rig, 'p', 1);
    rig_number (s_rig, 's', s_pushed + 1);
    if (s_batch)
        rig_number (s_rig, 'b', s_batch);
    if (term) {
        stint_wire_field (&s_rig->header, 'q');
        stint_write_map (&s_rig->header, 1);
        stint_write_text (&s_rig->header, term);
        stint_write_text (&s_rig->header, value);
    }
    rig_list (s_rig);
    for (s_pushed += count; count > 0; count--)
        rig_item (s_rig, STP_PUSH, &(stint_item_t){.body = stint_bytes_of ("flour")});
    s_send (s_client);
    cr_assert (rig_task (s_rig, s_pushed));
}

static const pool_row_t *
s_row (uint32_t pool)
{
    return row_session (s_rig->core, pool)->pool;
}

static uint32_t
s_wanted (uint32_t pool)
{
    return pool_demand (s_rig->core, s_rig->now, s_row (pool));
}

static void
s_pass (int seconds)
{
    while (seconds-- > 0) {
        for (uint32_t slot = 1; slot <= s_rig->core->sessions.sessions.used; slot++)
            rig_beat (s_rig, slot);
        rig_pass (s_rig, 1000);
    }
}

//  Sends a request with an operation and a name, and returns the answer of this kind.

static const rig_said_t *
s_ask (uint32_t session, stp_command_t command, const char *operation, const char *name,
       stp_command_t answer)
{
    rig_deaf (s_rig);
    rig_begin (s_rig, command);
    rig_number (s_rig, 'r', 1);
    rig_text (s_rig, 'g', "bread");
    if (operation)
        rig_text (s_rig, 'o', operation);
    rig_text (s_rig, 'n', name);
    s_send (session);
    return rig_hear (s_rig, session, answer);
}

static bool
s_explains (const char *text)
{
    const rig_said_t *said = s_ask (s_client, STP_QUERY, "explain", "", STP_STATE);
    return memmem (said->body, said->size, text, strlen (text)) != NULL;
}

Test (core_pools,
      tasks_are_packed_by_slots_and_units_beside_an_idle_worker_that_does_not_fit)
{
    s_worker ("cpu", 4, "");
    uint32_t pool = s_pool ("gpu", 8, "gpu=2");
    s_push (5, "needs", "gpu=3");
    cr_assert_eq (s_wanted (pool), 0);
    s_push (4, "needs", "gpu=1");
    cr_assert_eq (s_wanted (pool), 2);
    s_push (4 + 12, NULL, NULL);
    cr_assert_eq (s_wanted (pool), 2, "plain tasks fill the other slots");
    s_push (1, NULL, NULL);
    cr_assert_eq (s_wanted (pool), 3);
}

Test (core_pools, a_task_that_no_worker_fits_gets_one_although_the_group_meets_its_goal)
{
    rig_set (s_rig, s_client, "bread", "goal", 3600000);
    uint32_t cpu = s_worker ("cpu", 2, "");
    uint32_t pool = s_pool ("gpu", 1, "gpu=1");
    s_push (9, NULL, NULL);
    rig_result (s_rig, cpu, 1, rig_given (s_rig, cpu, 1), 0, "loaf", 0);
    cr_assert_eq (s_wanted (pool), 0);
    s_push (3, "needs", "gpu=1");
    cr_assert_eq (s_wanted (pool), 1);
}

Test (core_pools, limits_rates_and_pauses_reduce_the_demand)
{
    static const struct {
        const char *setting;
        uint64_t value;
        uint32_t wanted;
    } limits [] = {{"key_running", 2, 3}, {"key_rate", 60, 2}, {"max_running", 4, 4},
                   {"rate", 7200, 2},     {"paused", 1, 0},    {"paused", 0, 7}};
    uint32_t pool = s_pool ("far", 1, "");
    s_push (6, "key", "shop");
    s_push (1, "key", "bank");
    for (size_t at = 0; at < sizeof limits / sizeof limits [0]; at++) {
        rig_set (s_rig, s_client, "bread", limits [at].setting, limits [at].value);
        cr_expect_eq (s_wanted (pool), limits [at].wanted, "%s", limits [at].setting);
        cr_expect_eq (scale_of_session (s_rig->core, s_rig->now, pool).wanted,
                      limits [at].wanted);
        rig_set (s_rig, s_client, "bread", limits [at].setting, 0);
    }
}

Test (core_pools, a_task_that_no_worker_fits_gets_the_last_room_under_a_limit)
{
    uint32_t pool = s_pool ("far", 1, "gpu=2");
    uint32_t small = s_worker ("small", 1, "gpu=1");
    rig_set (s_rig, s_client, "bread", "goal", 3600000);
    rig_set (s_rig, s_client, "bread", "max_running", 2);
    s_push (3, "needs", "gpu=1");
    s_pass (1);
    rig_result (s_rig, small, 1, rig_given (s_rig, small, 1), 0, "loaf", 0);
    cr_assert_eq (s_wanted (pool), 0);
    s_push (1, "needs", "gpu=2");
    cr_assert_eq (s_wanted (pool), 1);
}

Test (core_pools, an_order_counts_once_and_a_paused_batch_not_at_all)
{
    uint32_t pool = s_pool ("far", 1, "");
    s_push (5, "order", "ann");
    s_batch = s_ask (s_client, STP_BATCH, NULL, "monday", STP_ACCEPTED)->reply.batch;
    s_push (2, NULL, NULL);
    cr_assert (s_ask (s_client, STP_BATCH, "pause", "monday", STP_ACCEPTED));
    s_push (2, NULL, NULL);
    cr_assert_eq (s_wanted (pool), 1);
    cr_assert (s_ask (s_client, STP_BATCH, "resume", "monday", STP_ACCEPTED));
    cr_assert_eq (s_wanted (pool), 5);
}

Test (core_pools, two_pools_share_the_tasks)
{
    uint32_t gpu = s_pool ("gpu", 1, "gpu=1");
    uint32_t cpu = s_pool ("cpu", 1, "");
    s_push (3, NULL, NULL);
    cr_assert (s_wanted (gpu) == 0 && s_wanted (cpu) == 3, "fewer offers go first");
    s_report (cpu, (stint_launch_report_t){.slots = 1, .room = 2});
    cr_assert (s_wanted (gpu) == 1 && s_wanted (cpu) == 2, "the rest overflows");
    s_report (cpu,
              (stint_launch_report_t){
                  .slots = 1, .room = 7, .failures = 1, .states = {STINT_LAUNCH_QUEUED}});
    cr_assert (s_wanted (gpu) == 3 && s_wanted (cpu) == 1,
               "a failing pool keeps only its launches, and nobody waits for them");
}

Test (core_pools, failing_pools_take_turns)
{
    uint32_t spot = s_pool ("spot", 1, "");
    uint32_t paid = s_pool ("paid", 1, "");
    s_push (1, NULL, NULL);
    s_report (paid, (stint_launch_report_t){.slots = 1, .room = 8, .failures = 30});
    s_pass (1);
    s_report (spot, (stint_launch_report_t){.slots = 1, .room = 8, .failures = 1});
    cr_assert (s_wanted (spot) == 0 && s_wanted (paid) == 1);
    s_pass (1);
    s_report (paid, (stint_launch_report_t){.slots = 1, .room = 8, .failures = 31});
    cr_assert (s_wanted (spot) == 1 && s_wanted (paid) == 0);
}

Test (core_pools,
      explain_tells_an_idle_pool_from_a_launch_and_from_a_task_that_no_pool_fits)
{
    uint32_t pool = s_pool ("far", 1, "gpu=1");
    cr_assert (s_explains ("no worker is needed now; the pool far starts up to 8 workers"));
    s_push (1, "needs", "gpu=2");
    cr_assert (s_explains ("no pool of the group can start one that offers gpu=2"));
    cr_assert_not (s_explains ("no_worker"));
    s_push (1, NULL, NULL);
    s_report (pool, (stint_launch_report_t){.slots = 1, .states = {STINT_LAUNCH_QUEUED}});
    s_pass (2);
    cr_assert (s_explains ("the pool far has been waiting 2 s for 1 worker to connect"));
}

Test (core_pools, the_only_worker_with_a_gpu_stays_between_its_tasks)
{
    uint32_t cpu = s_worker ("cpu", 4, "");
    row_session (s_rig->core, cpu)->idle_ms = 0;
    uint32_t gpu = s_worker ("gpu", 1, "gpu=1");
    for (uint64_t task = 1; task <= 5; task++) {
        s_push (1, "needs", "gpu=1");
        rig_result (s_rig, gpu, task, rig_given (s_rig, gpu, task), 0, "loaf", 0);
        s_pass (3);
    }
    s_pass (4);
    cr_assert (rig_hear (s_rig, gpu, STP_DRAIN));
}

Test (core_pools, the_long_task_of_a_draining_worker_keeps_no_other_worker)
{
    s_worker ("old", 1, "");
    s_push (1, NULL, NULL);
    cr_assert (s_ask (s_client, STP_WORKER, "drain", "old", STP_ACCEPTED));
    uint32_t idle = s_worker ("new", 1, "");
    s_pass (7);
    cr_assert (rig_hear (s_rig, idle, STP_DRAIN));
}

Test (core_pools, a_worker_key_drains_only_the_workers_of_its_own_pool)
{
    static right_t keys [] = {{.name = "one", .groups [RIGHT_SERVE] = "bread"},
                              {.name = "two", .groups [RIGHT_SERVE] = "bread"}};
    s_key = &keys [1];
    s_worker ("far/2", 1, "");
    s_key = &keys [0];
    s_worker ("far/1", 1, "");
    s_worker ("near/1", 1, "");
    uint32_t pool = s_pool ("far", 1, "");
    cr_assert (s_ask (pool, STP_WORKER, "drain", "far/1", STP_ACCEPTED));
    cr_assert_str_eq (s_ask (pool, STP_WORKER, "drain", "far/2", STP_ERROR)->body,
                      "denied");
    cr_assert_str_eq (s_ask (pool, STP_WORKER, "drain", "near/1", STP_ERROR)->body,
                      "denied");
}

Test (core_pools, a_namesake_stands_by_until_the_older_pool_stops)
{
    uint32_t older = s_pool ("far", 1, "");
    uint32_t newer = s_pool ("far", 1, "");
    cr_assert_not (pool_stands_by (s_rig->core, s_row (older)));
    cr_assert (pool_stands_by (s_rig->core, s_row (newer)));
    s_report (older, (stint_launch_report_t){.slots = 1, .stopping = 1});
    cr_assert_not (pool_stands_by (s_rig->core, s_row (newer)));
}

Test (core_pools, a_malformed_report_is_ignored)
{
    uint32_t pool = s_worker ("far", 0, "");
    s_report (pool, (stint_launch_report_t){.slots = 0});
    s_report (pool, (stint_launch_report_t){.slots = 1, .room = 9});
    s_report (pool,
              (stint_launch_report_t){.slots = 1, .states = {STINT_LAUNCH_STATE_COUNT}});
    cr_assert_null (s_row (pool));
}

Test (core_pools, a_report_has_these_bytes)
{
    static const char golden [] =
        "\x88\xa6serial\x07\xa5slots\x02\xa3max\x03\xa4room\x01\xa8"
        "failures\x00\xa6remote\x01\xa8stopping\x00\xa6states\xc4\x02\x02\x05";
    stint_writer_t out = {0};
    stint_launch_write (
        &(stint_launch_report_t){.serial = 7,
                                 .slots = 2,
                                 .max = 3,
                                 .room = 1,
                                 .remote = 1,
                                 .places = 2,
                                 .states = {STINT_LAUNCH_QUEUED, STINT_LAUNCH_RECALLED}},
        &out);
    cr_assert_eq (out.size, sizeof golden - 1);
    cr_assert_arr_eq (stint_writer_bytes (&out).data, golden, out.size);
    stint_writer_clear (&out);
}

Test (core_pools, a_report_with_launches_has_these_bytes)
{
    static const char golden [] = "\xa8launched\x05\xa6"
                                  "failed\x02";
    stint_writer_t out = {0};
    stint_launch_write (&(stint_launch_report_t){.launched = 5, .failed = 2}, &out);
    cr_assert_arr_eq (stint_writer_bytes (&out).data + out.size - (sizeof golden - 1),
                      golden, sizeof golden - 1);
    stint_writer_clear (&out);
}

Test (core_pools, a_report_with_a_death_has_these_bytes)
{
    static const char golden [] = "\xa4"
                                  "died\x05\xa6"
                                  "deaths\x91\x93\xa5"
                                  "far/1\x09\x00";
    stint_writer_t out = {0};
    stint_launch_write (&(stint_launch_report_t){.died = 5, .deaths = {{"far/1", {9, 0}}}},
                        &out);
    cr_assert_arr_eq (stint_writer_bytes (&out).data + out.size - (sizeof golden - 1),
                      golden, sizeof golden - 1);
    stint_writer_clear (&out);
}

Test (core_pools, a_death_is_one_event_and_does_not_apply_to_a_namesake_that_lives)
{
    uint32_t pool = s_pool ("far", 1, "");
    uint32_t worker = s_worker ("far/1", 1, "");
    s_push (1, NULL, NULL);
    const stint_launch_report_t report = {
        .slots = 1, .died = 1, .deaths = {{"far/1", {0, 3}}}};
    const events_t *events = &s_rig->core->history.events;
    uint32_t count = events->rows.count;
    s_report (pool, report);
    cr_assert (pool_saw_death (row_session (s_rig->core, worker)));
    s_pass (3);
    s_report (pool, report);
    cr_assert_not (pool_saw_death (row_session (s_rig->core, worker)));
    cr_assert_eq (events->rows.count, count + 1);
    cr_assert_str_eq (events_at (events, count)->text,
                      "worker far/1 ended with exit 3 while it had task 1");
}

Test (core_pools, a_pool_cannot_report_the_death_of_a_worker_in_a_foreign_group)
{
    static right_t key = {.name = "one", .groups [RIGHT_SERVE] = "cake"};
    uint32_t worker = s_worker ("far/1", 1, "");
    s_push (1, NULL, NULL);
    uint32_t pool = core_open (s_rig->core, s_rig->now, &key);
    s_rig->peers [pool]++;
    rig_begin_ready (s_rig, 100 + pool, "cake", 0);
    s_send (pool);
    s_report (pool, (stint_launch_report_t){.slots = 1});
    s_report (pool, (stint_launch_report_t){
                        .slots = 1, .died = 1, .deaths = {{"far/1", {9, 0}}}});
    cr_assert_eq (s_row (pool)->report.died, 1);
    cr_assert_not (pool_saw_death (row_session (s_rig->core, worker)));
}
