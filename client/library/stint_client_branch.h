//  stint_client_branch: steps that can fail, and wait beside other steps
//  SPDX-License-Identifier: MPL-2.0
//
//  These functions are not exported; stint_client_step.c has them. Errors are those of
//  stint_client_step.h, but an open wait is STINT_OK. With `legacy`, it binds the attempt.

#ifndef STINT_CLIENT_BRANCH_H
#define STINT_CLIENT_BRANCH_H

#include "client/library/stint_client_step.h"

#define STINT_CASE_TIMEOUT "timeout"  //  Wins a wait for several messages if none comes

typedef struct {
    stint_step_t step;  //  The step
    bool modern;        //  It needs what older brokers lack: STINT_ERR_PENDING there
    bool legacy;        //  Use the older operations; set when the broker is an older one

    //  The last answer
    stint_state_t state;  //  DONE, DEAD, RUNNING: run it, or DELAYED: it waits
    stint_bytes_t body;   //  Result or failure, valid until the next call of the client
    uint32_t failures;    //  Failed tries of the step
} stint_branch_t;

typedef struct {
    stint_wait_t wait;            //  The time and the default; its `message` is not used
    int64_t at;                   //  Milliseconds since 1970 at which it ends; 0: none
    const char *const *messages;  //  With several, the result begins with the winner's line
    uint32_t count;               //  Number of messages
} stint_awaited_t;

//  Begins a step or its next try. Repeat the call during a backoff.
stint_status_t stint_branch_open (stint_client_t *self, stint_branch_t *branch);

//  Counts a failed try and begins a backoff. With -1, records the failure as the outcome.
stint_status_t stint_branch_fail (stint_client_t *self, stint_branch_t *branch,
                                  stint_bytes_t failure, int64_t backoff_ms);

//  Opens or polls a wait. If `watch` is null, polls the children of the step.
stint_status_t stint_branch_watch (stint_client_t *self, stint_branch_t *branch,
                                   const stint_awaited_t *watch);

//  Pushes the children that earlier attempts have not pushed, and polls them once.
stint_status_t stint_branch_spawn (stint_client_t *self, stint_branch_t *branch,
                                   stint_children_t *children);

//  Ends the attempt until any wait is over. `others` has the names of the program's other
//  open waits, separated by spaces.
stint_status_t stint_branch_suspend (stint_client_t *self, stint_branch_t *branch,
                                     stint_bytes_t others);

//  Lets the task of a step continue as a new one with this payload, if the attempt
//  succeeds.
stint_status_t stint_branch_continue (stint_client_t *self, stint_step_t *step,
                                      stint_bytes_t payload);

//  Works like stint_client_send, for a task that the caller has just pushed with this
//  payload and a unique key. If the task ends without reading the message, its successor
//  can get both.
stint_status_t stint_branch_send (stint_client_t *self, uint64_t task, const char *name,
                                  stint_bytes_t value, stint_bytes_t payload,
                                  const char *unique, bool *found);

#endif
