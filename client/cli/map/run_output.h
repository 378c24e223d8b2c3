//  run_output: prints the output of a command that runs on a worker
//  SPDX-License-Identifier: MPL-2.0
//
//  While the command runs, its output comes from the worker in parts. The result of the
//  task has the rest. A command that runs again is printed from its beginning, after a
//  notice.

#ifndef CLIENT_RUN_OUTPUT_H
#define CLIENT_RUN_OUTPUT_H

#include "client/cli/call/command.h"
#include "common/run/frames.h"

//  The caller sets the first four members, `code` to -1, and all others to zero.

typedef struct {
    command_call_t *call;  //  The parsed command line
    uint64_t id;           //  Number of the task
    FILE *output;          //  Destination of the command's standard output
    FILE *error;           //  Destination of the command's standard error
    int code;              //  Exit code of the command; -1: it has not ended
    int failure;           //  Why the output cannot be printed: an errno; 0: it can
    bool peeks;            //  The broker is too old to pass on acknowledgements
    bool ended;            //  The task has ended
    uint64_t attempt;      //  Attempt whose output was printed; 0: none
    frames_t frames;       //  Position in the output of this attempt
    uint64_t sum;          //  Checksum of the output before this position
} run_output_t;

//  Prints the output that the worker has by now, at the pace of its reader. Returns false
//  if the broker says that the command is not running.
bool run_output_follow (run_output_t *self);

//  Prints the rest of the output from the result of a successful task, and sets `code` if
//  the result is that of a command. Returns false if a part of the output is missing.
bool run_output_finish (run_output_t *self, const stint_result_t *result);

#endif
