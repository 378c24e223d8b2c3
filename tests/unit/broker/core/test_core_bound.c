//  test_core_bound: the store stays within its size limit under any repeated load
//  SPDX-License-Identifier: MPL-2.0

#include "tests/sim/core_audit.h"
#include "tests/support/core_fixture.h"

#include <criterion/criterion.h>
#include <string.h>

#define SLACK 100000
#define ROUNDS 2000
#define TASKS 20

typedef struct {
    rig_t *rig;
    uint32_t client;   //  Session of the client
    uint32_t worker;   //  Session of the worker
    uint64_t round;    //  Number of previous rounds
    uint64_t token;    //  Token of the lock
    uint64_t pushes;   //  Number of pushes of the producer
    char text [1100];  //  Result of each task
} s_world_t;

//  ---------------------------------------------------------------------------------
//  Repeated steps

//  Ends all tasks of the worker with the given verdict.

static void
s_end_all (s_world_t *self, uint32_t verdict)
{
    rig_t *rig = self->rig;
    uint32_t count = 0;
    const rig_said_t *said;
    rig_begin (rig, STP_RESULT);
    rig_number (rig, 'r', self->round + 1);
    rig_list (rig);
    for (; (said = rig_hear (rig, self->worker, STP_TASK)) != NULL; count++)
        rig_item (rig, STP_RESULT,
                  &(stint_item_t){.id = said->reply.id,
                                  .fence = said->reply.fence,
                                  .verdict = verdict,
                                  .delay = verdict ? 1 : 0,
                                  .body = stint_bytes_of (self->text)});
    if (count > 0)
        rig_send (rig, self->worker);
    rig_turn (rig);
}

static void
s_later (s_world_t *self)
{
    s_end_all (self, 2);
}

static void
s_retry (s_world_t *self)
{
    s_end_all (self, 1);
}

static void
s_push_and_end (s_world_t *self)
{
    rig_push (self->rig, self->client, "bread", ++self->pushes, 1, self->text);
    s_end_all (self, 0);
}

static void
s_set (s_world_t *self)
{
    rig_set (self->rig, self->client, "bread", "burst", self->round % 2 + 1);
}

static void
s_say_lock (s_world_t *self, const char *what)
{
    rig_begin (self->rig, STP_LOCK);
    rig_number (self->rig, 'r', 7);
    rig_text (self->rig, 'o', what);
    rig_text (self->rig, 'n', "crane");
    rig_number (self->rig, 'w', 100);
    rig_number (self->rig, 'i', self->token);
    rig_number (self->rig, 'c', 1);
    rig_send (self->rig, self->client);
    rig_turn (self->rig);
}

static void
s_lock (s_world_t *self)
{
    self->token = 0;
    s_say_lock (self, "take");
    const rig_said_t *said = rig_hear (self->rig, self->client, STP_ACCEPTED);
    cr_assert (said);
    self->token = said->reply.id;
    s_say_lock (self, "release");
}

static void
s_batch (s_world_t *self)
{
    rig_begin (self->rig, STP_BATCH);
    rig_number (self->rig, 'r', 1);
    rig_text (self->rig, 'g', "bread");
    rig_text (self->rig, 'n', "monday");
    rig_text (self->rig, 'o', self->round % 2 ? "resume" : "pause");
    rig_send (self->rig, self->client);
    rig_turn (self->rig);
    cr_assert (rig_hear (self->rig, self->client, STP_ACCEPTED));
}

static void
s_come_and_go (s_world_t *self)
{
    uint32_t other = rig_open (self->rig);
    rig_ready (self->rig, other, 1000 + self->round, "cheese", 1);
    session_end (self->rig->core, other);
}

static void
s_schedule (s_world_t *self)
{
    rig_begin (self->rig, STP_SCHEDULE);
    rig_number (self->rig, 'r', 5);
    rig_text (self->rig, 'o', "set");
    rig_text (self->rig, 'n', "rolls");
    rig_text (self->rig, 'g', "bread");
    stint_wire_field (&self->rig->header, 'f');
    stint_write_map (&self->rig->header, 1);
    stint_write_text (&self->rig->header, "line");
    stint_write_text (&self->rig->header, self->round % 2 ? "@every 1s" : "@every 2s");
    rig_list (self->rig);
    rig_item (self->rig, STP_SCHEDULE, &(stint_item_t){.body = stint_bytes_of ("a roll")});
    rig_send (self->rig, self->client);
    rig_turn (self->rig);
    cr_assert (rig_hear (self->rig, self->client, STP_ACCEPTED));
    s_end_all (self, 0);
}

//  ---------------------------------------------------------------------------------

//  Repeats an action while old tasks wait that never run. The store must not become
//  larger than twice the live data, plus the permitted garbage and the data being copied.

static void
s_repeat (void (*act) (s_world_t *self), size_t text_size)
{
    state_limits_t limits = rig_limits ();
    limits.defaults.max_attempts = 1000000;
    limits.defaults.keep_results = 1;
    limits.defaults.backoff = limits.defaults.backoff_max = 1;
    s_world_t self = {.rig = rig_new (&limits)};
    rig_t *rig = self.rig;
    memset (self.text, 'x', text_size);
    journal_set_slack (core_journal (rig->core), SLACK);
    self.client = rig_open (rig);
    self.worker = rig_open (rig);
    rig_push (rig, self.client, "old", ++self.pushes, 1, "this one is never done");
    rig_push (rig, self.client, "bread", ++self.pushes, TASKS, "flour");
    rig_ready (rig, self.worker, 1, "bread", TASKS);
    self.pushes += TASKS - 1;
    uint64_t most = 0, live = 0;
    for (; self.round < ROUNDS; self.round++) {
        act (&self);
        rig_beat (rig, self.client);
        rig_beat (rig, self.worker);
        rig_pass (rig, 500);
        journal_totals_t totals = journal_totals (core_journal (rig->core));
        uint64_t over =
            totals.weight > 2 * totals.live ? totals.weight - 2 * totals.live : 0;
        most = over > most ? over : most;
        live = totals.live > live ? totals.live : live;
    }
    cr_expect_leq (most, SLACK + 50000, "%lu bytes too many", most);
    cr_expect_leq (live, 100000, "%lu bytes are live", live);
    cr_expect_gt (rig->trimmed, 0);
    core_audit (rig->core);
    rig_destroy (&rig);
}

Test (core_bound, tasks_that_are_put_off_for_ever)
{
    for (size_t size = 0; size < 100; size += 40)
        s_repeat (s_later, size);
    s_repeat (s_later, 1000);
}

Test (core_bound, tasks_that_fail_for_ever)
{
    s_repeat (s_retry, 1000);
}

Test (core_bound, tasks_that_come_and_end)
{
    s_repeat (s_push_and_end, 1000);
}

Test (core_bound, settings_that_change)
{
    s_repeat (s_set, 0);
}

Test (core_bound, locks_that_are_taken_and_released)
{
    s_repeat (s_lock, 0);
}

Test (core_bound, batches_that_are_paused_and_resumed)
{
    s_repeat (s_batch, 0);
}

Test (core_bound, workers_that_come_and_go)
{
    s_repeat (s_come_and_go, 0);
}

Test (core_bound, schedules_that_are_set_and_run)
{
    s_repeat (s_schedule, 0);
}
