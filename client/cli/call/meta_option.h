//  meta_option: the metadata of new tasks, from --meta and from the environment
//  SPDX-License-Identifier: MPL-2.0

#ifndef CLIENT_META_OPTION_H
#define CLIENT_META_OPTION_H

#include "client/cli/call/command.h"

//  Gives the client the metadata of --meta for all tasks that this command pushes. With
//  `trace`, also the trace in $TRACEPARENT, if the broker takes metadata. Call it after
//  command_connect. Returns COMMAND_OK, or another exit code after an error message.
int meta_option_apply (command_call_t *call, bool trace);

#endif
