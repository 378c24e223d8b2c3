//  test_cluster: brokers of a cluster that lead in turn, or have damaged blocks
//  SPDX-License-Identifier: MPL-2.0

#include "broker/cluster/hard_state_file.h"
#include "broker/core/apply/apply.h"
#include "tests/support/check.h"
#include "tests/support/cluster_fixture.h"
#include "tests/support/idle_clock.h"
#include "tests/support/store_fixture.h"

#include <criterion/criterion.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>

TestSuite (cluster, .init = trio_begin, .fini = trio_end, .description = CHECK_LONG);

//  A leader names blocks to be trimmed that its next core still has to apply. They must
//  stay until then, also when the time to trim comes first.

Test (cluster, replaced_leader_applies_all_blocks_and_leads_again)
{
    trio_broker_t *first = trio_await_leader ();
    for (int index = 0; index < TRIO; index++)
        trio.brokers [index].cluster->trim_at = INT64_MAX;
    trio_write (first, 1000);
    while (first->cluster->trim_to < TRIO_WRITTEN / 2) {
        trio_step ();
        poll (NULL, 0, 1);
    }
    trio_broker_t *other = trio_replace (first);
    trio_check (other, 1000 + TRIO_WRITTEN - 1);
    trio_write (other, 2000);
    for (int turns = 0; turns < TRIO - 1; turns++)
        other = trio_replace (other);
    cr_assert_eq (other, first);
    trio_check (first, 2000 + TRIO_WRITTEN - 1);
}

//  Live records of several blocks are copied into the last block, so that a leader may trim
//  all others. When the leader is replaced then, it has nothing to apply until the next one
//  writes, and must not ask for trimmed blocks.

Test (cluster, replaced_leader_asks_for_no_trimmed_block)
{
    trio_broker_t *first = trio_await_leader ();
    journal_set_slack (core_journal (first->core), 1 << 20);
    for (uint64_t value = 1; value < 1000; value++) {
        record_settings_t settings = {.list = {value}};
        core_set_group (first->core, "bread", &settings);
    }
    trio_write_all (first);
    journal_set_slack (core_journal (first->core), 1000);
    int64_t until = stint_clock_ms () + PATIENCE_MS;
    const cluster_disk_t *disk = first->cluster->disk;
    while (disk->hard_state.last_included + 1 < disk->last) {
        cr_assert_lt (stint_clock_ms (), until, "more than one block stays");
        trio_step ();
        poll (NULL, 0, 1);
    }
    trio_check (trio_replace (first), 999);
}

//  Delays, and schedules that make up for missed runs, count the time without any broker. A
//  new leader first writes a block without records, which has the time of the block before.

Test (cluster, time_goes_on_while_all_brokers_are_off)
{
    trio_broker_t *leader = trio_await_leader ();
    trio_write (leader, 1000);
    int64_t ahead = stint_clock_now (&leader->clock) - stint_clock_ms ();
    for (uint64_t starts = 0; starts < 2; starts++) {
        for (int index = 0; index < TRIO; index++) {
            trio_stop_serving (&trio.brokers [index]);
            cluster_destroy (&trio.brokers [index].cluster);
        }
        for (int index = 0; index < TRIO; index++)
            trio_open (&trio.brokers [index], (uint64_t) index + 1 + 100 * starts);
        leader = trio_await_leader ();
        int64_t shift = stint_clock_now (&leader->clock) - stint_clock_ms () - ahead;
        cr_assert (shift > -100 && shift < 100, "start %d: the time is %lld ms off",
                   (int) starts, (long long) shift);
    }
}

//  Replaces a word everywhere in the blocks of a broker that does not run. Returns how
//  often it was there.

static int
s_replace_word (const trio_broker_t *self, const char *word, const char *other)
{
    char path [128];
    struct stat known;
    int count = 0;
    snprintf (path, sizeof path, "%s/data.mdb", self->folder);
    FILE *file = fopen (path, "r+");
    cr_assert (file && fstat (fileno (file), &known) == 0);
    size_t size = (size_t) known.st_size;
    char *data = mmap (NULL, size, PROT_READ | PROT_WRITE, MAP_SHARED, fileno (file), 0);
    cr_assert (data != MAP_FAILED);
    for (char *at = data; (at = memmem (at, size - (size_t) (at - data), word, 5)); at++) {
        memcpy (at, other, 5);
        count++;
    }
    munmap (data, size);
    fclose (file);
    return count;
}

//  With two damaged stores of three there is no leader, so the damaged blocks may be the
//  last ones of their kind.

Test (cluster, damaged_blocks_stay_until_a_leader_sends_others)
{
    trio_write (trio_await_leader (), 1000);
    for (int index = 0; index < TRIO; index++) {
        trio_broker_t *self = &trio.brokers [index];
        trio_stop_serving (self);
        cluster_destroy (&self->cluster);
        if (index > 0)
            cr_assert_gt (s_replace_word (self, "bread", "BREAD"), 0);
    }
    for (int index = 0; index < TRIO; index++)
        trio_open (&trio.brokers [index], (uint64_t) index + 100);
    int64_t until = stint_clock_ms () + 3 * REPLICA_ELECTION_MS;
    while (stint_clock_ms () < until) {
        trio_step ();
        poll (NULL, 0, 1);
    }
    for (int index = 0; index < TRIO; index++) {
        trio_broker_t *self = &trio.brokers [index];
        const hard_state_t *hard_state = &self->cluster->disk->hard_state;
        cr_assert_eq (replica_leader (self->cluster->replica), 0);
        cr_assert_eq (hard_state->cluster == 0, index > 0);
        cluster_destroy (&self->cluster);
        cr_assert_gt (s_replace_word (self, index > 0 ? "BREAD" : "bread", "bread"), 0);
    }

    //  With the bytes back in place, each one is the member that it was
    for (int index = 0; index < TRIO; index++)
        trio_open (&trio.brokers [index], (uint64_t) index + 200);
    trio_check (trio_await_leader (), 1000 + TRIO_WRITTEN - 1);
}

