//  backfill_plan: estimates when a worker has room for a large task, and at what cost
//  SPDX-License-Identifier: MPL-2.0
//
//  The like of a task are the last attempts with the same group and needs. A task is
//  expected to end within their mean time and twice their deviation, and within its time
//  limit. A task that has run longer is expected to take as long as the longest of its
//  like, and after that to run as long again as it has.

#ifndef BROKER_BACKFILL_PLAN_H
#define BROKER_BACKFILL_PLAN_H

#include "broker/core/state/state.h"

#define BACKFILL_UNKNOWN INT32_MAX  //  Run time of a task without a limit and a like, in ms

typedef struct {
    uint32_t session;    //  Session of the worker; 0: there is none to reserve
    int64_t reserve_at;  //  When the task has waited long enough for this worker
    int64_t gap_ms;      //  Time from a reservation that begins now until the task fits
    bool foreseen;       //  The end of each task in its way follows from a limit or a like
    bool urgent;         //  The task has a higher priority than all tasks in its way
} backfill_plan_t;

//  Returns the lane (queue) with the next task of a need, or 0 when none may start.
uint32_t backfill_lane (const core_t *core, uint32_t need);

//  Returns the milliseconds within which a task with needs is expected to end after its
//  start, or BACKFILL_UNKNOWN.
int64_t backfill_span (const core_t *core, const task_t *task);

//  Returns true when the worker of a session takes tasks of a need as soon as it has room.
bool backfill_serves (const core_t *core, uint32_t session, uint32_t need);

//  Returns the part of a worker, from 0 to 1, that is idle: the free part of the amounts of
//  a need, or of its slots if that is less.
double backfill_idle (const core_t *core, uint32_t session, uint32_t need);

//  backfill_plan returns the plan for the next task of an overtaken need at a worker that
//  serves it. backfill_choose returns the plan with the earliest start among the workers at
//  which the need was overtaken, unless they are reserved or tasks of a higher priority
//  wait for them.
backfill_plan_t backfill_plan (const core_t *core, int64_t now, uint32_t session,
                               uint32_t need);
backfill_plan_t backfill_choose (const core_t *core, int64_t now, uint32_t need);

#endif
