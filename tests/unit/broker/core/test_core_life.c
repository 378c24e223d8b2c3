//  test_core_life: a store that was restored from a backup, and peers from before
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/policy/jump.h"
#include "broker/core/policy/own_clock.h"
#include "tests/support/step_scene.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

static rig_t *s_rig;
static uint32_t s_client;
static uint32_t s_worker;
static uint64_t s_fence;  //  Of task 1, which ran when the backup was taken
static uint64_t s_last;   //  Last block of the backup
static uint64_t s_epoch;  //  Its epoch
static int64_t s_wall;    //  Wall clock of the next restore; 0: it was never set

#define TODAY INT64_C (1800000000000)

//  Creates two tasks, of which a worker runs the first, and takes a backup.

static void
s_begin (void)
{
    s_rig = rig_new (NULL);
    s_client = rig_open (s_rig);
    s_worker = rig_open (s_rig);
    rig_ready (s_rig, s_worker, 1, "bread", 1);
    rig_push (s_rig, s_client, "bread", 1, 2, "flour");
    s_fence = rig_hear (s_rig, s_worker, STP_TASK)->reply.fence;
    rig_deaf (s_rig);
    s_last = s_rig->sealed;
    s_epoch = s_rig->epoch;
    s_wall = TODAY;
}

static void
s_end (void)
{
    core_audit (s_rig->core);
    rig_destroy (&s_rig);
}

TestSuite (core_life, .init = s_begin, .fini = s_end);

//  Restores the backup as stint-broker --restore does, and starts the broker.

static void
s_restore (void)
{
    const stint_clocks_t clocks = {.boot = 3, .up = 5000, .wall = s_rig->now + 70000};
    s_rig->durable = s_last;
    s_rig->epoch = s_epoch;
    rig_crash (s_rig, s_last);
    own_clock_tell (s_rig->core, s_rig->now, &clocks);
    core_begin_life (s_rig->core, s_rig->now, s_wall, CORE_RESTORED);
    s_wall += s_wall ? 2000 : 0;
    core_stop (s_rig->core, s_rig->now, s_rig->effects);
    s_rig->effects->count = 0;
    rig_seal (s_rig);
    s_rig->durable = s_last = s_rig->sealed;
    s_epoch = s_rig->epoch;
    rig_crash (s_rig, s_last);
}

static uint64_t
s_push (uint64_t producer)
{
    uint32_t session = rig_open (s_rig);
    rig_begin (s_rig, STP_PUSH);
    rig_number (s_rig, 'r', 3);
    rig_text (s_rig, 'g', "bread");
    rig_number (s_rig, 'p', producer);
    rig_number (s_rig, 's', 1);
    rig_list (s_rig);
    rig_item (s_rig, STP_PUSH, &(stint_item_t){.body = stint_bytes_of ("rye")});
    rig_send (s_rig, session);
    rig_turn (s_rig);
    return rig_hear (s_rig, session, STP_ACCEPTED)->reply.id;
}

static uint64_t
s_open_batch (const char *name, uint32_t session)
{
    rig_begin (s_rig, STP_BATCH);
    rig_number (s_rig, 'r', 4);
    rig_text (s_rig, 'g', "bread");
    rig_text (s_rig, 'n', name);
    rig_send (s_rig, session);
    rig_turn (s_rig);
    return rig_hear (s_rig, session, STP_ACCEPTED)->reply.batch;
}

//  Returns the fence of the next attempt that a worker gets.

static uint64_t
s_take (uint32_t worker)
{
    rig_turn (s_rig);
    const rig_said_t *said = rig_hear (s_rig, worker, STP_TASK);
    cr_assert (said);
    return said->reply.fence;
}

static void
s_expect_higher_numbers (void)
{
    uint64_t batch = s_open_batch ("old", s_client);
    for (uint64_t producer = 100; producer < 110; producer++)
        s_push (producer);
    for (int restarts = 0; restarts < 20; restarts++)
        rig_crash (s_rig, s_rig->sealed);
    uint64_t task = s_push (300);
    rig_pass (s_rig, 5000);
    uint32_t worker = rig_worker (s_rig, 8, 1);
    uint64_t fence = s_take (worker);
    s_restore ();
    cr_assert_gt (s_push (400), task);
    cr_assert_gt (s_open_batch ("new", rig_open (s_rig)), batch);
    cr_assert_gt (s_take (rig_worker (s_rig, 9, 1)), fence);
}

