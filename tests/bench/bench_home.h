//  bench_home: the directory for the files of a measured server
//  SPDX-License-Identifier: MPL-2.0
//
//  These functions are called in the process that becomes the server. After an error they
//  end this process by bench_fail.

#ifndef TESTS_BENCH_HOME_H
#define TESTS_BENCH_HOME_H

#include "tests/bench/bench.h"

#define BENCH_HOME_MAX 512

//  Creates the directory for the files of a server. It is the store's directory if the
//  measurement uses a store, otherwise a directory named after the socket and the server.
//  A server of a cluster has a directory of its own in it. Writes the absolute path of the
//  server's directory. Also creates the subdirectory `below`, which must not exist, so that
//  a server never finds files of an earlier server.
void bench_home_make (const bench_t *bench, const char *below, char home [BENCH_HOME_MAX]);

//  Writes a text file in the directory, with the arguments of printf.
void bench_home_write (const char *home, const char *name, const char *format, ...)
    __attribute__ ((format (printf, 3, 4)));

#endif
