//  web_change: carries out the actions of visitors
//  SPDX-License-Identifier: MPL-2.0

#ifndef CLIENT_WEB_CHANGE_H
#define CLIENT_WEB_CHANGE_H

#include <stdio.h>

#include "client/library/stint_client.h"
#include "client/web/web_action.h"

//  Carries out an action and writes {"changed":N}, for a push also its `task`. *changed is
//  the sum over all calls for this action. Returns STINT_ERR_PENDING if there are more
//  tasks to change: then call the function again with the same arguments.
stint_status_t web_change_do (FILE *file, stint_client_t *client, web_action_t *action,
                              uint64_t *changed);

#endif
