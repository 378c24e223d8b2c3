//  alert_gate: a reason in the answer to `explain`, and the command that helps against it
//  SPDX-License-Identifier: MPL-2.0

#ifndef CLIENT_ALERT_GATE_H
#define CLIENT_ALERT_GATE_H

#include "client/shared/alerts/alert_list.h"

//  Writes the command that helps against a reason why tasks of a group do not run, or an
//  empty text. The user replaces words in capitals. Returns `text`.
char *alert_gate_advice (stint_bytes_t gate, const char *group,
                         char text [ALERT_TEXT_SIZE]);

//  Returns true if a command that was advised starts a worker for a shell command,
//  other than one that reads pieces of files.
bool alert_gate_advises_exec (const char *command);

//  Writes the commands that start the worker of an app in Python and in Node. Both get the
//  --offers of `command`, if it has any. Returns `text`.
char *alert_gate_app_worker (const char *command, char text [ALERT_TEXT_SIZE]);

#endif
