//  command_hold: holds a lock while a command runs
//  SPDX-License-Identifier: MPL-2.0

#ifndef CLIENT_COMMAND_HOLD_H
#define CLIENT_COMMAND_HOLD_H

#include "client/cli/call/command.h"

//  The options of stint lock.

typedef struct {
    int64_t patience_ms;  //  --wait
    bool at_once;         //  --no-wait
    int64_t holders;      //  --count
    int64_t delay_ms;     //  --delay
} hold_options_t;

//  Runs the arguments after the name of the lock as a command. Returns an exit code.
int command_hold (command_call_t *call, const hold_options_t *options);

#endif
