//  follow: dependencies of new tasks, and tasks that follow them (--after, --then ...)
//  SPDX-License-Identifier: MPL-2.0

#ifndef CLIENT_FOLLOW_H
#define CLIENT_FOLLOW_H

#include "client/cli/call/task_options.h"
#include "common/proto/stint_stp.h"

#define FOLLOW_MAX STINT_AFTER_MAX  //  Limit of tasks that a task can wait for

//  The numbers of the tasks and batches in --after and --after-batch. The terms of the
//  client (stint_client_set_terms) point to these arrays, which must exist as long as tasks
//  are pushed.

typedef struct {
    int64_t tasks [FOLLOW_MAX];
    uint64_t batches [FOLLOW_MAX];
} follow_after_t;

//  Sets the dependencies of all following pushes, from --after, --after-batch and --when.
//  The client must be connected. Also checks whether the broker would accept the follow-up
//  tasks. Returns COMMAND_OK, or another exit code after an error message.
int follow_wait (command_call_t *call, task_options_t *options, follow_after_t *after);

//  Returns true if --then, --else or --finally is given.
bool follow_wanted (const task_options_t *options);

//  Returns true if the tasks of a batch have both dependencies and follow-up tasks. Such
//  follow-up tasks must be pushed after the tasks of the batch: as soon as a task depends
//  on a batch, the broker refuses new tasks in the batch that depend on anything outside
//  it, because this could create a cycle.
bool follow_late (const task_options_t *options);

//  Checks the options --then, --else and --finally before any task is pushed. Has the same
//  return values as follow_wait.
int follow_check (const task_options_t *options);

//  Pushes the follow-up tasks of `task` and prints their numbers, as notices if the command
//  `waits` for a result. If the broker refuses a follow-up task, cancels the other
//  follow-up tasks, and also `task` unless its push had `found` an existing task, so that
//  the user can repeat the command. Has the same return values as follow_wait.
int follow_task (command_call_t *call, const task_options_t *options, uint64_t task,
                 bool found, bool waits);

//  Pushes the follow-up tasks of a batch, and prints a notice about each of them. Has the
//  same return values as follow_wait.
int follow_batch (command_call_t *call, const task_options_t *options,
                  stint_batch_t *batch);

#endif
