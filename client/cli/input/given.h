//  given: detects whether standard input is meant for this program
//  SPDX-License-Identifier: MPL-2.0
//
//  A script often passes its own standard input to the programs that it runs: a pipe that
//  never ends, or the list that its loop reads. In "... | stint push", however, the parent
//  process has another standard input than stint. The functions of given.h therefore
//  compare the standard input of stint with the standard input of its parent process.

#ifndef CLIENT_GIVEN_H
#define CLIENT_GIVEN_H

typedef enum {
    GIVEN_NOTHING,   //  The input is a terminal, /dev/null or similar
    GIVEN_DOUBTFUL,  //  There is input, but it may belong to a script
    GIVEN_INPUT  //  The input was made for this program by "|" or "<"; read it to its end
} given_t;

//  Detects what standard input is. If it is a pipe that a shell has created, waits until
//  the pipe has data or ends. If another program has created the pipe, waits at most a
//  second.
given_t given_input (void);

#endif