Test (core_life, all_numbers_are_above_those_given_out_since_the_backup)
{
    s_expect_higher_numbers ();
}

Test (core_life, all_numbers_are_higher_also_when_the_clock_was_never_set)
{
    s_wall = 0;
    s_expect_higher_numbers ();
}

Test (core_life, all_numbers_are_higher_also_when_the_clock_has_gone_back)
{
    s_restore ();
    s_client = rig_open (s_rig);
    s_wall = TODAY - 86400000;
    s_expect_higher_numbers ();
}

//  JavaScript has exact numbers below 2^53, and the shell and SQL below 2^63.

static void
s_expect_small_numbers (void)
{
    for (int restores = 0; restores < 200; restores++) {
        uint64_t id = s_rig->core->next_id, batch = s_rig->core->batches.next_id;
        uint64_t fence = core_fence (s_rig->core, 0);
        s_restore ();
        cr_assert_gt (s_rig->core->next_id, id);
        cr_assert_gt (s_rig->core->batches.next_id, batch);
        cr_assert_lt (s_rig->core->next_id, UINT64_C (1) << 53);
        cr_assert_lt (s_rig->core->batches.next_id, UINT64_C (1) << 53);
        cr_assert_gt (core_fence (s_rig->core, 0), fence);
        cr_assert_lt (core_fence (s_rig->core, 0), UINT64_C (1) << 63);
    }
    cr_assert_neq (rig_task (s_rig, 2), NULL);
}

Test (core_life, numbers_stay_small_over_many_restores)
{
    s_wall = INT64_C (4355000000000);  //  The year 2108
    s_expect_small_numbers ();
}

Test (core_life, numbers_stay_small_over_many_restores_with_a_wrong_clock)
{
    s_wall = INT64_C (9000000000000);
    s_expect_small_numbers ();
}

//  Returns true when the core refuses the attempt that a returning worker claims.

static bool
s_is_stale (uint64_t worker, uint64_t id, uint64_t fence)
{
    uint32_t session = rig_open (s_rig);
    rig_claim (s_rig, session, worker, "bread", 0, id, fence);
    const rig_said_t *said = rig_hear (s_rig, session, STP_STALE);
    return said && said->reply.id == id && said->reply.fence == fence;
}

Test (core_life, the_attempt_of_a_worker_from_before_is_refused)
{
    s_restore ();
    cr_assert (s_is_stale (1, 1, s_fence));
    cr_assert_eq (rig_task (s_rig, 1)->state, STINT_READY);
    uint32_t worker = rig_worker (s_rig, 9, 2);
    cr_assert_gt (rig_given (s_rig, worker, 1), s_fence);
}

//  After a crash, a worker may claim an attempt whose start was lost. An attempt that
//  began after the backup looks the same.

Test (core_life, an_attempt_that_began_after_the_backup_is_refused)
{
    uint32_t other = rig_worker (s_rig, 2, 1);
    uint64_t fence = rig_given (s_rig, other, 2);
    s_restore ();
    cr_assert (s_is_stale (2, 2, fence));
    cr_assert_eq (rig_task (s_rig, 2)->state, STINT_READY);
}

Test (core_life, late_attempts_are_refused_also_after_a_restart)
{
    uint32_t other = rig_worker (s_rig, 2, 1);
    uint64_t fence = rig_given (s_rig, other, 2);
    s_restore ();
    s_push (500);
    rig_crash (s_rig, s_rig->sealed);
    cr_assert (s_is_stale (2, 2, fence));
}

//  The record with the life of the store is copied forward like all others.

Test (core_life, late_attempts_are_refused_when_the_old_blocks_are_gone)
{
    static char body [30000];
    memset (body, 'x', sizeof body - 1);
    s_rig->slack = 1 << 16;
    uint32_t other = rig_worker (s_rig, 2, 1);
    uint64_t fence = rig_given (s_rig, other, 2);
    s_restore ();
    uint32_t client = rig_open (s_rig);
    for (uint64_t sequence = 1; s_rig->trimmed <= s_last; sequence++) {
        cr_assert_lt (sequence, 1000);
        rig_push (s_rig, client, "cheese", sequence, 1, body);
        rig_ask (s_rig, client, STP_CANCEL, "i", s_rig->core->next_id - 1, 0, 0);
        rig_ask (s_rig, client, STP_DROP, "i", s_rig->core->next_id - 1, 0, 0);
        rig_deaf (s_rig);
    }
    uint64_t base = core_fence (s_rig->core, 0);
    rig_crash (s_rig, s_rig->sealed);
    cr_assert (s_is_stale (2, 2, fence));
    cr_assert_gt (core_fence (s_rig->core, 0), base);
}

