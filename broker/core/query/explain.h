//  explain: finds out why a task does not run now, or why tasks of a group do not
//  SPDX-License-Identifier: MPL-2.0
//
//  A gate is a reason why a task does not run: a word for programs that never changes, a
//  sentence for people, and numbers. Each gate is a function in one of two tables in
//  explain.c. A waiting task without a gate starts in the next core_run, if there are
//  enough workers for this task and the tasks before it. A task with a gate does not start
//  until something changes.

#ifndef BROKER_EXPLAIN_H
#define BROKER_EXPLAIN_H

#include "broker/core/state/state.h"

//  Writes the answer to `explain` in the format of PROTOCOL.md: about the task with this
//  number, or with id 0 about a group. Returns false when the task or group does not exist.
bool explain_answer (core_t *core, const right_t *asker, int64_t now, uint64_t id,
                     uint32_t group);

//  Writes why the task in a slot does not run, in the format of PROTOCOL.md. Returns how
//  many reasons there are.
uint32_t explain_task (core_t *core, const right_t *asker, int64_t now, uint32_t slot);

//  Returns why a worker can run no task at present. Returns "" if it can, or if the asker
//  may not see all tasks of its groups, because the reason may tell of them.
const char *explain_unable (const core_t *core, const right_t *asker, uint32_t slot);

#endif