//  Writes a record that version 0.1.0 cannot read.

static void
s_write_newer (trio_broker_t *leader)
{
    record_settings_t settings = {.list = {1}};
    core_set_group (leader->core, "bread", &settings);
    record_kept_batch_t record = RECORD (KEPT_BATCH, .batch = 1, .alias = 2, .at = 1);
    record.head.kind = RECORD_BATCH_ALIAS;
    record.group = groups_find (&leader->core->groups, stint_bytes_of ("bread"));
    record.name = stint_bytes_of ("rolls");
    apply_now (leader->core, &record.head);
}

//  Waits until a broker has bootstrapped a cluster, in which it is the only member at
//  first. Checks that older brokers cannot join.

static void
s_await_newer_founder (const trio_broker_t *self)
{
    const hard_state_t *hard_state = &self->cluster->disk->hard_state;
    int64_t until = stint_clock_ms () + PATIENCE_MS;
    for (; hard_state->cluster == 0 && stint_clock_ms () < until; poll (NULL, 0, 1))
        trio_step ();
    cr_assert_eq (hard_state->members.count, 1);
    cr_assert_eq (hard_state->members.list [0].records, RECORD_NEWEST);
}

//  The journal of such a store still names the members of the former cluster. Their stores
//  are gone, so none of them can vote. Brokers that cannot read the journal must not join.

Test (cluster, store_that_has_left_its_cluster_founds_another)
{
    char error [512] = "";
    trio_broker_t *first = trio_await_leader ();
    s_write_newer (first);
    trio_write (first, 1000);
    for (int index = 0; index < TRIO; index++) {
        trio_broker_t *self = &trio.brokers [index];
        trio_stop_serving (self);
        cluster_destroy (&self->cluster);
        if (index > 0)
            cr_assert (store_fixture_remove (self->folder));
    }
    store_options_t options = {
        .engine = &store_lmdb, .directory = trio.brokers [0].folder, .size_max = 64 << 20};
    cr_assert (hard_state_leave (&options, true, error, sizeof error), "%s", error);
    store_t *store = store_lmdb.open (&options, error, sizeof error);
    cr_assert (store, "%s", error);
    store_lmdb.close (&store);
    cr_assert_eq (hard_state_remove (options.directory), 0);
    for (uint64_t start = 1; start < 3; start++) {
        for (int index = 0; index < TRIO; index++) {
            trio_stop_serving (&trio.brokers [index]);
            cluster_destroy (&trio.brokers [index].cluster);
            trio_open (&trio.brokers [index], (uint64_t) index + 100 * start);
        }
        if (start == 1)
            s_await_newer_founder (&trio.brokers [0]);
        trio_broker_t *leader = trio_await_leader ();
        trio_check (leader, 1000 + TRIO_WRITTEN - 1);
        trio_await_votes (leader);
    }
}

Test (cluster, standby_names_the_brokers_that_it_misses)
{
    trio_broker_t *self = &trio.brokers [0];
    char link [128];
    cluster_follow_step (self->cluster, 0);
    snprintf (link, sizeof link, "not begun: waiting for ipc://%s/2", trio.folder);
    cr_assert (strstr (cluster_standby_reason (self->cluster), link));

    trio_await_leader ();
    for (int index = 0; index < TRIO; index++) {
        trio_broker_t *broker = &trio.brokers [index];
        if (!broker->store)
            self = broker;
    }
    int64_t until = stint_clock_ms () + PATIENCE_MS;
    while (replica_members (self->cluster->replica)->count < TRIO
           || cluster_standby_reason (self->cluster)) {
        cr_assert (idle_clock_nap (until));
        trio_step ();
    }
    cr_assert (cluster_leader (self->cluster));
    for (int index = 0; index < TRIO; index++) {
        trio_broker_t *broker = &trio.brokers [index];
        trio_stop_serving (broker);
        if (broker != self)
            cluster_destroy (&broker->cluster);
    }
    until = stint_clock_ms () + PATIENCE_MS;
    const char *before = " does not answer; ipc://";
    const char *why;
    while (!((why = cluster_standby_reason (self->cluster)) && strstr (why, before))
           && stint_clock_ms () < until) {
        cluster_follow_step (self->cluster, 0);
        poll (NULL, 0, 1);
    }
    cr_assert (why && strstr (why, before));
}

static void
s_await_ready (trio_broker_t *self)
{
    int64_t until = stint_clock_ms () + PATIENCE_MS;
    for (const char *why; (why = cluster_standby_reason (self->cluster)); trio_step ()) {
        cr_assert_lt (stint_clock_ms (), until, "%s", why);
        poll (NULL, 0, 1);
    }
}

Test (cluster, restarted_standby_is_ready_only_with_the_blocks_that_it_has_missed)
{
    trio_broker_t *leader = trio_await_leader ();
    trio_broker_t *standby = trio_await_votes (leader);
    s_await_ready (standby);
    trio.paused = standby;
    cluster_destroy (&standby->cluster);
    trio_write (leader, 1000);
    uint64_t missed = trio_committed (leader);
    trio_open (standby, 7);
    trio.paused = NULL;
    s_await_ready (standby);
    cr_assert_geq (cluster_disk_stored (standby->cluster->disk), missed);
}
