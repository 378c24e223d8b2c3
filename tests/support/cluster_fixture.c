//  cluster_fixture: three brokers of a cluster in one process, which lead in turn
//  SPDX-License-Identifier: MPL-2.0

#include "tests/support/cluster_fixture.h"

#include "broker/store/fetch.h"
#include "broker/store/recover.h"
#include "tests/support/check.h"
#include "tests/support/core_fixture.h"
#include "tests/support/idle_clock.h"
#include "tests/support/store_fixture.h"

#include <criterion/criterion.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

trio_t trio;

void
trio_open (trio_broker_t *self, uint64_t seed)
{
    char error [512] = "";
    int code = 0;
    cluster_options_t options = {
        .list = trio.list,
        .store = {.engine = &store_lmdb, .directory = self->folder, .size_max = 64 << 20},
        .limits = trio.limits,
        .seed = seed};
    self->cluster = cluster_new (&options, error, sizeof error, &code);
    cr_assert (self->cluster, "%d: %s", code, error);
}

void
trio_begin (void)
{
    check_needs_raft ();
    idle_clock_start ();
    trio.limits = rig_limits ();
    snprintf (trio.folder, sizeof trio.folder, "%s/XXXXXX", check_folder ());
    cr_assert (mkdtemp (trio.folder));
    snprintf (trio.list, sizeof trio.list, "ipc://%s/1,ipc://%s/2,ipc://%s/3", trio.folder,
              trio.folder, trio.folder);
    for (int index = 0; index < TRIO; index++) {
        trio_broker_t *self = &trio.brokers [index];
        snprintf (self->folder, sizeof self->folder, "%s/store.%d", trio.folder, index);
        trio_open (self, (uint64_t) index + 1);
    }
}

void
trio_stop_serving (trio_broker_t *self)
{
    if (self->store)
        cluster_engine.close (&self->store);
    core_destroy (&self->core);
}

void
trio_end (void)
{
    for (int index = 0; index < TRIO; index++) {
        trio_stop_serving (&trio.brokers [index]);
        cluster_destroy (&trio.brokers [index].cluster);
    }
    cr_expect (store_fixture_remove (trio.folder));
}

//  Passes blocks from the core to the engine, as s_commit of broker.c does.

void
trio_commit (trio_broker_t *self)
{
    journal_t *journal = core_journal (self->core);
    int64_t now = stint_clock_now (&self->clock);
    uint64_t number;
    stint_bytes_t block;
    store_make_room (&cluster_engine, self->store, self->core, now);
    core_write_alone (self->core, now, cluster_engine.change (self->store));
    core_seal (self->core, now);
    while (journal_take (journal, &number, &block))
        cluster_engine.append (self->store, number, block);
    journal_durable (journal, cluster_engine.durable (self->store));
    uint64_t trim = journal_trim (journal);
    if (trim)
        cluster_engine.trim (self->store, trim);
}

//  Lets a follower do what is due, and apply one block. A leader that was replaced may trim
//  blocks as soon as its new core has applied the first one.

static void
s_follow (trio_broker_t *self)
{
    cluster_follow_step (self->cluster, 0);
    if (self->replaced && self->cluster->core) {
        self->replaced = false;
        self->cluster->trim_at = 0;
    }
}

//  Lets all brokers do what is due.

void
trio_step (void)
{
    for (int index = 0; index < TRIO; index++) {
        trio_broker_t *self = &trio.brokers [index];
        if (self == trio.paused)
            continue;
        if (self->store && cluster_engine.failed (self->store)) {
            trio_stop_serving (self);
            self->replaced = true;
        }
        if (!self->store) {
            s_follow (self);
            continue;
        }
        cluster_engine.acknowledge (self->store);
        if (!cluster_engine.failed (self->store))
            trio_commit (self);
    }
}

//  Waits until a broker may serve, and lets it do so. Returns that broker.

