//  unpack: decompresses an input with the program of its format, such as gzip
//  SPDX-License-Identifier: MPL-2.0
//
//  Workers link the libraries of these formats, because they begin to read in the middle of
//  a file. A client reads from the beginning, and need not load them on each start.

#ifndef CLIENT_UNPACK_H
#define CLIENT_UNPACK_H

#include <sys/types.h>

#include "common/stint.h"

typedef enum {
    UNPACK_DONE,     //  The whole input was decompressed
    UNPACK_MISSING,  //  The program is not installed
    UNPACK_FAILED    //  The input is damaged, cut short or unreadable
} unpack_end_t;

//  Starts `program -dc` for a file whose first bytes, `head`, were already read. Sets
//  *child, and returns a descriptor for the decompressed bytes. The caller closes both
//  descriptors, and calls one of the functions below. Returns -1 and sets errno on failure.
int unpack_start (const char *program, stint_bytes_t head, int file, pid_t *child);

//  Waits for a child whose output has ended, and sets *child to 0.
unpack_end_t unpack_wait (pid_t *child);

//  Ends a child, unless *child is 0, and sets *child to 0.
void unpack_stop (pid_t *child);

#endif
