//  replica_log: the terms of a replica's blocks, and each change of the members
//  SPDX-License-Identifier: MPL-2.0
//
//  The log knows the numbers and terms of blocks; their bytes are in the store. The term
//  changes only with the leader, so successive blocks of the same term share an entry in
//  the log.

#ifndef BROKER_REPLICA_LOG_H
#define BROKER_REPLICA_LOG_H

#include "broker/cluster/raft/members.h"

typedef struct {
    uint64_t from;  //  First block of this term
    uint64_t term;  //  Epoch in the headers of these blocks
} replica_span_t;

typedef struct {
    uint64_t number;    //  Block that holds the change
    members_t members;  //  All members from then on
} replica_change_t;

typedef struct {
    uint64_t last_included;       //  Last block that was trimmed; 0: none
    uint64_t last_included_term;  //  Its term
    uint64_t last;                //  Last block; last_included when the log is empty
    replica_span_t *spans;        //  In order
    size_t span_count;            //  How many
    replica_change_t *changes;    //  In order
    size_t change_count;          //  How many
} replica_log_t;

//  Creates an empty log whose first block will have the number last_included + 1.
void replica_log_init (replica_log_t *self, uint64_t last_included,
                       uint64_t last_included_term);

//  Frees the memory.
void replica_log_clear (replica_log_t *self);

//  Adds the next block to the log. `members` is null for a block that does not change the
//  members.
void replica_log_add (replica_log_t *self, uint64_t term, const members_t *members);

//  Removes the blocks above this number from the log.
void replica_log_cut (replica_log_t *self, uint64_t number);

//  Removes the blocks up to this number from the log. Returns the last change of the
//  members in the removed blocks, or null when they had none. Valid until the next call.
const replica_change_t *replica_log_trim (replica_log_t *self, uint64_t number);

//  Returns the term of a block, also of the last trimmed block; 0 when the log does not
//  have the block.
uint64_t replica_log_term (const replica_log_t *self, uint64_t number);

#endif
