//  app_worker: finds out whether waiting tasks need the worker of an app
//  SPDX-License-Identifier: MPL-2.0
//
//  A shell command that receives the call of a function reports success without running the
//  function. The commands therefore must not advise --exec for such tasks.

#ifndef CLIENT_APP_WORKER_H
#define CLIENT_APP_WORKER_H

#include "client/library/stint_client.h"

//  Returns true if a task calls a function. With 0 for `task`, examines the first ready
//  task of the group. Overwrites the client's last answer.
bool app_worker_is_needed (stint_client_t *client, const char *group, uint64_t task);

#endif
