//  command_input: prints the errors and warnings of an input
//  SPDX-License-Identifier: MPL-2.0

#ifndef CLIENT_COMMAND_INPUT_H
#define CLIENT_COMMAND_INPUT_H

#include "client/cli/call/command_call.h"
#include "client/cli/input/input.h"

//  Prints the error of an input. Returns COMMAND_INPUT.
int command_input_fail (const input_t *input);

//  Prints the new warnings that the input may be read differently than intended.
void command_input_warn (const command_call_t *call, input_t *input);

//  Warns if one of the first files that only workers will read does not begin with UTF-8.
//  Ignores names that are no regular files here.
void command_input_warn_files (const command_call_t *call, char *const *names,
                               size_t count);

#endif
