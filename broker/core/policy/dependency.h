//  dependency: checks and records the dependencies of tasks
//  SPDX-License-Identifier: MPL-2.0

#ifndef BROKER_DEPENDENCY_H
#define BROKER_DEPENDENCY_H

#include "broker/core/policy/effects.h"
#include "broker/core/state/state.h"

//  The state of a push while its dependencies are checked.

typedef struct {
    core_t *core;               //  The core
    const right_t *asker;       //  Rights of the client; null: all rights
    uint64_t first;             //  Number of the push's first task
    uint64_t batch;             //  Number of the push's batch; 0: none
    uint64_t follows;           //  Task that the only task of the push follows; 0: none
    uint32_t waits;             //  Dependencies of the push so far
    stint_error_cause_t limit;  //  The limit that the push exceeds, if any
    uint64_t named;  //  Task or batch because of which the push is refused; 0: none
} dependency_t;

//  Looks up the dependencies of the tasks of a push, and adds to each task which of its
//  dependencies have ended. Returns null, or an error message. Refuses dependencies on
//  tasks and batches that do not exist, and possible cycles: once a task waits for a batch,
//  the tasks of that batch can only wait for each other. So a task can wait for a later
//  task only through a batch, and never for a task that could wait for it. Overwrites
//  `out` with the dependencies in the format of the journal; the record borrows them.
const char *dependency_resolve (dependency_t *self, record_pushed_t *record,
                                stint_writer_t *out);

//  Writes the dependencies of a task that is retried, and which of them have ended, in the
//  format of the journal. Writes nothing for a task without dependencies.
void dependency_again (const core_t *core, const task_t *task, stint_writer_t *out);

//  Returns true when a retry of a task would be in vain, because its dependencies have
//  ended in a way that rules it out.
bool dependency_bars (const core_t *core, const task_t *task);

//  Writes why a retry of such a task would be in vain, and which task to retry instead.
//  Does not name tasks and batches that the sender may not see.
void dependency_say (const core_t *core, const right_t *asker, const task_t *task,
                     stint_words_t *out);

//  Returns true while the result of a task must be kept: another task depends on this task
//  or its batch, or depended on them and may still read the result.
bool dependency_keeps (const core_t *core, const task_t *task);

//  Returns true while the results of a batch up to a cursor must be kept, because another
//  task may read them.
bool dependency_keeps_batch (const core_t *core, const batch_t *batch, uint64_t cursor);

#endif
