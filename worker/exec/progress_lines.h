//  progress_lines: parses the lines in which a program reports its progress
//  SPDX-License-Identifier: MPL-2.0
//
//  A progress line consists of "progress", a percentage from 0 to 100, optionally with
//  decimals and "%", and an optional text: "progress 40 page 4 of 10". Only the last
//  progress line is reported. Long lines are cut.
//
//  If the shell that sets the limits of a program (program.c) cannot start the program, the
//  shell writes the line "unstarted". The shell that saves its output writes "forked".
//  stint execute writes "stream": see stream.h.
//
//  A program must not go on after a failed `stint step`, but shells go on behind "||". The
//  command therefore writes "exit 3", and waits until the worker has killed the program.
//  The attempt then counts as if the program had exited with this code. The lines that name
//  the step are in stint_step_pipe.h.

#ifndef WORKER_PROGRESS_LINES_H
#define WORKER_PROGRESS_LINES_H

#include "common/os/stint_step_pipe.h"
#include "common/proto/stint_note.h"
#include "common/proto/stint_stp.h"

#define PROGRESS_LINE_SIZE 160  //  Size of a line; the rest is ignored

//  The state of the parser. Initially all members are zero.

typedef struct {
    char line [PROGRESS_LINE_SIZE];  //  The incomplete last line
    size_t size;                     //  Size of `line`
    bool fresh;                      //  There was a progress line since the last check
    uint32_t done;                   //  Progress of the last line, in thousandths
    char text [STINT_NOTE_MAX + 1];  //  Text of the last line
    bool unstarted;                  //  The program could not be started
    bool forked;                     //  The process of the program can receive SIGTERM
    bool streams;                    //  A client takes the output while the program runs
    uint64_t exit;                   //  Exit code with which it must end; 0: none
    bool faulty;                     //  There was an invalid line
    char fault [64];                 //  Beginning of the first invalid line
    bool handed_over;  //  A step has ended the program because the worker drains
    bool has_steps;    //  The program has begun a step
    int step_exit;     //  Exit code of the step that has failed last; 0: none
    char step [STINT_GROUP_MAX + 1];      //  Its name
    char said [STINT_STEP_TEXT_MAX + 1];  //  Its failure; empty: see standard error
} progress_lines_t;

//  Parses the next bytes of progress lines.
void progress_lines_take (progress_lines_t *self, stint_bytes_t bytes);

//  Parses all data in a pipe, without waiting. Returns false at the end of the pipe.
bool progress_lines_read (progress_lines_t *self, int descriptor);

#endif
