//  sim_before: the state that a simulated world records before the core handles a message
//  SPDX-License-Identifier: MPL-2.0

#ifndef SIM_BEFORE_H
#define SIM_BEFORE_H

#include "tests/sim/sim_world.h"

//  The state of the broker before its core handles a message, for comparison with the
//  state afterwards.

typedef struct {
    const sim_message_t *message;  //  The message; null when none is being handled
    const right_t *right;          //  Right of the sender; null without keys
    size_t replies;                //  Number of replies so far
    bool claims;                   //  The message is a READY
    bool joined;                   //  The session belongs to a worker
    uint32_t held;                 //  Number of tasks that the session held
    uint32_t groups;               //  Number of groups
    uint32_t batches;
    uint32_t producers;
    uint32_t told_ms;
    uint64_t next_batch;
    uint64_t next_task;
    uint64_t retried;  //  Sum of the groups' counts of retried attempts
    totals_t totals;
    struct {
        bool matches;   //  The attempt belongs to the session
        uint8_t state;  //  State of the task; 0: no such task
        uint16_t attempts;
        uint16_t failures;
        uint64_t fence;
        bool waits;         //  A step of the attempt waits
    } tasks [SIM_ITEMS];    //  Tasks of the message's items, or the task named in it
    task_t chosen [256];    //  Tasks selected by CANCEL, RETRY or DROP
    uint32_t chosen_count;  //  Number of selected tasks
} sim_before_t;

//  The core of a second broker in a cluster, which takes over when the first one dies
//  (sim_standby.h).

typedef struct {
    core_t *core;       //  Null until blocks were applied
    uint64_t applied;   //  Last block that was applied
    uint64_t whole_at;  //  From this block on the core knows all tasks
} sim_standby_t;

//  The highest numbers that were given out before the last restore (sim_restore.h).

typedef struct {
    uint64_t fence;  //  Of an attempt
    uint64_t task;
    uint64_t batch;
} sim_past_t;

#endif
