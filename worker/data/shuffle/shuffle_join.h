//  shuffle_join: runs a program that reads one or two sequences of merged lines
//  SPDX-License-Identifier: MPL-2.0

#ifndef WORKER_SHUFFLE_JOIN_H
#define WORKER_SHUFFLE_JOIN_H

#include "worker/data/shuffle/shuffle_fetch.h"

//  Runs a line for /bin/sh. If it contains {1} or {2}, these stand for files with the
//  merged lines of each side; otherwise, the lines of the first side are its standard
//  input. Its standard output is `output`, or that of this process if `output` is -1.
//  Returns the exit code of the program, or a data_exit_t after an error, which is printed.
int shuffle_join (const char *shell, const shuffle_fetch_t *fetch, int output);

#endif
