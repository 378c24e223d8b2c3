//  breaker: holds back a worker that fails far more often than its peers
//  SPDX-License-Identifier: MPL-2.0
//
//  A worker on a machine with a broken disk or a missing library fails each task within
//  milliseconds and is free again at once. So this worker gets most tasks of its group and
//  uses up their attempts. Therefore each worker has a circuit breaker (Nygard, "Release
//  It!", 2007) for each of its groups. The breaker compares the worker with its peers, not
//  with a fixed rate (as Hadoop's list of bad trackers and Envoy's outlier detection do):
//  tasks that fail everywhere open no breaker.
//
//  The failure rate of a worker is a moving average, in which each new attempt has a weight
//  of 1/8. Only failures of the handler count: not attempts that asked for a later time,
//  can never succeed, or were lost. A breaker opens when the worker succeeds less than a
//  quarter as often as the average of the other workers of the group, in which each worker
//  counts once, however many tasks it runs. Eleven failures in a row open the breaker when
//  the other workers have no failures. In addition, the other workers must show that the
//  tasks are not at fault: one of them has succeeded since this worker last did, or most of
//  them have not failed.
//
//  While a breaker is open, its worker gets no tasks of the group, at first for one second.
//  If the worker still fails far more often than the others after this time, it gets a
//  single task as a trial. When the trial fails, the breaker opens again, for twice as long
//  if the other workers have shown again that the tasks are not at fault, up to five
//  minutes. Any successful task closes the breaker. A worker with an open breaker may
//  finish tasks that it already has.
//
//  A group never holds back more than half of its workers, so never the last one. When
//  other workers leave the group, the workers that were held back for the longest time are
//  released. A worker with --offers is never held back: it may be the only worker that can
//  run tasks with these --needs, and successes of other workers say nothing about such
//  tasks. The name of its machine, which most workers offer, counts only if tasks need it.
//
//  Breakers are not durable. A breaker belongs to the session of its worker.

#ifndef BROKER_BREAKER_H
#define BROKER_BREAKER_H

#include "broker/core/state/session.h"
#include "broker/core/state/task.h"

#define BREAKER_ALL 4096u       //  A failure rate of 100 %
#define BREAKER_HOLD_MS 1000    //  How long a breaker is open the first time
#define BREAKER_MOST_MS 300000  //  Longest time that a breaker is open

//  breaker_fail counts a failed attempt of the worker that holds the task, and
//  breaker_succeed a successful attempt.
void breaker_fail (sessions_t *self, groups_t *groups, int64_t now, const task_t *task);
void breaker_succeed (sessions_t *self, groups_t *groups, const task_t *task);

//  breaker_tries returns true when the next task that the worker gets from the group is its
//  trial. breaker_give notes that a worker has got a task, and breaker_take that the worker
//  no longer has the task, with any outcome.
bool breaker_tries (const sessions_t *self, uint32_t session, uint32_t group);
void breaker_give (sessions_t *self, groups_t *groups, const task_t *task);
void breaker_take (sessions_t *self, groups_t *groups, const task_t *task);

//  breaker_sweep lets workers get tasks again that were held back for long enough.
//  breaker_at returns when to call breaker_sweep next, or INT64_MAX.
void breaker_sweep (sessions_t *self, groups_t *groups, int64_t now);
int64_t breaker_at (const sessions_t *self, const groups_t *groups);

//  breaker_release stops holding back a worker that takes no more tasks or has --offers,
//  and then other workers, until no group holds back more than half of its workers.
//  breaker_forget resets the breakers of a session that ends.
void breaker_release (sessions_t *self, groups_t *groups, uint32_t session);
void breaker_forget (sessions_t *self, groups_t *groups, uint32_t session);

//  Returns the slot of a worker's subscription to a group, and so of its breaker; 0: none.
uint32_t breaker_slot (const sessions_t *self, uint32_t session, uint32_t group);

//  Returns the breaker of a worker for a group; null when the worker does not serve the
//  group.
const breaker_t *breaker_find (const sessions_t *self, uint32_t session, uint32_t group);

//  Writes into `news` which worker was held back or released first, and removes this event.
//  Returns false when there is no event.
bool breaker_next_news (sessions_t *self, breaker_news_t *news);

#endif
