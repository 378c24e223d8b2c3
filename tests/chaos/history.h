//  history: the actions and observations of a process, in a file that survives its kill
//  SPDX-License-Identifier: MPL-2.0
//
//  A history records what clients and workers do. Each process appends lines to a file of
//  its own, which is mapped into memory. The kernel keeps each line that was written,
//  even if the process is killed immediately afterwards. If a process is killed while it
//  writes a line, the line has no timestamp and is ignored. Timestamps are taken from
//  CLOCK_MONOTONIC, so they can be compared between all processes of a machine.

#ifndef TESTS_HISTORY_H
#define TESTS_HISTORY_H

#include "common/stint.h"

//  The kinds of lines in a history. A push that was never answered may have succeeded.

typedef enum {
    HISTORY_PUSH = 1,  //  A client starts to push `count` tasks from index on
    HISTORY_ACCEPTED,  //  The broker has accepted the tasks
    HISTORY_REFUSED,   //  The broker has definitely refused the tasks
    HISTORY_UNKNOWN,   //  No answer has arrived in time
    HISTORY_BEGAN,     //  A worker starts an attempt
    HISTORY_ENDED,     //  The worker is about to send the result
    HISTORY_RESULT,    //  A client has received a result
    HISTORY_DEAD,      //  A client has received another end of a task
    HISTORY_TAKEN,     //  The client is about to acknowledge the result
    HISTORY_WRONG      //  A client or worker has received wrong data
} history_kind_t;

typedef struct {
    int64_t stamp;   //  Time in nanoseconds, written last; 0: incomplete line
    uint64_t index;  //  Index of the first task, assigned by the test
    uint64_t id;     //  Task number assigned by the broker; 0: unknown
    uint64_t fence;  //  Fence of the attempt; 0: unknown
    uint32_t kind;   //  Kind of the line, a history_kind_t
    uint32_t count;  //  Number of tasks
} history_line_t;

typedef struct history history_t;

//  Creates the history file of this process, DIRECTORY/WHAT.PID. Ends the process with a
//  message on an error. history_destroy closes the file, and sets the caller's pointer to
//  null.
history_t *history_new (const char *directory, const char *what);
void history_destroy (history_t **self_p);

//  Appends a line with the current time to the history.
void history_add (history_t *self, history_kind_t kind, uint64_t index, uint32_t count,
                  uint64_t id, uint64_t fence);

//  Returns the current time, as used in timestamps.
int64_t history_now (void);

//  Reads all histories in a directory. Returns an array, which the caller frees, and its
//  length. Ends the process with a message on an error.
history_line_t *history_read (const char *directory, size_t *count);

#endif
