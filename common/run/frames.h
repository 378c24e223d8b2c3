//  frames: the format for the output and the exit code of a command
//  SPDX-License-Identifier: MPL-2.0
//
//  The result of a stint run task has this format. stint execute writes it:
//
//      out 6          6 bytes of standard output follow
//      hello
//      err 10         10 bytes of standard error follow, in the order of writing
//      not found
//      exit 3         the exit code; no more output follows
//
//  If the worker has deleted output that stint run has printed, the result begins with a
//  line such as "from 4194304": the offset of the bytes behind it, maybe within a frame.

#ifndef FRAMES_H
#define FRAMES_H

#include "common/stint.h"

#include <stdio.h>

#define FRAMES_HEADER 32       //  Size of the longest header line, with the final null
#define FRAMES_ORIGIN "from "  //  Begins the line with the offset of a result

typedef enum {
    FRAMES_MORE,    //  No complete frame for now
    FRAMES_OUTPUT,  //  Bytes of standard output
    FRAMES_ERROR,   //  Bytes of standard error
    FRAMES_EXIT,    //  The exit code
    FRAMES_BAD      //  The bytes are not frames
} frames_status_t;

//  The position of a reader of frames. All members are zero at the beginning of the output.

typedef struct {
    size_t at;             //  Number of bytes that were read
    size_t left;           //  Remaining bytes of the current frame
    frames_status_t kind;  //  Kind of the current frame
} frames_t;

//  Reads the next frame, or a part of it, from `bytes`, which must begin at offset self->at
//  of the output. Sets *part to output of the command, or *code to its exit code, and
//  advances self->at.
frames_status_t frames_next (frames_t *self, stint_bytes_t bytes, stint_bytes_t *part,
                             int *code);

//  Write a frame to a file. Return false if writing fails.
bool frames_put (FILE *file, frames_status_t kind, stint_bytes_t bytes);
bool frames_put_exit (FILE *file, int code);

//  Removes the line with the offset from a result. Returns the offset, or 0 without one.
size_t frames_take_origin (stint_bytes_t *result);

#endif
