//  after_fixture: a client whose tasks depend on other tasks, at a simulated broker
//  SPDX-License-Identifier: MPL-2.0

#ifndef TESTS_AFTER_FIXTURE_H
#define TESTS_AFTER_FIXTURE_H

#include "tests/support/core_fixture.h"

//  A push to the group "bread". All its tasks have the same options, and lists of
//  dependencies end with a 0.

typedef struct {
    uint32_t count;        //  Number of tasks; 0 means 1
    uint64_t batch;        //  Number of the tasks' batch; 0: none
    int64_t after [4];     //  Tasks that the pushed tasks depend on
    uint64_t batches [3];  //  Batches that the pushed tasks depend on
    const char *when;      //  Value of the term "when"; null: not sent
    const char *unique;    //  Unique key, which replaces an older task; null: none
    uint64_t expires;      //  Time until the tasks expire, milliseconds; 0: never
    uint64_t delay;        //  Delay in milliseconds
    const char *order;     //  Name of the tasks' order; null: none
} after_push_wish_t;

typedef struct {
    rig_t *rig;
    uint32_t client;    //  Session of the client
    uint64_t sequence;  //  Sequence number of the next task
} after_client_t;

//  Create a broker with the given limits (null: rig_limits) and a client. after_end
//  destroys both, after a crash and a check of all tables.
void after_begin (after_client_t *self, const state_limits_t *limits);
void after_end (after_client_t *self);

//  Pushes tasks, and returns the number of the first one.
uint64_t after_push (after_client_t *self, const after_push_wish_t *wish);

//  Pushes tasks, and expects a refusal with the given error code, or FULL if `code` is
//  null. Returns the task number in the refusal.
uint64_t after_refused (after_client_t *self, const char *code,
                        const after_push_wish_t *wish);

//  Opens a batch of the group "bread", and also seals it if the caller wants that.
//  Returns its number.
uint64_t after_batch (after_client_t *self, const char *name, bool seal);

//  Limits the number of dead tasks in a batch.
void after_limit (after_client_t *self, const char *name, uint64_t most);

//  Sends a command about one task: CANCEL, RETRY or DROP.
void after_ask (after_client_t *self, stp_command_t command, uint64_t id);

//  Returns the state of a task, or 0 if it does not exist.
uint8_t after_state (const after_client_t *self, uint64_t id);

//  Kills and restarts the broker; all sealed blocks survive.
void after_crash (after_client_t *self);

//  Copies the live records of all journal blocks into new blocks, and deletes the old
//  blocks.
void after_move_on (after_client_t *self);

#endif
