//  listen_share: lets the members of a group use the broker's socket
//  SPDX-License-Identifier: MPL-2.0
//
//  The kernel lets only those processes connect to a Unix socket that may write to its
//  file. So the file belongs to the group, and the broker need not ask for the groups of a
//  peer. An abstract socket ("ipc://@NAME") has no file, and cannot be shared in this way.

#ifndef BROKER_LISTEN_SHARE_H
#define BROKER_LISTEN_SHARE_H

#include <stdbool.h>
#include <stddef.h>

//  Returns null if the endpoint can be shared with the group, or the reason why it cannot.
const char *listen_share_fault (const char *endpoint, const char *group);

//  Gives the file at a path to the group, and also its folder if that is a folder of the
//  broker: one that belongs to this user and is called "stint" or "stint-...". Logs a
//  warning when members cannot pass another folder on the way. Returns false with one line
//  in `error` when the system refuses that.
bool listen_share (const char *path, const char *group, char *error, size_t error_size);

#endif
