//  map_group: asks for the state of a map's group
//  SPDX-License-Identifier: MPL-2.0

#ifndef CLIENT_MAP_GROUP_H
#define CLIENT_MAP_GROUP_H

#include "client/cli/call/command.h"

typedef struct {
    uint64_t running;    //  Tasks that workers are running
    uint64_t workers;    //  Workers that serve the group
    uint64_t slots;      //  Tasks that these workers can run at once
    uint64_t max_tasks;  //  Limit of tasks in the group; 0 if it does not exist yet
    bool paused;         //  The group is paused
    uint64_t keep_ms;    //  How long the broker keeps results; 0 if it does not exist yet
} map_group_t;

//  Asks the broker for the state of a group. Returns a status of the library;
//  STINT_ERR_NOT_FOUND means that the group does not exist yet. After an error, `running`
//  and `workers` are unchanged.
stint_status_t map_group_ask (stint_client_t *client, const char *name, map_group_t *group);

//  Prints to standard error why no task of a group starts: the group is paused, or it has
//  no worker that takes tasks. `program` is the program in the suggested worker command,
//  or null if the caller has not pushed the tasks. Returns false if the group has workers
//  and is not paused.
bool map_group_say_idle (const command_call_t *call, const char *name,
                         const map_group_t *group, const char *program);

//  Prints to standard error that a task, or with 0 any task of a group, waits for a worker
//  that has its function. Returns false if none does.
bool map_group_say_function (const command_call_t *call, const char *name, uint64_t task);

//  Prints to standard error that stint-data has deferred a task, and why. `task` is the
//  broker's description of it, which the call invalidates. Returns false if it was not
//  deferred so.
bool map_group_say_unread (const command_call_t *call, stint_bytes_t task);

//  Returns how many tasks a map may have in progress: `wanted`, but not more than half of
//  the group's max_tasks. A push with more tasks than the group can hold would never be
//  accepted.
size_t map_group_window (const map_group_t *group, int64_t wanted);

#endif
