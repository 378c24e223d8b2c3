//  map_hosts: lets the task for a piece prefer the machines that have its bytes
//  SPDX-License-Identifier: MPL-2.0

#ifndef CLIENT_MAP_HOSTS_H
#define CLIENT_MAP_HOSTS_H

#include "common/proto/stint_need.h"

#define MAP_HOSTS_SIZE (STINT_PREFERS_TEXT_MAX + 1)  //  Size of the text for a task

//  Writes "host=alpha host=beta" for the names of hosts, each behind a tab or a blank, as
//  stint-data list prints them behind a piece. Servers may know a host by its name with or
//  without the domain, and workers offer the first part, so the text has both. Names that
//  do not fit are left out.
void map_hosts_write (stint_bytes_t hosts, char prefers [MAP_HOSTS_SIZE]);

#endif
