//  program_input: what a program reads for its task on standard input
//  SPDX-License-Identifier: MPL-2.0
//
//  A program that is started for a task reads the payload. A resident program reads a line
//  about the task before it (see coproc.h), or the payload as a line. With `meta`, it also
//  gets the metadata of the task, as a JSON object without blanks:
//
//      5 812 1 1099511627779 upper {"customer":"42"}    the last word of the line
//      {"customer":"42"} hello                          in front of a payload that is a
//                                                       line, with a tab between them

#ifndef WORKER_PROGRAM_INPUT_H
#define WORKER_PROGRAM_INPUT_H

#include "worker/exec/coproc.h"
#include "worker/exec/exec.h"
#include <sys/uio.h>

#define PROGRAM_INPUT_PARTS 3

typedef struct {
    char ask [COPROC_ASK_MAX];                 //  Line before the payload
    char *meta;                                //  Metadata as text, allocated; or null
    struct iovec parts [PROGRAM_INPUT_PARTS];  //  What the program has not accepted yet
    size_t written;                            //  Bytes that it has accepted
} program_input_t;

//  Begins with the input for a task, whose payload is borrowed. Returns 0, or EBADMSG if
//  payloads are lines and this one contains a newline.
int program_input_begin (program_input_t *self, const exec_settings_t *settings,
                         const program_task_t *task);

//  Writes as much as the program accepts. Returns false if it has closed its input.
bool program_input_write (program_input_t *self, int descriptor);

//  Returns true while the program has not accepted everything.
bool program_input_remains (const program_input_t *self);

//  Frees the memory.
void program_input_clear (program_input_t *self);

#endif
