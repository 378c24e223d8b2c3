//  rights_review: applies changed rights to sessions that are already open
//  SPDX-License-Identifier: MPL-2.0
//
//  Rights are checked for each message, but some messages have a lasting effect: a worker
//  gets the tasks of its groups, a client waits for the ends of tasks, and locks are held.
//  So when the rights of a session have changed, the session is checked before the core
//  does anything else.

#ifndef BROKER_RIGHTS_REVIEW_H
#define BROKER_RIGHTS_REVIEW_H

#include "broker/core/policy/effects.h"
#include "broker/core/state/state.h"

//  Closes sessions whose rights have changed: the session of a worker whose key may no
//  longer serve one of its groups, and any session whose key is refused. Running tasks are
//  returned without blame. A client whose session stays open loses the locks and
//  notifications to which it no longer has a right. Returns true when sessions remain to be
//  checked, because there is no room for more replies.
bool rights_review (core_t *core, int64_t now, effects_t *out);

#endif
