//  cluster_io: the disk and the connections of a replica in a cluster
//  SPDX-License-Identifier: MPL-2.0

#include "broker/cluster/cluster_inside.h"

#include "common/os/stint_log.h"

#define MESSAGE_BYTES (1 << 20)  //  After so many bytes a message takes no further block
#define FRAMES_MAX CLUSTER_LINK_FRAMES

void
cluster_rewind (cluster_t *self)
{
    self->applied = self->trim_to = self->disk->hard_state.last_included;
}

stint_bytes_t
cluster_block (cluster_t *self, uint64_t number)
{
    stint_bytes_t block = cluster_disk_block (self->disk, number);
    if (block.data)
        return block;
    stint_log (STINT_LOG_ERROR, "store.damaged",
               stint_field_text ("store", self->options.store.directory),
               stint_field_text ("fault", self->disk->fault),
               stint_field_text ("now", "restarting to replace the blocks; the other "
                                        "brokers go on"));
    if (self->options.restart)
        self->options.restart (self->options.argument);
    stint_log_fatal (74, "cluster.stopped", stint_field_text ("why", "a block is damaged"),
                     stint_field_text ("do", "start this broker again"));
}

static void
s_save (void *argument, const hard_state_t *hard_state, bool restart)
{
    cluster_t *self = argument;
    bool lost = self->disk->lost;
    if (hard_state_precedes (self->disk->hard_state.lost, hard_state->lost))
        stint_log (
            STINT_LOG_WARNING, "store.rolled_back",
            stint_field_text ("store", self->options.store.directory),
            stint_field_text ("why", "it lacks blocks that this broker has acknowledged: "
                                     "it is an older copy, or its disk has lost writes"),
            stint_field_text ("now", "copying these blocks after an election; this broker "
                                     "votes only for members that have them"));
    cluster_disk_save (self->disk, hard_state, restart);
    if (lost && restart)
        stint_log (STINT_LOG_INFO, "cluster.renewed",
                   stint_field_text ("now", "the leader sends its blocks, and the damaged "
                                            "store was deleted"));
    if (restart) {
        //  The blocks before are gone, so the state begins anew
        core_destroy (&self->core);
        cluster_rewind (self);
    }
}

static void
s_append (void *argument, uint64_t number, stint_bytes_t block)
{
    const cluster_t *self = argument;
    cluster_disk_append (self->disk, number, block);
}

static void
s_cut (void *argument, uint64_t number)
{
    cluster_t *self = argument;
    stint_log (STINT_LOG_INFO, "cluster.cut", stint_field_number ("behind", number),
               stint_field_text ("why", "the blocks conflict with the leader's log"));
    cluster_disk_cut (self->disk, number);
}

static stint_bytes_t
s_block (void *argument, uint64_t number)
{
    cluster_t *self = argument;
    return cluster_block (self, number);
}

static uint64_t
s_send (void *argument, uint64_t member, const char *address, stint_bytes_t header,
        uint64_t first, uint64_t last)
{
    cluster_t *self = argument;
    stint_bytes_t frames [FRAMES_MAX] = {header};
    size_t count = 1;
    //  After a change of the lists, a member may run at another address than is known
    address = discovery_where (&self->discovery, member, address, stint_clock_ms ());
    if (first == 0) {
        cluster_link_send (self->link, address, false, frames, count);
        return 0;
    }
    if (cluster_link_is_congested (self->link, address))
        return first - 1;
    //  The bytes of a block are valid until the next one is read
    self->parcel.size = 0;
    uint64_t number = first;
    for (; number <= last && count < FRAMES_MAX && self->parcel.size < MESSAGE_BYTES;
         number++) {
        stint_bytes_t block = cluster_block (self, number);
        //  A large block is a message of its own, which saves a copy
        if (block.size >= MESSAGE_BYTES && number > first)
            break;
        if (block.size >= MESSAGE_BYTES) {
            frames [count++] = block;
            return cluster_link_send (self->link, address, true, frames, count) ? first
                                                                                : first - 1;
        }
        stint_write_raw (&self->parcel, block);
        frames [count++].size = block.size;
    }
    const uint8_t *data = self->parcel.data;
    for (size_t index = 1; index < count; index++) {
        frames [index].data = data;
        data += frames [index].size;
    }
    bool sent = cluster_link_send (self->link, address, true, frames, count);
    return sent ? number - 1 : first - 1;
}

//  The clock that measures the time since the leader's last word. It does not stop while
//  the machine is suspended.

static int64_t
s_clock (void)
{
    return stint_clock_now (&(stint_clock_t){.offset = 0});
}

int64_t
cluster_time (const cluster_t *self)
{
    return self->leader_time ? self->leader_time + s_clock () - self->heard_at : 0;
}

//  A message that was on its way for long has an earlier time than the ones before it.

void
cluster_set_time (cluster_t *self, int64_t time)
{
    if (time <= cluster_time (self))
        return;
    self->leader_time = time;
    self->heard_at = s_clock ();
}

static int64_t
s_time (void *argument)
{
    const cluster_t *self = argument;
    return cluster_time (self);
}

static void
s_set_time (void *argument, int64_t time)
{
    cluster_t *self = argument;
    cluster_set_time (self, time);
}

static const replica_io_t s_io = {s_save, s_append, s_cut,     s_block,
                                  s_send, s_time,   s_set_time};

const char *
cluster_make_replica (cluster_t *self)
{
    const hard_state_t *hard_state = &self->disk->hard_state;
    const char *address = self->discovery.list [self->discovery.own];
    replica_destroy (&self->replica);
    self->replica = replica_new (hard_state, address, self->options.seed, &s_io, self);
    const char *fault = NULL;
    uint64_t last = hard_state->cluster ? self->disk->last : 0;
    for (uint64_t number = hard_state->last_included + 1; number <= last && !fault;
         number++) {
        stint_bytes_t block = cluster_disk_block (self->disk, number);
        fault =
            block.data ? replica_load (self->replica, number, block) : self->disk->fault;
    }
    if (!fault)
        replica_start (self->replica, stint_clock_ms ());
    return fault;
}
