//  victim: chooses the group that loses an ended task at a limit of the whole broker
//  SPDX-License-Identifier: MPL-2.0
//
//  The victim is the group whose ended tasks use most of the resource. Dead tasks go only
//  when no group has another task to give.
//
//  The end of a task costs nothing here. Instead, all groups are measured after a number of
//  evictions that is an eighth of the number of groups, and at least once a second. So an
//  eviction takes logarithmic time on average, and a group that has grown since then can be
//  spared for that long.

#ifndef BROKER_VICTIM_H
#define BROKER_VICTIM_H

#include "broker/core/state/state.h"

//  Returns a task of a group that may be evicted, a dead one or another one; or 0.
typedef uint32_t (victim_find_fn) (core_t *core, int64_t now, uint32_t group, bool dead);

//  Returns the task to evict next, or 0 if `find` has none in any group.
uint32_t victim_choose (core_t *core, int64_t now, ranking_by_t by, victim_find_fn *find);

#endif
