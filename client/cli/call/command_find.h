//  command_find: finds a command, or an action of a command, by its name
//  SPDX-License-Identifier: MPL-2.0

#ifndef CLIENT_COMMAND_FIND_H
#define CLIENT_COMMAND_FIND_H

#include "client/cli/call/command.h"

#define COMMAND_USAGE_SIZE 256  //  Size of the hint of command_usage

//  Returns the command with this name in a list that ends in a null, or null.
const command_t *command_find (const command_t *const *commands, const char *name);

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

//  Prints a notice for each option of the command that was given, and that this action does
//  not use. The help of an option begins with the actions that use it: "new, rotate: ...".
void command_note_ignored (const command_call_t *call, const command_action_t *action);

//  Writes and returns a hint with the usage of the command, or of the program.
const char *command_usage (const command_call_t *call, char *hint);

#endif
