//  door_name: finds the group of tasks that belongs to a service of the ZeroMQ guide
//  SPDX-License-Identifier: MPL-2.0

#ifndef CLIENT_DOOR_NAME_H
#define CLIENT_DOOR_NAME_H

#include "common/proto/stint_stp.h"
#include "common/stint.h"

#define DOOR_NAME_SIZE (STINT_GROUP_MAX + 1)  //  Bytes of a name with its null

//  Writes the name of the group into `group`, which must have DOOR_NAME_SIZE bytes. The
//  group has the name of the service. If that is no name for a group, such as "orders/new",
//  other characters become "-", and a checksum keeps the names of different services apart.
//  Returns true if the names are the same.
bool door_name_group (stint_bytes_t service, char *group);

//  Returns true if a list such as "echo, etl-*" names the group. Null names all groups.
bool door_name_listed (const char *list, const char *group);

#endif
