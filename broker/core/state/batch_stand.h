//  batch_stand: state flags of a batch, and the state of its pause
//  SPDX-License-Identifier: MPL-2.0

#ifndef BROKER_BATCH_STAND_H
#define BROKER_BATCH_STAND_H

#include "broker/core/state/group_note.h"
#include "broker/core/state/task.h"

#define BATCH_LABELS_MAX 128                    //  Most bytes of the labels
#define BATCH_FLIGHT_MAX ((uint64_t) 16 << 20)  //  Bytes of results ahead of the cursor

//  State flags of a batch. A pause ends; a seal ends only when a parent is retried.

#define BATCH_SEALED 1u    //  The batch accepts no more tasks
#define BATCH_ABORTING 2u  //  Too many tasks are dead; the others are being cancelled
#define BATCH_ABORTED 4u   //  The tasks were cancelled. Tasks that are retried later run
#define BATCH_KEEPS 8u     //  Results are kept after they were collected
#define BATCH_PAUSED 16u   //  No task of the batch begins
#define BATCH_FLAGS 31u    //  All flags

//  The time of the last use, in a restored store, of a batch that no client has opened
//  since.
#define BATCH_RESTORED 0

//  When a batch was last used. room.h deletes the batches that were not used for the
//  longest time.

typedef struct {
    int64_t ended_at;      //  When the last task ended
    int64_t lost_at;       //  When a lost collector was last heard; 0: none
    stint_node_t node;     //  Link in the list of batches with, or without, tasks
    stint_node_t sibling;  //  Link in the list of batches of one group
} batch_age_t;

typedef struct {
    group_note_t note;     //  User that paused the batch; all zeros: not paused
    task_members_t aside;  //  Ready tasks removed from their lanes: see pause.h
    stint_node_t node;     //  Link in the list of batches that resume
} batch_pause_t;

//  Which ended tasks of a batch are kept after a client has collected their results: stored
//  as the state of a RECORD_COLLECTED.
#define BATCH_ALL_STAY 1
#define BATCH_FAILED_STAY 2  //  Dead and cancelled tasks

//  Returns true when a task in this state is kept after its result was collected.
static inline bool
batch_stays (uint64_t which, uint8_t state)
{
    return which == BATCH_ALL_STAY || (which == BATCH_FAILED_STAY && state != STINT_DONE);
}

#endif
