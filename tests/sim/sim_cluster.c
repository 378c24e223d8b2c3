//  sim_cluster: runs a simulated cluster of brokers, and checks its promises
//  SPDX-License-Identifier: MPL-2.0
//
//  S1   a committed block is never lost or replaced
//  S2   a committed block is the same on all brokers
//  S14  a restarted broker accepts the blocks on its disk
//  C1   a term has at most one leader
//  C2   a replica does not fail, understands all messages, and uses its disk correctly
//  C3   a broker that was removed is no member again
//  C4   a broker gets no record that its version cannot read
//  C5   the time of the core goes on from leader to leader
//  L1   within a minute after the last fault a leader has committed all its blocks, and all
//       brokers but the removed ones vote and have these blocks

#include "tests/sim/sim_part.h"

#include "broker/core/core.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SECOND ((int64_t) 1000000)
#define EVENTS 3000              //  Events of a simulation before the faults end
#define HEALED_US (60 * SECOND)  //  Longest time from the last fault to a healthy cluster
#define LATE_MS 9000  //  Longest time that a message may be on its way, with a suspension
#define NEAR 20       //  Last blocks that a healthy broker may not know as committed yet

//  ---------------------------------------------------------------------------------
//  Brokers start

static void
s_make_disk (sim_cluster_t *self, node_t *node)
{
    hard_state_renew (&node->hard_state, ++self->ids);
    node->earlier = node->hard_state;
    node->appended = node->durable = node->trimmed = 0;
    node->rotten = false;
}

static void
s_start (sim_cluster_t *self, node_t *node)
{
    node->start_at = CORE_NEVER;
    //  Sometimes the broker was upgraded
    if (node->records < RECORD_NEWEST + 3 && sim_random (&self->sim->chance, 4) == 0) {
        node->records++;
        sim_seen (self->sim, RARE_CLUSTER_UPGRADED);
    }
    if (node->rotten) {
        sim_story (self->sim, node->address, 0, "has a damaged store, and begins anew");
        s_make_disk (self, node);
    }
    uint64_t seed = sim_random (&self->sim->chance, 0);
    node->replica =
        replica_new (&node->hard_state, node->address, seed, &sim_cluster_world, node);
    for (uint64_t number = node->trimmed + 1; number <= node->durable; number++) {
        const node_block_t *block = sim_cluster_block (node, number);
        const char *fault =
            replica_load (node->replica, number, (stint_bytes_t){block->data, block->size});
        sim_audit (self->sim, !fault, "S14", "block %lu is refused: %s", number, fault);
    }
    sim_story (self->sim, node->address, 0, "starts with blocks %lu to %lu",
               node->trimmed + 1, node->durable);
    replica_start (node->replica, sim_cluster_clock (node));
}

static void
s_kill (sim_cluster_t *self, node_t *node)
{
    if (!node->replica)
        return;
    sim_cluster_kill (node);
    self->sim->counts.crashes++;
    sim_story (self->sim, node->address, 0, "is killed, with blocks up to %lu",
               node->durable);
    int64_t down = sim_random (&self->sim->chance, 4) ? 3 * SECOND : SECOND / 50;
    node->start_at = self->now + SECOND / 1000
                     + (int64_t) sim_random (&self->sim->chance, (uint64_t) down);
}

//  ---------------------------------------------------------------------------------
//  Promises

static uint64_t
s_sum (const node_t *node, uint64_t number)
{
    const node_block_t *block = sim_cluster_block (node, number);
    uint64_t sum = block->size;
    for (uint32_t at = 0; at < block->size; at++)
        sum = stint_index_mix (sum ^ block->data [at]);
    return sum;
}

//  Checks that all brokers of the cluster have committed the same journal block under a
//  block number.

