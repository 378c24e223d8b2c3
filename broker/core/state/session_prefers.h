//  session_prefers: the words that workers offer to tasks that prefer them
//  SPDX-License-Identifier: MPL-2.0

#ifndef BROKER_SESSION_PREFERS_H
#define BROKER_SESSION_PREFERS_H

#include "broker/core/state/group_prefers.h"
#include "broker/core/state/session.h"

//  Tells the groups of a worker which words it offers, after the worker has connected, or
//  its groups or offers have changed. A worker that takes no tasks offers nothing.
void sessions_show_offers (const sessions_t *self, groups_t *groups, uint32_t slot);

//  Tells the groups of a worker whether it waits for their tasks.
void sessions_free_offers (const sessions_t *self, groups_t *groups, uint32_t slot);

//  Notes that a task of a worker has ended, and no longer takes a part of what it offers.
void sessions_renew_offers (const sessions_t *self, groups_t *groups, uint32_t slot);

//  Returns true when a worker offers a word that a ready task prefers.
bool sessions_is_preferred (const sessions_t *self, const groups_t *groups, uint32_t slot,
                            const task_t *task);

#endif
