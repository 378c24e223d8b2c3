//  exec_fixture: programs of tests that report to the test through a FIFO
//  SPDX-License-Identifier: MPL-2.0
//
//  Programs find the path of the FIFO in $STINT_TEST_FIFO.

#ifndef TESTS_EXEC_FIXTURE_H
#define TESTS_EXEC_FIXTURE_H

#include "worker/exec/exec.h"

//  Create and remove the FIFO.
void exec_fixture_set_up (void);
void exec_fixture_tear_down (void);

//  Returns the path of the FIFO.
const char *exec_fixture_path (void);

//  Reads a number that a program has written into the FIFO.
int exec_fixture_number (void);

//  Writes a text into the FIFO, for a program that reads it.
void exec_fixture_say (const char *text);

//  Waits until a descriptor is readable.
void exec_fixture_wait (int descriptor);

//  Waits for the next outcome of a program, without advancing the simulated time.
exec_outcome_t exec_fixture_outcome (exec_t *exec, int64_t now);

//  Waits until a process has ended: after SIGKILL the kernel needs some time.
void exec_fixture_wait_end (int pid);

#endif