static void
s_compare (sim_cluster_t *self, const node_t *node, uint64_t number)
{
    const node_block_t *block = sim_cluster_block (node, number);
    bool blank = block->size == JOURNAL_HEADER || block->data [JOURNAL_HEADER] > 127;
    sim_promise (self->sim, blank || block->data [JOURNAL_HEADER] <= node->records, "C4",
                 "%s gets a record of kind %d, and knows %lu", node->address,
                 block->data [JOURNAL_HEADER], node->records);
    uint64_t *known = &self->sums [number & (NODE_BLOCKS - 1)];
    uint64_t sum = s_sum (node, number);
    if (number > self->known) {
        *known = sum;
        self->known = number;
        self->sim->counts.accepted++;
    }
    sim_promise (self->sim, self->known - number >= NODE_BLOCKS || *known == sum, "S2",
                 "%s has another block %lu than was committed", node->address, number);
}

static void
s_judge_leader (sim_cluster_t *self, node_t *node)
{
    uint64_t term = replica_term (node->replica);
    uint32_t index = (uint32_t) (node - self->nodes);
    sim_audit (self->sim,
               term > self->leaders || self->leader == index || term < self->leaders, "C1",
               "%s and %s both lead in term %lu", node->address,
               self->nodes [self->leader].address, term);
    if (term > self->leaders) {
        self->leaders = term;
        self->leader = index;
        sim_seen (self->sim, RARE_CLUSTER_ELECTED);
    }
    if (replica_role (node->replica) != REPLICA_LEADER || node->led == term)
        return;
    node->led = term;
    node->offered = replica_last (node->replica);
    //  A broker that has heard of no leader since its start asks the clocks of its machine
    //  (PROTOCOL.md, "Restart of the broker")
    sim_promise (self->sim, !node->timed || (node->late >= 0 && node->late < LATE_MS), "C5",
                 "%s leads with a time that is %ld ms late", node->address, node->late);
    node->timed = true;
    self->sim->counts.recoveries++;
    sim_story (self->sim, node->address, 0, "leads in term %lu, from block %lu on", term,
               node->offered + 1);
    //  A former leader that was suspended may still consider itself the leader, but no
    //  majority stores its blocks (cluster.md, "Clusters")
    if (term < self->leaders)
        return;
    sim_promise (self->sim, node->offered >= self->known, "S1",
                 "%s leads with %lu blocks, and %lu are committed", node->address,
                 node->offered, self->known);
    for (uint64_t number = node->trimmed + 1; number <= self->known; number++)
        s_compare (self, node, number);
}

static void
s_look (sim_cluster_t *self, node_t *node)
{
    if (!node->replica)
        return;
    const char *fault = replica_failed (node->replica);
    sim_audit (self->sim, !fault, "C2", "%s cannot go on: %s", node->address, fault);
    uint64_t committed = replica_committed (node->replica);
    while (node->compared < committed)
        s_compare (self, node, ++node->compared);
    if (replica_role (node->replica) == REPLICA_FOLLOWER)
        node->led = 0;
    else
        s_judge_leader (self, node);
}

//  ---------------------------------------------------------------------------------
//  Actions of brokers

//  Writes a block into the memory of the disk: one with a change of the members, or, if
//  `change` is null, one with a record of this kind and some numbers.

static void
s_write_block (node_t *node, uint64_t number, uint64_t epoch, uint64_t kind,
               const members_t *change)
{
    sim_cluster_t *self = node->cluster;
    node_block_t *block = sim_cluster_block (node, number);
    stint_writer_t out = {NULL, 0, 0};
    if (change)
        replica_write_change (change, &out);
    else {
        stint_write_number (&out, kind);
        uint64_t size = 2 + sim_random (&self->sim->chance, 60);
        for (uint64_t at = 0; at < size; at++)
            stint_write_number (&out, sim_random (&self->sim->chance, 32));
    }
    assert (out.data && JOURNAL_HEADER + out.size <= BLOCK_ROOM);
    memcpy (block->data + JOURNAL_HEADER, out.data, out.size);
    block->size = (uint32_t) (JOURNAL_HEADER + out.size);
    stint_writer_clear (&out);
    journal_header_t header = {.number = number, .epoch = epoch, .time = self->now};
    journal_stamp (block->data, block->size, &header, true);
}

void
sim_cluster_offer (node_t *node, const members_t *change)
{
    uint64_t number = node->offered + 1;
    if (number - node->trimmed >= NODE_BLOCKS - 64)
        return;
    //  The newest kind of record that the leader may write
    const char *oldest;
    uint64_t newest = members_records (replica_members (node->replica), &oldest);
    s_write_block (node, number, node->led, newest < node->records ? newest : node->records,
                   change);
    node->offered = number;
    replica_submit (node->replica, sim_cluster_clock (node), number);
}

