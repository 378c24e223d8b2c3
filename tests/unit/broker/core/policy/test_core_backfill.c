//  test_core_backfill: a worker is reserved for a large task, and only while that helps
//  SPDX-License-Identifier: MPL-2.0

#include "client/shared/print/answer.h"
#include "tests/support/rig_query.h"

#include <criterion/criterion.h>
#include <string.h>

#define SLOTS 4
#define SMALL_MS 1000  //  Run time of a small task
#define STEP_MS 250    //  Time between the ends of two of them

//  A task at the worker.

typedef struct {
    uint64_t id, fence;
    int64_t until;  //  When it ends; 0: the place is free
} s_run_t;

static rig_t *s_rig;
static uint32_t s_client, s_worker;
static uint64_t s_sequence;  //  Sequence number of the last task
static s_run_t s_runs [SLOTS + 4];
static int64_t s_next_ms;  //  Run time of the next task that starts, if not 0
static uint64_t s_starts;  //  Small tasks that have started

//  A task to be pushed. The default is a small one.

typedef struct {
    const char *group, *needs;
    uint64_t priority, time_limit, batch;
} s_push_t;

static uint64_t
s_push (s_push_t push)
{
    while (rig_hear (s_rig, s_client, 0))
        ;
    rig_begin (s_rig, STP_PUSH);
    rig_number (s_rig, 'r', ++s_sequence);
    rig_text (s_rig, 'g', push.group ? push.group : "bread");
    rig_number (s_rig, 'p', 7);
    rig_number (s_rig, 's', s_sequence);
    if (push.batch)
        rig_number (s_rig, 'b', push.batch);
    stint_wire_field (&s_rig->header, 'q');
    stint_write_map (&s_rig->header, 3);
    stint_write_text (&s_rig->header, "needs");
    stint_write_text (&s_rig->header, push.needs ? push.needs : "cpu=1");
    stint_write_text (&s_rig->header, "priority");
    stint_write_number (&s_rig->header, push.priority);
    stint_write_text (&s_rig->header, "time_limit");
    stint_write_number (&s_rig->header, push.time_limit);
    rig_list (s_rig);
    rig_item (s_rig, STP_PUSH, &(stint_item_t){.body = stint_bytes_of ("x")});
    rig_send (s_rig, s_client);
    rig_turn (s_rig);
    const rig_said_t *said = rig_hear (s_rig, s_client, 0);
    cr_assert_eq (said->reply.command, STP_ACCEPTED, "%s", said->body);
    return said->reply.id;
}

static uint64_t
s_push_large (const char *group)
{
    return s_push ((s_push_t){.group = group, .needs = "cpu=4"});
}

//  Connects the worker of "bread" and "cake", which claims the tasks that it has.

static void
s_join (void)
{
    s_worker = rig_open (s_rig);
    rig_begin (s_rig, STP_READY);
    rig_number (s_rig, 'r', 1);
    rig_number (s_rig, 'w', 1);
    rig_number (s_rig, 'c', SLOTS + 4);
    rig_text (s_rig, 'n', "oven");
    rig_groups (s_rig, (const char *[]){"bread", "cake"}, 2);
    stint_wire_field (&s_rig->header, 'f');
    stint_write_map (&s_rig->header, 1);
    stint_write_text (&s_rig->header, "offers");
    stint_write_text (&s_rig->header, "cpu=4 ssd");
    rig_list (s_rig);
    for (const s_run_t *run = s_runs; run < s_runs + SLOTS + 4; run++) {
        if (run->until)
            rig_item (s_rig, STP_READY,
                      &(stint_item_t){.id = run->id, .fence = run->fence});
    }
    rig_send (s_rig, s_worker);
    rig_turn (s_rig);
}

//  Starts the tasks that the worker was given. For each small one, pushes another.

