//  test_cluster_change: members that move, lag behind, are removed, or lose their store
//  SPDX-License-Identifier: MPL-2.0

#include "broker/cluster/cluster_view.h"
#include "tests/support/check.h"
#include "tests/support/cluster_fixture.h"
#include "tests/support/idle_clock.h"

#include <criterion/criterion.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

TestSuite (cluster_change, .init = trio_begin, .fini = trio_end, .description = CHECK_LONG);

Test (cluster_change, brokers_with_new_addresses_go_on)
{
    trio_broker_t *leader = trio_await_leader ();
    trio_await_votes (leader);
    trio_write (leader, 1000);
    for (int index = 0; index < TRIO; index++) {
        trio_stop_serving (&trio.brokers [index]);
        cluster_destroy (&trio.brokers [index].cluster);
    }
    //  Each finds another address than the one in its place on the former list
    snprintf (trio.list, sizeof trio.list, "ipc://%s/1,ipc://%s/4,ipc://%s/5", trio.folder,
              trio.folder, trio.folder);
    for (int index = TRIO - 1; index >= 0; index--)
        trio_open (&trio.brokers [index], (uint64_t) index + 100);
    leader = trio_await_leader ();
    trio_check (leader, 1000 + TRIO_WRITTEN - 1);
    int64_t until = stint_clock_ms () + PATIENCE_MS;
    for (int index = 0; index < TRIO; index++) {
        const trio_broker_t *self = &trio.brokers [index];
        uint64_t id = self->cluster->disk->hard_state.id;
        while (
            strcmp (members_find (replica_members (leader->cluster->replica), id)->address,
                    trio_address (self))
            != 0) {
            cr_assert_lt (stint_clock_ms (), until, "an address is not noted");
            trio_step ();
            poll (NULL, 0, 1);
        }
    }
}

//  Returns true when the description of a cluster names this broker as the next leader.

static bool
s_is_heir (trio_broker_t *leader, const trio_broker_t *self)
{
    stint_bytes_t map = cluster_describe (leader->cluster);
    const char *successor = memmem (map.data, map.size, "heir", 4);
    const char *end = memmem (map.data, map.size, "spare", 5);
    const char *address = trio_address (self);
    cr_assert (successor && end);
    return memmem (successor, (size_t) (end - successor), address, strlen (address));
}

Test (cluster_change, next_leader_has_room_on_its_disk)
{
    trio_broker_t *leader = trio_await_leader ();
    trio_broker_t *full = trio_await_votes (leader);
    trio_broker_t *other = &trio.brokers [(full - trio.brokers + 1) % TRIO];
    trio_write (leader, 1000);
    discovery_t *discovery = &leader->cluster->discovery;
    for (int turns = 0; turns < 2; turns++) {
        for (uint32_t index = 0; index < discovery->count; index++)
            discovery->last [index].full =
                strcmp (discovery->list [index], trio_address (full)) == 0;
        cr_assert (s_is_heir (leader, other));
        trio_broker_t *swapped = full;
        full = other;
        other = swapped;
    }
    for (uint32_t index = 0; index < discovery->count; index++)
        discovery->last [index].full = true;
    cr_assert (s_is_heir (leader, full) || s_is_heir (leader, other));
}

//  A member that lacks many blocks counts for the majority, but would keep it waiting.

