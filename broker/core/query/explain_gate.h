//  explain_gate: writes gates, the reasons why a task does not run
//  SPDX-License-Identifier: MPL-2.0

#ifndef BROKER_EXPLAIN_GATE_H
#define BROKER_EXPLAIN_GATE_H

#include "broker/core/state/state.h"
#include "common/proto/stint_cause.h"

#define EXPLAIN_LOOKS_MAX 4096  //  Most workers, or waiting tasks, counted

typedef struct {
    core_t *core;          //  The state that is explained
    const right_t *asker;  //  Rights of the client; null: all rights
    int64_t now;           //  Current time
    const task_t *task;    //  The task; null: the whole group
    uint32_t slot;         //  Slot of the group
    group_t *group;        //  The group
    stint_words_t words;   //  Sentence of the current gate
    uint32_t gates;        //  Number of gates written
    size_t gate_at;        //  Position of the last gate in the answer
    uint64_t start;        //  Least delay before a start, in ms
} explain_t;

//  Write a name and its value.
void explain_number (explain_t *self, const char *name, uint64_t value);
void explain_text (explain_t *self, const char *name, const char *value);

//  Begins a gate (a reason why a task does not run) with the sentence in `words`. The
//  caller then writes further values.
void explain_gate (explain_t *self, const char *gate);

//  Ends the last gate, if there is one.
void explain_close_gate (explain_t *self);

//  Writes when the current reason ends by itself.
void explain_until (explain_t *self, int64_t until);

//  Adds text to the sentence of the current reason.
void explain_add (explain_t *self, const char *text);

//  Adds the words of a cause that other programs say, too.
void explain_say (explain_t *self, stint_cause_t cause);

//  Reasons why the workers of a group take no tasks: the group has no workers; they have no
//  free slot, or are reserved; they are held back because they fail too often; they do not
//  offer what the tasks need. The last function reports a reason of a single task: the task
//  waits for a worker that runs nothing else.
void explain_no_worker (explain_t *self);
void explain_full (explain_t *self);
void explain_held_back (explain_t *self);
void explain_needs (explain_t *self);
void explain_suspect (explain_t *self);

//  Reports slots that are held by attempts which have ended, while no worker has room.
void explain_occupied (explain_t *self);

//  Adds to the sentence that a worker of the group waits for its web application. Returns
//  the worker's reason, or null if there is no such worker.
const char *explain_say_application (explain_t *self);

//  Returns the most promising pool of the group whose workers would meet a need, or null.
const pool_row_t *explain_find_pool (const explain_t *self, uint32_t need);

//  Adds to the sentence what a pool is doing. Returns how long it has waited for its oldest
//  launch, or 0 if it has none or earlier ones have failed.
uint64_t explain_say_pool (explain_t *self, const pool_row_t *pool);

//  Reports a pool that rightly has no worker. Returns false if there is none.
bool explain_idle_pool (explain_t *self);

//  Returns true if the delay of the task is over, so that the next run makes it ready.
static inline bool
explain_is_due (const explain_t *self)
{
    return self->task->state == STINT_DELAYED && self->task->until <= self->now;
}

//  explain_waits returns true when steps hold a task up, and explain_steps reports for what
//  they wait. explain_all_steps reports how many tasks of a group wait in each step.
bool explain_waits (const explain_t *self);
void explain_steps (explain_t *self);
void explain_all_steps (explain_t *self);

//  Reports steps of a failed task that may have happened, or may have been renamed.
void explain_doubts (explain_t *self);

#endif
