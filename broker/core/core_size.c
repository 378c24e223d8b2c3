//  core_size: estimates the address space of a core
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/core.h"

#include "broker/core/state/state.h"

//  Size of the index entries for one element of a table: up to four entries of four bytes,
//  twice as many in an index that grows; see stint_index.h and stint_growing.h.

#define INDEX 16
#define GROWING 32

size_t
core_size (const state_limits_t *limits)
{
    size_t task = sizeof (task_t) + sizeof (kind_t) + sizeof (order_t) + sizeof (lane_t)
                  + sizeof (account_t) + sizeof (lane_key_t) + sizeof (unique_t)
                  + sizeof (edge_t) + sizeof (source_t) + sizeof (waiter_t)
                  + sizeof (reason_task_t) + sizeof (prefer_task_t) + sizeof (step_t)
                  + sizeof (step_task_t) + PREFER_LINKS * sizeof (prefer_link_t) + 2 * INDEX
                  + 9 * GROWING;
    size_t session = sizeof (session_t) + sizeof (watch_t) + sizeof (offers_t)
                     + NEEDS_MAX / 8 + PREFER_OFFERS * sizeof (prefer_offer_t)
                     + STINT_GROUPS_MAX * (sizeof (subscription_t) + sizeof (breaker_t));
    return (limits->tasks + (size_t) STINT_LIST_MAX) * task + limits->sessions * session
           + limits->locks * (sizeof (lock_t) + sizeof (locker_t) + 2 * INDEX)
           + limits->groups
                 * (sizeof (group_t) + sizeof (reason_t) + sizeof (stint_list_t)
                    + sizeof (period_counts_t))
           + limits->batches * sizeof (batch_t) + limits->producers * sizeof (producer_t);
}
