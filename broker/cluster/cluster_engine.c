//  cluster_engine: the store of a leader, in which a majority makes a block durable
//  SPDX-License-Identifier: MPL-2.0

#include "broker/cluster/cluster_inside.h"
#include "common/containers/stint_memory.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>

#define PIPELINE 2    //  Blocks that may wait for a majority at once
#define REPLAY_MS 20  //  Between two turns of the cluster during a replay

struct store {
    cluster_t *cluster;  //  Borrowed
    uint64_t appended;   //  Last block that the broker has appended
    uint64_t durable;    //  Last block that it knows to be durable
    uint64_t term;       //  In which it leads
};

static store_t *
s_open (const store_options_t *options, char *error, size_t error_size)
{
    cluster_t *cluster = options->cluster;
    if (!cluster_leads (cluster)) {
        snprintf (error, error_size, "another broker leads the cluster now");
        return NULL;
    }
    store_t *self = stint_make (1, sizeof *self);
    self->cluster = cluster;
    self->term = replica_term (cluster->replica);
    self->appended = self->durable = replica_last (cluster->replica);
    return self;
}

static uint64_t
s_epoch (const store_t *self)
{
    return self->term;
}

static bool
s_replaced (const store_t *self)
{
    const cluster_t *cluster = self->cluster;
    return !cluster_leads (cluster) || replica_term (cluster->replica) != self->term;
}

static int
s_replay (store_t *self, store_replay_fn *callback, void *argument, char *error,
          size_t error_size)
{
    cluster_t *cluster = self->cluster;
    int64_t turn_at = stint_clock_ms () + REPLAY_MS;
    for (uint64_t number = cluster->applied + 1; number <= self->durable; number++) {
        if (!callback (number, cluster_block (cluster, number), argument))
            return 0;
        if (stint_clock_ms () < turn_at)
            continue;
        cluster_turn (cluster);
        turn_at = stint_clock_ms () + REPLAY_MS;
        if (s_replaced (self)) {
            snprintf (error, error_size, "another broker leads the cluster now");
            return -1;
        }
    }
    return 0;
}

//  Blocks that a majority has stored are never deleted from the end of the journal.

static void
s_cut (store_t *self, uint64_t number)
{
    (void) self;
    (void) number;
    abort ();
}

static void
s_append (store_t *self, uint64_t number, stint_bytes_t block)
{
    assert (number == self->appended + 1);
    self->appended = number;
    if (s_replaced (self))
        return;
    cluster_t *cluster = self->cluster;
    cluster_set_time (cluster, journal_block_time (block.data));
    //  On a full disk a block may wait for longer than this engine is open
    if (cluster->room.full)
        cluster_disk_keep (cluster->disk, number, block);
    else
        cluster_disk_lend (cluster->disk, number, block);
    replica_submit (cluster->replica, stint_clock_ms (), number);
}

//  This broker's own disk counts for the majority as well. The writer borrows the blocks
//  until it has written them.

static uint64_t
s_durable (const store_t *const_self)
{
    store_t *self = (store_t *) (uintptr_t) const_self;
    cluster_t *cluster = self->cluster;
    if (s_replaced (self))
        return self->durable;
    uint64_t committed = replica_committed (cluster->replica);
    uint64_t stored = cluster_disk_stored (cluster->disk);
    uint64_t durable = committed < stored ? committed : stored;
    if (durable > self->durable) {
        self->durable = durable;
        cluster_disk_return (cluster->disk, durable);
    }
    return self->durable;
}

//  The next block begins when the last one is on the own disk. It is then on its way to the
//  other brokers, or they are writing it. Blocks that begin earlier are smaller, and each
//  block costs every broker a write.

static bool
s_busy (const store_t *self)
{
    const store_t *disk = self->cluster->disk->store;
    return self->appended >= self->durable + PIPELINE
           || self->appended > self->cluster->options.store.engine->durable (disk);
}

static const char *
s_failed (const store_t *self)
{
    return s_replaced (self) ? STORE_REPLACED : NULL;
}

static int
s_notify_fd (const store_t *self)
{
    return self->cluster->poll_fd;
}

static void
s_acknowledge (store_t *self)
{
    cluster_turn (self->cluster);
}

static stint_bytes_t
s_read (store_t *self, uint64_t number, size_t offset, size_t size)
{
    stint_bytes_t block = cluster_block (self->cluster, number);
    bool has = offset <= block.size && size <= block.size - offset;
    return has ? (stint_bytes_t){block.data + offset, size} : (stint_bytes_t){NULL, 0};
}

static stint_bytes_t
s_peek (store_t *self, uint64_t number, size_t offset, size_t size)
{
    return cluster_disk_peek (self->cluster->disk, number, offset, size);
}

static void
s_trim (store_t *self, uint64_t number)
{
    cluster_trim (self->cluster, number);
}

static uint64_t
s_size (const store_t *self, uint64_t *free_bytes)
{
    return self->cluster->options.store.engine->size (self->cluster->disk->store,
                                                      free_bytes);
}

static uint64_t
s_room (store_t *self, uint64_t wanted)
{
    return cluster_room (self->cluster, wanted);
}

static stint_bytes_t
s_change (store_t *self)
{
    return s_replaced (self) ? (stint_bytes_t){NULL, 0}
                             : cluster_next_change (self->cluster);
}

static int64_t
s_time (const store_t *self)
{
    return cluster_time (self->cluster);
}

static void
s_close (store_t **self_p)
{
    store_t *self = *self_p;
    if (!self)
        return;
    cluster_disk_take_back (self->cluster->disk);
    free (self);
    *self_p = NULL;
}

const store_engine_t cluster_engine = {
    .name = "cluster",
    .open = s_open,
    .epoch = s_epoch,
    .replay = s_replay,
    .cut = s_cut,
    .append = s_append,
    .durable = s_durable,
    .busy = s_busy,
    .failed = s_failed,
    .notify_fd = s_notify_fd,
    .acknowledge = s_acknowledge,
    .read = s_read,
    .peek = s_peek,
    .trim = s_trim,
    .size = s_size,
    .room = s_room,
    .change = s_change,
    .time = s_time,
    .close = s_close,
    .keeps = false,
    .whole = true,
};