trio_broker_t *
trio_await_leader (void)
{
    int64_t until = stint_clock_ms () + PATIENCE_MS;
    while (stint_clock_ms () < until) {
        trio_step ();
        for (int index = 0; index < TRIO; index++) {
            trio_broker_t *self = &trio.brokers [index];
            if (self->store || !cluster_may_serve (self->cluster))
                continue;
            char error [512] = "";
            store_options_t options = {.cluster = self->cluster};
            self->core = cluster_take_core (self->cluster);
            if (!self->core)
                self->core = core_new (&trio.limits, 1);
            self->store = cluster_engine.open (&options, error, sizeof error);
            cr_assert (self->store, "%s", error);
            int code = recover_core (self->core, &cluster_engine, self->store, "pantry",
                                     &self->clock, error, sizeof error);
            cr_assert_eq (code, 0, "%s", error);
            journal_set_slack (core_journal (self->core), 0);
            return self;
        }
        poll (NULL, 0, 1);
    }
    cr_assert_fail ("no broker leads");
    return NULL;
}

uint64_t
trio_committed (const trio_broker_t *self)
{
    return replica_committed (self->cluster->replica);
}

//  Waits until all brokers that are not paused have the blocks of a leader.

void
trio_write_all (trio_broker_t *self)
{
    core_seal (self->core, stint_clock_now (&self->clock));
    int64_t until = stint_clock_ms () + PATIENCE_MS;
    uint64_t last = journal_gate (core_journal (self->core));
    for (int index = 0; index < TRIO; index++) {
        while (&trio.brokers [index] != trio.paused
               && trio_committed (&trio.brokers [index]) < last) {
            cr_assert_lt (stint_clock_ms (), until, "a block is not stored by all");
            trio_step ();
            poll (NULL, 0, 1);
        }
    }
}

//  Writes blocks until all brokers have them. Each block replaces the settings of a group,
//  so that the blocks before it can be trimmed.

void
trio_write (trio_broker_t *self, uint64_t first)
{
    for (uint64_t value = first; value < first + TRIO_WRITTEN; value++) {
        record_settings_t settings = {.list = {value}};
        core_set_group (self->core, "bread", &settings);
        core_seal (self->core, stint_clock_now (&self->clock));
    }
    trio_write_all (self);
}

//  Checks that a leader has the settings that were written last.

void
trio_check (const trio_broker_t *self, uint64_t value)
{
    uint32_t group = groups_find (&self->core->groups, stint_bytes_of ("bread"));
    cr_assert_neq (group, 0);
    cr_assert_eq (self->core->groups.groups.pool [group].settings.list [0], value);
}

//  Makes another broker lead, and returns it.

trio_broker_t *
trio_replace (trio_broker_t *self)
{
    int64_t until = stint_clock_ms () + PATIENCE_MS;
    trio_broker_t *next = &trio.brokers [(self - trio.brokers + 1) % TRIO];
    const discovery_t *discovery = &next->cluster->discovery;
    stint_bytes_t address = stint_bytes_of (discovery->list [discovery->own]);
    const stint_bytes_t handover = stint_bytes_of ("handover");
    while (cluster_refusal (self->cluster, handover, address)) {
        cr_assert_lt (stint_clock_ms (), until, "the next broker is not ready");
        trio_step ();
        poll (NULL, 0, 1);
    }
    cluster_operate (self->cluster, handover, address);
    trio_broker_t *leader = trio_await_leader ();
    cr_assert_eq (leader, next);
    return leader;
}

//  Returns the address that a broker has on its list.

const char *
trio_address (const trio_broker_t *self)
{
    const discovery_t *discovery = &self->cluster->discovery;
    return discovery->list [discovery->own];
}

//  Returns a follower, and waits until all brokers vote.

trio_broker_t *
trio_await_votes (const trio_broker_t *leader)
{
    int64_t until = stint_clock_ms () + PATIENCE_MS;
    while (members_voters (replica_members (leader->cluster->replica)) < TRIO) {
        cr_assert_lt (stint_clock_ms (), until, "a broker does not vote");
        trio_step ();
        poll (NULL, 0, 1);
    }
    return &trio.brokers [(leader - trio.brokers + 1) % TRIO];
}
