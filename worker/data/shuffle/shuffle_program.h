//  shuffle_program: runs the programs of users in a shuffle
//  SPDX-License-Identifier: MPL-2.0

#ifndef WORKER_SHUFFLE_PROGRAM_H
#define WORKER_SHUFFLE_PROGRAM_H

#include "worker/data/shuffle/shuffle_feed.h"

#include <sys/types.h>

#define SHUFFLE_PIPE_SIZE (1 << 20)  //  Largest buffer that every user may have
#define SHUFFLE_SIDE_FD 8  //  Descriptor of the first side of a join in its program

//  Descriptors for a program. -1 stands for the one of this process, or for none.

typedef struct {
    int input;     //  Standard input
    int output;    //  Standard output
    int side [2];  //  Descriptors SHUFFLE_SIDE_FD and the next one
} shuffle_ends_t;

//  Creates a pipe with a large buffer, [0] to read and [1] to write, both close-on-exec.
//  Returns 0 or an errno.
int shuffle_pipe (int ends [2]);

//  Waits for a moment if `size` bytes, which were just read from a pipe or written to it,
//  are few. Most programs read or write 4 KiB at once, and a process that is woken up for
//  each of them takes much more time than one that waits until there is more. Does nothing
//  if the pipe is so small that it might be empty or full after this time.
void shuffle_pipe_pause (int file, size_t size);

//  Lets the programs that are started from now on compare texts by their bytes, as the
//  shuffle does: in another order, join(1) refuses sorted lines. Other rules of the user's
//  locale stay as they are. Call it before there are threads.
void shuffle_program_order (void);

//  Starts /bin/sh -c with a line. Returns 0 and sets *process, or returns an errno.
int shuffle_program_start (const char *shell, const shuffle_ends_t *ends, pid_t *process);

//  The same with pipes. Sets *input to the end of its standard input, and *output to that
//  of its standard output.
int shuffle_program_pipe (const char *shell, int *input, int *output, pid_t *process);

//  Writes bytes to a program while reading what it returns.

typedef struct {
    pid_t process;         //  The program, or 0
    int input;             //  Non-blocking end of its standard input; -1: closed
    int output;            //  End of its standard output
    shuffle_feed_t *feed;  //  Receives its output
    bool stopped;          //  The feed has stopped
} shuffle_filter_t;

//  Starts a program. The feed is borrowed until the end. Returns 0 or an errno.
int shuffle_filter_start (shuffle_filter_t *self, const char *shell, shuffle_feed_t *feed);

//  Writes to the program. Returns false if it reads no more, or if the feed has stopped.
bool shuffle_filter_write (shuffle_filter_t *self, const uint8_t *bytes, size_t size);

//  Closes the program's input, reads the rest of its output, and returns its exit code as
//  stint_children_wait does.
int shuffle_filter_end (shuffle_filter_t *self);

#endif
