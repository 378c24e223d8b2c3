//  replica_inside: the state of a replica, for its own files
//  SPDX-License-Identifier: MPL-2.0

#ifndef BROKER_REPLICA_INSIDE_H
#define BROKER_REPLICA_INSIDE_H

#include "broker/cluster/raft/replica.h"
#include "broker/cluster/raft/replica_log.h"
#include "broker/cluster/raft/replica_progress.h"
#include "broker/cluster/raft/replica_raft.h"

struct replica {
    struct raft raft;                //  Decides
    char address [MEMBERS_ADDRESS];  //  At which other members reach this one
    const replica_io_t *io;          //  Disk and connections,
    void *argument;                  //  and their first argument
    hard_state_t hard_state;         //  As it was saved last
    replica_log_t log;               //  Terms of the blocks
    replica_progress_t
        progress [MEMBERS_MAX];  //  Of the other members, while this one leads
    int64_t now;                 //  Of the call in hand
    replica_message_t received;  //  Message in hand, without its address
    uint64_t submitted;          //  Last block that was submitted
    uint64_t last_when_elected;  //  Last block when this replica was elected
    uint64_t leader_commit;      //  Highest commit index that a leader has reported
    int64_t grace_until;         //  End of the longer time-outs after a large block
    bool defers;                 //  Any other member should be elected first
    uint64_t
        committed_change;  //  Last change of the members that libraft knows as committed
    const char *fault;     //  Why it cannot go on
};

//  Returns true when this replica votes for a candidate although libraft has refused the
//  vote: see replica_vote.c.
bool replica_grants_vote (replica_t *self);

//  Returns the time that is added to time-outs at present: REPLICA_GRACE_MS or 0.
int64_t replica_grace_ms (const replica_t *self);

//  Returns the time at which the timer of libraft expires, with the grace of a follower.
int64_t replica_timeout_at (const replica_t *self);

//  Returns the earliest time at which this replica may become a candidate, whatever libraft
//  says; 0 while it does not defer.
int64_t replica_candidate_at (const replica_t *self);

//  Makes this replica forget a leader that was silent for too long, if libraft does not:
//  see replica_vote.c.
void replica_forget_leader (replica_t *self);

//  Sets the time. Returns true when this replica leads but was stopped for the time of an
//  election: the others may have another leader, and the state of this one is outdated.
bool replica_was_away (replica_t *self, int64_t now);

//  Returns true if a message proves that this replica has lost blocks that it acknowledged.
//  The loss is then in the hard state: see replica_rollback.c.
bool replica_detect_rollback (replica_t *self, const replica_message_t *message);

//  Returns true for a request for votes, from this replica or another one, whose candidate
//  lacks blocks that this replica may have lost.
bool replica_bars_candidate (const replica_t *self, const replica_message_t *message);

//  Answers a message of a leader with a later term, which makes the leader step down.
void replica_depose_leader (replica_t *self, const replica_message_t *message);

//  Sends the messages that libraft has produced: see replica_send.c.
void replica_send_message (replica_t *self, const struct raft_message *message);

//  If this replica leads, sends each member the next blocks that the member can take now.
void replica_send_blocks (replica_t *self);

//  Processes the answer of a member to blocks that were sent. Returns false for a refusal
//  of blocks that the member has accepted since: libraft 0.22 would never send blocks to
//  that member again.
bool replica_note_answer (replica_t *self, const replica_message_t *message);

//  Repeats TIMEOUT_NOW when the target of a leadership transfer answers that it has stored
//  all blocks. libraft 0.22 sends this request once, and may do so while the last block is
//  still on its way: the target ignores the request then.
void replica_repeat_timeout_now (replica_t *self, const replica_message_t *answer);

#endif
