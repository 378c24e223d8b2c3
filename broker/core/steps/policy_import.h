//  steps/policy_import: creates tasks with the steps that they had at another broker
//  SPDX-License-Identifier: MPL-2.0
//
//  Steps travel behind the payload of their task, so no task can start without them, and a
//  repeated push adds none. They are a sequence of msgpack values: the milliseconds by
//  which the wall clock was ahead of their times, and then a row for each step or message
//  with these members of its record:
//
//      [state, number, sequence (0 or 1), at, until, position, name, by, payload]
//
//  The waits belong to no attempt of the new task. Its program asks for them again.

#ifndef STEPS_POLICY_IMPORT_H
#define STEPS_POLICY_IMPORT_H

#include "broker/core/policy/effects.h"
#include "broker/core/state/state.h"

#define STEP_IMPORT_BYTES ((size_t) 8 << 20)  //  Most bytes of the steps in a push
#define STEP_IMPORT_VALUES 9                  //  Elements of a row

//  The steps of all tasks in a push.

typedef struct {
    uint32_t count;          //  Number of rows
    uint64_t journal_bytes;  //  Most bytes of their records
} step_import_t;

//  Returns true for a kind of row that can move to another broker.
bool step_import_takes (uint64_t kind);

//  Checks and counts the steps in the parsed tasks of a push.
refusal_t step_import_check (const core_t *core, const record_pushed_t *push,
                             step_import_t *steps);

//  Checks that the table has room for the steps.
refusal_t step_import_full (const core_t *core, const step_import_t *steps);

//  Records a push and its steps in one block, so that a crash loses both or none.
void step_import_push (core_t *core, record_pushed_t *push, const step_import_t *steps);

#endif
