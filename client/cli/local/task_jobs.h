//  task_jobs: finds out in /proc what the processes of a task's program do
//  SPDX-License-Identifier: MPL-2.0

#ifndef CLIENT_TASK_JOBS_H
#define CLIENT_TASK_JOBS_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

typedef struct {
    bool held;       //  A process waits in a step, or ends the program
    bool active;     //  Another one runs, or waits for neither a child nor a pipe
    uint64_t trace;  //  Differs between two looks if another one has run meanwhile
} task_jobs_t;

//  Looks at a process and its descendants. The calling process counts as held.
task_jobs_t task_jobs_below (pid_t pid);

//  Looks at the whole program, with the orphans in its process group.
task_jobs_t task_jobs_all (void);

//  Returns true if the main process of the program has ended.
bool task_jobs_returned (void);

#endif
