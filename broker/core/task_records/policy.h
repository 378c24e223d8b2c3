//  task_records/policy: makes the records of tasks
//  SPDX-License-Identifier: MPL-2.0
//
//  policy/details.h evicts them when room is short.

#ifndef TASK_RECORDS_POLICY_H
#define TASK_RECORDS_POLICY_H

#include "broker/core/state/state.h"

//  Returns true if the attempts of a task are recorded.
static inline bool
task_record_is_wanted (const core_t *core, const task_t *task)
{
    return groups_keep_records (&core->groups, task->group)
           && core_may_write (core, RECORD_TASK_RECORDS_GONE);
}

//  Returns the record of a running task that succeeds with this element of a RESULT. It is
//  empty if the task gets none, and valid until the next call.
stint_bytes_t task_record_of_success (core_t *core, int64_t now, const task_t *task,
                                      const stint_item_t *result);

//  Returns the record of a task that is cancelled, which lies in `out`, or no bytes.
stint_bytes_t task_record_of_cancel (const core_t *core, int64_t now, const task_t *task,
                                     stint_writer_t *out);

#endif
