//  unique_key: handles pushes whose unique key is taken, and the reservation of such keys
//  SPDX-License-Identifier: MPL-2.0

#ifndef BROKER_UNIQUE_KEY_H
#define BROKER_UNIQUE_KEY_H

#include "broker/core/policy/effects.h"
#include "broker/core/state/state.h"

#define UNIQUE_KEY_REPLACED_MAX 40  //  Most bytes of the text for a replaced task

//  The state of the unique key that a push asks for.

typedef struct {
    bool asks;           //  The push has a unique key
    stint_bytes_t text;  //  The key; borrowed from the push
    uint64_t holder;     //  Newest task that holds the key, or for which it is reserved; 0:
                         //  the key is free
    uint64_t then;       //  What happens to the push when the key is taken, a terms_then_t
    uint32_t task;       //  Slot of the task that the push replaces, or 0
    uint64_t ahead;      //  Number of the task that the push follows, or 0
} unique_key_t;

//  Looks up the unique key of a push with one task. A reservation of the key that has
//  expired does not count. `push` is null if its tasks are invalid. Changes nothing.
unique_key_t unique_key_look (const core_t *core, const right_t *asker, int64_t now,
                              uint32_t group, const record_pushed_t *push);

//  Returns the most unique keys that tasks may hold or that may be reserved, and true if
//  there is room for `count` more.
uint64_t unique_key_most (const core_t *core);
bool unique_key_has_room (const core_t *core, uint64_t count);

//  Returns true when a push must not create a task, because its unique key is taken.
bool unique_key_taken (const unique_key_t *self);

//  Answers a push whose unique key is taken: with ERROR, or with the number of the task
//  that has the key, which is recorded as the answer. If `full` has a cause, answers FULL
//  instead. TERMS_FOLLOW gets ERROR, so that its payload is never dropped.
void unique_key_answer (core_t *core, const unique_key_t *self, int64_t now,
                        const stint_message_t *message, refusal_t full, effects_t *out);

//  Returns the slot of the task that has the unique key of a task now, if a push has
//  replaced that task, or it has continued as a new one; otherwise returns `slot`.
uint32_t unique_key_successor (const core_t *core, const right_t *asker, uint32_t slot);

//  Cancels the task that a push of `bytes` bytes replaces. The end of the replaced task and
//  the push are recorded in one block, so that a crash loses both or none.
void unique_key_replace (core_t *core, const unique_key_t *self, int64_t now,
                         uint64_t bytes, effects_t *out);

//  Returns true when an ended task may be retried: it has no unique key, or its unique key
//  is free and the table has room for the key.
bool unique_key_may_retry (const core_t *core, int64_t now, const task_t *task);

//  Refuses a RETRY because of the task's unique key: with ERROR and the number of the task
//  that has the key, or with FULL.
void unique_key_refuse_retry (const core_t *core, int64_t now, const task_t *task,
                              effects_t *out);

//  Releases unique keys whose reservation has expired, some at a time. Returns true when
//  more expired reservations remain. unique_key_sweep_at returns when the next one is due,
//  or CORE_NEVER.
bool unique_key_sweep (core_t *core, int64_t now);
int64_t unique_key_sweep_at (const core_t *core);

//  Releases the reserved keys of a group, some at a time. The search begins behind the slot
//  `after`. Returns the slot behind which the next call continues.
uint64_t unique_key_free_group (core_t *core, uint32_t group, uint64_t after);

//  Returns the number of the task that has a unique key, or else of the newest one that had
//  it, among the tasks that the sender may see; or 0.
uint64_t unique_key_task (const core_t *core, const right_t *asker, uint32_t group,
                          stint_bytes_t text);

//  Returns the number of the newest task that holds a unique key, or for which the key is
//  reserved; 0 when the key is free. `group` is 0 for a new group.
uint64_t unique_key_holder (const core_t *core, int64_t now, uint32_t group,
                            stint_bytes_t text);

//  Returns true if a done task is the last one of its unique key, and an earlier one is
//  dead.
bool unique_key_outdates_dead (const core_t *core, const task_t *task);

#endif
