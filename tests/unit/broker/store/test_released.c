//  test_released: stores written by released versions must open completely
//  SPDX-License-Identifier: MPL-2.0
//
//  tests/released/VERSION contains a store made by tests/e2e/released.sh, whose broker was
//  killed, and in ls.json a line of JSON for each task, printed by the programs of that
//  version. The simulated time starts at the end of the store, so that the test does not
//  depend on the date.

#include "client/shared/print/answer.h"
#include "tests/support/rig_query.h"
#include "tests/support/store_fixture.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <zlib.h>

//  Defines a test for the store of each release. Its body gets the `version`.
#define TEST_OF_EACH_RELEASE(name)                                                         \
    static void s_##name (const char *version);                                            \
    Test (released, name##_0_1_0)                                                          \
    {                                                                                      \
        s_##name ("0.1.0");                                                                \
    }                                                                                      \
    Test (released, name##_0_2_0)                                                          \
    {                                                                                      \
        s_##name ("0.2.0");                                                                \
    }                                                                                      \
    Test (released, name##_0_3_0)                                                          \
    {                                                                                      \
        s_##name ("0.3.0");                                                                \
    }                                                                                      \
    static void s_##name (const char *version)

typedef struct {
    rig_t *rig;              //  Core that replays the store
    store_fixture_t *store;  //  Copy of the store
} scene_t;

//  Copies the file NAME or NAME.gz of a release. Returns false if it has neither.

static bool
s_copy (const char *version, const char *name, store_fixture_t *store)
{
    static uint8_t bytes [1 << 16];
    char path [64];
    gzFile in = NULL;
    for (int packed = 0; packed < 2 && !in; packed++) {
        snprintf (path, sizeof path, "tests/released/%s/%s%s", version, name,
                  packed ? ".gz" : "");
        in = gzopen (path, "rb");
    }
    if (!in)
        return false;
    FILE *out = fopen (store_fixture_file (store, name), "wb");
    cr_assert (out, "%s", name);
    for (size_t size; (size = gzfread (bytes, 1, sizeof bytes, in)) > 0;)
        cr_assert_eq (fwrite (bytes, 1, size, out), size);
    cr_assert (gzeof (in) && ftell (out) > 0);
    cr_assert_eq (gzclose (in), Z_OK);
    cr_assert_eq (fclose (out), 0);
    return true;
}

static bool
s_import (uint64_t number, stint_bytes_t block, void *argument)
{
    rig_import (argument, number, block);
    return true;
}

static scene_t
s_open (const char *version)
{
    scene_t self = {rig_new (NULL), store_fixture_new (&store_lmdb)};
    cr_assert (s_copy (version, "data.mdb", self.store));
    cr_assert (s_copy (version, "stint.store", self.store));
    s_copy (version, "stint.wal", self.store);  //  The first release had no log
    store_fixture_open (self.store);
    int rc = store_lmdb.replay (self.store->store, s_import, self.rig, self.store->error,
                                sizeof self.store->error);
    cr_assert_eq (rc, 0, "%s", self.store->error);
    cr_assert_eq (self.rig->durable, store_lmdb.durable (self.store->store));
    rig_crash (self.rig, self.rig->durable);
    core_audit (self.rig->core);
    return self;
}

static void
s_close (scene_t *self)
{
    core_audit (self->rig->core);
    rig_destroy (&self->rig);
    store_fixture_destroy (&self->store);
}

//  Returns the number with the given name in a line of JSON, or 0 if the line has no such
//  number.

static uint64_t
s_number (const char *line, const char *name)
{
    char key [64];
    snprintf (key, sizeof key, "\"%s\":", name);
    const char *found = strstr (line, key);
    return found ? strtoull (found + strlen (key), NULL, 10) : 0;
}

//  Compares a task in the recovered store with the line of JSON that the released version
//  printed for it.

static void
s_check_task (const rig_t *rig, const char *line)
{
    static const char *const names [TASK_STATES] = {
        [STINT_DELAYED] = "delayed", [STINT_READY] = "ready",
        [STINT_RUNNING] = "running", [STINT_DONE] = "done",
        [STINT_DEAD] = "dead",       [STINT_CANCELLED] = "cancelled",
        [STINT_BLOCKED] = "blocked"};
    uint64_t id = s_number (line, "task");
    const task_t *task = rig_task (rig, id);
    cr_assert (task, "task %lu is gone", id);
    char state [64], group [64];
    snprintf (state, sizeof state, "\"state\":\"%s\"", names [task->state]);
    snprintf (group, sizeof group, "\"group\":\"%s\"",
              core_group_name (rig->core, task->group));
    cr_assert (strstr (line, state), "task %lu has %s in %s", id, state, line);
    cr_assert (strstr (line, group), "task %lu has %s in %s", id, group, line);
    cr_assert_eq (task->attempts, s_number (line, "attempts"), "%s", line);
    cr_assert_eq (task->failures, s_number (line, "failures"), "%s", line);
    cr_assert_eq (task->fence, s_number (line, "fence"), "%s", line);
    cr_assert_eq (task->number, s_number (line, "number"), "%s", line);
    cr_assert_eq (task->result.size, s_number (line, "result"), "%s", line);
    cr_assert_eq (task->payload.size, s_number (line, "payload"), "%s", line);
}

TEST_OF_EACH_RELEASE (every_task_of_a_released_store_is_as_its_broker_left_it)
{
    scene_t self = s_open (version);
    char path [64];
    snprintf (path, sizeof path, "tests/released/%s/ls.json", version);
    FILE *file = fopen (path, "r");
    cr_assert (file);
    char line [1000];
    uint32_t count = 0;
    while (fgets (line, sizeof line, file)) {
        s_check_task (self.rig, line);
        count++;
    }
    cr_assert_eq (fclose (file), 0);
    cr_assert_eq (count, 16);
    cr_assert_eq (self.rig->core->tasks.tasks.count, 16);
    s_close (&self);
}

//  Checks that a client receives the right result of a task.

static void
s_check_result (const scene_t *self, uint32_t session, uint64_t id, const char *expected)
{
    rig_begin (self->rig, STP_QUERY);
    rig_number (self->rig, 'r', 9);
    rig_text (self->rig, 'o', "result");
    rig_number (self->rig, 'i', id);
    rig_send (self->rig, session);
    rig_turn (self->rig);
    const rig_said_t *said = rig_hear (self->rig, session, STP_OUTCOME);
    cr_assert (said, "no result of task %lu", id);
    cr_assert_str_eq (said->body, expected);
}

TEST_OF_EACH_RELEASE (results_of_a_released_store_are_read)
{
    scene_t self = s_open (version);
    uint32_t client = rig_open (self.rig);
    s_check_result (&self, client, 1, "baked rye\n");
    s_check_result (&self, client, 13, "baked three\n");
    s_check_result (&self, client, 2, "exit 1: it was too hot");
    s_close (&self);
}

//  Lets the worker complete all tasks that it gets, and records their payloads by task
//  number.

static void
s_bake (rig_t *rig, uint32_t worker, char payloads [][16])
{
    const rig_said_t *said;
    while ((said = rig_hear (rig, worker, STP_TASK)) != NULL) {
        uint64_t id = said->reply.id;
        cr_assert_leq (id, 16);
        snprintf (payloads [id], 16, "%s", said->body);
        rig_result (rig, worker, id, said->reply.fence, 0, "baked", 0);
    }
}

TEST_OF_EACH_RELEASE (tasks_that_a_released_store_holds_go_on)
{
    scene_t self = s_open (version);
    rig_t *rig = self.rig;
    char payloads [17][16] = {""};
    for (int count = 0; count < 8; count++)  //  Until the broker gives up the lost worker
        rig_pass (rig, 1000);
    cr_assert_neq (rig_task (rig, 3)->state, STINT_RUNNING);
    uint32_t worker = rig_worker (rig, 77, 4);
    s_bake (rig, worker, payloads);
    cr_assert_str_eq (payloads [3], "dough");
    cr_assert_str_eq (payloads [15], "late");
    cr_assert_str_eq (payloads [14], "", "its batch is paused");
    cr_assert_str_eq (payloads [7], "", "its group is paused");
    cr_assert_eq (rig_task (rig, 4)->state, STINT_DELAYED);
    cr_assert_eq (rig_task (rig, 5)->state, STINT_BLOCKED);
    rig_pass (rig, INT64_C (364) * 24 * 3600000);
    worker = rig_worker (rig, 78, 4);
    s_bake (rig, worker, payloads);
    cr_assert_str_eq (payloads [4], "wheat");
    cr_assert_str_eq (payloads [5], "oat");
    s_close (&self);
}

TEST_OF_EACH_RELEASE (batches_schedules_and_locks_of_a_released_store_are_there)
{
    scene_t self = s_open (version);
    const core_t *core = self.rig->core;
    uint32_t bread = rig_task (self.rig, 1)->group;
    cr_assert (batches_find_name (&core->batches, bread, stint_bytes_of ("album")));
    cr_assert (batches_find_name (&core->batches, bread, stint_bytes_of ("open")));
    cr_assert (timetable_find (&core->timetable, stint_bytes_of ("nightly")));
    cr_assert (timetable_find (&core->timetable, stint_bytes_of ("pulse")));
    uint32_t leader = locks_find (&core->locks, stint_bytes_of ("leader"));
    uint32_t oven = locks_find (&core->locks, stint_bytes_of ("oven"));
    cr_assert (leader && oven);
    const lock_t *lock = &core->locks.locks.pool [leader];
    cr_assert_eq (lock->value_size, 8);
    cr_assert_arr_eq (lock->value, "alpha:80", 8);
    cr_assert_eq (core->locks.locks.pool [oven].holders.count, 1,
                  "its holder may come back");
    s_close (&self);
}

Test (released, task_records_of_a_released_store_are_read)
{
    static const char *const payloads [] = {
        [1] = "rye", [10] = "one", [11] = "two", [13] = "three"};
    scene_t self = s_open ("0.3.0");
    uint32_t client = rig_open (self.rig);
    for (uint64_t id = 1; id < sizeof payloads / sizeof *payloads; id++) {
        stint_bytes_t task = rig_query (self.rig, client, "task", "i", &id, NULL);
        cr_assert_eq (answer_number (task, FIELD_RECORD), payloads [id] != NULL, "task %lu",
                      id);
        if (!payloads [id])
            continue;
        char log [32];
        snprintf (log, sizeof log, "kneading %s\n", payloads [id]);
        cr_expect (answer_is (task, FIELD_LOG, log), "task %lu", id);
        cr_expect (answer_is (task, FIELD_TITLE, payloads [id]));
        cr_expect (answer_is (answer_value (task, FIELD_RUN), FIELD_WORKER, "baker"));
    }
    s_close (&self);
}
