//  need_limits: limits the different needs of each group, and of all groups
//  SPDX-License-Identifier: MPL-2.0
//
//  Dispatch compares a worker with each need of its groups, so the unfinished tasks of a
//  group may have only a few. The table has room for 128 groups at this limit.
//
//  Versions before RECORD_MANY_NEEDS hold NEEDS_GROUP_MAX needs in all, dormant ones
//  included, and cannot apply a journal with more. A cluster keeps to that while it has
//  such a member.

#ifndef BROKER_NEED_LIMITS_H
#define BROKER_NEED_LIMITS_H

#include "broker/core/policy/effects.h"
#include "broker/core/state/state.h"

#define NEEDS_GROUP_MAX 256  //  Most different needs of the unfinished tasks of a group

//  Returns true after refusing a push of valid tasks whose needs exceed a limit: with FULL,
//  or as invalid if waiting cannot help. Group 0 stands for a new group.
bool need_limits_refuse (core_t *core, int64_t now, uint32_t group,
                         const record_pushed_t *push, effects_t *out);

//  Check that there is room for one more task with this need, or for the retry of a task.
//  Otherwise they note the limit in the group.
refusal_t need_limits_check (core_t *core, int64_t now, uint32_t group, stint_bytes_t text);
refusal_t need_limits_check_retry (core_t *core, int64_t now, const task_t *task);

#endif
