//  command_line: parses the command line, and prints help, by the table of commands
//  SPDX-License-Identifier: MPL-2.0

#ifndef CLIENT_COMMAND_LINE_H
#define CLIENT_COMMAND_LINE_H

#include "client/cli/call/command.h"

//  Returns the command with this name, or null.
const command_t *command_find (const char *name);

//  Sets the command of a call that has none, and allocates its options with their defaults.
void command_select (command_call_t *call, const command_t *command);

//  Fills in `call` from the command line. Returns COMMAND_OK, or another exit code after
//  an error message. The caller frees call->options in any case.
int command_parse (command_call_t *call, int argc, char **argv);

//  An action of a command, selected by the first argument: "pause" in stint group pause.

typedef struct {
    const char *name;  //  Name of the action
    int words_min;     //  Smallest number of arguments, including the name
    int words_max;     //  Largest number of arguments, including the name
    command_fn *run;   //  Runs the action
} command_action_t;

//  Finds the action that the first argument names, or "list" without arguments, in a
//  table that ends in a row without a name. Returns null, after an error message, if the
//  action does not exist or the number of arguments is wrong. If it returns null, the
//  command must exit with COMMAND_USAGE.
const command_action_t *command_find_action (const command_call_t *call,
                                             const command_action_t *actions);

//  Prints the help of one command, or of the program if `command` is null.
void command_print_help (const command_t *command);

#endif
