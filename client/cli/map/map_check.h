//  map_check: refuses options of a map that would have no effect
//  SPDX-License-Identifier: MPL-2.0

#ifndef CLIENT_MAP_CHECK_H
#define CLIENT_MAP_CHECK_H

#include "client/cli/call/command.h"

//  Returns COMMAND_OK, or another exit code after an error message, which names an option
//  or a command that has the wanted effect.
int map_check_options (const command_call_t *call);

#endif
