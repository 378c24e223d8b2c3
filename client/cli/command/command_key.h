//  command_key: functions that the commands of stint key share
//  SPDX-License-Identifier: MPL-2.0

#ifndef CLIENT_COMMAND_KEY_H
#define CLIENT_COMMAND_KEY_H

#include "client/cli/call/command.h"
#include "client/cli/local/key_folder.h"

//  Opens the directory of keys and reads the broker's own key. Returns COMMAND_OK, or
//  another exit code after an error message.
int command_key_open (key_folder_t *folder, stint_key_t *own);

//  Prints that there is no key with this name. Returns COMMAND_INPUT.
int command_key_missing (const char *name);

//  Prints why a key or the directory of keys cannot be used. Returns the exit code.
int command_key_fail (const key_folder_t *folder, stint_status_t status);

//  Creates the broker's own key, or changes the endpoints in it. In command_key_init.c.
int command_key_init (command_call_t *call);

//  List all keys, or show one key. In command_key_list.c.
int command_key_list (command_call_t *call);
int command_key_show (command_call_t *call);

#endif
