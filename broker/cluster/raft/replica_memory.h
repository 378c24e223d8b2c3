//  replica_memory: which side frees what the broker and libraft pass to each other
//  SPDX-License-Identifier: MPL-2.0
//
//  The releases 0.22.0 and 0.22.1 take over the configuration in an event, and return the
//  caller's own entries in an update. The main branch, up to commit 2d8dfe8d, still calls
//  itself 0.22.1, but copies both, so that the caller must free them. The shared library
//  can be replaced after the build, so the broker tries it when it starts.

#ifndef BROKER_REPLICA_MEMORY_H
#define BROKER_REPLICA_MEMORY_H

#include "broker/cluster/raft/replica_raft.h"

typedef enum {
    REPLICA_MEMORY_TAKES,   //  As in the releases
    REPLICA_MEMORY_COPIES,  //  As in the main branch
    REPLICA_MEMORY_MIXED    //  Between the two; the broker cannot use such a library
} replica_memory_t;

//  Starts an instance for a check of the library, as member 1 with an empty log in term 1.
//  Returns how the library has treated the members.
replica_memory_t replica_memory_start (struct raft *raft, const members_t *members);

//  Returns how the loaded libraft behaves.
replica_memory_t replica_memory_probe (void);

//  Frees the configuration in an event after raft_step, unless libraft has taken it over.
void replica_memory_free_event (replica_memory_t memory, struct raft_event *event);

//  Frees the list of entries in an update, if libraft has allocated it.
void replica_memory_free_entries (replica_memory_t memory,
                                  const struct raft_update *update);

#endif