Test (core_life, a_result_from_before_is_not_recorded)
{
    s_restore ();
    uint32_t session = rig_open (s_rig);
    rig_ready (s_rig, session, 1, "bread", 0);
    rig_result (s_rig, session, 1, s_fence, 0, "loaf", 0);
    cr_assert (rig_hear (s_rig, session, STP_STALE));
    cr_assert_eq (rig_task (s_rig, 1)->state, STINT_READY);
}

static void
s_lock (uint32_t session, const char *what, uint64_t owner, uint64_t token)
{
    rig_begin (s_rig, STP_LOCK);
    rig_number (s_rig, 'r', 7);
    rig_text (s_rig, 'o', what);
    rig_text (s_rig, 'n', "oven");
    rig_number (s_rig, 'w', owner);
    rig_number (s_rig, 'i', token);
    rig_number (s_rig, 'c', 1);
    rig_send (s_rig, session);
    rig_turn (s_rig);
}

Test (core_life, a_lock_from_before_is_lost)
{
    s_lock (s_client, "take", 60, 0);
    uint64_t token = rig_hear (s_rig, s_client, STP_ACCEPTED)->reply.id;
    s_last = s_rig->sealed;
    s_restore ();
    uint32_t session = rig_open (s_rig);
    s_lock (session, "keep", 60, token);
    cr_assert_str_eq (rig_hear (s_rig, session, STP_ERROR)->body, "stale");
    s_lock (session, "take", 60, 0);
    cr_assert_gt (rig_hear (s_rig, session, STP_ACCEPTED)->reply.id, token);
}

typedef struct {
    uint64_t task;   //  Number of a new task
    uint64_t batch;  //  Number of a new batch
    uint64_t token;  //  Token of a lock
} s_numbers_t;

//  Has the broker give out numbers, and expects them above the last ones.

static void
s_expect_above (s_numbers_t *last)
{
    static uint64_t count;
    char name [32];
    uint32_t session = rig_open (s_rig);
    snprintf (name, sizeof name, "batch-%lu", ++count);
    s_numbers_t next = {s_push (1000 + count), s_open_batch (name, session), 0};
    s_lock (session, "take", 60, 0);
    next.token = rig_hear (s_rig, session, STP_ACCEPTED)->reply.id;
    s_lock (session, "release", 60, next.token);
    cr_assert_gt (next.task, last->task);
    cr_assert_gt (next.batch, last->batch);
    cr_assert_gt (next.token, last->token);
    *last = next;
}

//  Between two restores of the first backup, a store crashes and is itself restored.

Test (core_life, numbers_rise_when_one_backup_is_restored_again)
{
    uint64_t last = s_last, epoch = s_epoch;
    s_numbers_t numbers = {0};
    for (int round = 0; round < 3; round++) {
        s_last = last;
        s_epoch = epoch;
        s_restore ();
        s_expect_above (&numbers);
        for (int crashes = 0; crashes < round * 20; crashes++)
            rig_crash (s_rig, s_rig->sealed);
        s_wall += round * 10000;
        s_expect_above (&numbers);
        if (round == 1) {
            s_restore ();
            s_expect_above (&numbers);
        }
    }
}

Test (core_life, fences_rise_over_a_restart_after_many_attempts)
{
    s_numbers_t numbers = {0};
    s_restore ();
    rig_pass (s_rig, 1000000);
    s_rig->core->attempts += 10000000000;  //  Ten million a second
    s_expect_above (&numbers);
    rig_crash (s_rig, s_rig->sealed);
    s_expect_above (&numbers);
}

//  The last leader of a cluster may have given out numbers that a lagging member lacks.

