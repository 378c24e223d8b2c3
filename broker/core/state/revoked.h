//  revoked: attempts that were cancelled or timed out, and whose programs may still run
//  SPDX-License-Identifier: MPL-2.0
//
//  Nothing of this is durable. After a restart, workers name such attempts in READY again.
//
//  A task has abandoned a child if no step owns the child's batch any more: the child has
//  lost a race, or its step was given a result or deleted. The tasks above the task have
//  then abandoned that child, too.

#ifndef BROKER_REVOKED_H
#define BROKER_REVOKED_H

#include "broker/core/steps/state.h"

//  A task and its batch, and the same for each task above it
#define REVOKED_KEYS (2 * (STEPS_DEPTH + 1))

typedef struct {
    uint64_t fence;                //  The attempt; 0 when the slot is free
    uint64_t keys [REVOKED_KEYS];  //  Tasks and batches that it works for, as in after.h;
                                   //  the first one is its task, and 0 ends the list
    int64_t since;                 //  When this broker learned of it
    int64_t until;                 //  When it counts as ended, if `session` is 0
    uint32_t session;              //  Worker that will report its end; 0: none will
    uint32_t needed;               //  Number of its first keys that have not abandoned it
} revoked_attempt_t;

typedef struct {
    uint64_t key;        //  A task or batch; 0 when the slot is free
    uint32_t count;      //  Revoked attempts that work for it
    uint32_t abandoned;  //  Those of them that it has abandoned
    int64_t pushed_at;   //  When the first abandoned child was pushed or retried
} revoked_key_t;

STINT_GROWING_TABLE_DEFINE (revoked_attempts, revoked_attempt_t, fence, stint_index_mix);
STINT_GROWING_TABLE_DEFINE (revoked_keys, revoked_key_t, key, stint_index_mix);

typedef struct {
    revoked_attempts_t attempts;  //  The attempts, by fence
    revoked_keys_t keys;          //  Their keys
    bool changed;                 //  Tasks that were held back may be able to begin
} revoked_t;

#endif