Test (cluster_change, broker_is_removed_only_if_the_others_have_most_blocks)
{
    const stint_bytes_t removal = stint_bytes_of ("remove");
    trio_broker_t *leader = trio_await_leader ();
    trio_broker_t *other = trio_await_votes (leader);
    stint_bytes_t address = stint_bytes_of (trio_address (other));
    //  The others tell only with their next hellos that they hear the leader
    int64_t until = stint_clock_ms () + PATIENCE_MS;
    while (cluster_refusal (leader->cluster, removal, address) && idle_clock_nap (until))
        trio_step ();
    cr_assert_null (cluster_refusal (leader->cluster, removal, address));
    trio.paused = &trio.brokers [(other - trio.brokers + 1) % TRIO];
    for (uint64_t first = 0; first < 2100; first += TRIO_WRITTEN)
        trio_write (leader, 1000 + first);
    const members_t *members = replica_members (leader->cluster->replica);
    discovery_t *discovery = &leader->cluster->discovery;
    for (uint32_t index = 0; index < discovery->count; index++)
        discovery->heard_at [index] = stint_clock_ms ();
    cr_assert (members_can_spare (members, other->cluster->disk->hard_state.id,
                                  cluster_running (leader->cluster, false)));
    const char *why = cluster_refusal (leader->cluster, removal, address);
    cr_assert (why && strstr (why, "can store tasks at once"), "%s", why);
    address = stint_bytes_of (trio_address (trio.paused));
    cr_assert_null (cluster_refusal (leader->cluster, removal, address));
}

//  Asks a leader to let another broker lead, however long that takes.

static void
s_ask_to_lead (trio_broker_t *leader, const trio_broker_t *other)
{
    const stint_bytes_t handover = stint_bytes_of ("handover");
    stint_bytes_t address = stint_bytes_of (trio_address (other));
    discovery_t *discovery = &leader->cluster->discovery;
    for (uint32_t index = 0; index < discovery->count; index++)
        discovery->heard_at [index] = stint_clock_ms ();
    const char *why = cluster_refusal (leader->cluster, handover, address);
    cr_assert_null (why, "%s", why);
    cluster_operate (leader->cluster, handover, address);
    cr_assert_neq (leader->cluster->transfer.id, 0);
    leader->cluster->transfer.until = INT64_MAX;
}

//  Until then the present leader accepts tasks.

Test (cluster_change, broker_that_lacks_blocks_leads_as_soon_as_it_has_them)
{
    trio_broker_t *leader = trio_await_leader ();
    trio_broker_t *other = trio_await_votes (leader);
    trio.paused = other;
    trio_write (leader, 1000);
    s_ask_to_lead (leader, other);
    trio_write (leader, 2000);
    cr_assert (cluster_leads (leader->cluster));
    trio.paused = NULL;
    cr_assert_eq (trio_await_leader (), other);
    trio_check (other, 2000 + TRIO_WRITTEN - 1);
}

Test (cluster_change, leader_goes_on_when_the_next_one_gets_no_blocks)
{
    trio_broker_t *leader = trio_await_leader ();
    trio.paused = trio_await_votes (leader);
    trio_write (leader, 1000);
    s_ask_to_lead (leader, trio.paused);
    leader->cluster->transfer.until = 0;
    trio_write (leader, 2000);
    cr_assert (cluster_leads (leader->cluster));
    cr_assert_eq (leader->cluster->transfer.id, 0);
}

//  The transfer to a broker that has stopped meanwhile takes a second. Then the next one
//  gets its turn.

Test (cluster_change, another_broker_leads_when_the_chosen_one_stops)
{
    trio_broker_t *leader = trio_await_leader ();
    trio_broker_t *stopped = trio_await_votes (leader);
    trio_broker_t *other = &trio.brokers [0];
    while (other == leader || other == stopped)
        other++;
    trio_write (leader, 1000);
    trio.paused = stopped;
    cr_assert (replica_transfer_leadership (leader->cluster->replica, stint_clock_ms (),
                                            stopped->cluster->disk->hard_state.id));
    s_ask_to_lead (leader, other);
    cr_assert_eq (trio_await_leader (), other);
    trio_check (other, 1000 + TRIO_WRITTEN - 1);
}

//  The file of a store never shrinks, so its size does not say whether there is room.

