//  host: limits of open files, and memory that is returned to the system
//  SPDX-License-Identifier: MPL-2.0
//
//  Each connection takes an open file. When the process may open no more files, new
//  connections are closed at once until another connection ends (libc_accept.c). The broker
//  checks whether it can open files, and logs when it cannot.
//
//  A peer that requests much and never reads the answers makes the broker use much memory.
//  After such a peer has disconnected, the C library keeps the freed memory for the
//  process. Freed memory that stays unused for a while is returned to the system.

#ifndef BROKER_HOST_H
#define BROKER_HOST_H

#include "common/stint.h"

#define HOST_LOOK_MS 2000                  //  Time between two checks
#define HOST_SPARE_MAX ((size_t) 4 << 20)  //  Most free memory to keep, in bytes

//  Results of the last check of open files and memory. Initialize with zeros.

typedef struct {
    int64_t look_at;  //  Time of the next check
    bool crowded;     //  No open file was left
    uint32_t spare;   //  Successive checks that found much free memory
} host_t;

//  Raises the limit of open files as far as is possible without privileges. Returns the
//  limit.
uint64_t host_raise_files (void);

//  Returns true when the process can reserve `bytes` bytes of address space, read-only or
//  not.
bool host_has_space (size_t bytes, bool writable);

//  Returns true when the process cannot open one more file.
bool host_is_crowded (void);

//  Checks open files and memory, at most once in an interval. Logs when connections have to
//  be refused, and when they are accepted again. Returns memory to the system that was free
//  at five successive checks. Returns true when the interval was over and the check was
//  made.
bool host_look (host_t *self, int64_t now);

#endif
