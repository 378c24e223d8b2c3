//  task_marks: lets the steps of a program see each other
//  SPDX-License-Identifier: MPL-2.0

#ifndef CLIENT_TASK_MARKS_H
#define CLIENT_TASK_MARKS_H

#include <stdbool.h>
#include <sys/types.h>

#define TASK_PIPE_FD 3  //  Where stint-worker reads the progress of the program

typedef enum {
    MARK_RUNS,   //  The process is a running step
    MARK_WAITS,  //  It has an open wait
    MARK_ENDS    //  It is about to end the program
} task_mark_t;

typedef bool (task_marks_fn) (pid_t pid, void *argument);

//  Returns false if this process has no pipe. The other functions then do nothing.
bool task_marks_open (void);

//  Returns true if the worker asks the program to end before its next step.
bool task_marks_worker_drains (void);

//  Sets a mark of this process to a value below 65536; 0 removes it.
void task_marks_set (task_mark_t mark, int value);

//  Returns the value of another process's mark, or 0.
int task_marks_get (task_mark_t mark, pid_t pid);

//  Returns true if no process with a higher ID has the mark.
bool task_marks_is_last (task_mark_t mark);

//  Calls `fn` for the other processes with a mark, until it returns true. Returns whether
//  it has. A null function is true for all.
bool task_marks_any (task_mark_t mark, task_marks_fn *fn, void *argument);

//  Waits for the gate. A process shares it (F_RDLCK) while it begins to run, and owns it
//  (F_WRLCK) to keep the others from that. F_UNLCK releases it.
void task_marks_gate (short type);

#endif
