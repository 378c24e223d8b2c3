//  map_parts: a directory for temporary files, which is removed even after a crash
//  SPDX-License-Identifier: MPL-2.0
//
//  Each run locks its directory (flock). The kernel releases the lock when the last process
//  of the run has ended, or the machine has crashed. A directory without a lock therefore
//  belongs to no run, and the next run in the same place removes it.

#ifndef CLIENT_MAP_PARTS_H
#define CLIENT_MAP_PARTS_H

#include <limits.h>

//  Removes the directories of lost runs in `place`, and creates one for this run. Writes
//  its path to `path`. Returns a descriptor, which keeps the lock while it is open in any
//  process, or -1 with errno if the directory cannot be created.
int map_parts_new (const char *place, char path [PATH_MAX]);

#endif