static void
s_trim (node_t *node)
{
    uint64_t committed = replica_committed (node->replica);
    uint64_t keep = 1 + sim_random (&node->cluster->sim->chance, 200);
    uint64_t must = committed > NODE_BLOCKS / 2 ? committed - NODE_BLOCKS / 2 : 0;
    if (committed > node->trimmed + keep)
        node->trimmed =
            replica_trim (node->replica, sim_cluster_clock (node), committed - keep, must);
    sim_audit (node->cluster->sim, node->trimmed <= node->durable, "C2",
               "%s trims blocks up to %lu, and has stored %lu", node->address,
               node->trimmed, node->durable);
}

static void
s_act (sim_cluster_t *self)
{
    uint64_t *chance = &self->sim->chance;
    self->act_at = self->now + 1 + (int64_t) sim_around (chance, 4000);
    node_t *node = &self->nodes [sim_random (chance, self->node_count)];
    if (!node->replica || node->still_until > self->now)
        return;
    uint64_t what = sim_random (chance, 100);
    if (what < 2)
        s_trim (node);
    else if (what < 4)
        replica_defer_candidacy (node->replica, sim_random (chance, 2));
    if (!node->led)
        return;
    if (what < 10)
        sim_cluster_change (node);
    else if (what == 10 && !self->calm) {
        const members_t *members = replica_members (node->replica);
        uint64_t to = members->list [sim_random (chance, members->count)].id;
        if (replica_transfer_leadership (node->replica, sim_cluster_clock (node), to))
            sim_seen (self->sim, RARE_CLUSTER_HANDED);
    }
    else {
        for (uint64_t count = 1 + sim_random (chance, 4); count > 0 && node->led; count--)
            sim_cluster_offer (node, NULL);
    }
}

//  ---------------------------------------------------------------------------------
//  Faults

//  Returns true if the loss of one disk would lose no data: at least three brokers vote,
//  and all of them have every committed block (cluster.md, "Disk failures").

static bool
s_is_whole (const sim_cluster_t *self)
{
    const node_t *leader = &self->nodes [self->leader];
    //  While a change of the members is not committed, a voter may be one for the leader
    //  only
    if (!leader->replica || !leader->led || !replica_may_change (leader->replica))
        return false;
    const members_t *members = replica_members (leader->replica);
    uint32_t whole = 0;
    for (uint32_t index = 0; index < self->node_count; index++) {
        const node_t *node = &self->nodes [index];
        const member_t *member = members_find (members, node->hard_state.id);
        whole += member && member->votes && !node->rotten && node->durable >= self->known;
    }
    return whole == members_voters (members) && whole > 2;
}

static void
s_fault (sim_cluster_t *self)
{
    uint64_t *chance = &self->sim->chance;
    self->fault_at = self->now + 1 + (int64_t) sim_random (chance, 4 * SECOND);
    node_t *node = &self->nodes [sim_random (chance, self->node_count)];
    int64_t span = 1 + (int64_t) sim_random (chance, 8 * SECOND);
    uint64_t how = sim_random (chance, 16);
    if (how < 6)
        s_kill (self, node);
    else if (how < 9) {
        node->still_until = self->now + span;
        if (node->led)
            sim_seen (self->sim, RARE_CLUSTER_STOOD);
        sim_story (self->sim, node->address, 0, "stands still for %ld ms", span / 1000);
    }
    else if (how < 13) {
        node->cut_until = self->now + span;
        sim_story (self->sim, node->address, 0, "is cut off for %ld ms", span / 1000);
    }
    else if (how < 15 && s_is_whole (self)) {
        s_kill (self, node);
        sim_cluster_damage (node);
    }
    else if (how == 15) {
        sim_seen (self->sim, RARE_CLUSTER_ALL_DOWN);
        for (uint32_t index = 0; index < self->node_count; index++)
            s_kill (self, &self->nodes [index]);
    }
}

//  ---------------------------------------------------------------------------------
//  Time

