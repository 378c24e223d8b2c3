//  backfill: reserves a worker for a task that smaller ones overtake, and fills the gap
//  SPDX-License-Identifier: MPL-2.0
//
//  A task that needs a large amount (--needs) never fits while each part that becomes free
//  goes to a smaller task. So the broker reserves a worker for it. The worker then gets
//  tasks that take a part of this amount only if they are expected to end before the large
//  task can start (EASY backfilling: Lifka 1995; with run times from history instead of
//  those that users state: Tsafrir, Etsion and Feitelson 2007). Tasks of a higher priority
//  in the same group pass the reservation. Tasks that take none of the amount ignore it.
//
//  The gaps that remain are idle time, counted in milliseconds of the whole worker. The
//  large task pays for it by waiting:
//
//  1. A worker is reserved when the task has waited BACKFILL_PATIENCE times as long as the
//     expected idle time and that of earlier reservations together.
//  2. A reservation ends when this idle time reaches a BACKFILL_BUDGET-th of the wait, or
//     the start is overdue and that is expected; also when the start is overdue by a
//     BACKFILL_OVERDUE-th of the wait.
//
//  So wrong estimates and tasks that hang cost no more than right ones. Each further
//  reservation may last longer than the one before, so the task starts if the others end.
//  A task with a higher priority than all tasks in its way skips the wait of rule 1 once.
//
//  A need has at most one reservation, for its first task, and a worker has at most one.
//  The need that has waited longest chooses first.

#ifndef BROKER_BACKFILL_H
#define BROKER_BACKFILL_H

#include "broker/core/policy/effects.h"
#include "broker/core/state/state.h"

#define BACKFILL_LEAST_MS 1000  //  Shortest wait before a reservation
#define BACKFILL_PATIENCE 16
#define BACKFILL_BUDGET 10
#define BACKFILL_OVERDUE 4

//  backfill_reserve ends and makes reservations, and leases the tasks that they are for; it
//  is called before schedule_run. backfill_fill leases tasks that fill gaps, when
//  schedule_run has no more to do. Both return true when they have more to do.
bool backfill_reserve (core_t *core, int64_t now, effects_t *out);
bool backfill_fill (core_t *core, int64_t now, effects_t *out);

//  Returns when a reservation may have to end, or CORE_NEVER.
int64_t backfill_at (const core_t *core);

#endif
