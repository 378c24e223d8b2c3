//  session_needs: the offers of workers, and the needs of tasks that they meet
//  SPDX-License-Identifier: MPL-2.0

#ifndef BROKER_SESSION_NEEDS_H
#define BROKER_SESSION_NEEDS_H

#include "broker/core/state/session.h"

//  Updates for which tasks (by their --needs) of its groups a worker offers enough now. A
//  worker that does not wait for tasks offers nothing.
void sessions_meet (const sessions_t *self, groups_t *groups, uint32_t slot);

//  Sets what a worker offers, as if it had no tasks. The caller then adds the worker's
//  tasks and calls sessions_meet. Returns null, or an error message for an invalid text.
//  Copies.
const char *sessions_offer (sessions_t *self, uint32_t slot, stint_bytes_t text,
                            uint64_t salt);

//  Adds a task with --needs to the tasks that a worker holds, or removes the task.
void sessions_count_need (sessions_t *self, groups_t *groups, uint32_t slot, uint32_t need,
                          bool held);

//  Returns how many more tasks with certain --needs a worker can take, as far as its
//  --offers limit them, and a reservation for other needs. With `ever`, the result is that
//  of a worker without tasks and reservation.
uint64_t sessions_need_room (const sessions_t *self, const groups_t *groups, uint32_t slot,
                             uint32_t need, bool ever);

//  Reserves the amounts of a need at a worker; need 0 ends the reservation.
void sessions_keep (sessions_t *self, groups_t *groups, uint32_t slot, uint32_t need);

//  Returns the need that follows another one among the needs of a worker's groups, or the
//  first one after 0. Returns 0 after the last one.
uint32_t sessions_next_need (const sessions_t *self, const groups_t *groups, uint32_t slot,
                             uint32_t need);

//  For --needs that no task had before, finds the workers that offer enough, checking some
//  workers at a time. Returns true when more workers have to be checked.
bool sessions_see_needs (sessions_t *self, groups_t *groups);

#endif
