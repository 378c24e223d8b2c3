//  row: the rows of the core's tables, by their slots
//  SPDX-License-Identifier: MPL-2.0

#ifndef BROKER_ROW_H
#define BROKER_ROW_H

#include "broker/core/state/state.h"

static inline task_t *
row_task (const core_t *core, uint64_t slot)
{
    return &core->tasks.tasks.pool [slot];
}

static inline group_t *
row_group (const core_t *core, uint64_t slot)
{
    return &core->groups.groups.pool [slot];
}

static inline lane_t *
row_lane (const core_t *core, uint64_t slot)
{
    return &core->groups.lanes.lanes.pool [slot];
}

static inline need_row_t *
row_need (const core_t *core, uint64_t slot)
{
    return &core->groups.needs.rows.pool [slot];
}

static inline batch_t *
row_batch (const core_t *core, uint64_t slot)
{
    return &core->batches.batches.pool [slot];
}

static inline session_t *
row_session (const core_t *core, uint64_t slot)
{
    return &core->sessions.sessions.pool [slot];
}

static inline locker_t *
row_locker (const core_t *core, uint64_t slot)
{
    return &core->locks.lockers.pool [slot];
}

#endif
