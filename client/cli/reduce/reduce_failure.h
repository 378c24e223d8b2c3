//  reduce_failure: tells the user about failed steps of a mapreduce
//  SPDX-License-Identifier: MPL-2.0

#ifndef CLIENT_REDUCE_FAILURE_H
#define CLIENT_REDUCE_FAILURE_H

#include "client/cli/reduce/reduce_work.h"

struct reduce;

//  Ends the run because of a failed step. `error` is the standard error of the step, and
//  `code` its exit code, or -1.
void reduce_fail_step (struct reduce *self, reduce_step_t step, int code,
                       stint_bytes_t error);

//  Says that the batch cannot be continued, with the reason in `why`, and how to start
//  again. Leaves the batch as it is. Returns an exit code.
int reduce_fail_batch (struct reduce *self, const char *why);

//  Says why nothing seems to happen: the waits between attempts add up to a minute.
void reduce_say_later (struct reduce *self, reduce_step_t step, stint_bytes_t error);

//  Returns true if a worker has refused several pieces in a task, as older ones do. Other
//  workers end each error with the name of the piece.
bool reduce_is_older (const struct reduce *self, reduce_step_t step, int code,
                      stint_bytes_t error);

#endif
