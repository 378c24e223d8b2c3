//  reach: logs when the broker is unreachable, once a minute, and when it answers again
//  SPDX-License-Identifier: MPL-2.0

#ifndef WORKER_REACH_H
#define WORKER_REACH_H

#include "worker/library/stint_worker.h"

#define REACH_NEVER INT64_MAX

typedef struct {
    bool lost;         //  The failure was logged
    bool advised;      //  A remedy was logged with it
    int64_t since;     //  When the broker was first missed
    int64_t deadline;  //  Latest time for the next call, or REACH_NEVER
} reach_t;

//  Returns the initial state for reach_turn. A broker that answers after a short time is
//  not reported. A problem with a known remedy, such as an unknown key, is reported sooner
//  than others.
reach_t reach_new (void);

//  Checks whether the worker is connected, and logs changes.
void reach_turn (reach_t *self, stint_worker_t *worker, int64_t now);

#endif
