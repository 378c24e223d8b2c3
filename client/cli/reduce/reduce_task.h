//  reduce_task: the tasks of a mapreduce, and their answers
//  SPDX-License-Identifier: MPL-2.0
//
//  The tasks are those of stint run, which run a command on a worker. Each command is a
//  short shell script that prints a first line, and then becomes stint-data map or reduce.
//  The first line has the step, the checksum of the run, and the folder and the address
//  that stint-worker --share has given to its programs:
//
//      map 12 9f0c2a11<TAB>/var/tmp/shelf<TAB>http://10.0.0.7:7120/secret
//
//  The word "file" behind the checksum tells that the output is in a file at the worker. By
//  this line, a mapreduce that is continued knows which step an earlier result is of.

#ifndef CLIENT_REDUCE_TASK_H
#define CLIENT_REDUCE_TASK_H

#include "client/cli/reduce/reduce_options.h"
#include "client/cli/reduce/reduce_work.h"
#include "common/proto/stint_pack.h"
#include "common/run/frames.h"

//  The terms of all tasks of a run.

typedef struct {
    const reduce_options_t *options;  //  Options of the user
    const char *tab;                  //  Separator of fields; null: a tab
    const char *shuffle;              //  Folder for the output of map steps; null: the
                                      //  shelf of each worker
    const char *out;                  //  Folder for the output of reduce steps; null: it is
                                      //  the result of the task
    bool named;                       //  Files in `out` are for the user: part-00000
    bool filed;           //  Without `out`: the next reduce step stores its output
                          //  beside that of map steps
    uint64_t changes;     //  Differs after a change of the input; 0: unknown
    bool plain;           //  Pieces do not name the version of their file
    char run [160];       //  Name of the folder for temporary files
    uint32_t sum;         //  Checksum of the input and the options
    uint32_t partitions;  //  Number of partitions
} reduce_terms_t;

//  The answer of a task. Begin with all members zero.

typedef struct {
    reduce_step_t step;    //  Step of the answer, if `tagged`
    uint32_t sum;          //  Checksum of the run, if `tagged`
    bool tagged;           //  The first line was found
    bool filed;            //  The output is the name and the size of a file
    bool whole;            //  The result has the format of stint execute
    int code;              //  Exit code of the command
    stint_bytes_t output;  //  Standard output behind the first line
    stint_bytes_t error;   //  Standard error
    stint_bytes_t folder;  //  $STINT_SHARE_DIR of the worker
    stint_bytes_t url;     //  $STINT_SHARE_URL of the worker
    stint_writer_t bytes;  //  Memory of the texts above
} reduce_answer_t;

//  Returns a checksum of the input and of the options that determine the result.
uint32_t reduce_task_sum (const reduce_plan_t *plan, const reduce_terms_t *terms);

//  Writes the payload of the task for a step. `number` must differ for each task of the
//  run. The caller frees the bytes.
stint_bytes_t reduce_task_write (const reduce_terms_t *terms, const reduce_plan_t *plan,
                                 const reduce_work_t *work, reduce_step_t step,
                                 uint64_t number);

//  Writes the payload of a task that runs a command, as stint run does. The caller frees
//  the bytes.
stint_bytes_t reduce_task_command (const char *const *words, size_t count,
                                   stint_bytes_t input);

//  Reads the result of a task. The answer is valid until the next call with the same
//  `answer`, or until reduce_answer_clear.
void reduce_answer_read (reduce_answer_t *answer, stint_bytes_t result);

//  Replaces the folder of the worker in the output by its URL, which other workers can
//  read. Returns the text, which the caller frees.
stint_bytes_t reduce_answer_place (const reduce_answer_t *answer);

//  Frees the memory of an answer.
void reduce_answer_clear (reduce_answer_t *answer);

#endif