Test (cluster_change, leader_with_a_large_file_keeps_blocks_for_a_slow_member)
{
    trio_broker_t *leader = trio_await_leader ();
    trio.paused = trio_await_votes (leader);
    uint64_t last = trio.paused->cluster->disk->last;
    store_t *store = leader->cluster->disk->store;
    cr_assert_geq (store_lmdb.room (store, 40 << 20), 40 << 20);
    trio_write (leader, 1000);
    while (leader->cluster->trim_to < last + TRIO_WRITTEN / 2) {
        trio_step ();
        poll (NULL, 0, 1);
    }
    leader->cluster->trim_at = 0;
    trio_step ();
    cr_assert_leq (leader->cluster->disk->hard_state.last_included, last);
}

//  A trim never waits for a member that is gone, so it must not wait for one with a full
//  disk only because another one is gone.

Test (cluster_change, leader_waits_for_no_full_disk_while_a_member_is_gone)
{
    trio_broker_t *leader = trio_await_leader ();
    trio_broker_t *full = trio_await_votes (leader);
    cluster_t *cluster = leader->cluster;
    trio.paused = &trio.brokers [(full - trio.brokers + 1) % TRIO];
    trio_write (leader, 1000);
    while (cluster->trim_to < TRIO_WRITTEN / 2) {
        trio_step ();
        poll (NULL, 0, 1);
    }
    int64_t now = stint_clock_ms () + REPLICA_CONNECTED_MS;
    cr_assert_eq (cluster_trim_past_full (cluster, now), 0, "no disk is full");
    for (uint32_t index = 0; index < cluster->discovery.count; index++) {
        if (strcmp (cluster->discovery.list [index], trio_address (full)) != 0)
            continue;
        cluster->discovery.last [index].full = true;
        cluster->discovery.heard_at [index] = now;
    }
    cr_assert_eq (cluster_trim_past_full (cluster, now), cluster->trim_to);
}

//  The members are in the store. A broker may have only its own address on its list.

Test (cluster_change, lost_blocks_come_from_members_that_are_not_on_the_list)
{
    char path [128];
    trio_broker_t *leader = trio_await_leader ();
    trio_broker_t *self = trio_await_votes (leader);
    trio_write (leader, 1000);
    int64_t until = stint_clock_ms () + PATIENCE_MS;
    while (self->cluster->disk->hard_state.members.count < TRIO) {
        cr_assert_lt (stint_clock_ms (), until, "the change of the members stays");
        trio_step ();
        poll (NULL, 0, 1);
    }
    snprintf (trio.list, sizeof trio.list, "%s", trio_address (self));
    cluster_destroy (&self->cluster);
    snprintf (path, sizeof path, "%s/stint.store", self->folder);
    cr_assert_eq (unlink (path), 0);
    trio_open (self, 100);
    trio_write (leader, 2000);
    cr_assert_neq (self->cluster->disk->hard_state.cluster, 0);
}

//  Two brokers with full disks would otherwise hand the leadership back and forth.

Test (cluster_change, next_leader_knows_that_the_disk_of_the_last_one_is_full)
{
    trio_broker_t *leader = trio_await_leader (), *next = NULL;
    bool told [TRIO] = {
        false};  //  Has heard it; a standby has other needs, and says so soon
    trio_await_votes (leader);
    cluster_keep_room (leader->cluster, UINT64_C (1) << 40, 0, (journal_totals_t){0});
    int64_t until = stint_clock_ms () + PATIENCE_MS;
    while (!next || !told [next - trio.brokers]) {
        cr_assert_lt (stint_clock_ms (), until, "%s",
                      next ? "the next leader does not know it"
                           : "a leader with a full disk goes on");
        trio_step ();
        for (int index = 0; index < TRIO; index++) {
            trio_broker_t *broker = &trio.brokers [index];
            const discovery_hello_t *last = discovery_find (
                &broker->cluster->discovery, trio_address (leader), stint_clock_ms ());
            told [index] |= last && last->full;
            if (!next && broker != leader && cluster_leads (broker->cluster))
                next = broker;
        }
        poll (NULL, 0, 1);
    }
}
