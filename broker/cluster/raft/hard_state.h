//  hard_state: what a replica must remember over a restart, besides its blocks
//  SPDX-License-Identifier: MPL-2.0
//
//  This is the persistent state of figure 2 of the Raft paper. It is on the disk before a
//  replica answers a message, so that a restart cannot lead to a second vote in one term
//  (section 5.2). Entries are named by the numbers of their blocks: see replica_raft.h.

#ifndef BROKER_HARD_STATE_H
#define BROKER_HARD_STATE_H

#include "broker/cluster/raft/former.h"
#include "broker/cluster/raft/members.h"

//  An entry of Raft's log.

typedef struct {
    uint64_t term;   //  Term of the entry
    uint64_t index;  //  Index of the entry; 0: none
} hard_state_entry_t;

typedef struct {
    uint64_t cluster;                //  Number of the cluster; 0: not a member of any yet
    uint64_t id;                     //  Own number; see members.h
    uint64_t current_term;           //  Highest term heard of
    uint64_t voted_for;              //  Member that has the vote in this term; 0: none
    uint64_t last_included;          //  Blocks up to this one are trimmed
    uint64_t last_included_term;     //  Its term
    uint64_t members_block;          //  Block that holds the members; 0: the first ones
    members_t members;               //  Members as of block `last_included`
    char address [MEMBERS_ADDRESS];  //  Own address at the last start; empty: none yet
    hard_state_entry_t
        lost;  //  Newest entry that was acknowledged, and later found missing
} hard_state_t;

//  Returns true if a log that ends with `one` is less up-to-date than a log that ends with
//  `other` (section 5.4.1).
static inline bool
hard_state_precedes (hard_state_entry_t one, hard_state_entry_t other)
{
    return one.term != other.term ? one.term < other.term : one.index < other.index;
}

//  The contents of a file with a hard state.

typedef struct {
    bool exists;         //  The file exists
    bool intact;         //  Its checksum is correct; otherwise the rest is zero
    bool restart;        //  All blocks are to be deleted: see replica_io_t
    hard_state_t state;  //  The hard state
    former_t left;       //  Blocks that the store has of a cluster that it has left
} hard_state_found_t;

//  Checks the file of a hard state against its copy, and replaces it by the copy if that is
//  newer. Returns null, or a phrase that says why the broker may have forgotten a vote.
const char *hard_state_verify (hard_state_found_t *file, const hard_state_found_t *copy);

//  Makes the hard state of a member that has lost a vote or a block into that of a new
//  broker with this number, at the same address.
void hard_state_renew (hard_state_t *self, uint64_t id);

#endif