static void
s_take (void)
{
    for (const rig_said_t *said; (said = rig_hear (s_rig, s_worker, STP_TASK));) {
        s_run_t *run = s_runs;
        while (run->until)
            run++;
        *run = (s_run_t){said->reply.id, said->reply.fence,
                         s_rig->now + (s_next_ms ? s_next_ms : SMALL_MS)};
        s_next_ms = 0;
        if (strcmp (core_needs_text (s_rig->core, said->reply.state), "cpu=1") == 0) {
            s_starts++;
            s_push ((s_push_t){.group = "bread"});
        }
    }
}

static void
s_step (void)
{
    rig_pass (s_rig, STEP_MS);
    for (s_run_t *run = s_runs; run < s_runs + SLOTS + 4; run++) {
        if (!run->until || run->until > s_rig->now)
            continue;
        run->until = 0;
        rig_result (s_rig, s_worker, run->id, run->fence, 0, "", 0);
    }
    s_take ();
    rig_deaf (s_rig);
}

static void
s_flood (int64_t span_ms)
{
    for (int64_t passed = 0; passed < span_ms; passed += STEP_MS)
        s_step ();
}

//  Creates a worker whose small tasks end one after another, while more of them wait.

static void
s_begin (void)
{
    state_limits_t limits = rig_limits ();
    limits.heartbeat_ms = 60000;
    limits.liveness = 100;
    s_sequence = s_starts = 0;
    s_next_ms = 0;
    memset (s_runs, 0, sizeof s_runs);
    s_rig = rig_new (&limits);
    s_client = rig_open (s_rig);
    s_join ();
    for (int count = 0; count < SLOTS; count++) {
        uint64_t id = s_push ((s_push_t){.group = "bread"});
        s_runs [count] =
            (s_run_t){id, rig_given (s_rig, s_worker, id), s_rig->now + SMALL_MS};
        rig_pass (s_rig, count + 1 < SLOTS ? STEP_MS : 0);
    }
    for (int count = 0; count < 2 * SLOTS; count++)
        s_push ((s_push_t){.group = "bread"});
    s_flood (10000);
}

static void
s_end (void)
{
    core_audit (s_rig->core);
    rig_destroy (&s_rig);
}

TestSuite (core_backfill, .init = s_begin, .fini = s_end);

static bool
s_is_reserved (void)
{
    return s_rig->core->sessions.offers [s_worker].kept_for > 0;
}

static uint32_t
s_running (void)
{
    return row_session (s_rig->core, s_worker)->held.count;
}

//  Lets the flood go on until a task starts. Returns the time that has passed.

static int64_t
s_until_start (uint64_t id, int64_t most_ms)
{
    int64_t began = s_rig->now;
    while (rig_task (s_rig, id)->state == STINT_READY) {
        cr_assert_lt (s_rig->now - began, most_ms, "task %lu does not start", id);
        s_step ();
    }
    return s_rig->now - began;
}

//  Lets the flood go on until the reservation keeps a part of the worker idle.

static void
s_until_idle (void)
{
    for (int steps = 0; !s_is_reserved () || s_running () >= SLOTS; steps++) {
        cr_assert_lt (steps, 1000, "no reservation");
        s_step ();
    }
}

//  Returns a gate of a task, and copies its sentence.

static stint_bytes_t
s_gate (uint64_t id, const char *name, char text [300])
{
    stint_bytes_t map = rig_query (s_rig, s_client, "explain", "i", &id, NULL);
    stint_bytes_t gate = answer_find (map, "gates", "gate", name);
    answer_text (gate, "text", text, 300);
    return gate;
}

Test (core_backfill, a_large_task_starts_when_explain_has_said)
{
    char text [300];
    uint64_t large = s_push_large (NULL);
    s_flood (2000);
    int64_t expected =
        (int64_t) answer_number (s_gate (large, "reservation", text), "expected");
    cr_expect (strstr (text,
                       "smaller tasks go first; worker oven will be reserved for it in "
                       "about 4 s; it should start in about 5 s"),
               "%s", text);
    cr_expect_leq (llabs (s_until_start (large, 12 * SMALL_MS) - expected), SMALL_MS);
    cr_expect_not (s_is_reserved ());
}

