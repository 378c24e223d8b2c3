//  reduce: the state of a mapreduce, and the operations that its phases share
//  SPDX-License-Identifier: MPL-2.0
//
//  This header is private to command_mapreduce.c and the reduce_*.c files. A function that
//  sets `code`, after an error message, ends the main loop.

#ifndef CLIENT_REDUCE_H
#define CLIENT_REDUCE_H

#include <limits.h>

#include "client/cli/call/command.h"
#include "client/cli/call/map_group.h"
#include "client/cli/local/map_local.h"
#include "client/cli/map/map_report.h"
#include "client/cli/reduce/reduce_guard.h"
#include "client/cli/reduce/reduce_output.h"
#include "client/cli/reduce/reduce_task.h"

//  Time after a failure until the files are deleted once more: a program that was cancelled
//  may still have written one.
#define REDUCE_AGAIN_MS 60000

#define REDUCE_LATER 75  //  Exit code of a step for failures that may pass

//  A task of this run.

typedef struct {
    reduce_step_t step;  //  Step that the task runs
    bool open;           //  The task has not ended
    size_t size;         //  Size of its payload
} reduce_pushed_t;

//  The failures of a step.

typedef struct {
    uint32_t tries;     //  Failed attempts
    uint32_t losses;    //  Attempts without the whole input
    uint32_t delay_ms;  //  Wait before the next attempt
    bool filed;         //  The output is too large for the result of a task
} reduce_trial_t;

//  Forms of the pieces. Older programs know only the later ones.

typedef enum {
    REDUCE_VERSIONS,  //  Pieces name the version of their file, so that changes are noticed
    REDUCE_JOINED,    //  A task has several small pieces
    REDUCE_APART      //  Each piece has a task of its own
} reduce_form_t;

typedef struct reduce {
    command_call_t *call;             //  The parsed command line
    const reduce_options_t *options;  //  Options of the command
    const char *group;                //  Group of the tasks
    map_local_t *local;               //  Broker and worker of --local; null without --local
    reduce_plan_t plan;               //  Pieces of the input
    reduce_terms_t terms;             //  Terms of all tasks
    char *shuffle;                    //  Memory of the text in `terms`
    char *result;                     //  The same for the place of --out
    char *stored;                //  Partitions that were there: "\n00000\n00003\n"; or null
    reduce_work_t *work;         //  Steps, and their results so far
    reduce_output_t *output;     //  Prints the partitions in order
    reduce_answer_t answer;      //  The last answer
    reduce_guard_t *guard;       //  Cleans up if this process is killed; null: no guard
    stint_batch_t *batch;        //  Batch of the tasks
    uint64_t number;             //  Number of this batch
    uint64_t before;             //  Tasks in the batch before this run pushed any
    reduce_pushed_t *pushed;     //  Tasks of this run, by their place in the batch
    size_t pushed_count;         //  Number of these tasks
    size_t open;                 //  Tasks that have not ended
    size_t open_bytes;           //  Size of their payloads
    size_t window;               //  Limit of `open`
    stint_bytes_t task;          //  Payload that the broker has not accepted yet
    reduce_step_t step;          //  Step of this payload
    reduce_trial_t *trials [2];  //  Failures of each step, by kind and index
    char **folders;              //  Folders with temporary files
    size_t folder_count;         //  Number of these folders
    map_report_t *report;        //  Progress on standard error
    reduce_kind_t shown;         //  Kind of steps whose progress is shown
    map_group_t state;           //  State of the group at the last check
    uint64_t recalled;           //  Cancelled tasks that will be pushed again
    bool doubtful;               //  A worker was lost, and maybe input of reduce steps
    int relieved;                //  Lost workers whose tasks were pushed anew at once
    int64_t looked_at;           //  Time of the last check
    int64_t moved_at;            //  When a task has last ended
    int64_t away;                //  Since when the broker is away: see command_patient
    char out [PATH_MAX];         //  Folder for the files that reduce_choose has selected
    bool chosen;                 //  reduce_choose was called
    bool full_said;              //  The user was told that the group is full
    bool idle_said;              //  The user was told that there is no worker
    bool lost_said;              //  The user was told that parts were lost
    bool later_said;             //  The user was told that a failed step is repeated
    int warnings;                //  Number of warnings about the input so far
    bool fetched;                //  Some output was too large for the result of a task
    reduce_form_t form;          //  Form of the pieces. A change ends the run, to repeat it
    bool differs;                //  The tasks of the batch differ, so it stays as it is
    int code;                    //  Exit code of the program
} reduce_t;

//  Finds the pieces of the input. Returns an exit code. In reduce_list.c.
int reduce_list (reduce_t *self);

//  Runs a command at a worker, and reads its result into self->answer. Returns an exit
//  code, after an error message if the command has not run.
int reduce_ask (reduce_t *self, const char *const *words, size_t count);

//  Continues an earlier run of the same batch: cancels its unfinished tasks, and takes over
//  the results of the others. In reduce_resume.c.
int reduce_resume (reduce_t *self);

//  Handles the results of the run: reduce_take takes over a successful answer, which must
//  be in self->answer. Returns false if it is not a valid answer, or if the file with the
//  output cannot be read. In reduce_run.c.
bool reduce_take (reduce_t *self);

//  Prints the warnings in self->answer, which is that of a map step, and compares its
//  headers with earlier ones. Returns false, and sets `code`, if the columns of two files
//  differ in their order. In reduce_notes.c.
bool reduce_take_notes (reduce_t *self);

//  Returns true if the output of a reduce step may be too large for the result of a task,
//  so that it has to be a file. In reduce_fetch.c.
bool reduce_is_large (const reduce_t *self, uint32_t partition);

//  Fetches the file that self->answer names, through workers, and adds it to the output.
//  Returns false if it cannot be read; self->answer then has the error. In reduce_fetch.c.
bool reduce_fetch (reduce_t *self);

//  Runs all steps. Returns when the last partition was printed, or `code` is set.
void reduce_run (reduce_t *self);

//  Selects how the results of reduce steps reach this program, before the first of them: by
//  a file, if the workers store their files in a folder that this program sees.
void reduce_choose (reduce_t *self);

//  Creates the steps for this number of partitions.
void reduce_prepare (reduce_t *self, uint32_t partitions);

//  Records that a folder has temporary files. Returns its copy of the text, or null if
//  the folder was known. In reduce_clean.c.
const char *reduce_remember (reduce_t *self, stint_bytes_t folder);

//  Deletes the temporary files at the workers. Returns false if the task that does so still
//  waits for a worker; reduce_clean_later would replace it. In reduce_clean.c.
bool reduce_clean (reduce_t *self);

//  Makes the broker delete the files of --shuffle after this time, unless reduce_clean or
//  another call of this function comes first. In reduce_clean.c.
void reduce_clean_later (reduce_t *self, int64_t delay_ms);

#endif
