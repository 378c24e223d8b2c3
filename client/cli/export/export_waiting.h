//  export_waiting: tasks that wait for other tasks, which stint export writes last
//  SPDX-License-Identifier: MPL-2.0
//
//  The line of such a task names the tasks that it waits for, which may be in other groups.
//  All of them must be in earlier lines, so that an import knows them. The tasks are
//  therefore noted while the groups are read, and written afterwards, in the order of their
//  numbers: a task can only wait for tasks with lower numbers. By then some of them may
//  wait no longer. A task that is pushed during the export may wait for one whose group was
//  read before, and is then left out.

#ifndef CLIENT_EXPORT_WAITING_H
#define CLIENT_EXPORT_WAITING_H

#include "client/cli/call/command_call.h"
#include "common/proto/stint_pack.h"

//  Writes a task, unless it has ended meanwhile. `row` is the broker's description of it,
//  `waits` has what it waits for. Returns an exit code.
typedef int (export_write_fn) (void *argument, stint_bytes_t row,
                               const stint_terms_t *waits);

typedef struct {
    command_call_t *call;    //  The command; its words are the exported groups, or none
    export_write_fn *write;  //  Writes a task
    void *argument;          //  First argument of `write`
    bool settings;           //  Settings and batches are exported, too
    uint64_t newest;         //  Tasks with higher numbers were pushed during the export
    uint64_t *tasks;         //  Numbers of the noted tasks
    size_t count;            //  How many
    size_t left;             //  The first ones are tasks that could not be written
    stint_writer_t row;      //  Description of the present task
} export_waiting_t;

//  Notes a task.
void export_waiting_add (export_waiting_t *self, uint64_t task);

//  Writes the noted tasks that have not ended. `left` is then the number of tasks that were
//  left out, because they wait for something that is not exported. Returns an exit code.
int export_waiting_write (export_waiting_t *self);

//  Frees the memory.
void export_waiting_clear (export_waiting_t *self);

//  Queries the broker, and repeats that while it is away. Returns an exit code, or
//  COMMAND_INPUT without a message if what the query names does not exist.
int export_ask (command_call_t *call, const stint_query_t *query, stint_bytes_t *map);

#endif