static void
s_arrive (sim_cluster_t *self, parcel_t *parcel)
{
    node_t *node = &self->nodes [parcel->to];
    const node_t *from = &self->nodes [parcel->from];
    if (node->replica && node->still_until > self->now) {
        parcel->at = node->still_until;
        return;
    }
    parcel->at = CORE_NEVER;
    if (!node->replica || node->cut_until > self->now || from->cut_until > self->now
        || node->deaf >> parcel->from & 1)
        return;
    node->heard += parcel->from == self->leader;
    stint_bytes_t blocks [PARCEL_BLOCKS];
    for (uint32_t index = 0; index < parcel->count; index++)
        blocks [index] =
            (stint_bytes_t){parcel->blocks [index].data, parcel->blocks [index].size};
    replica_taken_t taken = replica_receive (node->replica, sim_cluster_clock (node),
                                             (stint_bytes_t){parcel->header, parcel->size},
                                             blocks, parcel->count);
    sim_audit (self->sim, taken != REPLICA_MALFORMED, "C2",
               "%s did not understand a message", node->address);
    s_look (self, node);
}

//  Returns the time of the next event at a node.

static int64_t
s_next (const node_t *node)
{
    if (!node->replica)
        return node->start_at;
    int64_t at = (replica_deadline (node->replica) - node->offset) * 1000;
    if (node->disk_at < at && !node->full)
        at = node->disk_at;
    if (node->kill_at < at)
        at = node->kill_at;
    return at < node->still_until ? node->still_until : at;
}

static void
s_turn (sim_cluster_t *self, node_t *node)
{
    if (!node->replica)
        s_start (self, node);
    else if (node->kill_at <= self->now)
        s_kill (self, node);
    else if (node->disk_at <= self->now && !node->full)
        sim_cluster_write_ends (node);
    else
        replica_tick (node->replica, sim_cluster_clock (node));
    s_look (self, node);
}

void
sim_cluster_step (sim_cluster_t *self)
{
    int64_t at = self->act_at;
    if (!self->calm && self->fault_at < at)
        at = self->fault_at;
    node_t *node = NULL;
    parcel_t *parcel = NULL;
    for (uint32_t index = 0; index < self->node_count; index++) {
        int64_t next = s_next (&self->nodes [index]);
        if (next < at) {
            at = next;
            node = &self->nodes [index];
        }
    }
    for (uint32_t index = 0; index < self->parcel_high; index++) {
        if (self->parcels [index].at < at) {
            at = self->parcels [index].at;
            parcel = &self->parcels [index];
        }
    }
    while (self->parcel_high && self->parcels [self->parcel_high - 1].at == CORE_NEVER)
        self->parcel_high--;
    self->now = self->sim->now = at > self->now ? at : self->now;
    self->sim->counts.events++;
    self->sim->world_events++;
    if (parcel)
        s_arrive (self, parcel);
    else if (node)
        s_turn (self, node);
    else if (at == self->act_at)
        s_act (self);
    else
        s_fault (self);
    sim_cluster_parts_look (self);
}

//  ---------------------------------------------------------------------------------
//  A simulation

//  Founds a cluster with a store that a single broker has used, or that was restored from a
//  backup. Its blocks are of several epochs, the first ones were trimmed, and older brokers
//  may be unable to read them. As in cluster_bootstrap, the members follow these blocks.

static void
s_found_with_blocks (node_t *node, uint64_t cluster)
{
    uint64_t *chance = &node->cluster->sim->chance;
    uint64_t epoch = 1 + sim_random (chance, 70000);
    uint64_t records = sim_random (chance, 2) ? node->records : 0;
    uint64_t base = sim_random (chance, 2) ? sim_random (chance, 300) : 0;
    uint64_t last = base + 1 + sim_random (chance, 200);
    replica_bootstrap (&node->hard_state, cluster, node->address, base, epoch, records);
    for (uint64_t number = base + 1; number <= last; number++) {
        s_write_block (node, number, epoch, records ? records : RECORD_FIRST, NULL);
        epoch += sim_random (chance, 30) == 0;
    }
    node->hard_state.current_term = epoch;
    s_write_block (node, ++last, epoch, 0, &node->hard_state.members);
    node->trimmed = node->compared = base;
    node->appended = node->durable = last;
    sim_seen (node->cluster->sim, RARE_CLUSTER_RESTORED);
}

