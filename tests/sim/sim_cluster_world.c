//  sim_cluster_world: the disk and the network of a simulated replica
//  SPDX-License-Identifier: MPL-2.0

#include "tests/sim/sim_cluster.h"

#include <string.h>

//  ---------------------------------------------------------------------------------
//  The disk, which performs one write at a time, of all blocks appended before

static void
s_begin_write (node_t *node)
{
    node->committing = 0;
    node->disk_at = CORE_NEVER;
    if (node->appended == node->durable)
        return;
    sim_cluster_t *cluster = node->cluster;
    node->committing = node->appended;
    node->disk_at =
        cluster->now + 1 + (int64_t) sim_around (&cluster->sim->chance, cluster->commit_us);
}

void
sim_cluster_write_ends (node_t *node)
{
    node->durable = node->committing;
    s_begin_write (node);
    replica_stored (node->replica, sim_cluster_clock (node), node->durable);
}

void
sim_cluster_kill (node_t *node)
{
    replica_destroy (&node->replica);
    uint64_t count = node->appended - node->durable;
    node->durable += sim_random (&node->cluster->sim->chance, count + 1);
    node->appended = node->durable;
    node->committing = 0;
    node->led = 0;
    node->timed = false;
    node->late = 0;
    node->disk_at = node->kill_at = CORE_NEVER;
}

static void
s_save (void *argument, const hard_state_t *hard_state, bool restart)
{
    node_t *node = argument;
    uint64_t *chance = &node->cluster->sim->chance;
    //  Sometimes kill a broker soon after its vote: it must not vote again in the term
    if (hard_state->voted_for && hard_state->voted_for != node->hard_state.voted_for
        && !node->cluster->calm && sim_random (chance, 4) == 0)
        node->kill_at = node->cluster->now + (int64_t) sim_random (chance, 20000);
    //  A member that was rolled back catches up (cluster.md, "Disk failures")
    sim_audit (node->cluster->sim, node->rolled_back || !hard_state->lost.index, "C6",
               "%s lacks a block that it has acknowledged", node->address);
    if (hard_state->current_term != node->hard_state.current_term)
        node->earlier = node->hard_state;
    node->hard_state = *hard_state;
    if (!restart)
        return;
    sim_seen (node->cluster->sim, RARE_CLUSTER_INSTALLED);
    node->appended = node->durable = node->trimmed = hard_state->last_included;
    if (node->compared < hard_state->last_included)
        node->compared = hard_state->last_included;
    s_begin_write (node);
}

static void
s_append (void *argument, uint64_t number, stint_bytes_t block)
{
    node_t *node = argument;
    sim_t *sim = node->cluster->sim;
    sim_audit (sim, number == node->appended + 1, "C2", "block %lu is written behind %lu",
               number, node->appended);
    sim_audit (sim, number - node->trimmed < NODE_BLOCKS, "C2", "too many blocks are kept");
    node_block_t *kept = sim_cluster_block (node, number);
    memmove (kept->data, block.data, block.size);
    kept->size = (uint32_t) block.size;
    node->appended = number;
    if (!node->committing)
        s_begin_write (node);
}

static void
s_cut (void *argument, uint64_t number)
{
    node_t *node = argument;
    sim_t *sim = node->cluster->sim;
    sim_promise (sim, number >= node->compared, "S1",
                 "%s cuts its blocks from %lu on, and %lu are committed", node->address,
                 number + 1, node->compared);
    sim_seen (sim, RARE_CLUSTER_CUT);
    node->appended = number;
    if (node->durable > number)
        node->durable = number;
    s_begin_write (node);
}

static stint_bytes_t
s_block (void *argument, uint64_t number)
{
    node_t *node = argument;
    uint64_t last =
        node->led && node->offered > node->appended ? node->offered : node->appended;
    sim_audit (node->cluster->sim, number > node->trimmed && number <= last, "C2",
               "%s wants to read block %lu of %lu to %lu", node->address, number,
               node->trimmed + 1, last);
    const node_block_t *block = sim_cluster_block (node, number);
    return (stint_bytes_t){block->data, block->size};
}

//  ---------------------------------------------------------------------------------
//  The network

static parcel_t *
s_parcel (sim_cluster_t *self)
{
    uint32_t at = 0;
    while (at < self->parcel_high && self->parcels [at].at != CORE_NEVER)
        at++;
    if (at == PARCELS)
        return NULL;
    if (at == self->parcel_high)
        self->parcel_high++;
    return &self->parcels [at];
}

static void
s_post (node_t *node, uint32_t to, stint_bytes_t header, uint64_t first, uint32_t count)
{
    sim_cluster_t *self = node->cluster;
    parcel_t *parcel = s_parcel (self);
    if (!parcel)
        return;
    assert (header.size <= sizeof parcel->header);
    parcel->at =
        self->now + 1 + (int64_t) sim_around (&self->sim->chance, self->latency_us);
    parcel->from = (uint32_t) (node - self->nodes);
    parcel->to = to;
    parcel->size = (uint32_t) header.size;
    memcpy (parcel->header, header.data, header.size);
    parcel->count = count;
    for (uint32_t index = 0; index < count; index++) {
        stint_bytes_t block = s_block (node, first + index);
        memcpy (parcel->blocks [index].data, block.data, block.size);
        parcel->blocks [index].size = (uint32_t) block.size;
    }
}

static uint64_t
s_send (void *argument, uint64_t member, const char *address, stint_bytes_t header,
        uint64_t first, uint64_t last)
{
    (void) member;
    node_t *node = argument;
    sim_cluster_t *self = node->cluster;
    uint64_t *chance = &self->sim->chance;
    uint32_t count = 0;
    if (first) {
        uint64_t most = 1 + sim_random (chance, PARCEL_BLOCKS);
        count = (uint32_t) (last - first + 1 < most ? last - first + 1 : most);
    }
    uint32_t copies = sim_random (chance, 1000) < self->losses && !self->calm ? 0 : 1;
    copies += sim_random (chance, 200) == 0;
    for (uint32_t to = 0; to < self->node_count; to++) {
        if (strcmp (self->nodes [to].address, address) != 0)
            continue;
        for (uint32_t copy = 0; copy < copies; copy++)
            s_post (node, to, header, first, count);
    }
    return first ? first + count - 1 : 0;
}

//  ---------------------------------------------------------------------------------
//  The time of the leader's core, which is the simulated time plus one millisecond

static int64_t
s_time (void *argument)
{
    const node_t *node = argument;
    return node->timed ? node->cluster->now / 1000 + 1 - node->late : 0;
}

static void
s_set_time (void *argument, int64_t time)
{
    node_t *node = argument;
    int64_t late = node->cluster->now / 1000 + 1 - time;
    node->late = node->timed && node->late < late ? node->late : late;
    node->timed = true;
}

const replica_io_t sim_cluster_world = {s_save, s_append, s_cut,     s_block,
                                        s_send, s_time,   s_set_time};