Test (core_life, a_store_that_leaves_its_cluster_has_higher_numbers_and_keeps_its_attempts)
{
    s_numbers_t numbers = {0};
    for (int terms = 0; terms < 5; terms++)
        rig_crash (s_rig, s_rig->sealed);
    s_expect_above (&numbers);
    s_rig->durable = s_last;
    s_rig->epoch = s_epoch;
    rig_crash (s_rig, s_last);
    jump_numbers (s_rig->core, s_rig->now, TODAY);
    cr_assert_not (s_is_stale (1, 1, s_fence));
    s_expect_above (&numbers);
    rig_crash (s_rig, s_rig->sealed);
    s_expect_above (&numbers);
    cr_assert_eq (life_first_id (s_rig->core), 0);
}

//  A client that collected results before may have more of them than the backup, and would
//  wait for tasks that no longer exist.

Test (core_life, a_collector_from_before_has_to_open_its_batch_again)
{
    uint64_t batch = s_open_batch ("loaves", s_client);
    s_last = s_rig->sealed;
    s_restore ();
    uint32_t session = rig_open (s_rig);
    rig_ask (s_rig, session, STP_COLLECT, "bc", batch, 10, 0);
    cr_assert_str_eq (rig_hear (s_rig, session, STP_ERROR)->body, "unknown");
    batch = s_open_batch ("loaves", session);
    rig_ask (s_rig, session, STP_COLLECT, "bc", batch, 10, 0);
    cr_assert_null (rig_hear (s_rig, session, STP_ERROR));
    s_push (700);
    rig_crash (s_rig, s_rig->sealed);
    session = rig_open (s_rig);
    rig_ask (s_rig, session, STP_COLLECT, "bc", batch, 10, 0);
    cr_assert_null (rig_hear (s_rig, session, STP_ERROR));
}

//  The cursor of such a client would delete outcomes that no client has received.

Test (core_life, a_collector_from_before_is_refused_also_after_a_restart)
{
    uint64_t batch = s_open_batch ("loaves", s_client);
    s_last = s_rig->sealed;
    s_restore ();
    s_push (700);
    rig_crash (s_rig, s_rig->sealed);
    uint32_t session = rig_open (s_rig);
    rig_ask (s_rig, session, STP_COLLECT, "bc", batch, 10, 0);
    cr_assert_str_eq (rig_hear (s_rig, session, STP_ERROR)->body, "unknown");
}

//  Returns whether the broker refuses to let a client collect a batch.

static bool
s_is_outdated (uint64_t batch, uint64_t cursor)
{
    uint32_t session = rig_open (s_rig);
    rig_ask (s_rig, session, STP_COLLECT, "bck", batch, 10, cursor);
    const rig_said_t *said = rig_hear (s_rig, session, STP_ERROR);
    return said && strcmp (said->body, "unknown") == 0;
}

//  Another client that opens the batch again gets another number for it. So the number from
//  before stays refused, over restarts too, and each restore makes the last one outdated.

Test (core_life,
      a_collector_from_before_is_refused_when_another_client_has_opened_its_batch)
{
    uint64_t batch = s_open_batch ("loaves", s_client);
    s_last = s_rig->sealed;
    for (int restores = 0; restores < 3; restores++) {
        s_restore ();
        uint64_t alias = s_open_batch ("loaves", rig_open (s_rig));
        cr_assert_neq (alias, batch);
        cr_assert_eq (s_open_batch ("loaves", rig_open (s_rig)), alias);
        for (int restarts = 0; restarts < 2; restarts++) {
            cr_assert (s_is_outdated (batch, 0));
            cr_assert_not (s_is_outdated (alias, 0));
            rig_crash (s_rig, s_rig->sealed);
        }
        s_last = s_rig->sealed;
        s_epoch = s_rig->epoch;
        batch = alias;
    }
}

//  That a batch is outdated is told only to a key that may collect it.

Test (core_life, a_key_without_a_right_to_a_restored_batch_is_denied)
{
    static right_t right = {.name = "ann", .groups = {"cake", "", ""}};
    uint64_t batch = s_open_batch ("loaves", s_client);
    s_last = s_rig->sealed;
    s_restore ();
    uint32_t session = core_open (s_rig->core, s_rig->now, &right);
    s_rig->peers [session]++;
    rig_ask (s_rig, session, STP_COLLECT, "bc", batch, 10, 0);
    cr_assert_str_eq (rig_hear (s_rig, session, STP_ERROR)->body, "denied");
}

