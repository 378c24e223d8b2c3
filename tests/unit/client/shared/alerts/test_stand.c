//  Tests that an alert names whatever stands still at a simulated broker
//  SPDX-License-Identifier: MPL-2.0
//
//  Clients push tasks that depend on others, workers come, fail, fall silent and leave, and
//  somebody pauses the group. Then nobody does anything for eleven minutes, except that the
//  workers that are left finish what they get. Each task that has not ended by then waits
//  for a person, so an alert must say so.

#include "client/shared/alerts/alert_group.h"
#include "client/shared/alerts/alert_row.h"
#include "client/shared/print/answer.h"
#include "tests/support/after_fixture.h"
#include "tests/support/check.h"
#include "tests/support/rig_query.h"

#include <criterion/criterion.h>
#include <string.h>

#define WORLDS 300     //  Simulated brokers
#define EVENTS 30      //  Most random events at each of them
#define QUIET_S 660    //  Time without events
#define WORKERS_MAX 4  //  Most workers at a time
#define DONE 0         //  Verdicts of a worker
#define RETRY 1
#define REFUSED 3
#define NONE 9  //  It goes on with its tasks

static after_client_t s_me;
static uint32_t s_workers [WORKERS_MAX];  //  Sessions; 0: none
static uint64_t s_number;                 //  Number of the last worker
static uint64_t s_batch;                  //  An open batch
static alerts_t s_alerts;

//  Lets all workers send heartbeats, and those with a task finish it with this verdict.

static void
s_work (uint32_t verdict)
{
    for (size_t at = 0; at < WORKERS_MAX; at++) {
        if (s_workers [at])
            rig_beat (s_me.rig, s_workers [at]);
    }
    for (uint64_t id = 1; verdict != NONE && id < s_me.rig->core->next_id; id++) {
        const task_t *task = rig_task (s_me.rig, id);
        for (size_t at = 0; task && at < WORKERS_MAX; at++) {
            if (task->state == STINT_RUNNING && task->holder == s_workers [at]
                && task->holder)
                rig_result (s_me.rig, task->holder, id, task->fence, verdict, "no", 0);
        }
    }
}

static void
s_pass (uint32_t seconds, uint32_t verdict)
{
    for (; seconds > 0; seconds--) {
        rig_beat (s_me.rig, s_me.client);
        s_work (verdict);
        rig_pass (s_me.rig, 1000);
    }
}

static void
s_push (void)
{
    static const char *const orders [] = {NULL, NULL, "left", "right"};
    uint64_t last = s_me.rig->core->next_id - 1;
    after_push_wish_t wish = {.count = 1 + (uint32_t) rig_random (s_me.rig, 3)};
    wish.order = orders [rig_random (s_me.rig, 4)];
    wish.delay = rig_random (s_me.rig, 3) ? 0 : 10000;
    wish.batch = rig_random (s_me.rig, 4) ? 0 : s_batch;
    uint64_t other = last > 0 ? 1 + rig_random (s_me.rig, last) : 0;
    const task_t *task = rig_random (s_me.rig, 3) == 0 ? rig_task (s_me.rig, other) : NULL;
    if (task && !task_ended (task->state) && !wish.batch)
        wish.after [0] = (int64_t) other;
    else if (!wish.batch && rig_random (s_me.rig, 4) == 0)
        wish.batches [0] = s_batch;
    if (wish.after [0] || wish.batches [0])
        wish.order = NULL;  //  A task may not have both
    after_push (&s_me, &wish);
}

static void
s_event (void)
{
    uint32_t *worker = &s_workers [rig_random (s_me.rig, WORKERS_MAX)];
    switch (rig_random (s_me.rig, 10)) {
        case 0:
            if (!*worker)
                *worker = rig_worker (s_me.rig, ++s_number, 4);
            break;
        case 1:
            *worker = 0;  //  It falls silent
            break;
        case 2:
            s_pass (5, NONE);
            break;
        case 3:
            s_pass (1, REFUSED);
            break;
        case 4:
            s_pass (1, RETRY);
            break;
        case 5:
            s_pass (1, DONE);
            break;
        case 6:
            rig_set (s_me.rig, s_me.client, "bread", "paused",
                     rig_random (s_me.rig, 4) == 0);
            break;
        default:
            s_push ();
    }
}

//  Retries a task. It has not waited yet, and must not hide those that have.

