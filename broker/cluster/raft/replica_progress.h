//  replica_progress: which blocks a member has, and the next ones that it can take
//  SPDX-License-Identifier: MPL-2.0
//
//  The leader keeps one for each other member, with nextIndex (`sent` + 1) and matchIndex
//  of figure 2 of the Raft paper as numbers of blocks.
//
//  libraft asks for all blocks that a member lacks to be sent at once, and asks again when
//  the member's answer is late. Here each block is sent only once, in parts, and only a few
//  parts before the member has answered, so that a member that needs gigabytes of blocks
//  still gets the heartbeats in time.

#ifndef BROKER_REPLICA_PROGRESS_H
#define BROKER_REPLICA_PROGRESS_H

#include <stdbool.h>
#include <stdint.h>

#define PROGRESS_INFLIGHT 4      //  Messages with blocks that are not answered yet
#define PROGRESS_RESEND_MS 2000  //  Without an answer for so long, they are sent again
#define PROGRESS_LAG_MS 5000     //  Replication lag at which a member no longer counts

typedef struct {
    uint64_t member;  //  Number of the member; 0: the entry is free
    uint64_t term;    //  Term of the leader when it began to send
    bool probes;  //  The member has other blocks: libraft has to find the last equal one
    uint64_t wanted;     //  Last block that libraft wants the member to have
    uint64_t sent;       //  Last block that was sent
    uint64_t stored;     //  Last block that the member has on its disk
    uint64_t match;      //  Last block that the member has confirmed in this term
    int64_t moved_at;    //  When `stored` has grown, or no block was on its way
    int64_t heard_at;    //  When the member has answered last; 0: never
    uint64_t goal;       //  Last block of the leader at goal_at
    int64_t goal_at;     //  When the member reached the previous goal; 0: never
    int64_t current_at;  //  The member has all blocks that the leader had then; 0: unknown
    uint32_t inflight;   //  Messages on their way
    uint64_t ends [PROGRESS_INFLIGHT];  //  Last block of each
} replica_progress_t;

//  Notes that libraft wants to send the blocks after `after`, up to `wanted`, to the
//  member. In a new term, or after a probe, the first of these blocks is the next one.
void replica_progress_want (replica_progress_t *self, uint64_t term, uint64_t after,
                            uint64_t wanted, int64_t now);

//  Returns the first block that may be sent to the member now, or 0 when the leader has to
//  wait.
uint64_t replica_progress_next (replica_progress_t *self, int64_t now);

//  Notes that the blocks up to this number were sent in one message.
void replica_progress_sent (replica_progress_t *self, uint64_t last, int64_t now);

//  Notes that the member has answered that it has stored the blocks up to this number.
void replica_progress_answered (replica_progress_t *self, uint64_t stored, int64_t now);

//  Measures the replication lag after an answer. `last` is the last block of the leader.
void replica_progress_compare (replica_progress_t *self, uint64_t last, int64_t now);

//  Returns true if the lag at the last answer was unknown, or at least PROGRESS_LAG_MS.
bool replica_progress_lags (const replica_progress_t *self);

#endif
