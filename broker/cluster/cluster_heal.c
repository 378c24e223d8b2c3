//  cluster_heal: how a broker of a cluster replaces damaged blocks
//  SPDX-License-Identifier: MPL-2.0
//
//  A block counts as stored by a majority because certain members have it. A member that
//  has lost one of its blocks must not vote any more: with its vote, a broker could become
//  the leader that never had the block. Raft therefore treats a member with lost state as a
//  new one (Ongaro's thesis, 3.8): the broker takes a new number, as if its disk were
//  empty. The leader then replaces the former member, which needs a majority of the others,
//  and sends all blocks.
//
//  The damaged store stays as it is until then. When too many brokers have lost blocks to
//  elect a leader, nothing was deleted. After a crash in between, the next start finds the
//  damage again.
//
//  A running broker finds damage when it reads a block for another broker, for a worker, or
//  to apply it (cluster_block). It then starts anew, as after a crash, and another broker
//  leads.

#include "broker/cluster/cluster_inside.h"

#include "common/os/stint_log.h"

#define PATIENCE_MS 30000  //  A leader usually sends blocks within this time

const char *
cluster_begin (cluster_t *self)
{
    bool lost = self->disk->lost;
    const char *fault = lost ? self->disk->fault : cluster_make_replica (self);
    bool member = lost || self->disk->hard_state.cluster;
    //  The list may have only the own address, although there are other members
    bool shared = lost ? self->disk->shared : replica_members (self->replica)->count > 1;
    bool alone = self->discovery.count == 1 && !shared;
    if (!fault || !member || alone)
        return fault;
    stint_log (STINT_LOG_ERROR, "store.damaged",
               stint_field_text ("store", self->options.store.directory),
               stint_field_text ("fault", fault),
               stint_field_text ("now", "this broker gets all blocks from the others, and "
                                        "deletes its own once the leader sends them"));
    if (!lost)
        cluster_disk_give_up (self->disk);
    cluster_rewind (self);
    return cluster_make_replica (self);
}

void
cluster_await_blocks (cluster_t *self, int64_t now)
{
    if (self->patient_until == 0)
        self->patient_until = now + PATIENCE_MS;
    if (now < self->patient_until)
        return;
    self->patient_until = INT64_MAX;
    stint_log (STINT_LOG_ERROR, "cluster.no_blocks",
               stint_field_text ("why", "no leader has sent blocks yet, which needs more "
                                        "than half of the brokers with undamaged stores"),
               stint_field_text ("do", "start the others; if too many stores are damaged, "
                                       "go on with the best one alone, with "
                                       "--leave-cluster"));
}
