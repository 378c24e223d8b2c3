//  host_memory: how much memory the process may use, and how much it uses
//  SPDX-License-Identifier: MPL-2.0

#ifndef BROKER_HOST_MEMORY_H
#define BROKER_HOST_MEMORY_H

#include "broker/core/policy/memory_budget.h"

//  Part of RLIMIT_DATA that is taken without using memory: stacks of threads, and small
//  tables.
#define HOST_DATA_BASE ((uint64_t) 192 << 20)

//  Returns the least of the machine's memory, the limits of the process's cgroup and its
//  ancestors, and RLIMIT_DATA less HOST_DATA_BASE; but at least MEMORY_LEAST. `root` is put
//  before the paths of /proc and /sys; it is empty except in tests.
uint64_t host_memory_limit (const char *root);

typedef struct {
    int file;               //  /proc/self/statm; -1: there is none
    bool limits_data;       //  RLIMIT_DATA is set
    int64_t measure_at;     //  Time of the next measurement
    int64_t trim_at;        //  Earliest time of the next malloc_trim
    int64_t logged_at;      //  When the use was last at the level `logged`
    memory_level_t logged;  //  Level that the log has reported
} host_memory_t;

void host_memory_start (host_memory_t *self);
void host_memory_stop (host_memory_t *self);

//  Calls memory_budget_tell with the size of the process, and returns its result. Logs when
//  the memory budget becomes short, and when it is ample again.
bool host_memory_look (host_memory_t *self, core_t *core, uint64_t budget, int64_t now);

#endif
