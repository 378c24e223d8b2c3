//  sim_known: the simulator's record of a pushed task
//  SPDX-License-Identifier: MPL-2.0

#ifndef SIM_KNOWN_H
#define SIM_KNOWN_H

#include "tests/sim/sim_wish.h"

//  What the simulator knows of a task, independently of the broker (called the "truth" of
//  the task).

typedef struct {
    uint64_t id;            //  Number of the task; before its push was accepted, the last
                            //  number it had
    bool accepted;          //  The push was accepted
    uint8_t group;          //  Index of the group's name
    uint8_t pusher;         //  Client that pushed the task, from 1
    bool settled;           //  The task is gone, and was allowed to be deleted
    bool due;               //  The start time has come, under the present number
    uint8_t ended;          //  State at the last check, if the task had ended
    bool retried;           //  The task was retried, so it may end again
    bool hastened;          //  The task was moved to the front, perhaps before its time
    bool dropped;           //  The task was dropped on request, or as surplus
    bool alone;             //  At the last check the task existed, without a batch
    uint8_t told;           //  Final state that was reported to a client; 0: none
    uint32_t nonce;         //  Nonce of the reported result
    uint32_t given;         //  Number of attempts sent to workers
    uint32_t adopter;       //  Worker, from 1, whose attempt must continue after a restart
    uint32_t failures;      //  Recorded failed attempts
    uint32_t interrupted;   //  Attempts that a worker reported as interrupted
    uint64_t delay;         //  Delay in the push
    sim_terms_t terms;      //  Terms in the push
    uint64_t set;           //  Batch of the task; 0: none
    uint32_t sum;           //  Checksum of the payload in that batch
    bool kept;              //  The batch has kept the task since the last start
    sim_after_t after;      //  Tasks and batches that the task depends on
    uint64_t previous;      //  Previous task of the push, if it is a dependency
    bool begun;             //  An attempt was sent to a worker, under this number
    bool aside;             //  Other tasks overtook the task in a paused batch
    bool replaced;          //  Another task has taken the place and unique key
    uint64_t follows;       //  Task with its unique key that it waits for; 0: none
    bool found_told;        //  The push was answered with another task
    uint64_t found;         //  Number of that other task
    int64_t last_at;        //  Earliest possible end, by the broker's clock
    bool reopened;          //  Retried with its unique key, which a crash may undo
    uint64_t fence;         //  Fence of the last attempt that was sent
    uint64_t begun_fence;   //  Highest fence that a worker has received
    uint64_t begun_id;      //  Number of the task at that time
    uint64_t lost_fence;    //  Attempt that was lost, and has not been told of it
    uint64_t lost_in;       //  Base of the fences in the life of the broker that lost it
    uint8_t former_blame;   //  Blame of the task before that loss
    uint64_t locked_fence;  //  Last attempt that has asked for a lock
    uint64_t said_fence;    //  Attempt that reported progress last, since the start
    uint32_t said;          //  Progress that this attempt reported
    uint64_t result_fence;  //  Attempt whose result was reported to a client
    uint64_t batch;         //  Batch in which the outcome was reported
    uint64_t position;      //  Place of the outcome in this batch
    int64_t taken_at;       //  Broker's time when the task was created
    int64_t until;          //  At the last check: time when the ended task expires
} sim_truth_t;

#endif
