//  export_schedules: writes the schedules of groups for stint export --settings
//  SPDX-License-Identifier: MPL-2.0
//
//  A schedule must not run at two brokers. It does not run while its group drains, so the
//  line of such a schedule says when it runs next, and the new broker continues there. A
//  schedule that can still run here gets a line with "paused".

#ifndef CLIENT_EXPORT_SCHEDULES_H
#define CLIENT_EXPORT_SCHEDULES_H

#include "client/cli/call/command_call.h"

//  Writes the schedules of the groups that the command names, or of all groups. Prints a
//  notice about those that are paused in the output only. Returns an exit code.
int export_schedules (command_call_t *call);

#endif
