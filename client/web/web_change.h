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

//  Returns STINT_OK if the broker can select tasks by their worker and by the reason of
//  their failure. An older broker would ignore that, and select all tasks of the group.
stint_status_t web_change_can_select (stint_client_t *client);

//  Sets *last to the highest number that a task has got. `group` may be null.
stint_status_t web_change_find_last (stint_client_t *client, const char *group,
                                     uint64_t *last);

#endif
