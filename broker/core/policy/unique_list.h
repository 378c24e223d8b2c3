//  unique_list: handles pushes of several tasks that have unique keys
//  SPDX-License-Identifier: MPL-2.0
//
//  Such a list is accepted only if all its keys are free and differ. So its record, its
//  answer and its repetition are those of any other list, which all versions can apply.
//  Otherwise the broker adds no task, and tells the client what to do with each element:
//  see "Lists with unique keys" in PROTOCOL.md.

#ifndef BROKER_UNIQUE_LIST_H
#define BROKER_UNIQUE_LIST_H

#include "broker/core/policy/effects.h"
#include "broker/core/state/state.h"

//  The state of the unique keys of a list.

typedef struct {
    uint32_t keys;   //  Elements with a unique key
    uint32_t found;  //  Elements that get the task that has their key
    uint32_t alone;  //  Elements that need a push of their own
} unique_list_t;

//  Looks up the unique keys of a valid push, and prepares the answer in core->state.
//  Returns all zeros for a push of one task. `group` is 0 for a new group.
unique_list_t unique_list_look (core_t *core, int64_t now, uint32_t group,
                                const record_pushed_t *push);

//  Returns true when a list must not create tasks.
bool unique_list_taken (const unique_list_t *self);

//  Answers such a list, directly after unique_list_look. If the answer needs a record and
//  `full` has a cause, answers FULL instead.
void unique_list_answer (core_t *core, const unique_list_t *self, refusal_t full,
                         effects_t *out);

#endif
