//  door_name: finds the group of tasks that belongs to a service of the ZeroMQ guide
//  SPDX-License-Identifier: MPL-2.0

#include "client/door/zguide/door_name.h"

#include <stdio.h>
#include <string.h>

#include "common/containers/stint_index.h"
#include "common/proto/stint_wire.h"

#define KEPT 48  //  Characters of a service that its group keeps

bool
door_name_group (stint_bytes_t service, char *group)
{
    if (stint_wire_name_valid (service)) {
        memcpy (group, service.data, service.size);
        group [service.size] = '\0';
        return true;
    }
    size_t size = service.size < KEPT ? service.size : KEPT;
    for (size_t at = 0; at < size; at++) {
        char character = (char) service.data [at];
        char text [] = {character, '\0'};
        //  A letter or a digit is a name of its own; "." and "-" cannot begin one
        bool fine =
            stint_wire_name_valid (stint_bytes_of (text)) || (at > 0 && character == '.');
        group [at] = fine ? character : at > 0 ? '-' : '_';
    }
    uint64_t sum = stint_index_text (service.data, service.size, 0);
    snprintf (group + size, DOOR_NAME_SIZE - size, "%s%08x", size > 0 ? "-" : "",
              (unsigned) (sum >> 32));
    return false;
}

bool
door_name_listed (const char *list, const char *group)
{
    static const char between [] = ", \t";
    const char *name = list;
    while (name && *(name += strspn (name, between))) {
        size_t size = strcspn (name, between);
        bool open = name [size - 1] == '*';
        if (strncmp (name, group, size - open) == 0 && (open || !group [size]))
            return true;
        name += size;
    }
    return !list;
}