Test (core_backfill, explain_names_the_reserved_worker_to_all_tasks_that_wait_for_it)
{
    char text [300];
    uint64_t large = s_push_large (NULL), second = s_push_large (NULL);
    s_until_idle ();
    s_gate (s_sequence, "needs", text);
    cr_expect_str_eq (text, "worker oven is reserved for a larger task, which tasks that "
                            "need cpu=1 could delay");
    s_gate (second, "reservation", text);
    cr_expect (strstr (text, "reserved for an earlier task that needs cpu=4; that task"));
    stint_bytes_t gate = s_gate (large, "reservation", text);
    cr_expect (strstr (text, "worker oven is reserved for it; it should start in about"));
    cr_expect_eq (answer_number (gate, "reserved"), 1);
    int64_t expected = (int64_t) answer_number (gate, "expected");
    cr_expect_eq (s_until_start (large, SMALL_MS), expected);
}

Test (core_backfill, short_tasks_fill_the_gap_before_a_time_limit)
{
    s_next_ms = 59000;
    s_until_start (
        s_push ((s_push_t){.needs = "cpu=1 ssd", .time_limit = 60000, .priority = 9}),
        1000);
    uint64_t large = s_push_large (NULL);
    s_flood (20000);
    for (int64_t passed = 20000; passed < 58000; passed += STEP_MS) {
        cr_assert (s_is_reserved () && s_running () == SLOTS);
        s_step ();
    }
    s_until_start (large, 2500);
}

Test (core_backfill, a_task_that_hangs_leaves_the_worker_to_the_small_ones)
{
    char text [300];
    s_next_ms = 200000;
    s_flood (1000);
    uint64_t large = s_push_large (NULL), before = s_starts;
    s_flood (190000);
    cr_expect_gt (s_starts - before, 190 * (SLOTS - 1) * 95 / 100);
    cr_expect_eq (answer_number (s_gate (large, "reservation", text), "expected"), 0);
    cr_expect (strstr (text, "the start is not known"), "%s", text);
    s_until_start (large, 13000);
}

Test (core_backfill, tasks_that_take_none_of_the_amount_ignore_a_reservation)
{
    s_push_large (NULL);
    s_until_idle ();
    rig_given (s_rig, s_worker, s_push ((s_push_t){.needs = ""}));
    rig_given (s_rig, s_worker, s_push ((s_push_t){.needs = "ssd"}));
}

Test (core_backfill, a_higher_priority_passes_a_reservation_of_its_group)
{
    uint64_t large = s_push_large (NULL);
    s_until_idle ();
    s_push ((s_push_t){.group = "cake", .needs = "ssd cpu=1", .priority = 9});
    rig_given_nothing (s_rig, s_worker);
    uint64_t urgent = s_push ((s_push_t){.needs = "cpu=1 ssd", .priority = 9});
    cr_assert_eq (rig_task (s_rig, urgent)->state, STINT_RUNNING);
    s_take ();
    s_until_start (large, 60000);
}

Test (core_backfill, a_large_task_with_a_higher_priority_waits_only_a_second_and_the_gap)
{
    s_until_start (s_push ((s_push_t){.needs = "cpu=4", .priority = 6}), 3000);
}

Test (core_backfill, no_worker_is_reserved_while_a_higher_priority_waits)
{
    s_push ((s_push_t){.needs = "cpu=4", .priority = 4});
    for (int steps = 0; steps < 200; steps++) {
        s_step ();
        cr_assert_not (s_is_reserved ());
    }
}

Test (core_backfill, a_cancel_frees_the_worker_at_once)
{
    uint64_t large = s_push_large (NULL);
    s_until_idle ();
    rig_ask (s_rig, s_client, STP_CANCEL, "i", large, 0, 0);
    cr_expect_eq (s_running (), SLOTS);
}

Test (core_backfill, a_pause_of_the_group_frees_the_worker_at_once)
{
    uint64_t large = s_push_large ("cake");
    s_until_idle ();
    rig_set (s_rig, s_client, "cake", "paused", 1);
    for (int steps = 0; steps < 100; steps++) {
        cr_assert_eq (s_running (), SLOTS);
        s_step ();
    }
    rig_set (s_rig, s_client, "cake", "paused", 0);
    s_until_start (large, 12 * SMALL_MS);
}

