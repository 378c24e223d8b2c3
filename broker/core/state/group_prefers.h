//  group_prefers: tasks that wait for a worker that they prefer
//  SPDX-License-Identifier: MPL-2.0
//
//  A match is a word that ready tasks of a group prefer and that a waiting worker offers.
//  The scheduler serves the matches of a group first, so a free preferred worker gets a
//  task before other workers do.

#ifndef BROKER_GROUP_PREFERS_H
#define BROKER_GROUP_PREFERS_H

#include "broker/core/state/group_lanes.h"

//  Returns true when a task can prefer workers. After a failure any worker is as good,
//  because the preferred one may be at fault.
static inline bool
groups_may_prefer (const groups_t *self, const task_t *task)
{
    return task->kind && task->failures == 0 && task->lost == 0
           && kinds_terms (&self->kinds, task->kind)->prefers.size > 0;
}

//  groups_prefer adds a ready task to the lists of the words that it prefers.
//  groups_prefer_no_more removes it there. Returns true when the task had left its queue.
void groups_prefer (groups_t *self, task_t *tasks, uint32_t task);
bool groups_prefer_no_more (groups_t *self, task_t *tasks, uint32_t task);

//  Returns until when a task waits for a preferred worker; 0 when it does not, because it
//  is not ready, its time is over, or no connected worker offers what it prefers.
int64_t groups_prefers_until (const groups_t *self, const task_t *tasks, uint32_t task,
                              int64_t now);

//  Removes a task from its queue until it stops to wait for a preferred worker.
void groups_step_aside (groups_t *self, task_t *tasks, uint32_t task);

//  Lets a word rest whose free workers can run none of the tasks that prefer it, because of
//  their needs or the limits of their keys. The word is a match again after a short time,
//  or when it gets another task or free worker.
//  groups_rest_no_more makes all rests due, because a key may start tasks again.
//  groups_end_rests ends the rests that are due; the scheduler must run right after it.
void groups_rest (groups_t *self, uint32_t word);
void groups_rest_no_more (groups_t *self);
void groups_end_rests (groups_t *self);

//  Ends the rest of a word, because the task of a link can start at one of its workers.
//  The scheduler then finds this task behind any number of tasks that cannot start.
//  Returns false if the word did not rest.
bool groups_wake_word (groups_t *self, uint32_t link);

//  Sets the current time, and returns tasks to their queues that no longer wait for a
//  preferred worker, some at a time. Returns true when more have to return.
//  groups_prefers_at returns when to call it next, or INT64_MAX.
bool groups_prefers_run (groups_t *self, task_t *tasks, int64_t now);
int64_t groups_prefers_at (const groups_t *self);

//  groups_add_offer notes that a worker offers a word to one of its groups. `first` has the
//  offers of the worker. groups_drop_offers deletes them. groups_free_offer sets whether
//  the worker waits for tasks of the group.
void groups_add_offer (groups_t *self, uint32_t *first, uint32_t subscription,
                       uint32_t group, stint_bytes_t word);
void groups_drop_offers (groups_t *self, uint32_t *first);
void groups_free_offer (groups_t *self, uint32_t offer, bool waits);

//  Ends the rest of a word after one of its workers has got more room.
void groups_renew_offer (groups_t *self, uint32_t offer);

#endif
