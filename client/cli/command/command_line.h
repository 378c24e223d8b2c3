//  command_line: parses the command line, and prints help, by the table of commands
//  SPDX-License-Identifier: MPL-2.0

#ifndef CLIENT_COMMAND_LINE_H
#define CLIENT_COMMAND_LINE_H

#include "client/cli/call/command.h"

//  Sets the command of a call that has none, and allocates its options with their defaults.
void command_select (command_call_t *call, const command_t *command);

//  Fills in `call` from the command line. Returns COMMAND_OK, or another exit code after
//  an error message. The caller frees call->options in any case.
int command_parse (command_call_t *call, int argc, char **argv);

//  Prints the help of one command, or of the program if `command` is null.
void command_print_help (const command_t *command);

#endif
