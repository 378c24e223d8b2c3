//  check: what the runner of the unit tests provides to each test
//  SPDX-License-Identifier: MPL-2.0

#ifndef CHECK_H
#define CHECK_H

#include <stdint.h>

//  Longest wait for something that must happen.
#define PATIENCE_MS check_timeout_ms ()

//  Tests and suites with this `.description` start first, so that no long test runs alone
//  at the end.
#define CHECK_LONG "long"

//  Returns $TEST_TIMEOUT in milliseconds.
int check_timeout_ms (void);

//  Returns the test's own folder, which is also its $TMPDIR. The path is short, begins with
//  "/tmp/stint-" and has no spaces. The runner removes the folder, also after a failure.
const char *check_folder (void);

//  Like check_folder, but in /dev/shm.
const char *check_memory_folder (void);

//  Returns another seed with each call, never 0. The sequence depends only on the name of
//  the test and on $SEED.
uint64_t check_seed (void);

//  Skips the test in a build without libraft.
void check_needs_raft (void);

//  Raises the limit of open files to this number, or skips the test.
void check_needs_files (unsigned count);

#endif
