//  map_halt: decides when --halt stops a map, as in --halt now,fail=3
//  SPDX-License-Identifier: MPL-2.0

#ifndef CLIENT_MAP_HALT_H
#define CLIENT_MAP_HALT_H

#include "client/shared/print/progress.h"

typedef enum {
    HALT_NEVER,    //  The map does not stop early
    HALT_FAIL,     //  Count failed tasks
    HALT_SUCCESS,  //  Count successful tasks
    HALT_DONE      //  Count all ended tasks
} map_halt_why_t;

typedef struct {
    map_halt_why_t why;  //  Which tasks to count
    bool now;            //  Also cancel running tasks
    bool percent;        //  The number is a percentage of all tasks
    uint64_t number;     //  Number or percentage of tasks at which to stop
} map_halt_t;

//  Reads the value of --halt, which is WHEN,WHY=N as in GNU parallel. WHEN is "soon" or
//  "now"; WHY is "fail", "success" or "done"; N is a number from 1 or a percentage. If the
//  value of --halt is "never" or null, the map does not stop early. Returns COMMAND_OK, or
//  another exit code after an error message.
int map_halt_read (const char *text, map_halt_t *halt);

//  Returns true if the map should stop. A percentage refers to all tasks. While the number
//  of tasks is unknown, a percentage refers to the tasks that were pushed so far, but at
//  least to 100 tasks.
bool map_halt_due (const map_halt_t *self, const progress_counts_t *counts);

#endif
