//  data_exit: the exit codes of stint-data, and its error messages
//  SPDX-License-Identifier: MPL-2.0

#ifndef WORKER_DATA_EXIT_H
#define WORKER_DATA_EXIT_H

//  Exit codes, with the meaning that they have for a worker: see verdict.h.

typedef enum {
    DATA_OK = 0,      //  Success
    DATA_USAGE = 64,  //  Wrong command line
    DATA_INPUT = 65,  //  The input is damaged or has another format; a retry does not help
    DATA_MISSING = 66,  //  A file does not exist or may not be read; a retry does not help
    DATA_LATER = 75,    //  A server or a disk has failed; a retry may help
    DATA_LOST = 80      //  Parts of a shuffle are gone and must be made again
} data_exit_t;

//  Prints an error message to standard error, and returns the exit code.
int data_fail (data_exit_t code, const char *format, ...)
    __attribute__ ((format (printf, 2, 3)));

#endif
