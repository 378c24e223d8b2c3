//  map_children: runs a task for each line, as the children of a step
//  SPDX-License-Identifier: MPL-2.0

#ifndef CLIENT_MAP_CHILDREN_H
#define CLIENT_MAP_CHILDREN_H

#include "client/cli/call/command.h"
#include "client/library/stint_client_step.h"
#include "common/proto/stint_pack.h"

//  Pushes a task for each line to `group`, unless an earlier attempt has done
//  it. Returns COMMAND_OK when all have ended: `results` then has a line for each, in the
//  order of the input, and step->recorded says whether it is recorded already. Otherwise
//  returns the exit code with which the program must end: STINT_EXIT_LATER while children
//  run. Unless `fallback` is null, it stands for the result of each failed child.
int map_children_run (command_call_t *call, stint_step_t *step, const char *group,
                      const char *fallback, stint_bytes_t lines, stint_writer_t *results);

#endif
