//  record_items: the tasks of a push, in its message and in the journal
//  SPDX-License-Identifier: MPL-2.0

#ifndef BROKER_RECORD_ITEMS_H
#define BROKER_RECORD_ITEMS_H

#include "broker/core/journal/record.h"

//  Copies the tasks of a push from the message as one block of bytes, without parsing them.
//  Returns false unless all tasks have the same bytes in the message and in the journal,
//  which is true for most pushes.
bool record_copy_tasks (record_pushed_t *self, const stint_message_t *message);

//  Parses and checks the tasks of a push. The record already has the terms that all tasks
//  of the push share, and `tasks` has room for all tasks. Borrows. Returns false when the
//  list of tasks is malformed. When a single task is invalid, sets the fault of the record.
//  Sets terms.meta of the record when a task has metadata.
bool record_parse_tasks (record_pushed_t *self, const stint_message_t *message,
                         record_task_t *tasks);

//  Returns true when the payload of a task of a push is in a record of its own, and nil in
//  the record of the push.
bool record_is_apart (const record_pushed_t *self, const record_task_t *task);

//  Returns the most bytes that the tasks of a push can take in the journal.
size_t record_items_bound (const record_pushed_t *self);

//  Writes the parsed or copied tasks of a push into its record, whose items then point to
//  them.
void record_items_write (record_pushed_t *self, stint_writer_t *out);

//  A task of a RECORD_PUSHED.
typedef struct {
    stint_bytes_t payload;
    bool apart;           //  The payload is in a RECORD_BODY
    int64_t delay;        //  Delay of the task in milliseconds
    bool own;             //  The task has terms besides those of the push
    stint_bytes_t after;  //  Dependencies of the task; empty: none
    terms_t terms;        //  Terms of the task, if `own`
} record_item_t;

//  Reads the next task from the items of a record. Returns false when there is none.
bool record_next (stint_reader_t *reader, record_item_t *item);

#endif
