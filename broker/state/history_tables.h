//  history_tables: the tables of events, marks and periods
//  SPDX-License-Identifier: MPL-2.0

#ifndef BROKER_HISTORY_TABLES_H
#define BROKER_HISTORY_TABLES_H

#include "event.h"
#include "mark.h"
#include "period.h"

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