//  Sends BATCH for the batch "loaves". Returns its number.

static uint64_t
s_batch (const char *what)
{
    rig_deaf (s_rig);
    rig_begin (s_rig, STP_BATCH);
    rig_number (s_rig, 'r', 1);
    rig_text (s_rig, 'o', what);
    rig_text (s_rig, 'g', "bread");
    rig_text (s_rig, 'n', "loaves");
    rig_send (s_rig, s_client);
    rig_turn (s_rig);
    return rig_hear (s_rig, s_client, STP_ACCEPTED)->reply.batch;
}

Test (core_backfill, a_pause_of_the_batch_frees_the_worker_at_once)
{
    uint64_t batch = s_batch ("anew");
    s_push ((s_push_t){.needs = "cpu=4", .batch = batch});
    s_until_idle ();
    s_batch ("pause");
    cr_expect_eq (s_running (), SLOTS);
}

Test (core_backfill, no_worker_idles_for_a_task_whose_group_has_no_token)
{
    rig_set (s_rig, s_client, "cake", "rate", 60);
    rig_set (s_rig, s_client, "cake", "burst", 1);
    s_push ((s_push_t){.group = "cake", .needs = ""});
    s_take ();
    uint64_t large = s_push_large ("cake");
    s_flood (1000);
    for (int64_t passed = 1000; passed < 55000; passed += STEP_MS) {
        cr_assert_eq (s_running (), SLOTS);
        s_step ();
    }
    s_until_start (large, 8000);
}

Test (core_backfill, a_large_task_starts_in_a_group_at_its_limit_of_running_tasks)
{
    rig_set (s_rig, s_client, "bread", "max_running", 3);
    s_until_start (s_push_large (NULL), 20 * SMALL_MS);
}

Test (core_backfill, a_worker_that_takes_no_more_tasks_is_not_reserved)
{
    s_push_large (NULL);
    s_until_idle ();
    rig_ask (s_rig, s_worker, STP_CREDIT, "c", 0, 0, 0);
    cr_expect_not (s_is_reserved ());
    cr_expect_eq (s_rig->core->groups.needs.reserved, 0);
}

Test (core_backfill, a_large_task_starts_after_the_loss_of_its_worker)
{
    uint64_t large = s_push_large (NULL);
    s_until_idle ();
    rig_ask (s_rig, s_worker, STP_BYE, "", 0, 0, 0);
    cr_expect_eq (s_rig->core->groups.needs.reserved, 0);
    memset (s_runs, 0, sizeof s_runs);
    s_join ();
    s_take ();
    s_until_start (large, 20 * SMALL_MS);
}

Test (core_backfill, a_large_task_starts_after_a_restart_of_the_broker)
{
    uint64_t large = s_push_large (NULL);
    s_until_idle ();
    rig_crash (s_rig, s_rig->sealed);
    s_client = rig_open (s_rig);
    s_join ();
    cr_expect_eq (s_running (), SLOTS);
    s_take ();
    s_until_start (large, 20 * SMALL_MS);
}

Test (core_backfill, many_large_tasks_and_the_small_ones_all_get_their_turns)
{
    uint64_t last [2] = {0, 0}, before = s_starts;
    for (int count = 0; count < 6; count++)
        last [count % 2] = s_push_large (count % 2 ? "cake" : "bread");
    int64_t span = s_until_start (last [0], 60000) + s_until_start (last [1], 60000);
    cr_expect_gt ((int64_t) (s_starts - before), span / SMALL_MS * SLOTS / 2);
}

Test (core_backfill, tasks_of_equal_size_get_no_reservation)
{
    s_push ((s_push_t){.group = "cake", .needs = "ssd cpu=1"});
    rig_set (s_rig, s_client, "cake", "max_running", 1);
    s_take ();
    for (int steps = 0; steps < 100; steps++) {
        s_push ((s_push_t){.group = "cake", .needs = "ssd cpu=1"});
        s_step ();
        cr_assert_not (s_is_reserved ());
    }
}
