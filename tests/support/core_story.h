//  core_story: random clients and workers that check the promises of a core
//  SPDX-License-Identifier: MPL-2.0
//
//  Simulated clients and workers ("players") check the guarantees of the core by its
//  replies: no acknowledged push is lost, workers get only tasks that were pushed, the
//  fence of a task only grows, a recorded result never changes, outcomes arrive once and
//  in order, and the attempts of connected workers survive a crash of the broker.

#ifndef CORE_STORY_H
#define CORE_STORY_H

#include "tests/support/core_fixture.h"

#define STORY_PRODUCERS 3
#define STORY_WORKERS 4
#define STORY_BATCHES 3
#define STORY_TASKS 4096
#define STORY_HELD 64
#define STORY_BODY 6000
#define STORY_KEPT 20000  //  Minimum time that an ended task is kept, milliseconds

//  What the simulated clients and workers know of a task.

typedef struct {
    uint64_t id;          //  Task number; 0 before the push is acknowledged
    uint64_t producer;    //  Producer that pushed the task
    uint64_t sequence;    //  Sequence number of the task
    int64_t at;           //  Time of the first push
    uint64_t fence;       //  Fence of the last attempt
    bool ended;           //  The end of the task was seen
    int64_t until;        //  Time until which the ended task must exist
    uint32_t adopted_by;  //  Worker that must be able to continue after a crash
} story_task_t;

//  How a task has ended. A client may learn this before the answer to its push.

typedef struct {
    uint64_t id;        //  Task number
    uint8_t state;      //  Final state
    uint64_t result;    //  Hash of the result
    uint64_t batch;     //  Batch of the outcome; 0: none
    uint64_t position;  //  Place of the outcome in the batch
} story_told_t;

typedef struct {
    uint64_t sequence;  //  Sequence number of the first task
    uint32_t count;     //  Number of tasks
    uint32_t group;     //  Index of the group
    uint64_t batch;     //  Number of the batch; 0: none
    uint64_t delay;     //  Delay of the tasks
    bool answered;      //  The push was accepted
    uint64_t id;        //  Number of the first accepted task
} story_push_t;

typedef struct {
    uint64_t id;              //  Producer number
    uint32_t session;         //  Session; 0: not connected
    uint64_t next;            //  Sequence number of the next push
    story_push_t pushes [8];  //  Last pushes, a ring by number
    uint64_t pushed;          //  Number of the next push
} story_producer_t;

typedef struct {
    uint64_t id;        //  Task number
    uint64_t fence;     //  Fence of the attempt
    uint64_t producer;  //  Producer that pushed the task
    uint64_t sequence;  //  Sequence number of the task
    uint32_t verdict;   //  Verdict of the result
    bool sent;          //  The result was sent on this connection
    uint64_t request;   //  Request that sent the result
} story_held_t;

typedef struct {
    uint64_t id;                     //  Worker number
    uint32_t session;                //  Session; 0: not connected
    bool silent;                     //  The worker sends no heartbeats
    story_held_t held [STORY_HELD];  //  Attempts of the worker
    uint32_t held_count;             //  Number of attempts
} story_worker_t;

typedef struct {
    uint32_t session;   //  Session of the collector; 0: not connected
    uint64_t id;        //  Batch number; 0: unknown
    uint64_t cursor;    //  Last acknowledged outcome
    uint64_t received;  //  Last received outcome
    uint64_t request;   //  Request number of the last COLLECT; 0: none
    bool fresh;         //  Nothing has arrived since the COLLECT
} story_batch_t;

typedef struct {
    rig_t *rig;                                    //  Simulated broker
    story_task_t tasks [STORY_TASKS];              //  All pushed tasks
    uint32_t task_count;                           //  Number of tasks
    story_told_t ends [STORY_TASKS];               //  All reported ends
    uint32_t end_count;                            //  Number of ends
    story_producer_t producers [STORY_PRODUCERS];  //  Clients that push
    story_worker_t workers [STORY_WORKERS];        //  Workers
    story_batch_t batches [STORY_BATCHES];         //  Clients that collect batches
    uint64_t request;                              //  Last request number
    uint64_t producer;                             //  Last producer number
    bool aged;                                     //  Outcomes may have expired
    bool crowded;                                  //  Entries were evicted to make room
    bool calm;                                     //  No player fails or leaves any more
    uint64_t crashes;                              //  Number of crashes
    uint64_t adoptions;                            //  Attempts that continued after a crash
} story_t;

//  Creates a story: a test run with random messages, results and crashes.
story_t *story_new (uint64_t seed);
void story_destroy (story_t **self_p);
void story_event (story_t *self);

//  Ends a test run without further faults: all accepted tasks must complete.
void story_end (story_t *self);

//  ---------------------------------------------------------------------------------
//  Private: actions of players (core_players.c), their checks (core_story.c) and the
//  sequence of events (core_plot.c).

extern const char *const story_groups [3];
void story_push (story_t *self);
void story_push_again (story_t *self);
void story_push_wrongly (story_t *self);
void story_repush (story_t *self, story_producer_t *producer, uint64_t from);
void story_join (story_t *self, story_worker_t *worker);
void story_work (story_t *self, story_worker_t *worker);
void story_give_back (story_t *self, story_worker_t *worker);
void story_bye (story_t *self, story_worker_t *worker);
void story_open_batch (story_t *self, uint32_t index);
void story_collect (story_t *self, uint32_t index);
void story_cancel (story_t *self);
void story_watch (story_t *self);
void story_rule (story_t *self);
void story_beat (story_t *self);

//  Write the bytes of a payload or a result, and return their number.
size_t story_payload (char *body, uint64_t producer, uint64_t sequence);
size_t story_result (char *body, uint64_t id, uint64_t fence);
story_task_t *story_find (story_t *self, uint64_t id);

//  Processes all replies.
void story_listen (story_t *self);

//  Checks that no accepted task is lost, and that no task changes after its end.
void story_look (story_t *self);

//  Replaces a producer that the broker has forgotten after a long silence by a new one.
void story_begin_again (story_t *self, story_producer_t *producer);

#endif
