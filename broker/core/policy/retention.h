//  retention: deletes ended tasks and silent producers whose time is over
//  SPDX-License-Identifier: MPL-2.0
//
//  Each group lists its ended tasks in the order of their ends (ends.h). A heap orders the
//  groups by the time at which their first task may expire, so a sweep visits only the
//  groups that have something to delete.
//
//  A dead task becomes old when keep_results is over, and is deleted after keep_dead. An
//  old task can be read and retried, but no longer counts as a failure of its group, batch
//  or schedule.

#ifndef BROKER_RETENTION_H
#define BROKER_RETENTION_H

#include "broker/core/state/state_limits.h"

//  Deletes some of what has expired. Returns true when more remains.
bool retention_sweep (core_t *core, int64_t now);

//  Sorts the lists of ended tasks after a recovery, which finds a task that compaction has
//  copied behind tasks that ended later.
void retention_recovered (core_t *core, int64_t now);

#endif
