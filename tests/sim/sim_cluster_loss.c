//  sim_cluster_loss: one member of a simulated cluster loses files, or is rolled back
//  SPDX-License-Identifier: MPL-2.0
//
//  C6   a member that keeps its identity after damage keeps its vote and its blocks
//
//  A rollback of a whole member can be detected only by a message of the leader
//  (storage.md, "What cannot be detected"). So it is injected into a healthy cluster, and
//  further faults follow after the first such message.

#include "tests/sim/sim_files.h"
#include "tests/sim/sim_part.h"

#define DOWN_US 6000000  //  Enough for the remaining members to attempt several elections
#define STEPS_MAX 2000   //  Longest wait for a stage of a rollback

void
sim_cluster_damage (node_t *node)
{
    sim_cluster_t *self = node->cluster;
    const hard_state_t *saved = &node->hard_state;
    const node_t *other =
        &self->nodes [(uint32_t) (node - self->nodes + 1) % self->node_count];
    const hard_state_found_t copy = {.exists = true, .intact = true, .state = *saved};
    const hard_state_found_t files [] = {
        {.exists = false},
        {.exists = true},
        {.exists = true, .intact = true, .state = node->earlier},
        {.exists = true, .intact = true, .state = other->hard_state},
    };
    const size_t count = sizeof files / sizeof files [0];
    uint64_t kind = sim_random (&self->sim->chance, 2 * count);
    if (kind >= count || !saved->cluster) {
        node->rotten |= !saved->cluster
                        || sim_files_damage (self->sim, node->address,
                                             saved->current_term + 1, node->durable);
        return;
    }
    sim_seen (self->sim, RARE_CLUSTER_STATE_LOST);
    hard_state_found_t file = files [kind];
    const char *fault = hard_state_verify (&file, &copy);
    sim_story (self->sim, node->address, 0, "has a hard state that %s",
               fault ? fault : "was replaced");
    node->rotten |= fault != NULL;
    sim_audit (self->sim,
               fault
                   || (file.state.id == saved->id
                       && file.state.voted_for == saved->voted_for
                       && file.state.current_term == saved->current_term),
               "C6", "%s has forgotten its vote", node->address);
}

static void
s_kill (node_t *node, int64_t down_us)
{
    sim_cluster_kill (node);
    node->start_at = node->cluster->now + down_us;
}

//  Runs until a counter reaches a value. Returns false if it does not, or if the leader
//  changes.

static bool
s_await (sim_cluster_t *self, const uint64_t *counter, uint64_t value)
{
    const node_t *leader = &self->nodes [self->leader];
    for (int steps = 0; steps < STEPS_MAX && leader->led && *counter < value; steps++)
        sim_cluster_step (self);
    return leader->led == self->leaders && *counter >= value
           && !replica_is_transferring (leader->replica);
}

//  Isolates as many standbys as the leader can do without. Returns one of the others, or
//  null if there is none, or a kill is pending.

static node_t *
s_isolate (sim_cluster_t *self)
{
    const members_t *members = replica_members (self->nodes [self->leader].replica);
    uint32_t spare = (members->count - 1) / 2;
    node_t *chosen = NULL;
    for (uint32_t index = 0; index < self->node_count; index++) {
        node_t *node = &self->nodes [index];
        if (node->kill_at != CORE_NEVER || !node->replica)
            return NULL;
        if (index == self->leader || node->unwanted)
            continue;
        if (spare > 0) {
            node->cut_until = CORE_NEVER;
            spare--;
        }
        else
            chosen = node;
    }
    return chosen;
}

//  Commits blocks with the help of a member, and restarts that member without them. Returns
//  true once it has heard the leader again.

static bool
s_roll_back (sim_cluster_t *self, node_t *node)
{
    static node_block_t blocks [NODE_BLOCKS];  //  The leader may replace some of them
    const node_t copy = *node;
    for (uint64_t number = copy.trimmed + 1; number <= copy.durable; number++)
        blocks [number % NODE_BLOCKS] = node->blocks [number % NODE_BLOCKS];
    uint64_t last =
        self->nodes [self->leader].offered + 1 + sim_random (&self->sim->chance, 30);
    if (!s_await (self, &self->known, last) || node->appended - copy.trimmed >= NODE_BLOCKS)
        return false;
    s_kill (node, 0);
    for (uint64_t number = copy.trimmed + 1; number <= copy.durable; number++)
        node->blocks [number % NODE_BLOCKS] = blocks [number % NODE_BLOCKS];
    node->hard_state = copy.hard_state;
    node->trimmed = copy.trimmed;
    node->compared = copy.compared;
    node->appended = node->durable = copy.durable;
    node->rolled_back = true;
    for (uint32_t index = 0; index < self->parcel_high; index++)
        self->parcels [index].at = CORE_NEVER;
    sim_seen (self->sim, RARE_CLUSTER_ROLLED_BACK);
    sim_story (self->sim, node->address, 0, "is rolled back to block %lu", node->durable);
    return s_await (self, &node->heard, node->heard + 1);
}

static void
s_healed (sim_cluster_t *self)
{
    uint64_t *chance = &self->sim->chance;
    node_t *damaged = &self->nodes [sim_random (chance, self->node_count)];
    node_t *old = s_isolate (self);
    bool crashes = old && s_roll_back (self, old) && sim_random (chance, 2);
    //  After these crashes, no running member has the last committed blocks
    for (uint32_t index = 0; index < self->node_count; index++) {
        node_t *node = &self->nodes [index];
        if (crashes && !node->cut_until)
            s_kill (node, node == old ? 0 : DOWN_US);
        node->cut_until = 0;
    }
    sim_cluster_heal (self);
    if (replica_members (self->nodes [self->leader].replica)->count < 3
        || sim_random (chance, 2))
        return;
    s_kill (damaged, 0);
    sim_cluster_damage (damaged);
    sim_cluster_heal (self);
}

const sim_cluster_part_t sim_cluster_loss_part = {.healed = s_healed};
