//  replica_raft: blocks, members and messages as libraft has them
//  SPDX-License-Identifier: MPL-2.0
//
//  Raft numbers the entries of its log from 1. In this program an entry of Raft's log is a
//  block, and block n has the place n + 2: place 2 stands for the foundation of the
//  cluster. Because place 1 is missing, libraft assumes that the log was trimmed, and sends
//  the foundation to a new member first.

#ifndef BROKER_REPLICA_RAFT_H
#define BROKER_REPLICA_RAFT_H

#include "broker/cluster/raft/replica_message.h"

#include <raft.h>

//  libraft has no functions to cast a vote or to forget a leader, so replica.c writes
//  fields of struct raft. Check these fields, and replica_memory.h, before another version
//  is allowed here.
#if RAFT_VERSION_NUMBER < 2200 || RAFT_VERSION_NUMBER > 2201
#error "clusters need libraft 0.22.0 or 0.22.1; make RAFT=no builds a single broker"
#endif

#define INDEX(number) ((number) + 2)  //  In Raft's log, of a block
#define NUMBER(place) ((place) -2)    //  Of the block at a place

//  Converts members to the format of libraft. replica_memory.h says which side frees them.
struct raft_configuration replica_raft_members (const members_t *members);

//  Returns the entry of libraft's log for a block. `change` is null for a block that does
//  not change the members. `batch` is the allocated memory that libraft frees, or returns,
//  together with the entry.
struct raft_entry replica_raft_entry (uint64_t term, const members_t *change, void *batch);

//  Frees the memory that replica_raft_entry has allocated.
void replica_raft_free (struct raft_entry *entries, size_t count);

//  Reads the members from a block that changes the members of the cluster. Returns false
//  for any other block.
bool replica_raft_change (stint_bytes_t block, members_t *members);

//  Returns the entries for the blocks of a message, or null when a block is damaged, or
//  does not have the expected number. The caller frees them with replica_raft_free and
//  free.
struct raft_entry *replica_raft_entries (const replica_message_t *message,
                                         const stint_bytes_t *blocks, size_t count);

//  Convert a message to and from the format of libraft. The blocks of a message are not
//  converted, nor are the members in an outgoing INSTALL.
replica_message_t replica_raft_out (const struct raft_message *message);
struct raft_message replica_raft_in (const replica_message_t *message);

#endif
