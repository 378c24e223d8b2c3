//  test_cluster_stuck: a leader whose disk does not answer
//  SPDX-License-Identifier: MPL-2.0

#include "broker/store/store_wal.h"
#include "tests/support/check.h"
#include "tests/support/cluster_fixture.h"

#include <criterion/criterion.h>
#include <lmdb.h>
#include <poll.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

TestSuite (cluster_stuck, .init = trio_begin, .fini = trio_end, .description = CHECK_LONG);

#define BLOCKS (WAL_SIZE / 4096 + 1)  //  More than the log of a store takes

//  Keeps the store of a broker from writing, as a disk does that does not answer, as soon
//  as its log is full. Returns the process that does it until it is killed.

static pid_t
s_hold_store (const trio_broker_t *self)
{
    int ready [2];
    char byte;
    cr_assert_eq (pipe (ready), 0);
    pid_t child = fork ();
    cr_assert_geq (child, 0);
    if (child == 0) {
        MDB_env *env;
        MDB_txn *writer;
        if (mdb_env_create (&env) == 0 && mdb_env_open (env, self->folder, 0, 0600) == 0
            && mdb_txn_begin (env, NULL, 0, &writer) == 0 && write (ready [1], "", 1) == 1)
            pause ();
        _exit (1);
    }
    close (ready [1]);
    cr_assert_eq (read (ready [0], &byte, 1), 1);
    close (ready [0]);
    return child;
}

Test (cluster_stuck, leader_whose_disk_does_not_answer_lets_another_broker_lead)
{
    trio_broker_t *leader = trio_await_leader ();
    trio_await_votes (leader);
    trio_write (leader, 1000);
    pid_t holder = s_hold_store (leader);
    for (uint64_t value = 2000; value < 2000 + BLOCKS; value++) {
        record_settings_t settings = {.list = {value}};
        core_set_group (leader->core, "bread", &settings);
        core_seal (leader->core, stint_clock_now (&leader->clock));
    }
    int64_t until = stint_clock_ms () + PATIENCE_MS;
    trio.paused = leader;
    while (!cluster_engine.failed (leader->store)) {
        trio_step ();
        cr_assert_lt (stint_clock_ms (), until, "it leads, and can accept nothing");
        cluster_engine.acknowledge (leader->store);
        if (!cluster_engine.failed (leader->store))
            trio_commit (leader);
        poll (NULL, 0, 1);
    }
    trio.paused = NULL;
    kill (holder, SIGKILL);
    cr_assert_eq (waitpid (holder, NULL, 0), holder);
    trio_broker_t *next = trio_await_leader ();
    cr_assert_neq (next, leader);
    trio_check (next, 2000 + BLOCKS - 1);
}
