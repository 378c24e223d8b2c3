//  replica_memory: which side frees what the broker and libraft pass to each other
//  SPDX-License-Identifier: MPL-2.0

#include "broker/cluster/raft/replica_memory.h"

#include <stdlib.h>

//  Returns the configuration that the broker has allocated for an event, or null.

static struct raft_configuration *
s_configuration (struct raft_event *event)
{
    if (event->type == RAFT_START && event->start.metadata)
        return &event->start.metadata->configuration;
    if (event->type == RAFT_RECEIVE
        && event->receive.message->type == RAFT_INSTALL_SNAPSHOT)
        return &event->receive.message->install_snapshot.conf;
    if (event->type == RAFT_PERSISTED_SNAPSHOT)
        return &event->persisted_snapshot.metadata.configuration;
    if (event->type == RAFT_SNAPSHOT)
        return &event->snapshot.metadata.configuration;
    return event->type == RAFT_CONFIGURATION ? &event->configuration.conf : NULL;
}

void
replica_memory_free_event (replica_memory_t memory, struct raft_event *event)
{
    struct raft_configuration *configuration = s_configuration (event);
    if (memory == REPLICA_MEMORY_COPIES && configuration)
        raft_configuration_close (configuration);
}

void
replica_memory_free_entries (replica_memory_t memory, const struct raft_update *update)
{
    if (memory == REPLICA_MEMORY_COPIES)
        raft_free (update->entries.batch);
}

//  Passes an event to libraft, and returns whether `kept` is then a copy of the event's
//  configuration.

static replica_memory_t
s_try (struct raft *raft, struct raft_event *event, const struct raft_configuration *kept)
{
    const struct raft_server *servers = s_configuration (event)->servers;
    struct raft_update update;
    if (raft_step (raft, event, &update) != 0)
        abort ();
    replica_memory_t memory =
        kept->servers == servers ? REPLICA_MEMORY_TAKES : REPLICA_MEMORY_COPIES;
    replica_memory_free_event (memory, event);
    return memory;
}

replica_memory_t
replica_memory_start (struct raft *raft, const members_t *members)
{
    if (raft_init (raft, NULL, NULL, 1, "a") != 0)
        abort ();
    struct raft_snapshot_metadata metadata = {.index = INDEX (0), .term = 1};
    metadata.configuration = replica_raft_members (members);
    metadata.configuration_index = INDEX (0);
    struct raft_event event = {.type = RAFT_START};
    event.start.term = 1;
    event.start.metadata = &metadata;
    event.start.start_index = INDEX (1);
    return s_try (raft, &event, &raft->configuration);
}

//  Of the commits that have changed the ownership, the first concerns RAFT_START and the
//  last RAFT_CONFIGURATION. So a library in which these two agree has all or none.

replica_memory_t
replica_memory_probe (void)
{
    const members_t other = {.count = 1,
                             .list = {{.id = 2, .address = "b", .votes = true}}};
    struct raft raft = {0};
    replica_memory_t first = replica_memory_start (&raft, &other);

    raft.configuration_uncommitted_index = INDEX (1);
    struct raft_event event = {.type = RAFT_CONFIGURATION};
    event.configuration.index = INDEX (1);
    event.configuration.conf = replica_raft_members (&other);
    replica_memory_t last = s_try (&raft, &event, &raft.configuration_committed);
    raft_close (&raft, NULL);
    return first == last ? first : REPLICA_MEMORY_MIXED;
}
