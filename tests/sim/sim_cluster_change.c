//  sim_cluster_change: the members of a simulated cluster change, also by order
//  SPDX-License-Identifier: MPL-2.0

#include "tests/sim/sim_cluster.h"

//  An operator changes his mind about a broker. At least one broker stays.

static void
s_change_mind (sim_cluster_t *self)
{
    uint64_t *chance = &self->sim->chance;
    node_t *node = &self->nodes [sim_random (chance, self->node_count)];
    uint32_t wanted = 0;
    for (uint32_t index = 0; index < self->node_count; index++)
        wanted += !self->nodes [index].unwanted;
    if (self->calm || sim_random (chance, 8) != 0 || (!node->unwanted && wanted == 1))
        return;
    node->unwanted = !node->unwanted;
    sim_story (self->sim, node->address, 0, "is %s by the operator",
               node->unwanted ? "not wanted" : "wanted again");
}

static uint32_t
s_running (const sim_cluster_t *self, const members_t *members)
{
    uint32_t running = 0;
    for (uint32_t index = 0; index < self->node_count; index++) {
        const member_t *member = members_find (members, self->nodes [index].hard_state.id);
        if (member && self->nodes [index].replica)
            running |= 1u << (member - members->list);
    }
    return running;
}

//  Removes a broker that the operator does not want. A leader lets another broker lead
//  first.

static bool
s_remove (node_t *leader, node_t *node, members_t *members)
{
    sim_cluster_t *self = leader->cluster;
    const member_t *member = members_at (members, node->address);
    if (!member && !members_expects (members, node->address))
        return false;
    if (node == leader) {
        uint64_t successor = sim_random (&self->sim->chance, members->count);
        replica_transfer_leadership (node->replica, sim_cluster_clock (node),
                                     members->list [successor].id);
        return false;
    }
    if (member && !members_can_spare (members, member->id, s_running (self, members)))
        return false;
    if (member)
        node->leaving = member->id;
    members_dismiss (members, node->address);
    sim_seen (self->sim, RARE_CLUSTER_REMOVED);
    return true;
}

//  Adds a broker that the operator wants again. It needs an empty disk.

static bool
s_add (node_t *leader, node_t *node, members_t *members)
{
    sim_cluster_t *self = leader->cluster;
    if (members_at (members, node->address) || members_expects (members, node->address))
        return false;
    if (members_dismissed (members, node->hard_state.id)) {
        node->rotten = true;
        if (node->replica)
            node->kill_at = self->now;
        return false;
    }
    if (!node->replica || members_outdate (members, node->records))
        return false;
    sim_seen (self->sim, RARE_CLUSTER_ADDED);
    return members_join (members, node->hard_state.id, node->address, node->records);
}

//  Checks that a removed store is no member again. Only the latest leader knows all
//  changes, and it makes one after those before it are committed.

static void
s_judge (const node_t *leader, node_t *node, const members_t *members)
{
    sim_cluster_t *self = leader->cluster;
    if (leader->led != self->leaders)
        return;
    if (node->leaving && !members_find (members, node->leaving))
        node->removed = node->leaving;
    sim_promise (self->sim, !node->removed || !members_find (members, node->removed), "C3",
                 "%s was removed, and is a member again", node->address);
}

//  Carries out what the operator wants. Returns false when there is nothing to change.

static bool
s_obey (node_t *leader, members_t *members)
{
    sim_cluster_t *self = leader->cluster;
    s_change_mind (self);
    for (uint32_t index = 0; index < self->node_count; index++) {
        node_t *node = &self->nodes [index];
        s_judge (leader, node, members);
        if (node->unwanted ? s_remove (leader, node, members)
                           : s_add (leader, node, members))
            return true;
    }
    return false;
}

//  Lists the brokers that run, and expects all of them in a new cluster.

static size_t
s_discovery (const node_t *leader, members_t *members, members_running_t running [NODES])
{
    const sim_cluster_t *self = leader->cluster;
    const char *list [NODES];
    size_t count = 0;
    for (uint32_t index = 0; index < self->node_count; index++) {
        const node_t *node = &self->nodes [index];
        list [index] = node->address;
        if (node->replica)
            running [count++] = (members_running_t){
                node->hard_state.id, node->address,
                replica_is_current (leader->replica, node->hard_state.id), node->records};
    }
    members_bootstrap (members, list, self->node_count);
    return count;
}

void
sim_cluster_change (node_t *leader)
{
    sim_cluster_t *self = leader->cluster;
    members_running_t running [NODES];
    if (!replica_may_change (leader->replica))
        return;
    members_t members = *replica_members (leader->replica);
    uint32_t before = members.count;
    size_t count = s_discovery (leader, &members, running);
    if (!s_obey (leader, &members) && !members_next (&members, running, count))
        return;
    if (members.count != before)
        sim_seen (self->sim,
                  members.count > before ? RARE_CLUSTER_GREW : RARE_CLUSTER_REPLACED);
    sim_story (self->sim, leader->address, 0, "changes the members: %u, %u of them vote",
               members.count, members_voters (&members));
    sim_cluster_offer (leader, &members);
    if (self->calm || sim_random (&self->sim->chance, 4) != 0)
        return;
    //  Isolate a broker and kill the leader, so that only some brokers get the change
    self->nodes [sim_random (&self->sim->chance, self->node_count)].cut_until =
        self->now + 4 * 1000000;
    leader->kill_at = self->now + (int64_t) sim_random (&self->sim->chance, 100000);
}
