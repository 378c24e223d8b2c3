//  export_index: finds the tasks of many small groups in one pass
//  SPDX-License-Identifier: MPL-2.0
//
//  To list the tasks of one group, the broker looks at the tasks of all. For many small
//  groups, an export therefore lists all tasks once, notes the numbers that belong to these
//  groups, and then asks for each task by its number.

#ifndef CLIENT_EXPORT_INDEX_H
#define CLIENT_EXPORT_INDEX_H

#include "client/cli/call/command_call.h"

//  A small group.

typedef struct {
    char name [80];       //  Name of the group
    uint64_t *tasks;      //  Numbers of its tasks that are exported, in ascending order
    size_t count;         //  Number of these tasks
    uint64_t *results;    //  Numbers of its tasks that are done, if results are exported
    size_t result_count;  //  Number of these tasks
} export_group_t;

//  The caller sets `state` and `results`, and all other members to zero.

typedef struct {
    stint_state_t state;     //  State of the exported tasks; 0: all that have not ended
    bool results;            //  Results are exported, too
    export_group_t *groups;  //  The small groups, by name; none if there are only a few
    size_t count;            //  Number of these groups
    uint64_t newest;         //  Highest number of a task when the pass began; 0: no pass
} export_index_t;

//  Fills the index for the rows of an answer to `groups`. Returns an exit code.
int export_index_read (export_index_t *self, command_call_t *call, stint_bytes_t groups);

//  Returns the group with this name, or null if the index does not have its tasks.
export_group_t *export_index_find (const export_index_t *self, const char *name);

void export_index_clear (export_index_t *self);

#endif
