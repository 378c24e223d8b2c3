//  step_answer: what commands in the program of a task do with the answers about its steps
//  SPDX-License-Identifier: MPL-2.0

#ifndef CLIENT_STEP_ANSWER_H
#define CLIENT_STEP_ANSWER_H

#include "client/cli/call/command_call.h"
#include "client/library/stint_client_step.h"

//  Sets the time for the first answer to a request with `size` bytes. After this time, the
//  user is told that the command waits.
void step_answer_allow (const command_call_t *call, size_t size);

//  Returns true if a call must be repeated, because the broker has not answered yet.
bool step_answer_again (const command_call_t *call, stint_status_t status);

//  Returns the exit code for a failed call, after an error message. The program has made a
//  mistake, or its attempt has ended; with any other reason, such as a missing right or an
//  older broker, the task is put off.
int step_answer_fail (const command_call_t *call, const stint_step_t *step,
                      stint_status_t status);

//  Says that a person must decide about a step, and how. Returns COMMAND_INPUT, with which
//  the task is dead.
int step_answer_doubt (const stint_step_t *step);

#endif
