//  history/state: the tables of events, marks and periods
//  SPDX-License-Identifier: MPL-2.0

#ifndef HISTORY_STATE_H
#define HISTORY_STATE_H

#include "broker/core/history/event.h"
#include "broker/core/history/mark.h"
#include "broker/core/history/period.h"

typedef struct {
    events_t events;    //  What has happened
    marks_t marks;      //  What people have said
    periods_t periods;  //  How many tasks have ended

    //  Not durable
    int64_t
        write_at;     //  When repetitions of events are written; CORE_NEVER: there are none
    int64_t look_at;  //  When history_run has anything to do
    bool crashed;     //  The last broker of this store did not stop regularly
    bool stopped;     //  This broker has written its last record
} history_tables_t;

#endif
