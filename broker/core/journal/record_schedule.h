//  record_schedule: the progress of a schedule, as its records store it
//  SPDX-License-Identifier: MPL-2.0

#ifndef BROKER_RECORD_SCHEDULE_H
#define BROKER_RECORD_SCHEDULE_H

#include <stdint.h>

//  How a schedule treats missed runs.

typedef enum {
    RECORD_MISSED_SKIP,  //  Push no task for missed runs
    RECORD_MISSED_ONCE,  //  Push one task for all missed runs
    RECORD_MISSED_ALL,   //  Push a task for each missed run
    RECORD_MISSED_WAYS
} record_missed_t;

//  The progress of a schedule, in the order of the journal.

#define RECORD_SCHEDULE 9

typedef union {
    struct {
        uint64_t missed;  //  Treatment of missed runs, a record_missed_t
        uint64_t paused;  //  1: the schedule is paused
        uint64_t from;    //  Runs up to this time are done
        uint64_t ran;     //  Time of the last run that pushed a task; 0: none
        uint64_t task;    //  Number of that task
        uint64_t runs;    //  Runs that pushed a task
        uint64_t passed;  //  Missed runs that pushed no task
        uint64_t cut;     //  Times that more runs were missed than are counted
        uint64_t shown;   //  Wall clock at `from`; 0: equal to `from`
    };
    uint64_t list [RECORD_SCHEDULE];  //  All members, in order
} record_schedule_t;

#endif
