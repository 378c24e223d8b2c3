//  pools/policy: takes the reports of pools, and keeps pools of one name from fighting
//  SPDX-License-Identifier: MPL-2.0
//
//  The name of a launched worker stands for a host or a job, so two pools with a launch
//  command and one name (namesakes) must not use the same place. Only the oldest one that
//  is not stopping launches workers, and it leaves the places of the others alone.

#ifndef POOLS_POLICY_H
#define POOLS_POLICY_H

#include "broker/core/state/state.h"

//  Stores the report of a session's pool, and records the changes as events. Ignores a
//  malformed report.
void pool_report (core_t *core, int64_t now, uint32_t session, stint_bytes_t map);

//  Returns true if a pool has reported that the worker of a session with tasks has died, as
//  `exit` of the session tells. A namesake that is still heard was not meant.
bool pool_saw_death (const session_t *worker);

//  Notes that the worker of a session has registered. Returns false if its pool is
//  recalling it: the worker must then get no task, because the recall command may kill it.
bool pool_admit (core_t *core, uint32_t session);

//  Returns true while a pool must leave the launching to an older namesake.
bool pool_stands_by (const core_t *core, const pool_row_t *pool);

//  Sets what the namesakes of a pool have in each of its places.
void pool_claims (const core_t *core, const pool_row_t *pool,
                  stint_place_claim_t claims [STINT_PLACES_MAX]);

#endif
