//  steps/policy_successor: starts the task that takes over from one that succeeds
//  SPDX-License-Identifier: MPL-2.0
//
//  A successor has the terms of its predecessor, no steps, and its unread messages. A task
//  gets one in two cases:
//
//  1. Its program has asked to continue. The successor gets all unread messages.
//  2. The senders of unread messages would have created a new task, and the task has read a
//     message with the name of one of them. The successor gets the messages of these
//     senders. Without the second condition, a message that no program reads would start
//     tasks for ever.
//
//  Up to three rows of the kind STEP_NOTE hold what that needs: the payload of case 1; the
//  payload and the owner of case 2, unless they are those of the task; and the inherited
//  list of received messages. Such a list has 8 bytes of a hash for each unique key, the
//  newest first, so that a message that is repeated after the end is not delivered twice.
//
//  The messages may not fit into one block, so they are copied before the successor exists.
//  The success and the push follow in one block. After a crash in between, the copies
//  belong to a number that no task gets, and the recovery deletes them.

#ifndef STEPS_POLICY_SUCCESSOR_H
#define STEPS_POLICY_SUCCESSOR_H

#include "broker/core/policy/lease.h"

#define SUCCESSOR_VERSION RECORD_UNREAD  //  First version that reads notes
#define SUCCESSOR_RECEIVED 1000          //  Most keys of read messages in a list

//  The plan for a task with steps that succeeds: its successor and its unread messages.

typedef struct {
    const task_t *task;      //  The task
    uint64_t id;             //  Number of its successor; 0: it has none
    uint32_t unread;         //  Messages that neither of them gets
    stint_bytes_t received;  //  List of the messages that it recognizes after its end

    //  Private
    core_t *core;           //  The core
    bool continues;         //  Its program has asked for the successor
    const step_t **passed;  //  Messages for the successor, the newest first
    uint32_t passed_count;  //  Their number
    stint_writer_t keys;    //  Lists of the passed, the read and the inherited messages
    stint_writer_t after;   //  Dependencies of the successor
    record_task_t item;     //  The successor in its push
} successor_t;

//  Decides it, and changes nothing. Returns null, or why the successor has no room beside
//  a result of this size. In both cases, the caller ends with successor_clear.
const char *successor_plan (successor_t *self, core_t *core, uint32_t task,
                            size_t result_bytes);
void successor_clear (successor_t *self);

//  Records the success, the successor and the count of unread messages.
void successor_succeed (successor_t *self, int64_t now, const lease_success_t *success);

//  Notes that the task continues with this payload if its running attempt succeeds. Returns
//  false if the table of steps is full.
bool successor_note_continue (core_t *core, int64_t now, const task_t *task,
                              stint_bytes_t payload);

//  successor_differs returns true if the task that a sender would create needs a note, and
//  successor_note_create writes it. The table of steps must have room.
bool successor_differs (const core_t *core, const task_t *task, stint_bytes_t payload,
                        stint_bytes_t owner);
void successor_note_create (core_t *core, int64_t now, const task_t *task,
                            stint_bytes_t payload, stint_bytes_t owner);

//  Returns the list of the messages that the predecessors of a task have read. It is valid
//  like the result of task_fetch.
stint_bytes_t successor_inherited (const core_t *core, const task_t *task);

//  Returns true if a list has the message with this unique key.
bool successor_lists (stint_bytes_t list, stint_bytes_t unique);

#endif
