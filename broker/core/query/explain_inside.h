//  explain_inside: functions shared by explain*.c
//  SPDX-License-Identifier: MPL-2.0

#ifndef BROKER_EXPLAIN_INSIDE_H
#define BROKER_EXPLAIN_INSIDE_H

#include "broker/core/state/state.h"
#include "common/proto/stint_cause.h"

#define EXPLAIN_LOOKS_MAX 4096  //  Most workers, or waiting tasks, counted

typedef struct {
    core_t *core;         //  The state that is explained
    int64_t now;          //  Current time
    const task_t *task;   //  The task; null: the whole group
    uint32_t slot;        //  Slot of the group
    group_t *group;       //  The group
    stint_words_t words;  //  Sentence of the current gate
    uint32_t gates;       //  Number of gates written
    uint64_t start;       //  Least delay before a start, in ms
} explain_t;

//  Write a name and its value.
void explain_number (explain_t *self, const char *name, uint64_t value);
void explain_text (explain_t *self, const char *name, const char *value);

//  Begins a gate (a reason why a task does not run) with the sentence in `words`. The
//  caller then writes `numbers` further values.
void explain_gate (explain_t *self, const char *gate, uint32_t numbers);

//  Writes when the current reason ends by itself.
void explain_until (explain_t *self, int64_t until);

//  Adds text to the sentence of the current reason.
void explain_add (explain_t *self, const char *text);

//  Adds the words of a cause that other programs say, too.
void explain_say (explain_t *self, stint_cause_t cause);

//  Returns true when a session serves the group.
bool explain_serves (const explain_t *self, uint32_t session);

//  Reasons why the workers of a group take no tasks: the group has no workers; they have no
//  free slot, or are reserved; they are held back because they fail too often; they do not
//  offer what the tasks need. The last function reports a reason of a single task: the task
//  waits for a worker that runs nothing else.
void explain_no_worker (explain_t *self);
void explain_full (explain_t *self);
void explain_held_back (explain_t *self);
void explain_needs (explain_t *self);
void explain_suspect (explain_t *self);

//  Reports which worker is reserved for a need whose tasks are overtaken, or will be.
void explain_reservation (explain_t *self, uint32_t need);

//  Reports that a task waits for a worker that it prefers; for a group, how many tasks do.
void explain_prefers (explain_t *self);

//  Completes a sentence with who paused or drained something, when and why, and writes the
//  reason. The caller then writes `numbers` further values.
void explain_stopped (explain_t *self, const char *gate, const group_note_t *note,
                      uint32_t numbers);

//  explain_batch_paused reports that the batch of a task is paused. explain_aside reports
//  how many tasks of a group wait because their batch is paused.
void explain_batch_paused (explain_t *self);
void explain_aside (explain_t *self);

//  explain_put_off reports that the program of a task puts it off again and again.
//  explain_all_put_off reports how many tasks of a group are put off so.
void explain_put_off (explain_t *self);
void explain_all_put_off (explain_t *self);

//  explain_waits returns true when steps hold a task up, and explain_steps reports for what
//  they wait. explain_all_steps reports how many tasks of a group wait in each step.
bool explain_waits (const explain_t *self);
void explain_steps (explain_t *self);
void explain_all_steps (explain_t *self);

//  Reports steps of a failed task that may have happened, or may have been renamed.
void explain_doubts (explain_t *self);

//  Reports why a group refuses pushes: some keys have reached their limit of tasks.
void explain_keys (explain_t *self);

//  Reports why a group refuses pushes: the disk is full. For a task, reports that it may
//  not start because the disk is full.
void explain_disk_full (explain_t *self);

//  Reports that a task waits for its dependencies: each of the first ones by itself, all
//  others together.
void explain_after (explain_t *self);

#endif
