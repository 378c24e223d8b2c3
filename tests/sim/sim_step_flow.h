//  sim_step_flow: a world of generated programs that branch, catch, race and have children
//  SPDX-License-Identifier: MPL-2.0
//
//  A program has parallel branches. Each stage of a branch is one step or wait, or a race
//  of two, and its outcome decides what the next stage is. The program uses STEP as the
//  clients do, and is killed between any two requests. The broker crashes before or after
//  the record of any request, and restarts or is replaced by a standby.
//
//  The effects are those of a run without a crash if each stage has the same outcome in all
//  attempts, no step runs again after its record, and each race is won by what ended first.

#ifndef SIM_STEP_FLOW_H
#define SIM_STEP_FLOW_H

#include "tests/sim/sim_run.h"

#define FLOW_SEEDS 41  //  One in so many seeds has this world
#define FLOW_REST 7    //  The remainder of these seeds
#define FLOW_GROUP "flows"
#define FLOW_BRANCHES 3
#define FLOW_STAGES 5
#define FLOW_STEPS (FLOW_BRANCHES * FLOW_STAGES * 2)
#define FLOW_WORDS (FLOW_BRANCHES * 4)  //  Names of messages: two for each side of a branch
#define FLOW_POSTS 900                  //  Most messages to a task
#define FLOW_TEXT 80                    //  Room for a name or a value

typedef enum {
    FLOW_NONE,  //  The other side of a stage without a race
    FLOW_WORK,  //  A step that may fail, with tries of its own
    FLOW_SLEEP,
    FLOW_RECEIVE,
    FLOW_FIRST,  //  The first of two messages and two times
    FLOW_CHILD,
    FLOW_KINDS
} flow_kind_t;

typedef struct {
    uint64_t id;
    uint64_t fence;  //  0: the worker does not hold the task
} flow_attempt_t;

//  A step, and what has really happened to it in all attempts.

typedef struct {
    flow_kind_t kind;
    char name [FLOW_TEXT];
    uint32_t word;           //  Name of its message; FLOW_FIRST also awaits the next one
    uint32_t tries;          //  Most tries
    uint32_t delay;          //  Its time or backoff in milliseconds; 0: none
    bool cancels;            //  The program cancels it when it loses
    int64_t opened;          //  When it began to wait; 0: not yet
    int64_t until;           //  End of its time, backoff or child; CORE_NEVER: unknown
    int64_t ended;           //  When it ended; 0: the program has not heard that
    uint32_t failures;       //  Failed tries that were acknowledged
    char value [FLOW_TEXT];  //  Its outcome
    bool failed;             //  The outcome is a failure
    bool won;                //  An attempt has gone on with it
    flow_attempt_t child;
} flow_step_t;

typedef struct {
    int64_t at;     //  When it was sent
    uint32_t word;  //  Its name
    bool taken;     //  A step has got it
} flow_post_t;

//  The workers of another world that uses this broker. They replace its only worker. In
//  such a world, ended tasks are kept, and a request may be refused.

typedef struct {
    void (*restarted) (void);             //  All sessions are gone
    void (*given) (const reply_t *task);  //  A worker receives TASK
} flow_workers_t;

typedef struct {
    sim_t *sim;
    const flow_workers_t *workers;  //  Null in this world
    uint64_t chance;                //  Random state
    uint64_t shape;                 //  Seed of the program
    uint32_t crashes;               //  One in so many requests meets a crash
    uint32_t kills;                 //  One in so many requests is the last of its attempt
    uint32_t block;  //  Bytes of a block, if a crash may keep only some blocks; or 0
    flow_attempt_t task;
    flow_step_t steps [FLOW_STEPS];  //  By branch, stage and side
    flow_post_t posts [FLOW_POSTS];  //  The value of a message is its index
    uint32_t post_count;
    reply_t reply;          //  The last answer
    char body [FLOW_TEXT];  //  Its value
} flow_t;

//  Runs the world.
void flow_live (sim_t *sim);

//  The broker: sim_step_flow_broker.c. flow_pass lets time pass.
void flow_start (flow_t *self);
void flow_stop (void);
void flow_pass (flow_t *self, int64_t span_ms);

//  Requests, which are repeated until they are answered. flow_ask begins one about a step,
//  flow_number and flow_text add to its `f`, and flow_send completes it.
stint_writer_t *flow_ask (flow_t *self, const char *operation, const char *name);
void flow_number (const char *field, uint64_t number);
void flow_text (const char *field, const char *text);
void flow_send (flow_t *self, const char *value);
void flow_push (flow_t *self, uint64_t batch, flow_attempt_t *task);
uint64_t flow_batch (flow_t *self, const char *name, const char *operation);
void flow_result (flow_t *self, flow_attempt_t *task, uint32_t verdict, uint64_t delay);

//  Begin and complete any other request of the client. `item` may be null.
stint_writer_t *flow_request (stp_command_t command);
void flow_call (flow_t *self, stp_command_t command, const stint_item_t *item);

//  Delivers a message from one of `workers`, without a crash.
void flow_tell (flow_t *self, uint32_t session, const stint_writer_t *message);

//  The same, but the broker may crash before it answers.
void flow_risk (flow_t *self, uint32_t session, const stint_writer_t *message);

//  The checks: sim_step_flow_judge.c. Check the last answer, which is about this step, and
//  that the program may go on with a step instead of its rival.
void flow_judge_answer (flow_t *self, flow_step_t *step);
void flow_judge_winner (flow_t *self, flow_step_t *step, const flow_step_t *rival);

//  Returns when a wait ends, if it gets the first of its messages that came after `since`.
int64_t flow_end (const flow_t *self, const flow_step_t *step, int64_t since);

#endif