static void
s_begin (sim_cluster_t *self, sim_t *sim, uint64_t seed)
{
    node_block_t *blocks [NODES];
    for (uint32_t index = 0; index < NODES; index++) {
        blocks [index] = self->nodes [index].blocks;
        replica_destroy (&self->nodes [index].replica);
    }
    memset (self, 0, sizeof *self);
    self->sim = sim;
    sim->chance = stint_index_mix (seed);
    self->node_count = sim_random (&sim->chance, 3) ? 3 : 5;
    self->latency_us = 100u << sim_random (&sim->chance, 8);
    self->commit_us = 200u << sim_random (&sim->chance, 7);
    self->losses = sim_random (&sim->chance, 3) ? 0 : 30;
    self->fault_at = SECOND;
    for (uint32_t index = 0; index < self->node_count; index++) {
        node_t *node = &self->nodes [index];
        node->cluster = self;
        node->blocks =
            blocks [index] ? blocks [index] : calloc (NODE_BLOCKS, sizeof (node_block_t));
        assert (node->blocks);
        snprintf (node->address, sizeof node->address, "tcp://%c", (char) ('a' + index));
        node->offset = (int64_t) sim_random (&sim->chance, 1000000);
        node->disk_at = node->kill_at = CORE_NEVER;
        node->records = RECORD_NEWEST + sim_random (&sim->chance, 3);
        s_make_disk (self, node);
    }
    if (sim_random (&sim->chance, 3) == 0)
        s_found_with_blocks (&self->nodes [0], seed | 1);
    else
        replica_bootstrap (&self->nodes [0].hard_state, seed | 1, self->nodes [0].address,
                           0, 1, 0);
    sim_cluster_parts_begin (self);
}

//  Returns the reason why a cluster does not work normally yet, or null if it does.

static const char *
s_missing (const sim_cluster_t *self)
{
    const node_t *leader = &self->nodes [self->leader];
    if (!leader->replica || !leader->led)
        return "there is no leader";
    if (replica_committed (leader->replica) < leader->offered)
        return "the leader's blocks are not committed";
    const members_t *members = replica_members (leader->replica);
    uint32_t count = 0;
    for (uint32_t index = 0; index < self->node_count; index++) {
        const node_t *node = &self->nodes [index];
        const member_t *member = members_find (members, node->hard_state.id);
        if (node->unwanted)
            continue;
        count++;
        if (!member || !member->votes)
            return "a broker has no vote";
        if (!node->timed)
            return "a broker does not know the time of its leader";
        if (node->durable < leader->offered || node->compared + NEAR < leader->offered)
            return "a broker lacks blocks";
    }
    return members->count == count ? NULL : "a broker that is gone is a member";
}

void
sim_cluster_heal (sim_cluster_t *self)
{
    int64_t until = self->now + HEALED_US;
    const char *missing;
    while ((missing = s_missing (self)) != NULL) {
        sim_promise (self->sim, self->now < until, "L1", "after %ld s %s",
                     HEALED_US / SECOND, missing);
        sim_cluster_step (self);
    }
}

void
sim_cluster_live (sim_t *sim, uint64_t seed)
{
    static sim_cluster_t *self;
    if (!self)
        self = calloc (1, sizeof *self);
    assert (self);
    s_begin (self, sim, seed);
    while (sim->world_events < EVENTS
           && (!sim->events_max || sim->world_events < sim->events_max))
        sim_cluster_step (self);
    self->calm = true;
    for (uint32_t index = 0; index < self->node_count; index++)
        self->nodes [index].still_until = self->nodes [index].cut_until = 0;
    //  A broker that is too old to join is upgraded in the end
    for (uint32_t index = 0; index < self->node_count; index++)
        self->nodes [index].records = RECORD_NEWEST + 3;
    sim_cluster_heal (self);
    sim_cluster_parts_healed (self);
    sim->hash = stint_index_mix (self->known ^ (uint64_t) self->now);
}
