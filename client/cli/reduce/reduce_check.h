//  reduce_check: refuses options of a mapreduce that contradict each other or do nothing
//  SPDX-License-Identifier: MPL-2.0

#ifndef CLIENT_REDUCE_CHECK_H
#define CLIENT_REDUCE_CHECK_H

#include "client/cli/call/command.h"

//  Returns COMMAND_OK, or another exit code after an error message.
int reduce_check_options (const command_call_t *call);

//  Says that placeholders of stint map remain as they are in --map, which is a line for a
//  shell. GNU parallel has the same ones.
void reduce_check_places (const command_call_t *call);

#endif
