//  task_note: the last progress reports of running attempts
//  SPDX-License-Identifier: MPL-2.0
//
//  The progress reports of running tasks are not durable, and not part of task_t, because
//  most attempts report no progress. When the table of reports is full, the oldest report
//  is deleted. A progress report is deleted when its attempt ends.

#ifndef BROKER_TASK_NOTE_H
#define BROKER_TASK_NOTE_H

#include "common/containers/stint_list.h"
#include "common/containers/stint_table.h"
#include "common/proto/stint_note.h"
#include "common/proto/stint_wire.h"

typedef struct {
    uint64_t id;                 //  The task; 0 when the slot is free
    uint64_t fence;              //  Fence of the attempt
    int64_t at;                  //  Time of the report
    stint_node_t node;           //  Link in the list of all reports, by arrival
    uint16_t done;               //  Progress in thousandths, up to STINT_NOTE_DONE
    uint8_t size;                //  Bytes of the text
    char text [STINT_NOTE_MAX];  //  Text of the report
} task_note_t;

STINT_LIST_DEFINE (task_note_list, task_note_t, node);
STINT_TABLE_DEFINE (task_note_pool, task_note_t, id, stint_index_next);

typedef struct {
    task_note_pool_t notes;    //  All reports
    task_note_list_t by_time;  //  Reports by arrival, the oldest first
} task_notes_t;

//  Stores the report of a running attempt, a valid element of PROGRESS, in place of the
//  attempt's last one. Copies.
void task_notes_put (task_notes_t *self, int64_t now, const stint_item_t *said);

//  Returns the last progress report of a task's running attempt, or null. The report is
//  valid until the next call of task_notes_put or task_notes_forget.
const task_note_t *task_notes_find (const task_notes_t *self, uint64_t id);

//  Deletes the report of a task whose attempt has ended, if any.
void task_notes_forget (task_notes_t *self, uint64_t id);

#endif