static void
s_retry_one (void)
{
    for (uint64_t id = 1; id < s_me.rig->core->next_id; id++) {
        const task_t *task = rig_task (s_me.rig, id);
        if (task && task->state == STINT_DEAD) {
            after_ask (&s_me, STP_RETRY, id);
            return;
        }
    }
}

//  ---------------------------------------------------------------------------------
//  The check

static void
s_read_alerts (void)
{
    static const struct {
        const char *name;
        void (*take) (alerts_t *self, stint_bytes_t row);
    } lists [] = {{"groups", NULL}, {"batches", alert_batch}, {"workers", alert_worker}};
    alerts_begin (&s_alerts);
    for (size_t at = 0; at < 3; at++) {
        stint_bytes_t map =
            rig_query (s_me.rig, s_me.client, lists [at].name, "", NULL, NULL);
        stint_bytes_t rows = answer_elements (map, lists [at].name);
        for (uint32_t left = answer_count (map, lists [at].name); left > 0; left--) {
            if (lists [at].take)
                lists [at].take (&s_alerts, answer_take (&rows));
            else
                alert_group (&s_alerts, answer_take (&rows), UINT64_MAX);
        }
    }
}

static bool
s_has (const char *kind)
{
    for (size_t at = 0; at < s_alerts.count; at++) {
        if (strcmp (s_alerts.list [at].kind, kind) == 0)
            return true;
    }
    return false;
}

//  Returns the key of a task's first dependency that has not ended, or 0.

static uint64_t
s_next (const depends_t *depends, uint32_t waiter)
{
    const edge_t *edges = depends->edges.pool;
    uint32_t edge = depends->waiters.pool [waiter].first;
    while (edge && edges [edge].met)
        edge = edges [edge].next;
    return edge ? depends->sources.pool [edges [edge].source].key : 0;
}

//  Returns true if an alert says why a task waits, or if the task waits for another one,
//  which is checked by itself.

static bool
s_is_named (const task_t *task)
{
    if (task->state != STINT_BLOCKED)
        return s_has ("no_worker") || s_has ("paused") || s_has ("held_back");
    uint32_t waiter = task->waits ? depends_find (&s_me.rig->core->depends, task->id) : 0;
    uint64_t next = waiter ? s_next (&s_me.rig->core->depends, waiter) : 0;
    uint32_t batch = next & 1 ? batches_find (&s_me.rig->core->batches, next >> 1) : 0;
    const batch_t *row = &s_me.rig->core->batches.batches.pool [batch];
    return !batch || batch_ended (row) < row->pushed || s_has ("batch_open");
}

Test (stand, whatever_stands_still_has_an_alert, .description = CHECK_LONG)
{
    uint32_t stood = 0;
    for (uint32_t world = 1; world <= WORLDS; world++) {
        after_begin (&s_me, NULL);
        s_me.rig->chance = world;
        s_batch = after_batch (&s_me, "open", false);
        for (uint64_t left = rig_random (s_me.rig, EVENTS); left > 0; left--)
            s_event ();
        s_pass (QUIET_S, DONE);
        s_retry_one ();
        s_read_alerts ();
        for (uint64_t id = 1; id < s_me.rig->core->next_id; id++) {
            const task_t *task = rig_task (s_me.rig, id);
            if (!task || task_ended (task->state) || task->at == s_me.rig->now)
                continue;
            stood++;
            cr_assert (s_is_named (task), "world %u: task %lu is %s, and no alert says why",
                       world, (unsigned long) id,
                       stint_state_name ((stint_state_t) task->state));
        }
        memset (s_workers, 0, sizeof s_workers);
        after_end (&s_me);
    }
    cr_assert_gt (stood, WORLDS);
    alerts_clear (&s_alerts);
}

Test (stand, a_task_that_was_just_retried_does_not_hide_others)
{
    after_begin (&s_me, NULL);
    after_push (&s_me, &(after_push_wish_t){.count = 2});
    uint32_t worker = rig_worker (s_me.rig, 1, 4);
    rig_result (s_me.rig, worker, 1, rig_task (s_me.rig, 1)->fence, REFUSED, "no", 0);
    rig_result (s_me.rig, worker, 2, rig_task (s_me.rig, 2)->fence, RETRY, "no", 10000);
    s_pass (120, NONE);  //  The worker is lost
    after_ask (&s_me, STP_RETRY, 1);
    s_read_alerts ();
    cr_assert (s_has ("no_worker"));
    cr_assert_eq (s_alerts.list [0].count, 2);
    after_end (&s_me);
    alerts_clear (&s_alerts);
}
