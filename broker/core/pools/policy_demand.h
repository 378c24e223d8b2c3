//  pools/policy_demand: computes how many more workers a pool should have
//  SPDX-License-Identifier: MPL-2.0
//
//  The tasks that could start now (backlog.h), as far as the goal and the flow of their
//  group ask for slots (demand.h), are packed first-fit into workers, by slots and offers:
//
//  1. into the free slots of connected workers;
//  2. into the workers that pools have launched, and that have not connected yet;
//  3. into the workers that pools could still launch.
//
//  Steps 2 and 3 take the pools in one order, so that two pools do not launch a worker for
//  the same task: no recent failure, or else the older last failure, then local before
//  remote, then fewer offers (plain tasks do not start a GPU worker), then the older pool.
//
//  A pool without failures ignores the launches of failing pools in step 2. These keep
//  their launches too, and the worker that connects first gets the task.

#ifndef POOLS_POLICY_DEMAND_H
#define POOLS_POLICY_DEMAND_H

#include "broker/core/state/state.h"

//  Returns how many workers of a pool get a task in steps 2 and 3.
uint32_t pool_demand (const core_t *core, int64_t now, const pool_row_t *pool);

#endif
