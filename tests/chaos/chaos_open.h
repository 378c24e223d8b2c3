//  chaos_open: opens a store like a broker, and checks its contents
//  SPDX-License-Identifier: MPL-2.0
//
//  Checks thousands of stores in a short time. Each store is opened with the store
//  engine, journal and core of the broker, but without sockets. That happens in a child
//  process, because a damaged store may crash it.

#ifndef TESTS_CHAOS_OPEN_H
#define TESTS_CHAOS_OPEN_H

#include "broker/store/store.h"
#include "tests/chaos/history.h"

//  The times at which a task was pushed, accepted and so on, in the order of these
//  events. INT64_MAX means never.

typedef struct {
    uint64_t index;       //  Number of the task in the test
    uint64_t fence;       //  Fence of the result
    int64_t pushed_at;    //  A client started to push the task
    int64_t accepted_at;  //  The client was told that the task was accepted
    int64_t result_at;    //  The client received the result
    int64_t taken_at;     //  The client started to acknowledge the result
} chaos_task_t;

typedef struct {
    chaos_task_t *tasks;  //  Tasks by index
    size_t count;         //  Number of tasks
    uint64_t seed;        //  Seed of the payloads
} chaos_plan_t;

//  Reads all histories in a directory into a plan, which has the expected tasks. Ends the
//  process on an error.
chaos_plan_t chaos_plan_read (const char *histories, uint64_t seed);
void chaos_plan_clear (chaos_plan_t *self);

//  Returns how many tasks had been accepted at the given time.
uint64_t chaos_plan_accepted (const chaos_plan_t *self, int64_t at);

typedef struct {
    bool opened;          //  False: the store was refused, or the process ended
    bool crashed;         //  A signal ended the process
    uint64_t tasks;       //  Tasks in the store
    uint64_t ended;       //  Tasks in the store with a result
    uint64_t lost;        //  Accepted tasks, or results seen by a client, that are missing
    uint64_t duplicated;  //  Tasks that exist twice
    uint64_t unexpected;  //  Tasks that were not pushed, or have wrong data
    char text [400];      //  Reason for the refusal, or the last output
} chaos_verdict_t;

//  Opens the store in a child process, and compares it with the plan at a time of the
//  histories. Changes that were made shortly before this time, within `slack`, may be
//  missing in the store, and later changes must be missing.
chaos_verdict_t chaos_open (const char *directory, store_sync_t sync,
                            const chaos_plan_t *plan, int64_t at, int64_t slack);

//  Returns true if the store was refused, or if no task is lost, duplicated or unexpected.
bool chaos_verdict_good (const chaos_verdict_t *self);

//  Starts the real broker on the store, waits until it is ready or has refused the store,
//  and kills it. Returns the number of tasks that the broker reports, or -1 if it has
//  refused the store. `*text` is the last line of its output.
int64_t chaos_broker (const char *program, const char *directory, char *text, size_t size);

#endif
