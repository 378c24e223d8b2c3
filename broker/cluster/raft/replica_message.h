//  replica_message: what the brokers of a cluster say to each other
//  SPDX-License-Identifier: MPL-2.0
//
//  A message consists of a header, which is one msgpack array, and a frame for each block
//  that the message carries. Elements that are missing at the end of the header are read as
//  zero, so that later versions can add elements.

#ifndef BROKER_REPLICA_MESSAGE_H
#define BROKER_REPLICA_MESSAGE_H

#include "broker/cluster/raft/members.h"

//  The remote procedure calls of the Raft paper and their results, and TimeoutNow of
//  Ongaro's thesis.

typedef enum {
    REPLICA_APPEND_ENTRIES = 1,     //  Leader: take these blocks; none: a heartbeat
    REPLICA_APPEND_ENTRIES_RESULT,  //  Blocks up to last_log_index are stored, or
                                    //  `rejected`
    REPLICA_REQUEST_VOTE,           //  Candidate: vote for me
    REPLICA_REQUEST_VOTE_RESULT,
    REPLICA_INSTALL_SNAPSHOT,  //  Leader: delete your blocks, I have trimmed the next ones
    REPLICA_TIMEOUT_NOW        //  Leader: become a candidate at once (thesis, section 3.10)
} replica_command_t;

//  An index is a place in Raft's log (replica_raft.h), which begins with 1; 0 is before it.

typedef struct {
    replica_command_t command;
    uint64_t cluster;     //  Number of the cluster; 0 from a broker that has none yet
    uint64_t from;        //  Member that sends it
    uint64_t to;          //  Member that it is for
    const char *address;  //  Where answers go
    uint64_t term;        //  Term of the sender
    union {
        uint64_t prev_log_index;  //  APPEND_ENTRIES: before the blocks of the message
        uint64_t last_log_index;  //  Last one of the sender; in a result, that it stored
        uint64_t last_included_index;  //  INSTALL_SNAPSHOT: last one that is trimmed
    };
    union {
        uint64_t prev_log_term;  //  Terms of the blocks there
        uint64_t last_log_term;
        uint64_t last_included_term;
    };
    uint64_t leader_commit;  //  APPEND_ENTRIES: last index that a majority has
    union {
        uint64_t match_index;  //  APPEND_ENTRIES: last index that the receiver has
                               //  acknowledged in this term; 0: unknown
        uint64_t rejected;     //  Its result: index that does not match; 0: none
    };
    bool vote_granted;    //  REQUEST_VOTE_RESULT
    bool pre_vote;        //  REQUEST_VOTE and its result: only asks (thesis, section 9.6)
    bool disrupt_leader;  //  REQUEST_VOTE: the leader wants to be replaced (section 4.2.3)
    union {
        uint64_t match_term;           //  APPEND_ENTRIES: term of the block at match_index
        uint64_t configuration_index;  //  INSTALL_SNAPSHOT: of the block with the members
    };
    members_t members;  //  INSTALL_SNAPSHOT: members at last_included_index
    int64_t time;       //  APPEND_ENTRIES: what the leader's core shows now; 0: unknown
} replica_message_t;

//  Writes the header.
void replica_message_write (const replica_message_t *self, stint_writer_t *out);

//  Reads a header from bytes that were not checked before. Returns false when the bytes are
//  not a valid header. The address in the header points into the argument `address`, which
//  has MEMBERS_ADDRESS bytes.
bool replica_message_read (replica_message_t *self, stint_bytes_t header, char *address);

#endif