//  An older broker of a cluster could not read an alias.

Test (core_life, a_batch_gets_no_alias_that_a_broker_of_the_cluster_cannot_read)
{
    uint64_t batch = s_open_batch ("loaves", s_client);
    s_last = s_rig->sealed;
    s_restore ();
    core_tell_records (s_rig->core, RECORD_TIMETABLE_META, "tcp://old:5571");
    cr_assert_eq (s_open_batch ("loaves", rig_open (s_rig)), batch);
    cr_assert_not (s_is_outdated (batch, 0));
}

//  All commands but COLLECT take both numbers.

Test (core_life, tasks_are_pushed_into_a_batch_by_either_number)
{
    uint64_t batch = s_open_batch ("loaves", s_client);
    s_last = s_rig->sealed;
    s_restore ();
    uint32_t session = rig_open (s_rig);
    uint64_t numbers [] = {batch, s_open_batch ("loaves", session)};
    for (uint64_t index = 0; index < 2; index++) {
        rig_begin (s_rig, STP_PUSH);
        rig_number (s_rig, 'r', 1);
        rig_number (s_rig, 'b', numbers [index]);
        rig_text (s_rig, 'g', "bread");
        rig_number (s_rig, 'p', 800 + index);
        rig_number (s_rig, 's', 1);
        rig_list (s_rig);
        rig_item (s_rig, STP_PUSH, &(stint_item_t){.body = stint_bytes_of ("flour")});
        rig_send (s_rig, session);
        rig_turn (s_rig);
        cr_assert (rig_hear (s_rig, session, STP_ACCEPTED));
    }
    uint32_t slot = batches_find (&s_rig->core->batches, batch);
    cr_assert_eq (s_rig->core->batches.batches.pool [slot].pushed, 2);
}

//  The numbers between two lives are too many to look at one by one.

Test (core_life, lists_skip_the_numbers_between_two_lives)
{
    s_restore ();
    uint64_t id = s_push (600);
    const tasks_t *tasks = &s_rig->core->tasks;
    uint64_t end = s_rig->core->next_id;
    cr_assert_eq (tasks_skip (tasks, 2, end), 2);
    cr_assert_eq (tasks_skip (tasks, 3, end), id);
    cr_assert_eq (tasks_skip (tasks, id + 1, end), end);
    s_last = s_rig->sealed;
    s_epoch = s_rig->epoch;
    s_wall += 3600000;
    s_restore ();
    uint64_t next = s_push (601);
    cr_assert_eq (tasks_skip (&s_rig->core->tasks, id + 1, next + 1), next);
}

//  Lets a new worker take task 1 and begin a step that may run only once.

static step_scene_t
s_begin_transfer (void)
{
    step_scene_t scene = {.rig = s_rig, .client = rig_open (s_rig)};
    scene.worker = s_worker = rig_worker (s_rig, 2, 1);
    scene.fence = rig_given (s_rig, scene.worker, 1);
    step_scene_say (&scene, (step_scene_ask_t){.what = "begin",
                                               .name = "transfer",
                                               .use = 5,
                                               .fence = scene.fence,
                                               .field = "once",
                                               .number = 1});
    return scene;
}

//  Expects that nobody knows whether the step has run, and says that it has not.

static void
s_decide_transfer (void)
{
    step_scene_t scene = s_begin_transfer ();
    step_scene_refused (&scene, "begun");
    rig_ready (s_rig, scene.worker, 2, "bread", 0);
    rig_result (s_rig, scene.worker, 1, scene.fence, 3, "nobody knows", 0);
    rig_begin (s_rig, STP_RETRY);
    rig_number (s_rig, 'r', 9);
    rig_number (s_rig, 'i', 1);
    rig_text (s_rig, 'n', "transfer");
    rig_send (s_rig, scene.client);
    rig_turn (s_rig);
    rig_deaf (s_rig);
}

Test (core_life, a_step_that_runs_at_most_once_may_have_run_after_each_backup)
{
    s_restore ();
    s_decide_transfer ();
    s_last = s_rig->sealed;
    s_epoch = s_rig->epoch;
    s_restore ();
    s_decide_transfer ();
    rig_crash (s_rig, s_rig->durable);
    step_scene_t scene = s_begin_transfer ();
    step_scene_told (&scene, STINT_RUNNING, NULL);
}
