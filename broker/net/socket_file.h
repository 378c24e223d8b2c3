//  socket_file: finds out whether a Unix socket is in use, and shares it with a group
//  SPDX-License-Identifier: MPL-2.0
//
//  The kernel lets only those processes connect to a Unix socket that may write to its
//  file. So the file belongs to the group, and the broker need not ask for the groups of a
//  peer. An abstract socket ("ipc://@NAME") has no file, and cannot be shared in this way.

#ifndef BROKER_SOCKET_FILE_H
#define BROKER_SOCKET_FILE_H

#include <stdbool.h>
#include <stddef.h>

//  Returns true when a process listens on the path of an ipc endpoint: libzmq would bind
//  the path all the same, and that process would get no more connections.
bool socket_file_is_taken (const char *path);

//  Returns null if the endpoint can be shared with the group, or the reason why it cannot.
const char *socket_file_share_fault (const char *endpoint, const char *group);

//  Gives the file at a path to the group, and also its folder if that is a folder of the
//  broker: one that belongs to this user and is called "stint" or "stint-...". Logs a
//  warning when members cannot pass another folder on the way. Returns false with one line
//  in `error` when the system refuses that.
bool socket_file_share (const char *path, const char *group, char *error,
                        size_t error_size);

#endif
